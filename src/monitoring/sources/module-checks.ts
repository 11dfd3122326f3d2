import { readManagement } from '../../jobs/store/managed-modules.ts';
import { findOutages, pickExplanation, type CheckResult, type CheckSpec } from '../../modules/contract/checks.ts';
import type { Module } from '../../modules/contract/module.ts';
import { CHECK_RULE, isFailing, type Observation } from '../alerts/alarm-rules.ts';
import { HOSTS_SUBJECT, silenceAt, type SubjectState } from '../alerts/state.ts';
import type { MonitorSource, Round } from './round.ts';
import { listExcusedHosts } from './suppressions.ts';
import { isGoneKey, observeGone, trackApps } from './vanished.ts';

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
 * Turns a module's results into observations. Each separate failure of a check gets its own key, `<check>/<name>`, so that
 * a lasting failure hides no other. `isOutage` marks the observations by which the module is down, or may be.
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
      .map(([key, state]) =>
        answer === 'unknown' && isFailing(state) ? { check: key, answer, value: '', text } : passing(key),
      );
    return [separate.length === 0 || stopped !== undefined ? result : passing(check), ...failures, ...former];
  });
  const outages = findOutages(checks, split);
  return split.map((result) => toObservation(outages.includes(result) ? { ...result, isOutage: true } : result));
}

/** The results that may alert. An unmanaged module has none, and the settings of an adopted module are not ours to judge. */
async function listAlerting({ context, module, probes, isAbsent }: Round): Promise<CheckResult[]> {
  if (isAbsent) return [];
  const { results } = probes;
  const management = await readManagement(context.store, module.monitoring?.beginsWith ?? module.name);
  if (management !== 'adopted') return management === 'deployed' ? results : [];
  return results.filter(
    ({ check, isOutage }) => isOutage ?? !module.checks.some(({ id, isSetting }) => id === check && isSetting),
  );
}

/** Alerts about the failing checks of a module, unless an unreachable host or somebody's work explains them. */
export function checksSource({ name, checks, monitoring }: Module): MonitorSource {
  return {
    subject: name,
    pages: monitoring?.isBackground ? 'on-request' : 'outage',
    noun: 'This module',
    follows: (module) => module.name === name,
    endsOnAck: isGoneKey,
    async *observe(round, poll) {
      const { alerts, probes, suppressions, isRecheck } = round;
      const results = await listAlerting(round);
      const gone = monitoring?.listsApps ? await trackApps(round, poll, results) : [];
      const observations = [...listObservations(checks, results, poll.state.watches), ...gone.map(observeGone)];
      const hosts = await alerts.subject(HOSTS_SUBJECT);
      // Whoever silenced the alert about one lost host must still learn that a whole module is down.
      const isHidden =
        silenceAt(hosts, Date.parse(poll.at)) !== undefined && observations.some(({ isOutage }) => isOutage);
      const unreachable = isHidden ? [] : probes.unreachable.map(({ host }) => host);
      const excuses = {
        unreachable: listExcusedHosts(name, { unreachable, suppressions, hosts }),
        suppressedBy: suppressions.modules.get(name) ?? '',
        isRecheck,
      };
      yield { observations, rule: CHECK_RULE, covers: 'all', excuses };
    },
  };
}
