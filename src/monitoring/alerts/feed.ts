import { repeat } from '../../core/repeat.ts';
import { withoutFullStop } from '../../core/text.ts';
import { isRedisFailure } from '../../jobs/store/redis.ts';
import type { Closer } from '../../jobs/store/types.ts';
import { isPassing } from '../../modules/contract/checks.ts';
import { isFailing } from './alarm-rules.ts';
import type { AlertSource, Report } from './source.ts';
import { isFromAlertmanager, type SubjectState } from './state.ts';
import type { AlertStore } from './store.ts';

// Only this file adds checks to alerts or removes them. Every function throws ExternalError when Redis does not answer.

/** A check of another machine is abandoned after this many polls without a new report. */
const POLLS_UNTIL_ABANDONED = 60;
/** After this many missed polls, we assume that this process, or every machine, was paused. */
const POLLS_MISSED = 5;
/** A shorter gap between two polls is never taken for a pause. */
const PAUSE_MS_MIN = 30_000;

const NO_EXCUSES = { unreachable: [], suppressedBy: '' };

type Store = Pick<AlertStore, 'subject' | 'apply' | 'now'>;

/**
 * Removes the checks that `isOver` selects from a subject and its alert, and returns the new state. `why` replaces the
 * text of each check, unless it is empty.
 */
export async function endChecks(
  store: Store,
  state: SubjectState,
  isOver: (key: string) => boolean,
  why = '',
): Promise<SubjectState> {
  const keys = Object.keys(state.watches).filter(isOver);
  if (keys.length === 0) return state;
  return (await store.apply(state.subject, { type: 'forget', at: await store.now(), keys, why })).state;
}

/** Returns the keys of the failures that a person has confirmed. A new failure voids an acknowledgement, so they have seen each one. */
function listConfirmed({ watches, alert }: SubjectState, { endsOnAck }: AlertSource<never>): string[] {
  if (alert?.acknowledged === undefined) return [];
  return Object.entries(watches).flatMap(([key, check]) =>
    check.isAlarming && isFailing(check) && endsOnAck?.(key) ? key : [],
  );
}

/** True if the report shows that a check has recovered, or no longer exists. */
function showsRecovery({ covers, observations }: Report, key: string): boolean {
  const isCovered = typeof covers === 'function' ? covers(key) : covers === 'all';
  return isCovered && observations.every((one) => one.key !== key || isPassing(one.answer));
}

/** Lets a source observe once, and stores its reports. Returns the new state of the source's subject. */
export async function feed<Input>(
  store: Store,
  source: AlertSource<Input>,
  input: Input,
  uninterruptedMs = 0,
): Promise<SubjectState> {
  const at = await store.now();
  let state = await store.subject(source.subject);
  const confirmed = listConfirmed(state, source);
  const name = state.alert?.acknowledged?.person.name;
  async function confirm(keys: readonly string[]): Promise<void> {
    for (const key of keys) {
      const why = `${withoutFullStop(state.watches[key]?.text ?? '')}, as ${name} has confirmed`;
      state = await endChecks(store, state, (other) => other === key, why);
    }
  }

  let unsettled = confirmed;
  for await (const report of source.observe(input, { state, confirmed, at, uninterruptedMs })) {
    const { rule, covers, excuses } = report;
    // A failure that has recovered since the acknowledgement must end as recovered, and not as confirmed.
    const ended = unsettled.filter((key) => !showsRecovery(report, key));
    unsettled = [];
    await confirm(ended);
    // In a report that only lists events, the same failure is a new event.
    const observations = report.observations.filter(({ key }) => covers === 'listed' || !ended.includes(key));
    // Most polls find nothing, and each write to Redis is synced to its disk.
    if (observations.length === 0 && Object.keys(state.watches).length === 0 && excuses === undefined) continue;
    const observed = { at, observations, rule, isWhole: covers === 'all', ...(excuses ?? NO_EXCUSES) };
    ({ state } = await store.apply(source.subject, { type: 'observed', ...observed }));
    if (typeof covers !== 'function') continue;
    state = await endChecks(store, state, (key) => covers(key) && !observations.some((one) => one.key === key));
  }
  await confirm(unsettled);
  return state;
}

/** Feeds a source at each interval, until the returned function is called. Several processes may poll one source. */
export function poll<Input>(
  store: Store,
  source: AlertSource<Input>,
  input: Input,
  { everyMs, warn }: { everyMs: number; warn: (what: string, error: unknown) => void },
): Closer {
  const pauseMs = Math.max(POLLS_MISSED * everyMs, PAUSE_MS_MIN);
  let streak: { startMs: number; lastMs: number } | undefined;
  // We count polls instead of time, because no machine can report while Redis is unreachable.
  let ages = new Map<string, { countedAt: string; polls: number }>();

  async function endAbandoned(state: SubjectState, why: string): Promise<void> {
    ages = new Map(
      Object.entries(state.watches).map(([key, { countedAt }]) => {
        const age = ages.get(key);
        return [key, { countedAt, polls: age?.countedAt === countedAt ? age.polls + 1 : 0 }];
      }),
    );
    await endChecks(store, state, (key) => (ages.get(key)?.polls ?? 0) >= POLLS_UNTIL_ABANDONED, why);
  }

  async function pollOnce(): Promise<void> {
    try {
      const nowMs = Date.parse(await store.now());
      if (streak === undefined || Math.abs(nowMs - streak.lastMs) > pauseMs) streak = { startMs: nowMs, lastMs: nowMs };
      streak.lastMs = nowMs;
      const state = await feed(store, source, input, nowMs - streak.startMs);
      if (source.abandonedBecause !== undefined) await endAbandoned(state, source.abandonedBecause);
    } catch (error) {
      if (isRedisFailure(error)) streak = undefined;
      throw error;
    }
  }

  return repeat(everyMs, pollOnce, (error) => warn(`could not update the alert ${source.subject}`, error));
}

/** When an alert is escalated, pages somebody, and expires. */
export interface AlertRules {
  /** Seconds without an acknowledgement until an alert is escalated. */
  escalateAfter: number;
  /** Seconds after which an alert closes if Alertmanager has not repeated it. */
  expireAfter: number;
  /** Seconds without an acknowledgement until an alert pages. */
  pageAfter: number;
  /** Subjects that page even if nothing is down. */
  pageFor: readonly string[];
}

/** Ends expired silences, escalates unacknowledged alerts, and closes the alerts that Alertmanager no longer repeats. */
export async function tick(store: AlertStore, { escalateAfter, expireAfter }: AlertRules): Promise<void> {
  for (const { subject, alert, silence, watches } of await store.subjects()) {
    const at = await store.now();
    // Alertmanager never reports the end of an alert that it has silenced, inhibited or lost in a restart.
    if (isFromAlertmanager(subject) && Object.keys(watches).length > 0) {
      await store.apply(subject, { type: 'expire', at, afterMs: expireAfter * 1000 });
    }
    if (alert !== undefined || silence !== undefined) {
      await store.apply(subject, { type: 'tick', at, escalateAfterMs: escalateAfter * 1000 });
    }
  }
}
