import { isDeepStrictEqual } from 'node:util';
import { pickExplanation } from '../../modules/contract/checks.ts';
import type { Person } from '../../jobs/run/events.ts';
import { counted, isFailing, noted, type AlarmRule, type Observation } from './alarm-rules.ts';
import {
  alarming,
  HOSTS_SUBJECT,
  silenceAt,
  type Alert,
  type AlertEvent,
  type SubjectState,
  type CheckState,
} from './state.ts';

/** Something that happens to a subject. `at` is its time, ISO 8601, UTC. */
export type AlertInput =
  | {
      type: 'observed';
      at: string;
      observations: readonly Observation[];
      /** True if the observations list all checks of the subject. Any other check no longer exists. */
      isWhole: boolean;
      rule: AlarmRule;
      /** True if this round follows the previous round within seconds. It then doesn't add to how long a host was unreachable. */
      isRecheck?: boolean;
      /** Unreachable hosts of the subject. */
      unreachable: readonly string[];
      /** Why failures don't count now. It is empty if they count. */
      suppressedBy: string;
    }
  | { type: 'acknowledge'; at: string; person: Person }
  | { type: 'silence'; at: string; person: Person; until: string; reason: string }
  | { type: 'unsilence'; at: string; person: Person }
  /** The checks in `keys` no longer exist. `why` is a sentence that explains this. */
  | { type: 'forget'; at: string; keys: readonly string[]; why: string }
  /** A check that was last reported `afterMs` ago, or earlier, no longer counts. */
  | { type: 'expire'; at: string; afterMs: number }
  /** Time has passed. */
  | { type: 'tick'; at: string; escalateAfterMs: number };

const JOINS_KEPT = 100;
/** A time that is further ahead than this was taken before the clock was set back. */
const AHEAD_MS_MAX = 60_000;
const RESOLVED_CHECKS_KEPT = 100;

type Observed = Extract<AlertInput, { type: 'observed' }>;

export interface Reduced {
  state: SubjectState;
  events: AlertEvent[];
  /** The alert that has changed. It is the open alert, or the alert that was just resolved. */
  changed: Alert | undefined;
}

interface Draft {
  at: string;
  state: SubjectState;
  events: AlertEvent[];
  changed: Alert | undefined;
  /**
   * True if the subject is observed at an interval. A check's text may then differ in every round, as "the disk is 96%
   * full" does.
   */
  isRepeated: boolean;
}

function addEvent(draft: Draft, type: AlertEvent['type'], what: string, text = ''): void {
  const { at } = draft;
  const { subject, alert } = draft.state;
  draft.events.push({ type, at, subject, alert: alert?.id ?? '', what, text });
}

function setAlert(draft: Draft, alert: Alert): void {
  draft.state = { ...draft.state, alert };
  draft.changed = alert;
}

/** True once the alert was escalated. A check that joins the alert afterwards can escalate it again. */
function isEscalated({ escalatedAt, alarmedAt }: Alert): boolean {
  return (escalatedAt.at(-1) ?? '') >= alarmedAt;
}

/** Drops the oldest resolved checks. An alert may stay open for months, while pods with ever new names join and leave it. */
function dropOldChecks(checks: Alert['checks']): Alert['checks'] {
  const times = Object.values(checks).flatMap(({ resolvedAt }) => resolvedAt ?? []);
  const limit = times.sort().at(-RESOLVED_CHECKS_KEPT - 1);
  if (limit === undefined) return checks;
  return Object.fromEntries(
    Object.entries(checks).filter(([, { resolvedAt }]) => resolvedAt === undefined || resolvedAt > limit),
  );
}

/** Opens an alert for a check that starts to alarm, or adds the check to the open alert. */
function joinAlert(draft: Draft, key: string, current: CheckState): void {
  const { state, at } = draft;
  const { answer, value, text, severity, since, isFlapping } = current;
  const check = {
    answer,
    value,
    text,
    severity,
    since,
    isFlapping,
    turns: state.alert?.checks[key]?.turns ?? 0,
    ...pickExplanation(current),
  };
  if (state.alert === undefined) {
    const opened = state.opened + 1;
    const isSilenced = silenceAt(state, Date.parse(at)) !== undefined;
    draft.state = { ...state, opened };
    setAlert(draft, {
      id: `${state.subject}-${opened}`,
      subject: state.subject,
      openedAt: at,
      alarmedAt: at,
      voided: [],
      escalatedAt: [],
      wasSilenced: isSilenced,
      checks: { [key]: check },
    });
    addEvent(draft, 'opened', key, text);
    return;
  }
  const { acknowledged, ...open } = state.alert;
  const voided = acknowledged === undefined ? [] : [{ person: acknowledged.person, at, check: key }];
  const joins = [...(open.joins ?? []), { at, text, severity }].slice(-JOINS_KEPT);
  // The time to acknowledge only restarts after an acknowledgement or an escalation. A problem that spreads must not postpone its
  // own escalation.
  const isNewAlarm = acknowledged !== undefined || isEscalated(state.alert);
  setAlert(draft, {
    ...open,
    ...(at === open.openedAt ? {} : { joins }),
    alarmedAt: isNewAlarm ? at : open.alarmedAt,
    ...(acknowledged !== undefined && { unattendedSince: at }),
    voided: [...open.voided, ...voided],
    checks: { ...dropOldChecks(open.checks), [key]: check },
  });
  addEvent(draft, 'joined', key, text);
  if (acknowledged !== undefined) addEvent(draft, 'voided', acknowledged.person.name, key);
}

/** Updates a check that is already in the alert. */
function updateCheck(draft: Draft, key: string, previous: CheckState, current: CheckState): void {
  const { at } = draft;
  const { alert } = draft.state;
  const known = alert?.checks[key];
  if (alert === undefined || known === undefined) return;
  const { answer, value, text, severity, since, isFlapping } = current;
  const turned = isFailing(previous) !== isFailing(current) ? 1 : 0;
  const left = current.isAlarming ? {} : { resolvedAt: at };
  const evidence = { answer, value, text, severity, ...pickExplanation(current) };
  const check = {
    // A check that passes keeps the text of its failure, so that the resolved alert still names what was wrong.
    ...(isFailing(current) ? evidence : { ...known, isRecovering: true as const }),
    since,
    isFlapping,
    turns: known.turns + turned,
    ...left,
  };
  // The log lines are deleted, because a resolved alert is kept for longer than the log of an app may be kept.
  if (!current.isAlarming) delete check.log;
  // A repeated check has a new text each time, so only a new explanation is worth an edit of the message.
  const isReworded = draft.isRepeated
    ? !isDeepStrictEqual(pickExplanation(previous), pickExplanation(current))
    : previous.text !== text;
  const isNews =
    turned > 0 || previous.answer !== answer || previous.isFlapping !== isFlapping || !current.isAlarming || isReworded;
  const next = { ...alert, checks: { ...alert.checks, [key]: check } };
  if (isNews) setAlert(draft, next);
  else draft.state = { ...draft.state, alert: next };
  if (previous.isFlapping !== isFlapping) addEvent(draft, isFlapping ? 'flapping' : 'steady', key, text);
  if (!current.isAlarming) addEvent(draft, 'left', key, text);
}

function setCheckState(draft: Draft, key: string, current: CheckState): void {
  const previous = draft.state.watches[key];
  draft.state = { ...draft.state, watches: { ...draft.state.watches, [key]: current } };
  if (previous !== undefined && previous.answer !== current.answer)
    addEvent(draft, 'turned', key, `${previous.answer} ${current.answer}`);
  if (current.isAlarming && previous?.isAlarming !== true) joinAlert(draft, key, current);
  else if (previous?.isAlarming === true) updateCheck(draft, key, previous, current);
}

/** Resolves the alert when no check alarms any more. The next alarm opens a new alert. */
function resolve(draft: Draft): void {
  const { alert, ...state } = draft.state;
  if (alert === undefined || Object.values(state.watches).some(({ isAlarming }) => isAlarming)) return;
  addEvent(draft, 'resolved', '');
  draft.changed = { ...alert, resolvedAt: draft.at };
  draft.state = state;
}

/**
 * Returns the host that explains a failure, or an empty text. Such a host became unreachable when the check began to fail, or
 * shortly before. A check that fails or gets worse while the host is known to be down is a separate problem. An outage that lasts
 * is a separate problem, too.
 */
function explainingHost(
  state: SubjectState,
  previous: CheckState | undefined,
  { answer, isOutage }: Observation,
  rule: AlarmRule,
): string {
  if (previous?.isAlarming === true) return '';
  const isWorse = answer === 'fail' && (previous?.answer === 'unknown' || isOutage === true);
  if (previous !== undefined && previous.heldBy in state.unreachable && !isWorse) return previous.heldBy;
  return Object.entries(state.unreachable).find(([, answers]) => answers <= rule.bad)?.[0] ?? '';
}

/**
 * Updates `downSince`. A new outage voids the acknowledgement of a module's alert, even if no new check fails. The person who
 * acknowledged a degraded module has not seen that the module is down.
 */
function trackOutage(draft: Draft): void {
  const { subject, alert, watches, suppressedBy } = draft.state;
  if (alert === undefined || suppressedBy !== '') return;
  const { downSince, ...rest } = alert;
  const isDown = alarming(alert).some(([, { isOutage }]) => isOutage);
  draft.state = { ...draft.state, alert: isDown ? { ...rest, downSince: downSince ?? draft.at } : rest };
  if (downSince !== undefined || alert.acknowledged === undefined || subject === HOSTS_SUBJECT) return;
  const outage = Object.entries(watches).find(([, { isAlarming, isOutage }]) => isAlarming && isOutage);
  if (outage !== undefined) joinAlert(draft, ...outage);
}

function observe(draft: Draft, input: Observed): void {
  const { at, observations, rule, suppressedBy } = input;
  const { state } = draft;
  const rounds = input.isRecheck === true ? 0 : 1;
  const unreachable = Object.fromEntries(
    input.unreachable.map((host) => [host, (state.unreachable[host] ?? 0) + rounds]),
  );
  draft.state = { ...state, unreachable, suppressedBy };
  if (state.suppressedBy === '' && suppressedBy !== '') addEvent(draft, 'suppressed', suppressedBy);
  if (state.suppressedBy !== '' && suppressedBy === '') addEvent(draft, 'unsuppressed', state.suppressedBy);
  if (state.suppressedBy !== suppressedBy && draft.state.alert !== undefined) draft.changed = draft.state.alert;
  for (const observation of observations) {
    const previous = draft.state.watches[observation.key];
    const bad = isFailing(observation);
    const heldBy = bad ? explainingHost(draft.state, previous, observation, rule) : '';
    const isOnlyNoted = heldBy !== '' || (bad && suppressedBy !== '');
    const current = isOnlyNoted ? noted(previous, observation, at, heldBy) : counted(previous, observation, at, rule);
    setCheckState(draft, observation.key, current);
  }
  const reported = new Set(observations.map(({ key }) => key));
  if (input.isWhole) forget(draft, (key) => !reported.has(key), '');
  trackOutage(draft);
  resolve(draft);
}

/** Removes checks that no longer exist, also from the alert. */
function forget(draft: Draft, isGone: (key: string) => boolean, why: string): void {
  for (const [key, current] of Object.entries(draft.state.watches)) {
    if (!isGone(key)) continue;
    const text = why === '' ? current.text : why;
    if (current.isAlarming) setCheckState(draft, key, { ...current, text, isAlarming: false, isFlapping: false });
  }
  dropCheckStates(draft, isGone);
}

function dropCheckStates(draft: Draft, isGone: (key: string) => boolean): void {
  const all = Object.entries(draft.state.watches);
  const left = all.filter(([key]) => !isGone(key));
  if (left.length < all.length) draft.state = { ...draft.state, watches: Object.fromEntries(left) };
}

/** Removes checks. If no check is left, it also clears the unreachable hosts and the suppression, which nothing would update. */
function forgetChecks(draft: Draft, { keys, why }: Extract<AlertInput, { type: 'forget' }>): void {
  forget(draft, (key) => keys.includes(key), why);
  resolve(draft);
  const { suppressedBy, watches } = draft.state;
  if (Object.keys(watches).length > 0) return;
  if (suppressedBy !== '') addEvent(draft, 'unsuppressed', suppressedBy);
  draft.state = { ...draft.state, unreachable: {}, suppressedBy: '' };
}

function expire(draft: Draft, afterMs: number): void {
  const { alert, watches } = draft.state;
  const isOld = (key: string) => Date.parse(draft.at) - Date.parse(watches[key]?.countedAt ?? '') >= afterMs;
  const expired = alert === undefined ? [] : alarming(alert).filter(([key]) => isOld(key));
  dropCheckStates(draft, isOld);
  if (alert === undefined || expired.length === 0) return;
  const checks = { ...alert.checks };
  for (const [key, check] of expired) {
    checks[key] = { ...check, resolvedAt: draft.at, hasExpired: true };
    addEvent(draft, 'left', key, check.text);
  }
  setAlert(draft, { ...alert, checks });
  resolve(draft);
}

function endSilence(draft: Draft, who: string): void {
  const { silence, ...state } = draft.state;
  if (silence === undefined) return;
  draft.state = state;
  addEvent(draft, 'unsilenced', who);
  if (state.alert !== undefined) setAlert(draft, { ...state.alert, alarmedAt: draft.at, unattendedSince: draft.at });
}

/** Corrects the times that lie in the future after the clock was set back, so that they count from now. */
function followClock(draft: Draft): void {
  const { at } = draft;
  const { alert, silence } = draft.state;
  const aheadMs = (time: string) => Date.parse(time) - Date.parse(at);
  const correct = (time: string) => (aheadMs(time) > AHEAD_MS_MAX ? at : time);
  if (silence !== undefined && aheadMs(silence.at) > AHEAD_MS_MAX) {
    const until = new Date(Date.parse(silence.until) - aheadMs(silence.at)).toISOString();
    draft.state = { ...draft.state, silence: { ...silence, at, until } };
  }
  if (alert === undefined) return;
  const corrected = { ...alert, escalatedAt: alert.escalatedAt.map(correct) };
  for (const field of ['openedAt', 'alarmedAt', 'downSince', 'unattendedSince'] as const) {
    if (alert[field] !== undefined) corrected[field] = correct(alert[field]);
  }
  if (!isDeepStrictEqual(corrected, alert)) setAlert(draft, corrected);
}

function tick(draft: Draft, escalateAfterMs: number): void {
  followClock(draft);
  const { at } = draft;
  const { silence } = draft.state;
  const nowMs = Date.parse(at);
  if (silence !== undefined && Date.parse(silence.until) <= nowMs) endSilence(draft, 'time limit');
  const { alert } = draft.state;
  if (alert === undefined || alert.acknowledged !== undefined || draft.state.silence !== undefined) return;
  if (isEscalated(alert) || nowMs - Date.parse(alert.alarmedAt) < escalateAfterMs) return;
  setAlert(draft, { ...alert, escalatedAt: [...alert.escalatedAt, at] });
  addEvent(draft, 'escalated', '');
}

function decide(draft: Draft, input: Exclude<AlertInput, Observed>): void {
  const { state } = draft;
  switch (input.type) {
    case 'acknowledge':
      if (state.alert === undefined || state.alert.acknowledged !== undefined) return;
      setAlert(draft, { ...state.alert, acknowledged: { person: input.person, at: input.at } });
      addEvent(draft, 'acknowledged', input.person.name);
      return;
    case 'silence': {
      const { at, person, until, reason } = input;
      draft.state = { ...state, silence: { at, person, until, reason } };
      if (state.alert !== undefined) setAlert(draft, { ...state.alert, wasSilenced: true });
      addEvent(draft, 'silenced', person.name, `until ${until} ${reason}`.trim());
      return;
    }
    case 'unsilence':
      endSilence(draft, input.person.name);
      return;
    case 'forget':
      forgetChecks(draft, input);
      return;
    case 'expire':
      expire(draft, input.afterMs);
      return;
    case 'tick':
      tick(draft, input.escalateAfterMs);
  }
}

/**
 * Returns the state of a subject after an input. The function is pure, so the same inputs always give the same alerts.
 */
export function reduceAlerts(state: SubjectState, input: AlertInput): Reduced {
  const isRepeated = input.type === 'observed' && input.rule.isRepeated;
  const draft: Draft = { at: input.at, state, events: [], changed: undefined, isRepeated };
  if (input.type === 'observed') observe(draft, input);
  else decide(draft, input);
  const { events, changed } = draft;
  const { alert } = draft.state;
  // The alert may have been updated again since it was set as changed.
  return { state: draft.state, events, changed: changed?.id === alert?.id ? changed && alert : changed };
}
