import type { Logger } from 'pino';
import { repeat } from '../../core/repeat.ts';
import { isRedisFailure } from '../../jobs/store/redis.ts';
import type { Closer } from '../../jobs/store/types.ts';
import type { Alerts } from './alerts.ts';
import type { Monitored, LatestResults } from './latest-results.ts';
import type { Observation } from './alarm-rules.ts';
import { MONITOR_SUBJECT } from './state.ts';

/** When an alert is escalated, pages somebody, and expires. */
export interface AlertRules {
  /** Seconds without an acknowledgement. */
  escalateAfter: number;
  /** Seconds in which Alertmanager has not repeated it. */
  expireAfter: number;
  /** Seconds without an acknowledgement. */
  pageAfter: number;
  /** Subjects that page even if nothing is down. */
  pageFor: readonly string[];
}

interface MonitorWatchdogOptions {
  engine: { alerts: Alerts; nowMs(): number };
  logger: Logger;
  rules: () => Pick<AlertRules, 'escalateAfter' | 'expireAfter'>;
  everyMs: number;
}

/** The last reported answer for each module. */
type Known = Readonly<Record<string, { answer: string }>>;

/** Intervals without a check after which a module is overdue. */
const INTERVALS_MISSED = 5;
/** No module is overdue sooner than this: a check with unreachable hosts takes time. */
const OVERDUE_MS_MIN = 60_000;

/** After this many missed looks of its own, the watchdog assumes that this bot, or every machine, was paused. */
const LOOKS_MISSED = 5;
/** Shorter pauses can make no module overdue that was checked in time. */
const PROCESS_PAUSE_MS_MIN = 30_000;

const overdueAfterMs = ({ everyMs }: Monitored) => Math.max(INTERVALS_MISSED * everyMs, OVERDUE_MS_MIN);

/** Whether the module was checked in time. Results from the future don't count: the clock was set back since. */
export function isRecent(monitored: Monitored, latestResults: readonly LatestResults[], nowMs: number): boolean {
  return latestResults.some(
    ({ module, at }) => module === monitored.module && Math.abs(nowMs - Date.parse(at)) <= overdueAfterMs(monitored),
  );
}

/**
 * Whether each monitored module is still checked. `sinceMs`: since when it should be, as nothing can be overdue before.
 * `known`: what was last reported; a module that was overdue then stays so until it is checked.
 */
function monitorObservations(
  monitored: readonly Monitored[],
  latestResults: readonly LatestResults[],
  { nowMs, sinceMs, known }: { nowMs: number; sinceMs: ReadonlyMap<string, number>; known: Known },
): Observation[] {
  return monitored.map((one) => {
    const { module } = one;
    const latest = latestResults.find((results) => results.module === module);
    const isOld = !isRecent(one, latestResults, nowMs);
    const hasHadTime = nowMs - (sinceMs.get(module) ?? nowMs) > overdueAfterMs(one);
    const isOverdue = isOld && (hasHadTime || known[module]?.answer === 'fail');
    const problem = latest?.problem ?? '';
    const text = isOverdue
      ? `${latest === undefined ? 'Never' : 'No longer'} checked: no worker monitors it. See /readyz of the workers`
      : problem;
    const isBad = isOverdue || problem !== '';
    return { key: module, answer: isBad ? 'fail' : 'pass', value: '', text, severity: 'critical' };
  });
}

/** True when other modules fail than those already reported. */
function hasChanged(observations: readonly Observation[], known: Known): boolean {
  const bad = new Set(Object.entries(known).flatMap(([key, { answer }]) => (answer === 'fail' ? [key] : [])));
  const now = observations.filter(({ answer }) => answer === 'fail').map(({ key }) => key);
  return now.length !== bad.size || now.some((key) => !bad.has(key));
}

/**
 * Ends silences, escalates alerts, and is the monitor's dead man's switch: workers check the modules, so it is the bot
 * that reports when none does. Several bots may run it at once.
 */
export function watchMonitor({ engine, logger, rules, everyMs }: MonitorWatchdogOptions): Closer {
  const { alerts } = engine;
  // Per module: a worker may start to monitor more of them at any time.
  let sinceMs: ReadonlyMap<string, number> = new Map();
  let lookedMs: number | undefined;

  /** After an outage, a pause or a jump of the clock, every module gets its full time again. */
  const restartLimits = (): void => {
    sinceMs = new Map();
  };

  async function look(): Promise<void> {
    const { escalateAfter, expireAfter } = rules();
    await alerts.tick({ escalateAfterMs: escalateAfter * 1000, expireAfterMs: expireAfter * 1000 });
    const nowMs = engine.nowMs();
    const gapMs = Math.abs(nowMs - (lookedMs ?? nowMs));
    if (gapMs > Math.max(LOOKS_MISSED * everyMs, PROCESS_PAUSE_MS_MIN)) restartLimits();
    lookedMs = nowMs;
    const [monitored, latestResults] = await Promise.all([alerts.monitored(), alerts.latestResults()]);
    sinceMs = new Map(monitored.map(({ module }) => [module, sinceMs.get(module) ?? nowMs]));
    const { watches: known } = await alerts.subject(MONITOR_SUBJECT);
    const observations = monitorObservations(monitored, latestResults, { nowMs, sinceMs, known });
    if (hasChanged(observations, known)) await alerts.report(MONITOR_SUBJECT, { observations, isWhole: true });
  }

  function noteOutage(error: unknown): never {
    if (isRedisFailure(error)) restartLimits();
    throw error;
  }

  return repeat(
    everyMs,
    () => look().catch(noteOutage),
    (err) => logger.warn({ err }, 'alerts could not be updated'),
  );
}
