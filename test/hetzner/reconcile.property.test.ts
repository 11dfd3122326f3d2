import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import type { CurrentBalancer, CurrentTarget } from '../../src/hetzner/current-state.ts';
import { describe as describeAction } from '../../src/hetzner/describe-changes.ts';
import { reconcile, portsWithoutPeer, type Action } from '../../src/hetzner/reconcile.ts';
import type { BalancerService, DesiredBalancer } from '../../src/modules/contract/cloud.ts';
import { desiredCloud } from './project.ts';

const NETWORK = 7;

const resolveIds = ({ targets }: DesiredBalancer) => ({
  networkId: NETWORK,
  networkZone: 'eu-central',
  targets: targets.map(({ host }, index) => ({ host, serverId: 100 + index })),
});

const PORTS = [9999, ...desiredCloud.balancers.flatMap(({ services }) => services.map(({ listenPort }) => listenPort))];
const NOTHING_WORKS: CurrentTarget['health'] = new Map(PORTS.map((port) => [port, 'unhealthy']));

function serverTarget(serverId: number, isPrivate: boolean): CurrentTarget {
  return {
    key: `server ${serverId}`,
    kind: 'server',
    serverId,
    name: `s${serverId}`,
    isPrivate,
    health: NOTHING_WORKS,
  };
}

/** A model of each action according to Hetzner's documentation, independent of the code under test. */
function apply(current: CurrentBalancer | undefined, action: Action): CurrentBalancer {
  if (action.do === 'create') {
    const { name, type, algorithm, isPublic, services } = action.desired;
    const limits = { maxServices: 5 };
    return { id: 1, name, type, algorithm, isPublic, services, networks: [], targets: [], ...limits };
  }
  if (current === undefined) throw new Error(`${action.do} on nothing`);
  const { services, targets, networks } = current;
  const others = (port: number) => services.filter(({ listenPort }) => listenPort !== port);
  switch (action.do) {
    case 'change-type':
      return { ...current, type: action.to };
    case 'change-algorithm':
      return { ...current, algorithm: action.to };
    case 'detach':
      return {
        ...current,
        networks: networks.filter(({ id }) => id !== action.networkId),
        targets: targets.filter(({ isPrivate }) => !isPrivate),
      };
    case 'attach':
      if (networks.length > 0) throw new Error('load_balancer_already_attached');
      return { ...current, networks: [{ id: action.networkId, ip: action.address }] };
    case 'enable-public':
      return { ...current, isPublic: true };
    case 'disable-public':
      if (targets.some(({ isPrivate }) => !isPrivate)) throw new Error('targets_without_use_private_ip');
      return { ...current, isPublic: false };
    case 'add-service':
      if (others(action.service.listenPort).length < services.length) throw new Error('source_port_already_used');
      return { ...current, services: [...services, action.service] };
    case 'update-service':
      return { ...current, services: [...others(action.service.listenPort), action.service] };
    case 'delete-service':
      return { ...current, services: others(action.service.listenPort) };
    case 'add-target':
      if (networks.length === 0) throw new Error('load_balancer_not_attached_to_network');
      if (targets.some(({ serverId }) => serverId === action.serverId)) throw new Error('target_already_defined');
      return { ...current, targets: [...targets, serverTarget(action.serverId, true)] };
    case 'remove-target':
      return { ...current, targets: targets.filter(({ key }) => key !== action.target.key) };
  }
}

const service = (listenPort: number): fc.Arbitrary<BalancerService> =>
  fc.record({
    listenPort: fc.constant(listenPort),
    destinationPort: fc.constantFrom(listenPort, 1),
    protocol: fc.constantFrom('tcp' as const, 'http' as const),
    proxyProtocol: fc.boolean(),
    health: fc.record({
      protocol: fc.constant('tcp' as const),
      port: fc.constantFrom(listenPort, 1),
      interval: fc.constantFrom(3, 15),
      timeout: fc.constant(2),
      retries: fc.constant(3),
    }),
  });

function drawCurrent(desired: DesiredBalancer, prune: boolean): fc.Arbitrary<CurrentBalancer> {
  const ports = [...desired.services.map(({ listenPort }) => listenPort), 9999];
  const ours = desired.targets.map((_, index) => 100 + index);
  return fc.record({
    id: fc.constant(1),
    name: fc.constant(desired.name),
    type: fc.constantFrom('lb11', 'lb21'),
    maxServices: fc.constant(5),
    algorithm: fc.constantFrom('round_robin', 'least_connections'),
    isPublic: fc.boolean(),
    networks: fc.constantFrom(
      [],
      [{ id: NETWORK, ip: desired.address }],
      [{ id: NETWORK, ip: '10.0.0.99' }],
      [{ id: 8, ip: desired.address }],
    ),
    services: fc.subarray(ports).chain((some) => fc.tuple(...some.map(service))),
    targets: fc
      .subarray([...ours, 900, 901])
      .chain((some) => fc.tuple(...some.map((id) => fc.boolean().map((isPrivate) => serverTarget(id, isPrivate)))))
      // Unknown public targets prevent closing the interface. People are told so, and nothing is done.
      .map((all) => all.filter(({ serverId, isPrivate }) => prune || isPrivate || (serverId ?? 0) < 900)),
  });
}

const scenario = fc
  .record({ index: fc.nat(desiredCloud.balancers.length - 1), prune: fc.boolean() })
  .chain(({ index, prune }) => {
    const desired = desiredCloud.balancers[index];
    if (desired === undefined) throw new Error('no such balancer');
    const current = fc.option(drawCurrent(desired, prune), { nil: undefined, freq: 8 });
    return fc.record({ desired: fc.constant(desired), prune: fc.constant(prune), current });
  });

const texts = (actions: readonly Action[]) => actions.map((action) => JSON.stringify(describeAction(action)));

describe('reconcile', () => {
  it('leads from any state to the desired one, with actions in an order that Hetzner accepts', () => {
    fc.assert(
      fc.property(scenario, ({ desired, prune, current }) => {
        const at = { resolved: resolveIds(desired), prune };
        const { actions } = reconcile(desired, current, at);
        const after = actions.reduce<CurrentBalancer | undefined>(apply, current);
        expect(reconcile(desired, after, at).actions).toEqual([]);
        expect(after).toMatchObject({
          type: desired.type,
          algorithm: desired.algorithm,
          isPublic: desired.isPublic,
          networks: [{ id: NETWORK, ip: desired.address }],
        });
        const withheld = reconcile(desired, after, at).withheld.map(({ service: { listenPort } }) => listenPort);
        if (prune) expect(withheld).toEqual([]);
        for (const one of desired.services.filter(({ listenPort }) => !withheld.includes(listenPort))) {
          expect(after?.services).toContainEqual(one);
        }
      }),
      { numRuns: 500 },
    );
  });

  it('returns exactly the remaining actions after some are done, so that the approval still covers them', () => {
    fc.assert(
      fc.property(scenario, fc.nat(20), ({ desired, prune, current }, cut) => {
        const at = { resolved: resolveIds(desired), prune };
        const { actions } = reconcile(desired, current, at);
        const partial = actions.slice(0, cut).reduce<CurrentBalancer | undefined>(apply, current);
        expect(texts(reconcile(desired, partial, at).actions)).toEqual(texts(actions.slice(cut)));
      }),
      { numRuns: 500 },
    );
  });

  it('removes unknown services and targets only with prune', () => {
    fc.assert(
      fc.property(scenario, ({ desired, current }) => {
        const { actions, extras } = reconcile(desired, current, { resolved: resolveIds(desired), prune: false });
        expect(actions.some((action) => action.do === 'delete-service')).toBe(false);
        expect(actions.some((action) => action.do === 'remove-target' && action.why === 'not-ours')).toBe(false);
        const strange = current?.services.filter(({ listenPort }) => listenPort === 9999) ?? [];
        expect(extras.services).toEqual(strange);
      }),
      { numRuns: 300 },
    );
  });

  it('changes only the timing of the health check on a port that is healthy or unknown on any target', () => {
    fc.assert(
      fc.property(
        scenario,
        fc.constantFrom('healthy' as const, 'unknown' as const),
        ({ desired, prune, current }, status) => {
          if (current === undefined) return;
          const working = { ...serverTarget(902, true), health: new Map(PORTS.map((port) => [port, status])) };
          const before = { ...current, targets: [...current.targets, working] };
          const { actions } = reconcile(desired, before, { resolved: resolveIds(desired), prune });
          const withoutTiming = (one: BalancerService) => ({ ...one, health: one.health.port });
          for (const action of actions) {
            if (action.do === 'update-service')
              expect(withoutTiming(action.service)).toEqual(withoutTiming(action.from));
          }
        },
      ),
      { numRuns: 300 },
    );
  });

  it('does not depend on the order of services in the response', () => {
    fc.assert(
      fc.property(scenario, ({ desired, prune, current }) => {
        if (current === undefined) return;
        const reversed = { ...current, services: current.services.toReversed() };
        const at = { resolved: resolveIds(desired), prune };
        expect(texts(reconcile(desired, reversed, at).actions)).toEqual(texts(reconcile(desired, current, at).actions));
      }),
      { numRuns: 200 },
    );
  });
});

describe('ports without a healthy peer', () => {
  it('are those for which no other target is healthy; unknown is not healthy', () => {
    const [desired] = desiredCloud.balancers;
    if (desired === undefined) throw new Error('no balancer');
    const health = (status: 'healthy' | 'unknown') =>
      new Map(
        desired.services.map(({ listenPort }) => [listenPort, listenPort === 6379 ? status : ('healthy' as const)]),
      );
    const of = (status: 'healthy' | 'unknown') => ({
      ...apply(undefined, { do: 'create', desired, networkZone: '' }),
      targets: [serverTarget(1, true), { ...serverTarget(2, true), health: health(status) }],
    });
    expect(portsWithoutPeer(of('healthy'), 'server 1')).toEqual([]);
    expect(portsWithoutPeer(of('unknown'), 'server 1')).toEqual([6379]);
    expect(portsWithoutPeer(of('healthy'), 'server 2')).toHaveLength(5);
  });
});
