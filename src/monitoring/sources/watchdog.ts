import { REPORTED_RULE } from '../alerts/alarm-rules.ts';
import type { Alerts } from '../alerts/alerts.ts';
import type { LatestResults, Monitored } from '../alerts/latest-results.ts';
import { failure, type AlertSource } from '../alerts/source.ts';
import { MONITOR_SUBJECT } from '../alerts/state.ts';

/** A module is overdue after this many intervals without a check. */
const INTERVALS_MISSED = 5;
/** No module is overdue sooner than this, because a check with unreachable hosts takes time. */
const OVERDUE_MS_MIN = 60_000;

const overdueAfterMs = ({ everyMs }: Monitored) => Math.max(INTERVALS_MISSED * everyMs, OVERDUE_MS_MIN);

/** Whether the module was checked in time. Results from the future don't count, because the clock was set back since. */
export function isRecent(monitored: Monitored, latestResults: readonly LatestResults[], nowMs: number): boolean {
  return latestResults.some(
    ({ module, at }) => module === monitored.module && Math.abs(nowMs - Date.parse(at)) <= overdueAfterMs(monitored),
  );
}

interface Input {
  alerts: Pick<Alerts, 'monitored' | 'latestResults'>;
  /** For each module, the `uninterruptedMs` of the first poll that found the module monitored. The caller passes an empty map. */
  firstSeenMs: Map<string, number>;
}

/**
 * The monitor's dead man's switch. Workers check the modules, so the bots poll this source to report when no worker does.
 * After an interruption of the polls, every module gets its full time again, unless it was already overdue.
 */
export const watchdogSource: AlertSource<Input> = {
  subject: MONITOR_SUBJECT,
  title: 'Monitoring has stopped',
  pages: 'always',
  async *observe({ alerts, firstSeenMs }, { state, at, uninterruptedMs }) {
    const [monitored, latestResults] = await Promise.all([alerts.monitored(), alerts.latestResults()]);
    const previous = new Map(firstSeenMs);
    firstSeenMs.clear();
    const observations = monitored.flatMap((one) => {
      const { module } = one;
      const sinceMs = Math.min(previous.get(module) ?? Infinity, uninterruptedMs);
      firstSeenMs.set(module, sinceMs);
      const hasHadTime = uninterruptedMs - sinceMs > overdueAfterMs(one) || state.watches[module]?.answer === 'fail';
      const latest = latestResults.find((results) => results.module === module);
      const problem =
        hasHadTime && !isRecent(one, latestResults, Date.parse(at))
          ? `${latest === undefined ? 'Never' : 'No longer'} checked: no worker monitors it. See /readyz of the workers`
          : (latest?.problem ?? '');
      return problem === '' ? [] : [failure(module, problem)];
    });
    yield { observations, rule: REPORTED_RULE, covers: 'all' };
  },
};
