import type { z } from 'zod';
import { pickExplanation, type CheckStatus, type Explanation } from '../../modules/contract/checks.ts';
import type { Severity, CheckState } from './state.ts';

/** The result of one check. */
export interface Observation extends Explanation {
  key: string;
  answer: z.infer<typeof CheckStatus>;
  value: string;
  text: string;
  severity: Severity;
}

/** A check starts to alarm when `bad` of its newest `of` results have failed. It stops after `bad` good results in a row. */
export interface AlarmRule {
  bad: number;
  of: number;
  /** True if the check is repeated regularly, so that flapping can be told from a steady state. */
  isRepeated: boolean;
  /** An unchanged result counts only once within this time, because several modules may probe the same host. */
  apartMs: number;
}

/** Alarms at three failures in five results. One lost result raises no alert, and one good result in between prevents none. */
export const CHECK_RULE: AlarmRule = { bad: 3, of: 5, isRepeated: true, apartMs: 0 };
/** The rule for sources whose reports need no confirmation. The first failure raises the alert. */
export const REPORTED_RULE: AlarmRule = { bad: 1, of: 1, isRepeated: false, apartMs: 0 };

/** How many results are remembered for each check. */
const RECENT = 20;
/** A check flaps when its remembered results have changed this often. Four changes are two problems that were both resolved. */
const FLAPS_FROM = 4;
/** A flapping check is steady again when its remembered results have changed at most this often. */
const STEADY_TO = 1;

const TEXT_CHARS_MAX = 300;
const VALUE_CHARS_MAX = 80;

/** Whether a result counts towards an alert. `unknown` counts as a failure, and a warning does not. */
export function isFailing({ answer }: Pick<Observation, 'answer'>): boolean {
  return answer === 'fail' || answer === 'unknown';
}

/** True if the check's newest result has counted as a failure, but the check doesn't alarm yet. */
export function isSuspect({ recent, isAlarming }: CheckState): boolean {
  return !isAlarming && recent.endsWith('1');
}

function turnsIn(recent: string): number {
  return Array.from(recent).filter((bit, at) => at > 0 && bit !== recent[at - 1]).length;
}

function isAlarm(previous: CheckState | undefined, recent: string, isFlapping: boolean, rule: AlarmRule): boolean {
  // A good result starts no alarm, because the alert would have no cause to name.
  if (isFlapping) return previous?.isAlarming === true || recent.endsWith('1');
  if (previous?.isAlarming === true) return recent.slice(-rule.bad).includes('1') || recent.length < rule.bad;
  return Array.from(recent.slice(-rule.of)).filter((bit) => bit === '1').length >= rule.bad;
}

function shortened(observation: Observation) {
  const { answer, severity } = observation;
  const value = observation.value.slice(0, VALUE_CHARS_MAX);
  const text = observation.text.slice(0, TEXT_CHARS_MAX);
  return { answer, severity, value, text, ...pickExplanation(observation) };
}

/** True if an equal result was counted less than `apartMs` ago. */
function isDuplicate(previous: CheckState, bad: boolean, at: string, { apartMs }: AlarmRule): boolean {
  const isSame = previous.recent.at(-1) === (bad ? '1' : '0');
  return isSame && Math.abs(Date.parse(at) - Date.parse(previous.countedAt)) < apartMs;
}

/** The state of a check after a result that counts. */
export function counted(
  previous: CheckState | undefined,
  observation: Observation,
  at: string,
  rule: AlarmRule,
): CheckState {
  const bad = isFailing(observation);
  if (previous !== undefined && isDuplicate(previous, bad, at, rule)) {
    const { recent, countedAt, since, heldBy, isFlapping, isAlarming } = previous;
    return { ...shortened(observation), recent, countedAt, since, heldBy, isFlapping, isAlarming };
  }
  const recent = `${previous?.recent ?? ''}${bad ? '1' : '0'}`.slice(-RECENT);
  const turns = turnsIn(recent);
  const isFlapping = rule.isRepeated && (previous?.isFlapping === true ? turns > STEADY_TO : turns >= FLAPS_FROM);
  const since = previous !== undefined && isFailing(previous) === bad ? previous.since : at;
  return {
    ...shortened(observation),
    recent,
    countedAt: at,
    since,
    heldBy: '',
    isFlapping,
    isAlarming: isAlarm(previous, recent, isFlapping, rule),
  };
}

/** The state of a check after a failure that does not count, because the host `heldBy` or a suppression explains it. */
export function noted(
  previous: CheckState | undefined,
  observation: Observation,
  at: string,
  heldBy: string,
): CheckState {
  const since = previous !== undefined && isFailing(previous) ? previous.since : at;
  const before = previous ?? { recent: '', countedAt: '', isAlarming: false, isFlapping: false };
  return {
    ...shortened(observation),
    since,
    heldBy,
    // The unreachable host also explains the earlier failures, so the count starts again from zero.
    recent: heldBy === '' ? before.recent : '',
    countedAt: before.countedAt,
    isAlarming: before.isAlarming,
    isFlapping: before.isFlapping,
  };
}
