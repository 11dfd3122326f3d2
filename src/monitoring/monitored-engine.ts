import { openBase, openEngine, type Engine, type EngineOptions } from '../jobs/engine.ts';
import { alertReports, consumeReports } from '../jobs/outbox/outbox.ts';
import { assembleAlerts, openAlerts, type Alerts } from './alerts/alerts.ts';
import { openDigests, type Digests } from './daily-digest.ts';

/** The engine for runs, together with alerts and the daily digest. Commands, the bot and the terminal work with it. */
export interface MonitoredEngine extends Engine {
  alerts: Alerts;
  digests: Digests;
}

/** Connects to KeyBuzz's Redis. Runs, alerts and the digest share the connections, and `close` ends them all. */
export function openMonitoredEngine(options: EngineOptions): MonitoredEngine {
  const { endpoint, prefix, sweepMs, warn } = options;
  const base = openBase(options);
  const { store, queues } = base;
  return {
    ...openEngine(options, base),
    alerts: assembleAlerts(store, openAlerts(store, queues, warn), warn, (handle, reporting) =>
      consumeReports({ endpoint, store, sweepMs, warn, kind: alertReports(prefix, queues), ...reporting }, handle),
    ),
    digests: openDigests(endpoint, store, warn, sweepMs),
  };
}
