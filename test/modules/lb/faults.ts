import type { Balancer, HetznerSandbox } from '../../../sandbox/hetzner/index.ts';
import type { CheckStatus } from '../../../src/modules/contract/checks.ts';
import type { InjectedFault, FaultTable } from '../../fleet/injected.ts';

/** The project, and what else a fault may change. */
export interface Surroundings {
  project: HetznerSandbox;
  /** Outcomes of requests that don't follow from the project, by `<load balancer>.<port>`. */
  outcomes: Map<string, string>;
  token: string;
}

type Injection = Pick<InjectedFault, 'make' | 'undo'>;

/** Changes fields of an object, and restores them. */
function altered<T extends object>(find: () => T, change: (before: T) => Partial<T>): Injection {
  let undo = (): void => undefined;
  return {
    make: () => {
      const found = find();
      const before = { ...found };
      undo = () => void Object.assign(found, before);
      Object.assign(found, change(before));
    },
    undo: () => undo(),
  };
}

const SUMMARIES = ['lb-internal', 'lb-mariadb', 'lb-public'];
const OF_BALANCERS = ['settings', 'services', 'targets', 'address', 'public', 'healthy'];

const answered = (checks: readonly string[], answer: CheckStatus) =>
  Object.fromEntries(checks.map((check) => [check, answer]));

function fault(title: string, turns: InjectedFault['turns'], injection: Injection): InjectedFault {
  return { title, on: 'the project', turns, ...injection };
}

const finder = (at: () => Surroundings, name: string) => (): Balancer => {
  const found = at().project.balancer(name);
  if (found === undefined) throw new Error(`${name} does not exist`);
  return found;
};

function ofSettings(at: () => Surroundings): InjectedFault[] {
  const [haproxy, mariadb, ingress] = [finder(at, 'lb-haproxy'), finder(at, 'lb-mariadb'), finder(at, 'lb-keybuzz-1')];
  return [
    fault(
      'another type',
      { settings: 'fail', 'lb-internal': 'fail' },
      altered(haproxy, () => ({ type: 'lb21' })),
    ),
    fault(
      'another algorithm',
      { settings: 'fail', 'lb-mariadb': 'fail' },
      altered(mariadb, () => ({ algorithm: 'round_robin' })),
    ),
    fault(
      'a missing service',
      { services: 'fail', healthy: 'unknown', requests: 'fail', 'lb-internal': 'fail' },
      altered(haproxy, ({ services }) => ({ services: services.slice(1) })),
    ),
    fault(
      'an additional service',
      { services: 'warn' },
      altered(haproxy, ({ services }) => ({
        services: [...services, ...services.slice(0, 1).map((one) => ({ ...one, listen_port: 9999 }))],
      })),
    ),
    fault(
      'another private address, whose correction removes the targets for a moment',
      { address: 'fail', targets: 'fail', requests: 'fail', 'lb-internal': 'fail' },
      altered(haproxy, ({ network }) => ({ network: { id: network?.id ?? 0, ip: '10.0.0.99' } })),
    ),
    fault(
      'a private load balancer open to the public',
      { public: 'fail', 'lb-mariadb': 'fail' },
      altered(mariadb, () => ({ isPublic: true })),
    ),
    fault(
      'a public load balancer closed to the public',
      { public: 'fail', 'lb-public': 'fail' },
      altered(ingress, () => ({ isPublic: false })),
    ),
  ];
}

function ofTargets(at: () => Surroundings): InjectedFault[] {
  const mariadb = finder(at, 'lb-mariadb');
  const silent = (servers: string[], ports: number[]): Injection => ({
    make: () => servers.forEach((server) => at().project.silence(server, ports)),
    undo: () => servers.forEach((server) => at().project.silence(server, [])),
  });
  return [
    fault(
      'a missing target',
      { targets: 'fail', 'lb-mariadb': 'fail' },
      altered(mariadb, ({ targets }) => ({ targets: targets.slice(1) })),
    ),
    fault(
      'an additional target',
      { targets: 'warn' },
      altered(mariadb, ({ targets }) => ({
        targets: [
          ...targets,
          ...targets.slice(0, 1).map((one) => ({ ...one, serverId: at().project.server('install-01').id })),
        ],
      })),
    ),
    fault(
      'a worker whose ingress is not responding',
      { healthy: 'fail', 'lb-public': 'fail' },
      silent(['k8s-worker-01'], [80, 443]),
    ),
    fault(
      'no ProxySQL responding',
      { healthy: 'fail', requests: 'fail', 'lb-mariadb': 'fail' },
      silent(['proxysql-01', 'proxysql-02'], [3306]),
    ),
  ];
}

function ofProject(at: () => Surroundings): InjectedFault[] {
  const project = () => at().project;
  return [
    fault(
      'an invalid token',
      answered(['api', 'exists', ...OF_BALANCERS, 'servers', 'protection', 'dns', ...SUMMARIES], 'unknown'),
      altered(at, () => ({ token: 'of-somebody-else' })),
    ),
    fault(
      'a load balancer deleted',
      { exists: 'fail', ...answered(OF_BALANCERS, 'unknown'), requests: 'fail', 'lb-mariadb': 'fail' },
      altered(
        () => project().world,
        ({ balancers }) => ({ balancers: new Map([...balancers].filter(([, { name }]) => name !== 'lb-mariadb')) }),
      ),
    ),
    fault(
      'a port that responds in another protocol',
      { requests: 'fail' },
      {
        make: () => void at().outcomes.set('lb-haproxy.6379', 'odd'),
        undo: () => void at().outcomes.delete('lb-haproxy.6379'),
      },
    ),
    fault(
      'a renamed server',
      { servers: 'fail' },
      altered(
        () => project().server('redis-01'),
        () => ({ name: 'redis-99' }),
      ),
    ),
    fault(
      'a server that is not in the inventory',
      { servers: 'warn' },
      {
        make: () => {
          const known = project().server('redis-01');
          const privateNet = known.privateNet.map((one) => ({ ...one, ip: '10.0.200.1' }));
          project().world.servers.set(1, { ...known, id: 1, name: 'stranger-01', privateNet });
        },
        undo: () => void project().world.servers.delete(1),
      },
    ),
    fault(
      'a DNS name with a wrong address',
      { dns: 'fail' },
      altered(
        () => {
          const zone = [...project().world.zones.values()][0];
          const found = zone?.rrsets.find(({ name }) => name === 's3');
          if (found === undefined) throw new Error('s3 is not in the zone');
          return found;
        },
        ({ records }) => ({ records: records.slice(1) }),
      ),
    ),
  ];
}

/** Faults in the project that somebody else causes, and exactly the checks that must notice each. */
const listFaults = (at: () => Surroundings): InjectedFault[] => [
  ...ofProject(at),
  fault(
    'a backup host without protection',
    { protection: 'warn' },
    altered(
      () => at().project.server('backup-01'),
      () => ({ isProtected: false }),
    ),
  ),
  ...ofSettings(at),
  ...ofTargets(at),
];

export const buildLbTable = (at: () => Surroundings): FaultTable => ({
  module: 'lb',
  note: "Tested against `sandbox/hetzner`, which simulates Hetzner's API, not on real hosts. Answers of load balancers and DNS are simulated from its state.",
  unusual: {},
  faults: listFaults(at),
  fixtures: [],
});
