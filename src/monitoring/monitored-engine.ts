import { openBase, openEngine, type Engine, type EngineOptions } from '../jobs/engine.ts';
import { assembleAlerts, type Alerts } from './alerts/alerts.ts';
import { openDigests, type Digests } from './daily-digest.ts';

/** The engine for runs, together with alerts and the daily digest. Commands, the bot and the terminal work with it. */
export interface MonitoredEngine extends Engine {
  alerts: Alerts;
  digests: Digests;
}

/** Connects to KeyBuzz's Redis. Runs, alerts and the digest share the connections, and `close` ends them all. */
export function openMonitoredEngine(options: EngineOptions): MonitoredEngine {
  const base = openBase(options);
  return {
    ...openEngine(options, base),
    alerts: assembleAlerts(base, options),
    digests: openDigests(base.store, options),
  };
}
