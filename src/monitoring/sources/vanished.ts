import * as z from 'zod';
import { parseJson } from '../../core/json.ts';
import { OWN_NAMESPACE, splitName } from '../../modules/contract/apps.ts';
import { HostService, type CheckResult } from '../../modules/contract/checks.ts';
import { hostsOfModule } from '../../modules/contract/module.ts';
import type { Observation } from '../alerts/alarm-rules.ts';
import { failure, type Poll } from '../alerts/source.ts';
import { readRemoval } from '../../jobs/store/managed-modules.ts';
import type { Round } from './round.ts';

// A service or app that ran before and is gone alerts until it is back, or until somebody acknowledges the alert.

const Seen = z.object({
  /** The name has the form `host/service` or `namespace/app`. */
  name: z.string(),
  /** When the service or app was last listed, in ISO 8601 and UTC. */
  at: z.string(),
  isGone: z.boolean(),
  /** An app has no `service`. */
  service: HostService.optional(),
});
type Seen = z.infer<typeof Seen>;

/** The most vanished names that one module keeps. A hacked host could report new names in every round. */
const GONE_MAX = 500;

/** A round can take this long, so a service that it lists may have been removed by the time that it ends. */
const CHECK_MS = 60_000;

const formatKey = ({ name }: Seen): string => `${name} (gone)`;

/** Whether this key of a check stands for a service or app that is gone. */
export const isGoneKey = (key: string): boolean => key.endsWith(' (gone)');

/** The failure that stands for a vanished service or app in an alert. */
export function observeGone(seen: Seen): Observation {
  const { name, service } = seen;
  const text = service === undefined ? `${name} is gone` : `${service.name} is gone from ${service.host}`;
  const fix = 'Acknowledge this alert to confirm that what is gone was removed on purpose.';
  return { ...failure(formatKey(seen), text), value: 'gone', cause: text, fix };
}

/** Whether a `remove` explains why a service or app is gone. KeyBuzz never removes containers, or the apps of others. */
async function wasRemoved({ context, module }: Round, { name, at, service }: Seen): Promise<boolean> {
  const { store, modules, inventory } = context;
  const owners = modules.filter((owner) =>
    service === undefined
      ? owner === module && splitName(name).namespace === OWN_NAMESPACE
      : service.runtime === 'systemd' && hostsOfModule(owner, inventory).includes(service.host),
  );
  const removals = await Promise.all(owners.map((owner) => readRemoval(store, owner.name)));
  return removals.some((removedMs) => removedMs !== undefined && removedMs > Date.parse(at) - CHECK_MS);
}

/** Updates the list of what a module has seen. Returns the entries that are gone, unless a person or a run explains that. */
async function track(round: Round, { state, confirmed }: Poll, update: (before: Seen[]) => Seen[]): Promise<Seen[]> {
  const { redis, keys } = round.context.store;
  const { seen } = keys;
  const stored = await redis.hget(seen, state.subject);
  const all = update(z.array(Seen).safeParse(parseJson(stored ?? '[]')).data ?? []);
  const missed: Seen[] = [];
  for (const one of all.filter(({ isGone }) => isGone).slice(0, GONE_MAX)) {
    if (state.watches[formatKey(one)]?.isAlarming === true || !(await wasRemoved(round, one))) missed.push(one);
  }
  const unconfirmed = missed.filter((one) => !confirmed.includes(formatKey(one)));
  await redis.hset(seen, state.subject, JSON.stringify([...all.filter(({ isGone }) => !isGone), ...unconfirmed]));
  return missed;
}

/**
 * True if the service must stay in the list. A unit that is down may leave the list by recovering, so a unit is only expected if
 * it was listed while it ran.
 */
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

/** Returns the services that are gone. Nothing changes for a host for which `getList` has no list. */
export function trackServices(
  round: Round,
  poll: Poll,
  getList: (host: string) => HostService[] | undefined,
): Promise<Seen[]> {
  return track(round, poll, (all) =>
    round.context.inventory.hosts.flatMap(({ name }) => {
      const before = all.filter(({ service }) => service?.host === name);
      const listed = getList(name);
      return listed === undefined ? before : updateHost(before, listed, poll.at);
    }),
  );
}

/**
 * Returns the apps that are gone. Nothing changes while the apps can't be listed. Without any result that may alert, all
 * apps are forgotten.
 */
export function trackApps(round: Round, poll: Poll, results: readonly CheckResult[]): Promise<Seen[]> {
  const names = results.find(({ apps }) => apps !== undefined)?.apps?.map(({ name }) => name);
  return track(round, poll, (before) => {
    if (names === undefined) return results.length === 0 ? [] : before;
    return [
      ...[...new Set(names)].map((name) => ({ name, at: poll.at, isGone: false })),
      ...before.filter(({ name }) => !names.includes(name)).map((one) => ({ ...one, isGone: true })),
    ];
  });
}
