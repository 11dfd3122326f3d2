import { hostname } from 'node:os';
import { explainError } from '../core/errors.ts';
import { repeat } from '../core/repeat.ts';
import { readFreeze } from '../jobs/approvals/change-freeze.ts';
import { SWEEPS_APART } from '../jobs/retention/pruning.ts';
import { startWorker, type StartedWorker, type WorkerSettings } from '../jobs/start-worker.ts';
import type { WorkerContext } from '../jobs/steps/worker-context.ts';
import { createKeys } from '../jobs/store/keys.ts';
import { withRedisErrors } from '../jobs/store/redis.ts';
import type { Closer } from '../jobs/store/types.ts';
import { openKnownHosts } from '../ssh/index.ts';
import { alertReporter, openAlerts, type Alerts } from './alerts/alerts.ts';
import { watchCondition } from './alerts/condition-alerts.ts';
import { pruneAlerts } from './alerts/retention.ts';
import { DATABASE_SUBJECT, KNOWN_HOSTS_SUBJECT } from './alerts/state.ts';
import { startMonitor } from './monitor/monitor.ts';

/** Settings of a worker process that also monitors. */
export interface MonitoringWorkerSettings extends WorkerSettings {
  /** The monitor's interval in ms, and its modules (undefined: all). If omitted, this worker checks no module. */
  monitor?: { everyMs: number; only: readonly string[] | undefined };
  /** Starts reporting problems with files of this machine, such as policy.yaml. */
  watch?: (alerts: Pick<Alerts, 'subject' | 'report' | 'forget'>) => Closer;
}

const LOSS =
  'Runs, locks, one-time codes and the audit log are gone, and modules raise no alerts. Changes are frozen. ' +
  'Get the data back with `restore keybuzz`, or type `unfreeze` and adopt or deploy each module again.';

async function startMonitoring(context: WorkerContext, settings: MonitoringWorkerSettings): Promise<Closer> {
  const { store, queues, warn } = context;
  const { endpoint, monitor, sweepMs } = settings;
  const alerts = openAlerts(store, queues, warn);
  const knownHosts = openKnownHosts(settings.knownHostsFile);
  const shared = { alerts: alertReporter(store, alerts), everyMs: sweepMs, warn, severity: 'critical' as const };
  const { dataLoss } = createKeys(store.prefix);
  const closers = [
    monitor && (await startMonitor(context, alerts, { endpoint, sweepMs, ...monitor })),
    settings.watch?.(shared.alerts),
    watchCondition({
      ...shared,
      subject: KNOWN_HOSTS_SUBJECT,
      name: `known_hosts on ${hostname()}`,
      look() {
        const error = knownHosts.error();
        // An alert holds 300 characters: a long path loses its start.
        return error === undefined ? '' : explainError(error).slice(-300);
      },
      gone: 'no worker runs on that machine any more',
    }),
    watchCondition({
      ...shared,
      subject: DATABASE_SUBJECT,
      name: 'data',
      async look() {
        const isRecorded = (await withRedisErrors(store.redis.exists(dataLoss))) === 1;
        if (!isRecorded && (await alerts.subject(DATABASE_SUBJECT)).alert === undefined) return '';
        if ((await readFreeze(store)) !== undefined) return LOSS;
        await withRedisErrors(store.redis.del(dataLoss));
        return '';
      },
    }),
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
