import { setMaxListeners } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import type { RedisEndpoint } from '../config/index.ts';
import { ConfigError, explainError } from '../core/errors.ts';
import { repeat } from '../core/repeat.ts';
import type { Inventory } from '../inventory/index.ts';
import { HETZNER } from '../modules/contract/cloud.ts';
import { hostsOfModule, listCheckedHosts, type Module } from '../modules/contract/module.ts';
import {
  readLatestResults,
  readMonitored,
  saveLatestResults,
  writeMonitored,
  type Monitored,
} from './alerts/latest-results.ts';
import { CHECK_RULE, isSuspect } from './alerts/alarm-rules.ts';
import { HOSTS_SUBJECT } from './alerts/state.ts';
import type { AlertStore } from './alerts/store.ts';
import { acquireLease } from '../jobs/locks/lease.ts';
import { runChecks, isAbsent } from '../jobs/steps/checks.ts';
import type { WorkerContext } from '../jobs/steps/worker-context.ts';
import { readManagement } from '../jobs/store/managed-modules.ts';
import { consume } from '../jobs/store/queues.ts';
import { isRedisFailure } from '../jobs/store/redis.ts';
import type { LogStore } from '../jobs/store/run-log.ts';
import type { Closer } from '../jobs/store/types.ts';
import { feed } from './alerts/feed.ts';
import { msUntil, syncSchedules, type Schedule } from './schedules.ts';
import { hetznerSource } from './sources/hetzner.ts';
import { ROUND_SOURCES, sourceOfModule } from './sources/index.ts';
import { RECHECK_PACE, type Round } from './sources/round.ts';
import { listSuspectModules } from './sources/services.ts';
import { readSuppressions } from './sources/suppressions.ts';
import { endUnmonitored } from './unmonitored.ts';

interface MonitorOptions {
  endpoint: RedisEndpoint;
  sweepMs: number;
  /** Interval between two checks of a module, ms. */
  everyMs: number;
  /** Names of the modules to monitor. If undefined, all modules are monitored. */
  only: readonly string[] | undefined;
}

/**
 * The most jobs that one module can have at once: a check that hangs, and the next job, which finds the lease taken and
 * ends. A worker has this many slots for every module, so no module waits for another.
 */
const JOBS_PER_MODULE = 2;
/** Slow modules are checked once in this many intervals. */
const SLOW_PACE = 4;
/** Checks start up to this share of their interval late, so that modules aren't all checked at once. */
const JITTER = 0.1;
/** A worker that is killed during a check blocks the module for this long. */
const LEASE_MS = 5_000;

/** Runs the checks of one module, stores their results, and feeds the sources that follow the module. */
async function checkModule(
  context: WorkerContext,
  alerts: AlertStore,
  due: Pick<Round, 'module' | 'everyMs' | 'isRecheck'>,
  signal: AbortSignal,
): Promise<void> {
  const { store } = context;
  const { module } = due;
  const suppressions = await readSuppressions(context);
  const probes = await runChecks(context, { module, keepsLogs: true }, signal);
  const round = {
    ...due,
    context,
    alerts,
    probes,
    suppressions,
    isAbsent: await isAbsent(context, module, probes, signal),
  };
  const { results, hosts, unreachable, unenrolled } = probes;
  await saveLatestResults(store, {
    module: module.name,
    at: await alerts.now(),
    results,
    unreachable,
    problem: '',
    isAbsent: round.isAbsent,
    isUnenrolled: unenrolled.length > 0 && hosts.every(({ host }) => host === HETZNER || unenrolled.includes(host)),
    isUnmanaged:
      module.monitoring?.lacksSettingsAtFirst === true && (await readManagement(store, module.name)) === 'unmanaged',
  });
  // The module's own source comes last, because it reads the alert about hosts.
  for (const source of [...ROUND_SOURCES, sourceOfModule(module)]) {
    if (source.follows(module, context)) await feed(alerts, source, round);
  }
}

/**
 * Whether a failure of the module or of its hosts awaits confirmation. There is no hurry while somebody works on these
 * hosts or on a required module, because short failures are expected then.
 */
async function needsRecheck(context: WorkerContext, alerts: AlertStore, module: Module): Promise<boolean> {
  const hosts = listCheckedHosts(module, context.inventory);
  const [own, ofHosts] = await Promise.all([alerts.subject(module.name), alerts.subject(HOSTS_SUBJECT)]);
  const checks = [...Object.values(own.watches), ...hosts.flatMap((host) => ofHosts.watches[host] ?? [])];
  if (!checks.some(isSuspect)) return false;
  const busy = await readSuppressions(context);
  return !hosts.some((host) => busy.hosts.has(host)) && !module.requires.some((name) => busy.modules.has(name));
}

/**
 * Checks the modules that may own a failed service ahead of their schedule. If the service's failure were confirmed first,
 * it would raise two alerts.
 */
async function checkSuspectModules(
  context: WorkerContext,
  alerts: AlertStore,
  subject: string,
  signal: AbortSignal,
): Promise<void> {
  const names = listSuspectModules(context, await alerts.subject(subject));
  const suspects = (await readMonitored(context.store)).filter(({ module }) => names.includes(module));
  // A module that can't be checked records that itself, and must not hold back the service's alert.
  await Promise.allSettled(
    suspects.map((suspect) => monitorOnce(context, alerts, { ...suspect, isEarly: true }, signal)),
  );
}

/** Checks a module. After a new failure it checks again within seconds, until the failure has passed or alerts. */
async function checkAndConfirm(
  context: WorkerContext,
  alerts: AlertStore,
  due: { module: Module; everyMs: number; isEarly?: boolean },
  signal: AbortSignal,
): Promise<void> {
  for (let round = 1; ; round += 1) {
    const nextMs = performance.now() + RECHECK_PACE * due.everyMs;
    await checkModule(context, alerts, { ...due, isRecheck: round > 1 || due.isEarly === true }, signal);
    if (round === CHECK_RULE.of || !(await needsRecheck(context, alerts, due.module))) return;
    if (due.module.monitoring?.listsServices) await checkSuspectModules(context, alerts, due.module.name, signal);
    await delay(Math.max(0, nextMs - performance.now()), undefined, { signal });
  }
}

/** Checks one module, unless its previous check is still running. `isEarly` marks a check ahead of the schedule. */
export async function monitorOnce(
  context: WorkerContext,
  alerts: AlertStore,
  monitored: Monitored & { isEarly?: boolean },
  stop: AbortSignal,
): Promise<void> {
  const { store, worker } = context;
  const module = context.modules.find(({ name }) => name === monitored.module);
  if (module === undefined) return;
  await delay(Math.random() * JITTER * monitored.everyMs, undefined, { signal: stop });
  const lease = await acquireLease(store.redis, store.keys.monitorLease(module.name), worker, LEASE_MS);
  if (lease === undefined) return;
  const signal = AbortSignal.any([stop, lease.signal]);
  // The actions at Hetzner are read apart from the module's checks, so that a failing check hides no action.
  const checkingHetzner = hetznerSource.follows(module, context)
    ? feed(alerts, hetznerSource, { context, alerts, module, signal }).catch(
        (error: unknown) => signal.aborted || context.warn('could not check the actions at Hetzner', error),
      )
    : undefined;
  try {
    await checkAndConfirm(context, alerts, { ...monitored, module }, signal);
  } catch (error) {
    signal.throwIfAborted();
    // An outage of our Redis is no problem of the module, whose new results may already be stored.
    if (isRedisFailure(error)) throw error;
    const isRoleMissing = error instanceof ConfigError && error.code === 'KEYBUZZ_ROLES_MISSING';
    // A platform need not use every module.
    const lacksHosts = isRoleMissing && (await readManagement(store, module.name)) === 'unmanaged';
    await saveLatestResults(store, {
      module: module.name,
      at: await alerts.now(),
      results: [],
      unreachable: [],
      problem: lacksHosts ? '' : explainError(error),
      lacksHosts,
    });
    if (!lacksHosts) throw error;
  } finally {
    await checkingHetzner;
    await lease.release();
  }
}

type Choice = Pick<WorkerContext, 'modules' | 'inventory'> & Pick<MonitorOptions, 'everyMs' | 'only'>;

/** Whether a module probes every host, or uses up the project's hourly API requests at Hetzner. */
function isSlow(module: Module, inventory: Inventory): boolean {
  return module.cloud !== undefined || hostsOfModule(module, inventory).length === inventory.hosts.length;
}

/** The modules to monitor, with their intervals. Throws ConfigError when one of `only` does not exist. */
export function listMonitored({ modules, inventory, everyMs, only }: Choice): Monitored[] {
  const unknown = (only ?? []).filter((wanted) => !modules.some(({ name }) => name === wanted));
  if (unknown.length > 0) {
    throw new ConfigError(`KEYBUZZ_MONITOR has an unknown module: ${unknown.join(', ')}.`, {
      code: 'KEYBUZZ_CONFIG_INVALID',
      fix: `Choose from ${modules.map(({ name }) => name).join(', ')}, or set it to all or off.`,
    });
  }
  return modules
    .filter(({ name }) => only === undefined || only.includes(name))
    .map((module) => ({
      module: module.name,
      everyMs: isSlow(module, inventory) ? everyMs * SLOW_PACE : everyMs,
    }));
}

/** Schedules the modules that the last worker to start has chosen. If Redis has lost that list, `own` replaces it. */
async function scheduleChecks(store: LogStore, own: readonly Monitored[]): Promise<void> {
  const stored = await readMonitored(store);
  if (stored.length === 0) await writeMonitored(store, own);
  const monitored = stored.length === 0 ? own : stored;
  const opts = { attempts: 1, removeOnComplete: true, removeOnFail: { count: 50 } };
  const wanted = monitored.map((data): Schedule => [
    data.module,
    { every: data.everyMs },
    { name: 'check', data, opts },
  ]);
  await syncSchedules(store, 'monitor', wanted, async ({ key, every = 0, next = 0 }) => {
    if (!monitored.some(({ module, everyMs }) => module === key && everyMs === every)) return false;
    // BullMQ uses the clock of each machine. A next job that seems far in the future is no fault if a worker with a fast clock
    // runs the jobs, which the module's recent results show.
    if (msUntil(next) <= 2 * every) return true;
    await store.clock.sync();
    const latest = (await readLatestResults(store)).find(({ module }) => module === key);
    return latest !== undefined && Math.abs(store.clock.nowMs() - Date.parse(latest.at)) <= 2 * every;
  });
}

/**
 * Starts checking the modules periodically, and closes the alerts of everything that is no longer monitored. Without a
 * module to monitor, it removes the schedule. All workers should have the same settings. The returned function aborts
 * running checks. Throws ConfigError for an unknown module.
 */
export async function startMonitor(
  context: WorkerContext,
  alerts: AlertStore,
  options: MonitorOptions,
): Promise<Closer> {
  const { endpoint } = options;
  const { store } = context;
  const monitored = listMonitored({ ...context, ...options });
  const schedule = () => scheduleChecks(store, monitored);
  await writeMonitored(store, monitored);
  await schedule();
  // Unreadable alerts must not stop the monitor.
  await endUnmonitored(context, alerts, monitored).catch((error: unknown) =>
    context.warn('could not close old alerts', error),
  );
  if (monitored.length === 0) return () => Promise.resolve();
  const stopScheduling = repeat(options.sweepMs, schedule, (error) =>
    context.warn("could not check the monitor's schedule", error),
  );
  const stop = new AbortController();
  // Every job adds a listener.
  setMaxListeners(0, stop.signal);
  const close = consume<Monitored>(endpoint, store.prefix, {
    name: 'monitor',
    concurrency: JOBS_PER_MODULE * context.modules.length,
    async handle(due) {
      try {
        await monitorOnce(context, alerts, due, stop.signal);
      } catch (error) {
        if (!stop.signal.aborted) throw error;
      }
    },
    failed: (error) => context.warn('could not check a module', error),
  });
  return async () => {
    stop.abort();
    await Promise.all([close(), stopScheduling()]);
  };
}
