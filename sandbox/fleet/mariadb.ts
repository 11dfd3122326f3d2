import { beforeRestart, listNodes, simulateUninstall, simulateRecovery, simulateWriteProbe } from './failover.ts';
import { newFile } from './scripts.ts';
import { deployment, facts, failDiskFull, textInput } from './world.ts';
import type { Call, ScriptResult } from './world.ts';

const INSTALL = 'mariadb/install-server.sh';
const BOOTSTRAP = 'mariadb/bootstrap-server.sh';
const JOIN = 'mariadb/join-server.sh';
const ACCOUNTS = 'mariadb/deploy-cluster.sh';

const UUID = '5f1a2b3c-cc47-11f0-9d3a-0a1b2c3d4e5f';
const LAST_WRITE = 1204;

const isChecking = ({ mode }: Call): boolean => mode === 'check';

function install(call: Call): ScriptResult {
  if (call.host.isDiskFull) return failDiskFull(call.host, '/opt/keybuzz/mariadb/data');
  if (isChecking(call) && call.host.isKilled && listNodes(call, JOIN).length < 2)
    return facts([['out-of-service', 'yes']]);
  return deployment(call, [
    {
      text: 'installing packages',
      changes: [
        ['package', 'mariadb-server', 'newest, predicted', '1:11.8.9-0+deb13u1'],
        ['package', 'mariadb-backup', 'newest, predicted', '1:11.8.9-0+deb13u1'],
        ['package', 'galera-4', 'newest, predicted', '26.4.23-1'],
      ],
    },
  ]);
}

/** Only the node that the worker has chosen bootstraps the cluster. */
function bootstrap(call: Call): ScriptResult {
  if (call.host.name !== textInput(call, 'FIRST_NODE') || listNodes(call, JOIN).length > 0)
    return { lines: [], exitCode: 0 };
  return deployment(call, [
    {
      text: 'starting MariaDB',
      changes: [['cluster', textInput(call, 'CLUSTER'), 'bootstrapped on this node, position none']],
    },
  ]);
}

function join(call: Call): ScriptResult {
  return deployment(call, [
    {
      text: 'starting MariaDB',
      changes: [
        newFile(call, '/etc/mysql/mariadb.conf.d/90-keybuzz.cnf', 'mariadb_config'),
        ['directory', '/opt/keybuzz/mariadb/data', '0750 mysql:mysql'],
        ['service', 'mariadb.service', 'start'],
      ],
    },
  ]);
}

function deployCluster(call: Call): ScriptResult {
  return deployment(call, [
    {
      text: 'creating the database and the user',
      changes: [
        ['database', textInput(call, 'DATABASE'), 'utf8mb4'],
        ['account', textInput(call, 'DATABASE'), 'created'],
      ],
    },
  ]);
}

/** A size such as `512M` or `1G`. */
const toBytes = (size: string): number => Number.parseInt(size, 10) * 1024 ** (size.endsWith('G') ? 3 : 2);

function statusServer(call: Call): ScriptResult {
  const { host } = call;
  const members = listNodes(call, JOIN);
  const disk = ['disk.used', host.isDiskFull ? 100 : 28] as const;
  const start = ['mariadb.bootstrap-setting', 'none'] as const;
  if (!members.includes(host)) {
    const position = host.deployed.has(JOIN) ? 'unknown' : 'none';
    return facts([
      ['mariadb', 'stopped'],
      ['mariadb.position', position],
      ['mariadb.last-write', host.deployed.has(JOIN) ? `${UUID}:${host.lastWrite ?? LAST_WRITE}` : 'none'],
      ['mariadb.safe-to-bootstrap', 0],
      start,
      disk,
    ]);
  }
  const hasMajority = members.length > 1 || [...call.world.values()].every((one) => !one.isKilled);
  const hasDatabase = members.some((one) => one.deployed.has(ACCOUNTS));
  return facts([
    ['mariadb', 'answers'],
    ['mariadb.wsrep_cluster_status', hasMajority ? 'Primary' : 'non-Primary'],
    ['mariadb.wsrep_incoming_addresses', members.map(({ address }) => `${address},127.0.0.1:3306`).join(',')],
    ['mariadb.wsrep_cluster_conf_id', members.length],
    ['mariadb.wsrep_cluster_state_uuid', UUID],
    ['mariadb.wsrep_on', 'ON'],
    ['mariadb.wsrep_ready', hasMajority ? 'ON' : 'OFF'],
    ['mariadb.wsrep_connected', 'ON'],
    ['mariadb.wsrep_local_state', 4],
    ['mariadb.wsrep_local_index', members.indexOf(host)],
    ['mariadb.queue', 0],
    ['mariadb.wsrep_local_cert_failures', 0],
    ['mariadb.wsrep_replicated', 120],
    ['mariadb.wsrep_replicated_bytes', 40_000],
    ['mariadb.wsrep_received_bytes', 80_000],
    ['mariadb.wsrep_last_committed', LAST_WRITE],
    ...(hasMajority ? [] : [['mariadb.last-write', `${UUID}:${LAST_WRITE}`] as const]),
    ['mariadb.threads_connected', 12],
    ['mariadb.max_connections', 500],
    ['mariadb.uptime', 3600],
    ['mariadb.gcache-bytes', toBytes(textInput(call, 'GCACHE'))],
    ['mariadb.wsrep_desync', 'OFF'],
    ['mariadb.wsrep_desync_count', 0],
    ['mariadb.wsrep_reject_queries', 'NONE'],
    ['mariadb.read_only', 'OFF'],
    ['mariadb.wsrep_cluster_name', textInput(call, 'CLUSTER')],
    ['mariadb.binlog_format', 'ROW'],
    ['mariadb.innodb_autoinc_lock_mode', 2],
    ['mariadb.version', '11.8.9-MariaDB'],
    ['mariadb.paused-percent', 0],
    ['mariadb.databases', hasDatabase ? 1 : 0],
    ['mariadb.caught-up', 'yes'],
    ['mariadb.all-tables', 'yes'],
    start,
    disk,
  ]);
}

/** The first node leaves the cluster; another script brings it back. */
function simulateLeave(how: { detail: string; ms: number; check: string }): (call: Call) => ScriptResult {
  return (call) => {
    const [chosen, ...others] = listNodes(call, JOIN);
    if (chosen !== call.host || others.length < 2) return { lines: [], exitCode: 0 };
    const change = `::change node mariadb.service ${how.detail}`;
    if (isChecking(call)) return { lines: [`::fact leaves ${call.host.name}`, change], exitCode: 0 };
    const seconds = `${(how.ms / 1000).toFixed(2)}s`;
    return {
      lines: [
        change,
        how.ms,
        `::check ${how.check} pass ${seconds} The other nodes took over from ${chosen.name} (simulated)`,
      ],
      exitCode: 0,
    };
  };
}

/** A step of a repair with this change; with `starts`, the node runs afterwards. */
function repairStep(call: Call, change: string, starts = false): ScriptResult {
  const line = `::change ${change}`;
  if (isChecking(call)) return { lines: [line], exitCode: 0 };
  const onEnd = () => {
    call.host.isKilled = !starts;
  };
  return { lines: [line, 800], exitCode: 0, onEnd };
}

const NODE_CHANGE = 'node mariadb.service';
const POSITION = `its last write is ${LAST_WRITE}`;

function repairBootstrap(call: Call): ScriptResult {
  if (call.host.name !== textInput(call, 'FIRST_NODE')) return { lines: [], exitCode: 0 };
  if (call.host.isStuck && !isChecking(call)) {
    return { lines: ['::fact reason mariadb.service did not start the cluster.'], exitCode: 1 };
  }
  const [, lastWrite] = textInput(call, 'FIRST_POSITION').split(':');
  return repairStep(
    call,
    `${NODE_CHANGE} starts the cluster with the newest data; its last write is ${lastWrite}`,
    true,
  );
}

function testServer(call: Call): ScriptResult {
  const members = listNodes(call, JOIN);
  if (members.length < 3) {
    const lines = ['::fact reason A node is unreachable (simulated fleet).', '::fact fix Deploy mariadb first.'];
    return { lines, exitCode: 1 };
  }
  const text = `Wrote a row on ${call.host.name}, read it on all 3 nodes, deleted it (simulated)`;
  return {
    lines: [
      '::progress 1/3 writing a row',
      100,
      '::progress 3/3 deleting it',
      `::check probe pass ${call.host.name} ${text}`,
    ],
    exitCode: 0,
  };
}

const probe = simulateWriteProbe('mariadb', 'each node', (target) => {
  const outage = target === '3' ? '0.14' : '2.84';
  return [
    `outage pass ${outage}s longest time without an acknowledged write on the other nodes; target ${target} s`,
    'lost-writes pass 0 no write lost',
  ];
});

/** Simulates the scripts of the mariadb module. */
export const MARIADB_SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = {
  [INSTALL]: install,
  [BOOTSTRAP]: bootstrap,
  // The node that bootstraps the cluster has already made the list.
  'mariadb/deploy-allowlist.sh': () => ({ lines: [], exitCode: 0 }),
  [JOIN]: join,
  [ACCOUNTS]: deployCluster,
  'mariadb/status-server.sh': statusServer,
  'mariadb/repair-stop.sh': (call) => repairStep(call, `${NODE_CHANGE} stopped; ${POSITION}`),
  'mariadb/repair-bootstrap.sh': repairBootstrap,
  'mariadb/repair-join.sh': (call) => repairStep(call, `${NODE_CHANGE} synced with the cluster`, true),
  'mariadb/repair-set-aside.sh': (call) =>
    repairStep(call, 'directory /opt/keybuzz/mariadb/data kept as data.damaged-<date>, and replaced by a full copy'),
  'mariadb/test-server.sh': testServer,
  'mariadb/failover-server.sh': simulateLeave({
    detail: 'stopped, then started again; its sessions end',
    ms: 3_000,
    check: 'leave',
  }),
  'mariadb/drill-server.sh': simulateLeave({
    detail: 'killed (SIGKILL), started again after the test',
    ms: 5_600,
    check: 'takeover',
  }),
  'mariadb/leave-server.sh': beforeRestart(3306),
  'mariadb/recover-server.sh': simulateRecovery,
  'mariadb/write-probe.sh': probe,
  'mariadb/remove.sh': simulateUninstall({ MariaDB: [JOIN] }),
};
