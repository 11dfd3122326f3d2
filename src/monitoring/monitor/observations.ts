import { findOutages, pickExplanation, type CheckResult, type CheckSpec } from '../../modules/contract/checks.ts';
import { isBad, type Observation } from '../alerts/alarm-rules.ts';
import type { SubjectState } from '../alerts/state.ts';

const toObservation = ({ check, answer, value, text, ...rest }: CheckResult): Observation => ({
  key: check,
  answer,
  value,
  text,
  ...pickExplanation(rest),
  severity: answer === 'unknown' ? 'warning' : 'critical',
});

const passing = (check: string): CheckResult => ({ check, answer: 'pass', value: '', text: '' });

/**
 * What a module's results mean for its alert. Each of a check's separate failures is watched as `<check>/<name>`, so that
 * one that stays hides no other. `isOutage` marks each by which the module is down, or may be.
 */
export function listObservations(
  checks: readonly CheckSpec[],
  results: readonly CheckResult[],
  watches: SubjectState['watches'],
): Observation[] {
  const split = results.flatMap((result): CheckResult[] => {
    const { check, answer, text, separate = [], stopped } = result;
    const failures = separate.map(({ about, ...rest }): CheckResult => ({
      check: `${check}/${about}`,
      answer: 'fail',
      value: '',
      ...rest,
    }));
    const former = Object.entries(watches)
      .filter(([key, { recent }]) => key.startsWith(`${check}/`) && recent.includes('1'))
      .filter(([key]) => !failures.some((one) => one.check === key))
      // A failure that could not be checked is not over.
      .map(([key, watch]) =>
        answer === 'unknown' && isBad(watch) ? { check: key, answer, value: '', text } : passing(key),
      );
    return [separate.length === 0 || stopped !== undefined ? result : passing(check), ...failures, ...former];
  });
  const outages = findOutages(checks, split);
  return split.map((result) => toObservation(outages.includes(result) ? { ...result, isOutage: true } : result));
}
