import { setMaxListeners } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import type { RedisEndpoint } from '../../config/index.ts';
import { ConfigError, explainError } from '../../core/errors.ts';
import type { Inventory } from '../../inventory/index.ts';
import { APPS_MODULE } from '../../modules/contract/apps.ts';
import type { CheckResult } from '../../modules/contract/checks.ts';
import { HETZNER } from '../../modules/contract/cloud.ts';
import { listCheckedHosts, type Module } from '../../modules/contract/module.ts';
import { SERVICES_MODULE } from '../../modules/contract/services.ts';
import { readMonitored, saveLatestResults, type Monitored } from '../alerts/latest-results.ts';
import { CHECK_RULE, isSuspect } from '../alerts/alarm-rules.ts';
import { HOSTS_SUBJECT, silenceAt } from '../alerts/state.ts';
import type { AlertStore } from '../alerts/store.ts';
import { acquireLease } from '../../jobs/locks/lease.ts';
import { askProbes, isAbsent } from '../../jobs/steps/checks.ts';
import type { WorkerContext } from '../../jobs/steps/worker-context.ts';
import { createKeys } from '../../jobs/store/keys.ts';
import { readManagement } from '../../jobs/audit/management.ts';
import { consume } from '../../jobs/store/queues.ts';
import { isRedisFailure } from '../../jobs/store/redis.ts';
import type { Closer } from '../../jobs/store/types.ts';
import { closeStaleAlerts } from './close-stale-alerts.ts';
import { observeHetzner } from './hetzner-alerts.ts';
import { observeHosts } from './host-alerts.ts';
import { listObservations } from './observations.ts';
import { observeSelf } from './own-alerts.ts';
import { keepSchedule } from './schedule.ts';
import { listSuspectModules, observeServices } from './service-alerts.ts';
import { listExcusedHosts, readSuppressions } from './suppressions.ts';
import { observeGone, trackApps } from './vanished.ts';

interface MonitorOptions {
  endpoint: RedisEndpoint;
  sweepMs: number;
  /** Interval between two checks of a module, ms. */
  everyMs: number;
  /** Names of the modules to monitor; undefined: all. */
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
/** Several modules probe the same host, but its state counts only once in this share of an interval. */
const HOST_PACE = 0.75;
/** After a new failure, checks start this share of their interval apart: 2.5 s of 30 s. */
const RECHECK_PACE = 1 / 12;
/** A worker that is killed during a check blocks the module for this long. */
const LEASE_MS = 5_000;

/** The results that may alert: none of a module that is not in our care, and no settings that someone else chose. */
async function filterAlerting(
  { store }: WorkerContext,
  module: Module,
  results: CheckResult[],
): Promise<CheckResult[]> {
  // The inventory can't be deployed: it counts from when the hosts are.
  const management = await readManagement(store, module.name === 'inventory' ? 'base' : module.name);
  if (management !== 'adopted') return management === 'deployed' ? results : [];
  return results.filter(
    ({ check, isOutage }) => isOutage ?? !module.checks.some(({ id, isSetting }) => id === check && isSetting),
  );
}

/** Checks one module and updates its alerts and those of its hosts. */
async function checkModule(
  context: WorkerContext,
  alerts: AlertStore,
  { module, everyMs, isRecheck }: { module: Module; everyMs: number; isRecheck: boolean },
  signal: AbortSignal,
): Promise<void> {
  const { store } = context;
  const suppressions = await readSuppressions(context);
  const probeAnswers = await askProbes(context, { module, keepsLogs: true }, signal);
  const { watches } = await alerts.subject(module.name);
  const outcome = { problem: '', isAbsent: await isAbsent(context, module, probeAnswers, signal) };
  await store.clock.sync();
  const at = new Date(store.clock.nowMs()).toISOString();
  const { answers, unreachable, unenrolled } = probeAnswers;
  const isUnenrolled =
    unenrolled.length > 0 && answers.hosts.every(({ host }) => host === HETZNER || unenrolled.includes(host));
  await saveLatestResults(store, {
    module: module.name,
    at,
    results: answers.results,
    unreachable,
    isUnenrolled,
    isUnmanaged: module.name === 'base' && (await readManagement(store, module.name)) === 'unmanaged',
    ...outcome,
  });
  await observeSelf(context, alerts, { module, reports: probeAnswers.reports, at });
  const rule = { ...CHECK_RULE, apartMs: HOST_PACE * everyMs * (isRecheck ? RECHECK_PACE : 1) };
  const hosts = await observeHosts(context, alerts, probeAnswers, { at, rule, busy: suppressions.hosts });
  if (module.name === SERVICES_MODULE)
    return observeServices(context, alerts, probeAnswers, { at, busy: suppressions.hosts });
  const results = outcome.isAbsent ? [] : await filterAlerting(context, module, answers.results);
  const gone = module.name === APPS_MODULE ? await trackApps(context, alerts, results, at) : [];
  const observations = [...listObservations(module.checks, results, watches), ...gone.map(observeGone)];
  // Whoever silenced the alert about one lost host must still learn that a whole module is gone.
  const isHidden = silenceAt(hosts, Date.parse(at)) !== undefined && observations.some(({ isOutage }) => isOutage);
  await alerts.apply(module.name, {
    type: 'observed',
    at,
    isRecheck,
    rule: CHECK_RULE,
    observations,
    isWhole: true,
    unreachable: listExcusedHosts(module.name, {
      unreachable: isHidden ? [] : unreachable.map(({ host }) => host),
      suppressions,
      hosts,
    }),
    suppressedBy: suppressions.modules.get(module.name) ?? '',
  });
}

/** Whether a failure of the module or its hosts awaits confirmation. Near somebody's work, short ones are expected. */
async function needsRecheck(context: WorkerContext, alerts: AlertStore, module: Module): Promise<boolean> {
  const hosts = listCheckedHosts(module, context.inventory);
  const [own, ofHosts] = await Promise.all([alerts.subject(module.name), alerts.subject(HOSTS_SUBJECT)]);
  const watches = [...Object.values(own.watches), ...hosts.flatMap((host) => ofHosts.watches[host] ?? [])];
  if (!watches.some(isSuspect)) return false;
  const busy = await readSuppressions(context);
  return !hosts.some((host) => busy.hosts.has(host)) && !module.requires.some((name) => busy.modules.has(name));
}

/** Checks ahead of time the modules that may own a failed service. If it were confirmed first, it would get two alerts. */
async function checkSuspectModules(context: WorkerContext, alerts: AlertStore, signal: AbortSignal): Promise<void> {
  const names = listSuspectModules(context, await alerts.subject(SERVICES_MODULE));
  const suspects = (await readMonitored(context.store)).filter(({ module }) => names.includes(module));
  // A module that can't be checked records that itself, and must not hold back the service's alert.
  await Promise.allSettled(
    suspects.map((suspect) => monitorOnce(context, alerts, { ...suspect, isEarly: true }, signal)),
  );
}

/** Checks a module, and again within seconds until a new failure has passed or opened its alert. */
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
    if (due.module.name === SERVICES_MODULE) await checkSuspectModules(context, alerts, signal);
    await delay(Math.max(0, nextMs - performance.now()), undefined, { signal });
  }
}

/** Runs beside the module's checks, whether it is deployed or not. Never throws. */
async function watchCloud(
  context: WorkerContext,
  alerts: AlertStore,
  module: Module,
  signal: AbortSignal,
): Promise<void> {
  try {
    if (module.cloud !== undefined) await observeHetzner(context, alerts, module.name, signal);
  } catch (error) {
    if (!signal.aborted) context.warn('could not check the actions at Hetzner', error);
  }
}

/** Checks one module, unless the previous check is still running. `isEarly`: the check is not due yet. */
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
  const lease = await acquireLease(store.redis, createKeys(store.prefix).asking(module.name), worker, LEASE_MS);
  if (lease === undefined) return;
  const signal = AbortSignal.any([stop, lease.signal]);
  const watching = watchCloud(context, alerts, module, signal);
  try {
    await checkAndConfirm(context, alerts, { ...monitored, module }, signal);
  } catch (error) {
    signal.throwIfAborted();
    // That is no problem of the module, whose new results may already be stored.
    if (isRedisFailure(error)) throw error;
    const at = new Date(store.clock.nowMs()).toISOString();
    const isRoleMissing = error instanceof ConfigError && error.code === 'KEYBUZZ_ROLES_MISSING';
    // A platform need not use every module.
    const lacksHosts = isRoleMissing && (await readManagement(store, module.name)) === 'unmanaged';
    await saveLatestResults(store, {
      module: module.name,
      at,
      results: [],
      unreachable: [],
      problem: lacksHosts ? '' : explainError(error),
      lacksHosts,
    });
    if (!lacksHosts) throw error;
  } finally {
    await watching;
    await lease.release();
  }
}

type Choice = Pick<WorkerContext, 'modules' | 'inventory'> & Pick<MonitorOptions, 'everyMs' | 'only'>;

/** True for a module on every host. False when the inventory lacks its roles: its checks will say so. */
function isEverywhere(module: Module, inventory: Inventory): boolean {
  try {
    return module.hosts(inventory).length === inventory.hosts.length;
  } catch (error) {
    if (error instanceof ConfigError) return false;
    throw error;
  }
}

/** True for modules that probe every host, or use up the project's hourly API requests at Hetzner. */
function isSlow(module: Module, inventory: Inventory): boolean {
  return module.cloud !== undefined || isEverywhere(module, inventory);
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

/**
 * Starts checking the modules periodically; with none to monitor, removes the schedule. Closes the alerts of what is no
 * longer monitored. All workers should have the same settings. The closer aborts running checks; they are repeated
 * later.
 */
export async function startMonitor(
  context: WorkerContext,
  alerts: AlertStore,
  options: MonitorOptions,
): Promise<Closer> {
  const { endpoint } = options;
  const { store } = context;
  const monitored = listMonitored({ ...context, ...options });
  const stopScheduling = await keepSchedule(context, monitored, options.sweepMs);
  // Unreadable alerts must not stop the monitor.
  await closeStaleAlerts(context, alerts, monitored).catch((error: unknown) =>
    context.warn('could not close old alerts', error),
  );
  if (monitored.length === 0) return stopScheduling;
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
