import * as z from 'zod';
import { parseJson } from '../../core/json.ts';
import { APPS_MODULE, OWN_NAMESPACE, splitName } from '../../modules/contract/apps.ts';
import { HostService, type CheckResult } from '../../modules/contract/checks.ts';
import { hostsOfModule } from '../../modules/contract/module.ts';
import { SERVICES_MODULE } from '../../modules/contract/services.ts';
import type { Observation } from '../alerts/alarm-rules.ts';
import type { AlertStore } from '../alerts/store.ts';
import { readRemoval } from '../../jobs/audit/management.ts';
import type { WorkerContext } from '../../jobs/steps/worker-context.ts';
import { createKeys } from '../../jobs/store/keys.ts';
import { withRedisErrors } from '../../jobs/store/redis.ts';

// What ran before and is gone alerts, until it is back or somebody confirms it by acknowledging the alert.

const Seen = z.object({
  /** `host/service`, or `namespace/app`. */
  name: z.string(),
  /** When it was last listed, ISO 8601, UTC. */
  at: z.string(),
  isGone: z.boolean(),
  /** Left out for an app. */
  service: HostService.optional(),
});
type Seen = z.infer<typeof Seen>;

/** Of one module: a host may report new names in every check. */
const GONE_MAX = 500;

/** A check can take this long, so what it lists may already have been removed when it ends. */
const CHECK_MS = 60_000;

const formatKey = ({ name }: Seen): string => `${name} (gone)`;

function describeGone({ name, service }: Seen): string {
  return service === undefined ? `${name} is gone` : `${service.name} is gone from ${service.host}`;
}

/** The failure that stands for it in an alert. */
export function observeGone(seen: Seen): Observation {
  const text = describeGone(seen);
  const fix = 'Acknowledge this alert to confirm that what is gone was removed on purpose.';
  return { key: formatKey(seen), answer: 'fail', value: 'gone', text, cause: text, fix, severity: 'critical' };
}

/** Whether a `remove` since it was last seen explains it. KeyBuzz never removes containers, or the apps of others. */
async function wasRemoved({ store, modules, inventory }: WorkerContext, { name, at, service }: Seen): Promise<boolean> {
  const owners = modules.filter((module) =>
    service === undefined
      ? module.name === APPS_MODULE && splitName(name).namespace === OWN_NAMESPACE
      : service.runtime === 'systemd' && hostsOfModule(module, inventory).includes(service.host),
  );
  const removals = await Promise.all(owners.map((module) => readRemoval(store, module.name)));
  return removals.some((removedMs) => removedMs !== undefined && removedMs > Date.parse(at) - CHECK_MS);
}

/** Updates what a module has seen, forgets what is confirmed or explained, and returns what is still missed. */
async function track(
  context: WorkerContext,
  alerts: AlertStore,
  { module, at }: { module: string; at: string },
  update: (before: Seen[]) => Seen[],
): Promise<Seen[]> {
  const { redis, prefix } = context.store;
  const { seen } = createKeys(prefix);
  const stored = await withRedisErrors(redis.hget(seen, module));
  const all = update(z.array(Seen).safeParse(parseJson(stored ?? '[]')).data ?? []);
  const { alert, watches } = await alerts.subject(module);
  const missed: Seen[] = [];
  for (const one of all.filter(({ isGone }) => isGone).slice(0, GONE_MAX)) {
    const isAlarming = watches[formatKey(one)]?.isAlarming === true;
    // Whatever joins an alert ends its acknowledgement, so this one came later.
    if (isAlarming && alert?.acknowledged !== undefined) {
      const why = `${describeGone(one)}, as ${alert.acknowledged.person.name} has confirmed`;
      await alerts.apply(module, { type: 'forget', at, keys: [formatKey(one)], why });
    } else if (isAlarming || !(await wasRemoved(context, one))) {
      missed.push(one);
    }
  }
  await withRedisErrors(redis.hset(seen, module, JSON.stringify([...all.filter(({ isGone }) => !isGone), ...missed])));
  return missed;
}

/** A unit that is down may leave the list by recovering, so it only counts if it was listed while it ran. */
function isExpected({ runtime, state, isStale, isTemporary }: HostService, wasSeen: boolean): boolean {
  if (isTemporary === true || state === 'exited') return false;
  return wasSeen || state === 'running' || (runtime === 'docker' && !isStale);
}

/** A container isn't listed while Docker is down, or while a unit runs it. */
function isHidden({ service }: Seen, listed: readonly HostService[]): boolean {
  if (service?.runtime !== 'docker') return false;
  return listed.some(({ name, container }) => name === 'docker.service' || container === service.name);
}

function updateHost(before: readonly Seen[], listed: readonly HostService[], at: string): Seen[] {
  const now = listed.map((service) => ({ name: `${service.host}/${service.name}`, at, isGone: false, service }));
  const [known, present] = [new Set(before.map(({ name }) => name)), new Set(now.map(({ name }) => name))];
  return [
    ...now.filter(({ name, service }) => isExpected(service, known.has(name))),
    ...before
      .filter(({ name }) => !present.has(name))
      .map((one) => (isHidden(one, listed) ? one : { ...one, isGone: true })),
  ];
}

/** The services that are gone. Nothing changes for a host without a list. */
export function trackServices(
  context: WorkerContext,
  alerts: AlertStore,
  getList: (host: string) => HostService[] | undefined,
  at: string,
): Promise<Seen[]> {
  return track(context, alerts, { module: SERVICES_MODULE, at }, (all) =>
    context.inventory.hosts.flatMap(({ name }) => {
      const before = all.filter(({ service }) => service?.host === name);
      const listed = getList(name);
      return listed === undefined ? before : updateHost(before, listed, at);
    }),
  );
}

/** The apps that are gone. Nothing changes while they can't be listed; without results that may alert, all are forgotten. */
export function trackApps(
  context: WorkerContext,
  alerts: AlertStore,
  results: readonly CheckResult[],
  at: string,
): Promise<Seen[]> {
  const names = results.find(({ apps }) => apps !== undefined)?.apps?.map(({ name }) => name);
  return track(context, alerts, { module: APPS_MODULE, at }, (before) => {
    if (names === undefined) return results.length === 0 ? [] : before;
    return [
      ...[...new Set(names)].map((name) => ({ name, at, isGone: false })),
      ...before.filter(({ name }) => !names.includes(name)).map((one) => ({ ...one, isGone: true })),
    ];
  });
}
