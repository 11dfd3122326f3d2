import { openLiveDeployment, type LiveDeployment } from '../../fleet/deployment.ts';
import { until } from '../../fleet/host/process.ts';
import * as mariadb from '../../fleet/mariadb/cluster.ts';
import * as minio from '../../fleet/minio/cluster.ts';
import * as postgresql from '../../fleet/postgresql/cluster.ts';
import * as proxysql from '../../fleet/proxysql/cluster.ts';
import * as rabbitmq from '../../fleet/rabbitmq/cluster.ts';
import * as redis from '../../fleet/redis/moves.ts';
import { CANARIES as REDIS_SECRETS } from '../../fleet/redis/moves.ts';
import type { PhaseEnds } from './phases.ts';

/** A service with a drill. All questions about its nodes are answered by the service itself, not by our checks. */
export interface DrillEngine {
  /** The module's name, with its variant, as in `postgresql-etcd` and `fake-proxysql`. */
  name: string;
  module: string;
  hosts: readonly string[];
  /** Secrets for the write probe. */
  secrets: Record<string, string>;
  /** The unit that a drill kills. */
  unit: string;
  /** Opens empty hosts, with bot and worker running and an operator who may fail over. */
  open(): Promise<LiveDeployment>;
  /** The commands that build the cluster. */
  setup: readonly string[];
  /** The host whose node the next drill kills. */
  nextHost(real: LiveDeployment): Promise<string>;
  /** Whether the service works without the host's node. */
  servesWithout(real: LiveDeployment, without: string): Promise<boolean>;
  /** Whether the host's node is a full member again. */
  isMember(real: LiveDeployment, host: string): Promise<boolean>;
  /** Does by hand what else a drill does once the node is back. */
  drillExtras?(real: LiveDeployment): Promise<void>;
  /** The command without which no drill can follow a kill by hand. */
  repair?: string;
}

/** A service whose timeouts we have shortened. */
export interface TunedEngine extends DrillEngine {
  servers: readonly string[];
  /** For the median outage of a drill. */
  targetSeconds: number;
  /** How often the primary shows that it is alive. The sooner after that it dies, the longer the outage. */
  heartbeatSeconds: number;
  phaseEnds: PhaseEnds;
  /** The service's own counter that rises with every failover. */
  epoch(real: LiveDeployment): Promise<number>;
}

const REDIS: TunedEngine = {
  name: 'redis',
  module: 'redis',
  setup: ['deploy redis'],
  hosts: redis.HOSTS,
  secrets: REDIS_SECRETS,
  unit: 'redis-server.service',
  open: () => openLiveDeployment({ empty: ['redis'] }),
  nextHost: (real) => redis.findRedisPrimary(real),
  servesWithout: async (real, without) => ![without, 'none'].includes(await redis.findRedisPrimary(real)),
  async isMember(real, host) {
    const info = await real.askRedis(host, '127.0.0.1', 'info replication');
    return info.includes('role:slave') && info.includes('master_link_status:up');
  },
  servers: Object.keys(redis.SERVERS),
  targetSeconds: 4,
  heartbeatSeconds: 1,
  // The new primary accepts writes once it has a replica.
  phaseEnds: {
    detection: /\+odown/,
    election: /\+elected-leader/,
    promotion: /resynchronization request from \S+ accepted|Synchronization with replica \S+ succeeded/,
  },
  async epoch(real) {
    const master = await real.askSentinel('redis-01', 'sentinel master kb-redis-master');
    return Number(/^config-epoch\n(\d+)/m.exec(master)?.[1]);
  },
};

const POSTGRESQL_RAFT: TunedEngine = {
  name: 'postgresql-raft',
  module: 'postgresql',
  setup: ['deploy postgresql'],
  hosts: postgresql.HOSTS,
  secrets: postgresql.CANARIES,
  unit: 'patroni.service',
  open: () => openLiveDeployment({ empty: ['postgresql'] }),
  nextHost: (real) => postgresql.findPrimary(real),
  servesWithout: async (real, without) => (await postgresql.findPrimary(real)) !== without,
  async isMember(real, host) {
    return (await postgresql.streamingFrom(real, await postgresql.findPrimary(real))).split(',').includes(host);
  },
  servers: Object.keys(postgresql.SERVERS),
  targetSeconds: 19,
  heartbeatSeconds: 10,
  phaseEnds: {
    detection: /Got response from|Request failed to|promoted self/,
    election: /promoted self/,
    promotion: /ready to accept connections/,
  },
  // The timeline. It also rises when a primary demotes itself and is elected again.
  async epoch(real) {
    const leader = await postgresql.findPrimary(real);
    const file = await postgresql.askServer(real, leader, 'select pg_walfile_name(pg_current_wal_lsn())');
    return parseInt(file.slice(0, 8), 16);
  },
};

const POSTGRESQL_ETCD: TunedEngine = {
  ...POSTGRESQL_RAFT,
  name: 'postgresql-etcd',
  setup: ['deploy postgresql', 'migrate postgresql'],
};

/** The leader of a queue that always exists. A failover takes this node. */
async function queueLeader(real: LiveDeployment, from: string): Promise<string> {
  return (await rabbitmq.readLeaders(real, from)).get('keybuzz.dead-letters') ?? 'none';
}

const RABBITMQ: DrillEngine = {
  name: 'rabbitmq',
  module: 'rabbitmq',
  setup: ['deploy rabbitmq'],
  hosts: rabbitmq.HOSTS,
  secrets: rabbitmq.CANARIES,
  unit: 'rabbitmq-server.service',
  open: () => openLiveDeployment({ empty: ['rabbitmq'] }),
  nextHost: (real) => queueLeader(real, 'queue-01'),
  async servesWithout(real, without) {
    const other = rabbitmq.servers.find((host) => host !== without) ?? '';
    if ((await rabbitmq.listRunning(real, other)).includes(without)) return false;
    return ![without, 'none'].includes(await queueLeader(real, other));
  },
  async isMember(real, host) {
    return (await rabbitmq.listRunning(real, host)).length === rabbitmq.servers.length;
  },
};

/** The other members have formed a cluster without it, so writes continue. */
async function goesOnWithout(real: LiveDeployment, without: string): Promise<boolean> {
  const sizes = await mariadb.readStatus(real, 'wsrep_cluster_size');
  return mariadb.servers.every((host, at) => host === without || sizes[at] === '2');
}

/** Every member sees all others and is synced. */
async function isGaleraWhole(real: LiveDeployment): Promise<boolean> {
  const [sizes, states] = await Promise.all(
    ['wsrep_cluster_size', 'wsrep_local_state'].map((name) => mariadb.readStatus(real, name)),
  );
  return sizes?.every((size) => size === '3') === true && states?.every((state) => state === '4') === true;
}

const MARIADB: TunedEngine = {
  name: 'mariadb',
  module: 'mariadb',
  setup: ['deploy mariadb'],
  unit: 'mariadb.service',
  hosts: [...mariadb.servers, mariadb.PROBE_HOST],
  secrets: mariadb.CANARIES,
  open: () => openLiveDeployment({ empty: ['mariadb'] }),
  nextHost: (real) => mariadb.findChosen(real),
  servesWithout: goesOnWithout,
  isMember: (real) => isGaleraWhole(real),
  servers: mariadb.servers,
  targetSeconds: 3,
  heartbeatSeconds: 0.5,
  // Every node accepts writes, so none is promoted.
  phaseEnds: { detection: /suspecting node/, election: /New COMPONENT: primary = yes/ },
  // Rises when a node is dropped, and again when it rejoins.
  epoch: async (real) => Math.max(...(await mariadb.readStatus(real, 'wsrep_cluster_conf_id')).map(Number)),
};

const writerBehind = (real: LiveDeployment, proxy: proxysql.Proxy): Promise<string> =>
  proxysql.ask(real, proxy, 'select @@wsrep_node_address');

/** The member that both proxies route to. Throws if they differ. */
async function findWriter(real: LiveDeployment): Promise<string> {
  const [one, other] = await Promise.all(proxysql.proxies.map((proxy) => writerBehind(real, proxy)));
  if (one !== other) throw new Error(`The proxies lead to ${one ?? 'nobody'} and ${other ?? 'nobody'}.`);
  return mariadb.servers.find((host) => mariadb.SERVERS[host] === one) ?? 'none';
}

const PROXYSQL: DrillEngine = {
  name: 'fake-proxysql',
  module: 'proxysql',
  setup: ['deploy mariadb', 'deploy proxysql'],
  unit: 'mariadb.service',
  hosts: proxysql.HOSTS,
  secrets: { ...proxysql.CANARIES, ...mariadb.CANARIES },
  open: () => openLiveDeployment({ empty: ['mariadb', 'proxysql'] }),
  nextHost: (real) => findWriter(real),
  async servesWithout(real, without) {
    return (await goesOnWithout(real, without)) && ![without, 'none'].includes(await findWriter(real));
  },
  isMember: (real) => isGaleraWhole(real),
  async drillExtras(real) {
    const [stays, killed] = ['proxysql-01', 'proxysql-02'] as const;
    const answers = (proxy: proxysql.Proxy) => () => writerBehind(real, proxy).catch(() => undefined);
    await real.fleet.killUnit(killed, 'proxysql.service');
    await until(`an answer of ${stays}`, 600_000, answers(stays));
    await real.fleet.reviveUnit(killed, 'proxysql.service');
    await until(`an answer of ${killed}`, 600_000, answers(killed));
  },
};

/** By node: whether all of its drives are healthy, according to the first node. */
async function readDrives(real: LiveDeployment): Promise<Map<string, boolean>> {
  const code = await minio.s3(real, 'minio-01', '/minio/admin/v3/info');
  if (code !== '200') throw new Error(`minio-01 answers ${code}.`);
  const info = JSON.parse(await minio.on(real, 'minio-01', 'cat /tmp/s3-answer')) as {
    servers: { endpoint: string; state: string; drives: { state: string; healing?: boolean }[] }[];
  };
  return new Map(
    info.servers.map(({ endpoint, state, drives }) => [
      endpoint.split('.')[0] ?? '',
      state === 'online' && drives.every((drive) => drive.state === 'ok' && drive.healing !== true),
    ]),
  );
}

const MINIO: DrillEngine = {
  name: 'minio',
  module: 'minio',
  setup: ['deploy minio'],
  unit: minio.UNIT,
  hosts: [...minio.servers, minio.PROBE_HOST],
  secrets: minio.CANARIES,
  open: () => openLiveDeployment({ empty: ['minio'] }),
  repair: 'deploy minio',
  nextHost: () => Promise.resolve(minio.servers.at(-1) ?? 'none'),
  async servesWithout(real, without) {
    if ((await readDrives(real)).get(without) !== false) return false;
    const others = minio.servers.filter((host) => host !== without);
    const codes = await Promise.all(others.map((host) => minio.s3(real, host, '/minio/health/cluster')));
    return codes.every((code) => code === '200');
  },
  isMember: async (real, host) => (await readDrives(real)).get(host) === true,
};

export const TUNED_ENGINES: readonly TunedEngine[] = [REDIS, POSTGRESQL_RAFT, POSTGRESQL_ETCD, MARIADB];

/** All services with a drill. */
export const DRILL_ENGINES: readonly (DrillEngine | TunedEngine)[] = [...TUNED_ENGINES, RABBITMQ, PROXYSQL, MINIO];
