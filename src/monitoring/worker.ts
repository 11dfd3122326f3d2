import { hostname } from 'node:os';
import { repeat } from '../core/repeat.ts';
import { SWEEPS_APART } from '../jobs/retention/pruning.ts';
import { startWorker, type StartedWorker, type WorkerSettings } from '../jobs/start-worker.ts';
import type { WorkerContext } from '../jobs/steps/worker-context.ts';
import type { Closer } from '../jobs/store/types.ts';
import { openKnownHosts } from '../ssh/index.ts';
import { openAlerts } from './alerts/alerts.ts';
import { poll } from './alerts/feed.ts';
import { pruneAlerts } from './alerts/retention.ts';
import { startMonitor } from './monitor.ts';
import { WORKER_SOURCES } from './sources/index.ts';

/** Settings of a worker process that also monitors. */
export interface MonitoringWorkerSettings extends WorkerSettings {
  /** The monitor's interval in ms, and its modules (undefined: all). If omitted, this worker checks no module. */
  monitor?: { everyMs: number; only: readonly string[] | undefined };
  /** Returns why policy.yaml is invalid, or an empty text. If omitted, there is no policy. */
  findPolicyError?: () => string;
}

async function startMonitoring(context: WorkerContext, settings: MonitoringWorkerSettings): Promise<Closer> {
  const { store, queues, warn } = context;
  const { endpoint, monitor, sweepMs, findPolicyError = () => '' } = settings;
  const alerts = openAlerts(store, queues, warn);
  const input = { store, machine: hostname(), knownHosts: openKnownHosts(settings.knownHostsFile), findPolicyError };
  const closers = [
    monitor && (await startMonitor(context, alerts, { endpoint, sweepMs, ...monitor })),
    ...WORKER_SOURCES.map((source) => poll(alerts, source, input, { everyMs: sweepMs, warn })),
    repeat(
      SWEEPS_APART * sweepMs,
      () => pruneAlerts(store, alerts),
      (error) => warn('could not remove expired alerts', error),
    ),
  ];
  return async () => {
    await Promise.all(closers.map(async (close) => close?.()));
  };
}

/** Starts a worker that advances runs and feeds alerts. Throws like `startWorker`. */
export function startMonitoringWorker(settings: MonitoringWorkerSettings): Promise<StartedWorker> {
  return startWorker(settings, (context) => startMonitoring(context, settings));
}
