import { repeat } from '../core/repeat.ts';
import type { Closer } from '../jobs/store/types.ts';
import type { AlertRules } from './alerts/feed.ts';
import type { MonitoredEngine } from './monitored-engine.ts';
import { testSource } from './sources/conditions.ts';
import { watchdogSource } from './sources/watchdog.ts';

interface BotMonitoring {
  engine: Pick<MonitoredEngine, 'alerts'>;
  rules: () => AlertRules;
  everyMs: number;
  warn: (what: string, error: unknown) => void;
}

/**
 * Starts the work that alerts need even if no worker runs. The bot ends silences, escalates alerts, and polls the watchdog.
 * Several bots may do this work at the same time.
 */
export function startBotMonitoring({ engine: { alerts }, rules, everyMs, warn }: BotMonitoring): Closer {
  const closers = [
    alerts.poll(watchdogSource, { alerts, firstSeenMs: new Map() }, everyMs),
    alerts.poll(testSource, undefined, everyMs),
    repeat(
      everyMs,
      () => alerts.tick(rules()),
      (error) => warn('alerts could not be updated', error),
    ),
  ];
  return async () => {
    await Promise.all(closers.map((close) => close()));
  };
}
