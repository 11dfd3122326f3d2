import {
  listNodes,
  simulateFailover,
  setPrimary,
  simulateUninstall,
  simulateRecovery,
  beforeRestart,
  simulateWriteProbe,
} from './failover.ts';
import { newFile } from './scripts.ts';
import { deployment, facts, failDiskFull, textInput } from './world.ts';
import type { Call, ScriptResult, SimulatedHost, World } from './world.ts';

const ETCD = 'postgresql/deploy-etcd.sh';
const SERVER = 'postgresql/deploy-server.sh';
const CLUSTER = 'postgresql/deploy-cluster.sh';
const PROXY = 'postgresql/deploy-proxy.sh';

/** The position in the WAL never changes, because nobody writes. */
const POSITION = 83886080;

/** The scripts' fact is called `new-leader`. */
const PRIMARY = { part: SERVER, primary: 'leader', target: 'patroni.service' };

/** Simulated hosts run Debian 13. */
function majorVersion(call: Call): string {
  const version = textInput(call, 'VERSION');
  return version === 'distribution' ? '17' : version;
}

function deployEtcd(call: Call): ScriptResult {
  if (textInput(call, 'IS_MIGRATION') === 'no' && textInput(call, 'STORE') === 'raft')
    return { lines: [], exitCode: 0 };
  return deployment(call, [
    {
      text: 'setting up etcd',
      changes: [
        ['package', 'etcd-server', 'newest, predicted', '3.5.16-4'],
        newFile(call, '/etc/default/etcd', 'etcd_configuration'),
        ['service', 'etcd.service', 'start'],
      ],
    },
  ]);
}

function deployServer(call: Call): ScriptResult {
  const major = majorVersion(call);
  if (call.host.isDiskFull) return failDiskFull(call.host, '/opt/keybuzz/postgresql/data');
  return deployment(call, [
    {
      text: 'installing PostgreSQL',
      changes: [
        ['package', `postgresql-${major}`, 'newest, predicted', `${major}.12-0+deb13u1`],
        ['package', `postgresql-${major}-pgvector`, 'newest, predicted', '0.8.0-1'],
      ],
    },
    {
      text: 'starting Patroni',
      changes: [
        ['package', 'patroni', 'newest, predicted', '4.0.7-3~deb13u1'],
        ['directory', '/opt/keybuzz/postgresql/data', '0700 postgres:postgres'],
        newFile(call, '/etc/patroni/config.yml', `MAJOR=${major} patroni_config "$STORE"`),
        ['service', 'patroni.service', 'start'],
      ],
    },
  ]);
}

/** Runs on the primary or, while there is none, on the seed. */
function deployCluster(call: Call): ScriptResult {
  const [primary] = listNodes(call, SERVER);
  const database = textInput(call, 'DATABASE');
  if ((primary?.name ?? textInput(call, 'SEED')) !== call.host.name) return { lines: [], exitCode: 0 };
  return deployment(call, [
    {
      text: 'creating user, database and extension',
      changes: [
        ['role', database, 'can log in, password from the credentials file'],
        ['database', database, `owned by ${database}`],
        ['extension', `${database}:vector`, 'created'],
      ],
    },
  ]);
}

function deployProxy(call: Call): ScriptResult {
  return deployment(call, [
    {
      text: 'setting up HAProxy',
      changes: [
        ['package', 'haproxy', 'newest, predicted', '3.0.11-1'],
        newFile(call, '/etc/haproxy/conf.d/30-postgresql.cfg', 'postgresql_fragment'),
        ['service', 'haproxy.service', 'reload'],
      ],
    },
    {
      text: 'setting up PgBouncer',
      changes: [
        ['package', 'pgbouncer', 'newest, predicted', '1.24.1-1'],
        newFile(call, '/etc/pgbouncer/pgbouncer.ini', 'pooler_configuration'),
        ['service', 'pgbouncer.service', 'start'],
      ],
    },
  ]);
}

function clusterJson(call: Call): string {
  const isSynchronous = textInput(call, 'SYNCHRONOUS') === 'true';
  const members = listNodes(call, SERVER).map(({ name }, index) => ({
    name,
    role: index === 0 ? 'leader' : index === 1 && isSynchronous ? 'sync_standby' : 'replica',
    lag: 0,
  }));
  return JSON.stringify({ members, scope: textInput(call, 'CLUSTER') });
}

function storeFacts(call: Call, primary: SimulatedHost, replicas: readonly SimulatedHost[]): [string, string][] {
  const nodes = [primary, ...replicas];
  if (textInput(call, 'STORE') === 'etcd3') {
    return [
      ['store', 'etcd3'],
      ['raft', 'stopped'],
      ['etcd', 'answers'],
      ['etcd.members', nodes.map(({ name, address }) => `name=${name},address=${address},voter=yes`).join(' ')],
      ['etcd.leader', replicas.length === 0 ? 'none' : primary.name],
      ['etcd.health', String(replicas.length > 0)],
    ];
  }
  const partners = nodes.filter((node) => node !== call.host);
  return [
    ['store', 'raft'],
    ['etcd', 'stopped'],
    ['raft', 'answers'],
    ['raft.partners', partners.map(({ address }) => `address=${address},connected=yes`).join(' ')],
    ['raft.leader', replicas.length === 0 ? 'None' : `${primary.address}:7000`],
  ];
}

function statusServer(call: Call): ScriptResult {
  const { host } = call;
  const [primary, ...replicas] = listNodes(call, SERVER);
  const disk = ['disk.used', host.isDiskFull ? 100 : 28] as const;
  const unit = ['detached-unit', 'none'] as const;
  if (primary === undefined || !(host === primary || replicas.includes(host))) {
    return facts([
      ['patroni', 'stopped'],
      ['postgresql', 'stopped'],
      ['raft', 'stopped'],
      ['etcd', 'stopped'],
      unit,
      disk,
    ]);
  }
  const isSynchronous = textInput(call, 'SYNCHRONOUS') === 'true';
  const listed = replicas
    .filter(({ lacksWal }) => lacksWal !== true)
    .map(({ name }, at) => `name=${name},state=streaming,sync=${isSynchronous && at === 0 ? 'sync' : 'async'},lag=0`);
  const position = host.lacksWal === true ? POSITION / 2 : POSITION;
  const isSet = primary.deployed.has(CLUSTER) || replicas.some((one) => one.deployed.has(CLUSTER));
  return facts([
    ['patroni', 'answers'],
    [
      'patroni.patroni',
      JSON.stringify({
        state: 'running',
        timeline: 1,
        xlog: { received_location: position },
        patroni: { name: host.name },
      }),
    ],
    ['patroni.cluster', clusterJson(call)],
    ['postgresql', 'answers'],
    ['postgresql.timeline', 1],
    ['postgresql.recovery', host === primary ? 'f' : 't'],
    ['postgresql.synchronous', isSynchronous && host === primary && replicas.length > 0 ? 't' : 'f'],
    ...(host === primary && listed.length > 0 ? [['postgresql.replicas', listed.join(' ')] as const] : []),
    ['postgresql.position', position],
    ['postgresql.oldest-wal', POSITION],
    ['postgresql.oldest', JSON.stringify({ database: 'postgres', age: 48210, isOpen: true })],
    ['postgresql.sessions', JSON.stringify({ used: 12, limit: 197, user: textInput(call, 'DATABASE'), stuck: 0 })],
    ['postgresql.archive', 'off'],
    ['postgresql.checksums', 'on'],
    ['postgresql.all-databases', 'yes'],
    ...(host.ownSlot === undefined ? [] : [['postgresql.slots', host.ownSlot] as const]),
    ['postgresql.vector', isSet ? 1 : 0],
    ...(isSet ? [['postgresql.distance', 5] as const] : []),
    ['patroni.no-password', 'none'],
    unit,
    ...storeFacts(call, primary, replicas),
    disk,
  ]);
}

function statusProxy(call: Call): ScriptResult {
  const [primary, replica] = listNodes(call, SERVER).filter(({ lacksWal }) => lacksWal !== true);
  if (!call.host.deployed.has(PROXY)) {
    return facts([
      ['write', 'stopped'],
      ['read', 'stopped'],
      ['pooler', 'stopped'],
    ]);
  }
  const entry = (name: string, node: typeof primary, recovery: 't' | 'f') =>
    node === undefined
      ? [[name, 'silent'] as const]
      : [[name, 'answers'] as const, [`${name}.node`, node.address] as const, [`${name}.recovery`, recovery] as const];
  return facts([
    ...entry('write', primary, 'f'),
    ['write.read-only', 'off'],
    ['write.commit', 'on'],
    ...entry('read', replica, 't'),
    ...entry('pooler', primary, 'f'),
  ]);
}

function testProxy(call: Call): ScriptResult {
  const [primary, replica] = call.host.deployed.has(PROXY) ? listNodes(call, SERVER) : [];
  if (primary === undefined || replica === undefined) {
    const lines = [
      '::fact reason PostgreSQL is not responding on port 5432 (simulated fleet).',
      '::fact fix Deploy postgresql first.',
    ];
    return { lines, exitCode: 1 };
  }
  const text = `written to ${primary.address} through 5432 and 6432, read through 5433 (simulated)`;
  return {
    lines: [
      '::progress 1/4 writing test data',
      100,
      '::progress 4/4 deleting test data',
      `::check probe pass ${primary.address} ${text}`,
    ],
    exitCode: 0,
  };
}

/** Promotes the node that the worker has chosen. */
function promote(call: Call): ScriptResult {
  const lost = textInput(call, 'LOST');
  const chosen = call.host;
  if (chosen.name !== textInput(call, 'CHOSEN')) return { lines: [], exitCode: 0 };
  const change = `::change primary postgresql ${textInput(call, 'PROMOTION')} (simulated)`;
  if (call.mode === 'check') return { lines: [change], exitCode: 0 };
  return {
    lines: [
      change,
      300,
      `::check promotion pass 0.30s ${chosen.name} is the primary, ${lost} is off: reboot ${lost} --hard (simulated)`,
    ],
    exitCode: 0,
    onEnd: () => setPrimary(call.world, SERVER, chosen),
  };
}

const probe = simulateWriteProbe('postgresql', 'each HAProxy', (target) => {
  const outage = target === '10' ? '3.47' : '17.19';
  return [
    `outage pass ${outage}s longest time without an acknowledged write: ${outage} s; target ${target} s`,
    'lost-writes pass 0 no write lost',
    'two-primaries pass 0.00s longest time with two primaries',
  ];
});

const failOver = (call: Call) =>
  simulateFailover(call, {
    ...PRIMARY,
    detail: 'fails over to the most recent replica, open connections end',
    ms: 2_200,
    check: 'switch',
    text: 'failed over to',
  });

/** Leaves the last replica without the WAL that it needs. Returns its host, if there is one. */
export function dropWal(world: World): SimulatedHost | undefined {
  const replica = listNodes({ world }, SERVER).slice(1).at(-1);
  if (replica !== undefined) replica.lacksWal = true;
  return replica;
}

function setDataAside(): ScriptResult {
  const lines = [
    '::change service patroni.service restart',
    '::change directory /opt/keybuzz/postgres/data kept under a new name with the date',
  ];
  return { lines, exitCode: 0 };
}

function copyData({ host, mode }: Call): ScriptResult {
  const lines = ['::change replica postgresql copied from the primary'];
  return mode === 'check'
    ? { lines, exitCode: 0 }
    : { lines: [...lines, 3000], exitCode: 0, onEnd: () => delete host.lacksWal };
}

/** Simulates the scripts of the postgresql module. */
export const POSTGRESQL_SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = {
  [ETCD]: deployEtcd,
  [SERVER]: deployServer,
  [CLUSTER]: deployCluster,
  [PROXY]: deployProxy,
  'postgresql/repair-replica.sh': setDataAside,
  'postgresql/repair-copy.sh': copyData,
  'postgresql/status-server.sh': statusServer,
  'postgresql/status-proxy.sh': statusProxy,
  'postgresql/test-proxy.sh': testProxy,
  'postgresql/failover-server.sh': failOver,
  'postgresql/drill-server.sh': (call) =>
    simulateFailover(call, {
      ...PRIMARY,
      detail: 'killed (SIGKILL) with PostgreSQL',
      ms: 9_000,
      check: 'takeover',
      text: 'taken over by',
    }),
  'postgresql/promote-server.sh': promote,
  'postgresql/leave-server.sh': beforeRestart(5432, failOver),
  'postgresql/recover-server.sh': simulateRecovery,
  'postgresql/write-probe.sh': probe,
  'postgresql/remove.sh': simulateUninstall({ PgBouncer: [PROXY], PostgreSQL: [SERVER], etcd: [ETCD] }),
};
