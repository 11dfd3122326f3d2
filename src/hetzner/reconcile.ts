import { isDeepStrictEqual } from 'node:util';
import type { BalancerService, DesiredBalancer } from '../modules/contract/cloud.ts';
import type { CurrentBalancer, CurrentTarget } from './current-state.ts';
import type { Obstacle, Resolved } from './resolve-ids.ts';

/** One API request that changes a load balancer. */
export type Action =
  | { do: 'create'; desired: DesiredBalancer; networkZone: string }
  | { do: 'change-type'; from: string; to: string }
  | { do: 'change-algorithm'; from: string; to: string }
  | { do: 'detach'; networkId: number; address: string }
  | { do: 'attach'; networkId: number; address: string }
  | { do: 'enable-public' | 'disable-public' }
  | { do: 'add-service' | 'delete-service'; service: BalancerService }
  | { do: 'update-service'; from: BalancerService; service: BalancerService }
  | { do: 'add-target'; host: string; serverId: number }
  | { do: 'remove-target'; target: CurrentTarget; why: 'public' | 'not-ours' };

export type ServiceUpdate = Extract<Action, { do: 'update-service' }>;

export interface Difference {
  /** In an order that Hetzner accepts. */
  actions: Action[];
  /** Services and targets that are not ours and stay. */
  extras: { services: BalancerService[]; targets: CurrentTarget[] };
  /** The updates that are not made, because they could break a port that is in use. */
  withheld: ServiceUpdate[];
}

/** True unless Hetzner reports every target as unhealthy on this port. A port whose health is unknown may be in use. */
function mayWork(targets: readonly CurrentTarget[], { listenPort }: BalancerService): boolean {
  return targets.some(({ health }) => health.get(listenPort) !== 'unhealthy');
}

/** True if the update only changes how often and how patiently the targets are checked. */
function changesOnlyTiming({ from, service }: ServiceUpdate): boolean {
  const { interval, timeout, retries } = service.health;
  return isDeepStrictEqual({ ...from, health: { ...from.health, interval, timeout, retries } }, service);
}

function listUpdates(desired: DesiredBalancer, current: readonly BalancerService[]): ServiceUpdate[] {
  return desired.services.flatMap((service) => {
    const from = current.find(({ listenPort }) => listenPort === service.listenPort);
    return from === undefined || isDeepStrictEqual(from, service) ? [] : [{ do: 'update-service', from, service }];
  });
}

function serviceActions(desired: DesiredBalancer, current: readonly BalancerService[], removed: BalancerService[]) {
  // Deletes go first: the number of services is limited by the type.
  const gone = removed.map((service): Action => ({ do: 'delete-service', service }));
  const added = desired.services
    .filter(({ listenPort }) => !current.some((one) => one.listenPort === listenPort))
    .map((service): Action => ({ do: 'add-service', service }));
  return [...gone, ...added];
}

function targetActions(resolved: Resolved, current: readonly CurrentTarget[], removed: CurrentTarget[]): Action[] {
  const ours = resolved.targets.flatMap(({ host, serverId }): Action[] => {
    const target = current.find((one) => one.serverId === serverId);
    if (target?.isPrivate === true) return [];
    const added: Action = { do: 'add-target', host, serverId };
    return target === undefined ? [added] : [{ do: 'remove-target', target, why: 'public' }, added];
  });
  return [...ours, ...removed.map((target): Action => ({ do: 'remove-target', target, why: 'not-ours' }))];
}

/**
 * The actions that lead from the current to the desired state, in an order that Hetzner accepts: create, attach to the
 * network (detaching removes all private targets), services, targets one by one, and last disable the public interface.
 * Services and targets that are not ours are removed only with `prune`. An existing port keeps its destination, its
 * protocol and its health check, because KeyBuzz's settings might not work there. That also holds while the port is
 * unhealthy, since its backends may only be down for a moment. Only `prune` replaces an unhealthy port. If some of the
 * actions are already done, `reconcile` returns exactly the remaining actions.
 */
export function reconcile(
  desired: DesiredBalancer,
  current: CurrentBalancer | undefined,
  options: { resolved: Resolved; prune: boolean },
): Difference {
  const { resolved, prune } = options;
  const { networkId, networkZone } = resolved;
  const actions: Action[] = current === undefined ? [{ do: 'create', desired, networkZone }] : [];
  // A new one has its services, but neither network nor targets.
  const now = current ?? { ...desired, networks: [], targets: [] };
  if (now.type !== desired.type) actions.push({ do: 'change-type', from: now.type, to: desired.type });
  if (now.algorithm !== desired.algorithm) {
    actions.push({ do: 'change-algorithm', from: now.algorithm, to: desired.algorithm });
  }
  const wrongNetworks = now.networks.filter(({ id, ip }) => id !== networkId || ip !== desired.address);
  for (const { id, ip } of wrongNetworks) actions.push({ do: 'detach', networkId: id, address: ip });
  if (wrongNetworks.length === now.networks.length) actions.push({ do: 'attach', networkId, address: desired.address });
  if (desired.isPublic && !now.isPublic) actions.push({ do: 'enable-public' });
  const isWanted = ({ listenPort }: BalancerService) => desired.services.some((one) => one.listenPort === listenPort);
  const extraServices = now.services.filter((service) => !isWanted(service));
  const targets = now.targets.filter(({ isPrivate }) => wrongNetworks.length === 0 || !isPrivate);
  const isOurs = ({ serverId }: CurrentTarget) => resolved.targets.some((one) => one.serverId === serverId);
  const extraTargets = targets.filter((target) => !isOurs(target));
  const updates = listUpdates(desired, now.services);
  const mayReplace = ({ from }: ServiceUpdate) => prune && !mayWork(now.targets, from);
  const withheld = updates.filter((update) => !changesOnlyTiming(update) && !mayReplace(update));
  actions.push(...updates.filter((update) => !withheld.includes(update)));
  actions.push(...serviceActions(desired, now.services, prune ? extraServices : []));
  actions.push(...targetActions(resolved, targets, prune ? extraTargets : []));
  if (!desired.isPublic && now.isPublic) actions.push({ do: 'disable-public' });
  const extras = prune ? { services: [], targets: [] } : { services: extraServices, targets: extraTargets };
  return { actions, extras, withheld };
}

/** Reasons why the actions would fail halfway, or would change the address of a load balancer that works. */
export function findObstacles(
  desired: DesiredBalancer,
  current: CurrentBalancer | undefined,
  { actions, extras }: Difference,
): Obstacle[] {
  const fix = 'Remove it by hand, or with `deploy lb --prune`.';
  const services = desired.services.length + extras.services.length;
  const servicesMax = current?.type === desired.type ? current.maxServices : Infinity;
  const found: Obstacle[] = [];
  if (services > servicesMax && actions.some((action) => action.do === 'add-service')) {
    const ports = extras.services.map(({ listenPort }) => listenPort).join(', ');
    const reason = `Too many ports: ${desired.type} allows ${servicesMax}, and KeyBuzz does not manage ${ports}`;
    found.push({ reason, fix });
  }
  const detach = actions.find((action) => action.do === 'detach');
  if (detach !== undefined && current?.services.some((service) => mayWork(current.targets, service))) {
    found.push({
      reason: `${desired.name} may be in use at ${detach.address}, and moving it to ${desired.address} would cut off its clients`,
      fix:
        `Set the address of ${desired.name} to ${detach.address} under \`loadBalancers\` in platform.yaml. ` +
        'To move the load balancer anyway, first detach it from its private network at Hetzner.',
    });
  }
  const names = extras.targets.filter(({ isPrivate }) => !isPrivate).map(({ name }) => name);
  if (names.length > 0 && actions.some((action) => action.do === 'disable-public')) {
    const reason = `Can't turn off its public interface: the target ${names.join(', ')} uses a public address`;
    found.push({ reason, fix });
  }
  return found;
}

/** Listen ports for which no other target is healthy. */
export function portsWithoutPeer({ services, targets }: CurrentBalancer, key: string): number[] {
  const peers = targets.filter((one) => one.key !== key);
  const hasPeer = (port: number) => peers.some(({ health }) => health.get(port) === 'healthy');
  return services.map(({ listenPort }) => listenPort).filter((port) => !hasPeer(port));
}

/** Listen ports for which this is the only healthy target: removing it would break them. */
export function portsServedOnlyBy(current: CurrentBalancer, key: string): number[] {
  const health = current.targets.find((one) => one.key === key)?.health;
  return portsWithoutPeer(current, key).filter((port) => health?.get(port) === 'healthy');
}
