import { beforeRestart, listNodes, simulateUninstall, simulateRecovery, simulateWriteProbe } from './failover.ts';
import { newFile } from './scripts.ts';
import { deployment, facts, failDiskFull, listInput, textInput } from './world.ts';
import type { Call, ScriptResult, SimulatedHost } from './world.ts';

const INSTALL = 'minio/install-server.sh';
const START = 'minio/start-server.sh';
const HEAL = 'minio/heal-objects.sh';

const VERSION = '2025-09-07T16:13:09Z';
const DEPLOYMENT = '3f0c7b52-64a5-4d5e-9d5b-2d8f1b6a7c90';

const NODES = 3;

/** A write needs two of the three. */
const WRITE_QUORUM = 2;

/** By default, MinIO uses half of the drives for parity, up to this many. */
const PARITY_MAX = 4;

const isChecking = ({ mode }: Call): boolean => mode === 'check';

function install(call: Call): ScriptResult {
  if (call.host.isDiskFull) return failDiskFull(call.host, '/opt/keybuzz/minio/data/drive1');
  const download = `${textInput(call, 'DOWNLOAD_VERSION')} sha256:${textInput(call, 'DOWNLOAD_SHA256')}`;
  return deployment(call, [
    {
      text: 'installing MinIO',
      changes: [
        ['user', 'minio', 'system, /opt/keybuzz/minio'],
        ['artifact', '/opt/keybuzz/minio/bin/minio', download],
        newFile(call, '/etc/default/minio', 'minio_environment'),
        newFile(call, '/etc/systemd/system/minio.service', 'minio_unit'),
      ],
    },
  ]);
}

function start(call: Call): ScriptResult {
  return deployment(call, [
    {
      text: 'starting MinIO',
      changes: [
        ['service', 'minio.service', 'enabled'],
        ['service', 'minio.service', 'start'],
      ],
    },
  ]);
}

/** Nobody has healed a running fleet, and a node that is away undoes the last heal. */
function isHealed(call: Call): boolean {
  const { host } = call;
  if (listNodes(call, START).length < NODES) host.deployed.delete(HEAL);
  return host.deployed.has(HEAL) && host.inherited?.isRepaired !== false;
}

function heal({ host }: Call): ScriptResult {
  const onEnd = () => {
    host.deployed.add(HEAL);
    if (host.inherited !== undefined) host.inherited.isRepaired = true;
  };
  return { lines: [400, '::check heal pass 0.40s all objects are complete (simulated)'], exitCode: 0, onEnd };
}

function healObjects(call: Call): ScriptResult {
  if (textInput(call, 'CAUSE') === 'deploy' && isHealed(call)) return { lines: [], exitCode: 0 };
  const change = '::change heal minio every node gets its part of every object';
  const healed = isChecking(call) ? { lines: [], exitCode: 0 } : heal(call);
  return { ...healed, lines: [change, ...healed.lines] };
}

function healAfterRestart(call: Call): ScriptResult {
  const isMinio = ['', 'minio', 'minio.service'].includes(textInput(call, 'RESTARTED_SERVICE'));
  return isMinio && listNodes(call, START).length === NODES ? heal(call) : { lines: [], exitCode: 0 };
}

/** Names, DNS names and addresses of all nodes. */
function listAllNodes(call: Call): { fqdn: string; address: string; name: string }[] {
  return listInput(call, 'SERVERS').map((server, at) => {
    const [name = '', address = ''] = server.split('=');
    return { name, address, fqdn: listInput(call, 'SERVER_FQDNS')[at] ?? '' };
  });
}

function statusServer(call: Call): ScriptResult {
  const { host } = call;
  const entry = textInput(call, 'S3_HOST');
  const drives = Number(textInput(call, 'DRIVES_PER_NODE'));
  const nodes = listAllNodes(call);
  const running = listNodes(call, START);
  const addresses = nodes.map(({ address }) => address).sort();
  const common: (readonly [string, string | number])[] = [
    ['disk.used', host.isDiskFull ? 100 : 23],
    ['disk.own', 'yes'],
    ...nodes.map(({ fqdn, address }) => [`dns.${fqdn}`, address] as const),
    [`dns.${entry}`, addresses.join(',')],
    ['entry', running.length === 0 ? 'stopped' : running.length < WRITE_QUORUM ? 'unavailable' : 'answers'],
    ['entry.unsigned', 403],
  ];
  const healed = isHealed(call) ? 'yes' : 'no';
  if (!running.includes(host)) return facts([['minio', 'stopped'], ...common]);
  const code = (needed: number, broken: number): number => (running.length >= needed ? 200 : broken);
  const isUp = (name: string): boolean => running.some((one: SimulatedHost) => one.name === name);
  const servers = nodes.map(({ fqdn, name }) => {
    const [state, ok] = isUp(name) ? ['online', drives] : ['offline', 0];
    return `host=${fqdn},state=${state},version=${isUp(name) ? VERSION : 'none'},ok=${ok},all=${drives},healing=0`;
  });
  return facts([
    ['minio', 'answers'],
    ['minio.info', 'answers'],
    ['minio.healed', healed],
    ['minio.live', 200],
    ['minio.write', code(WRITE_QUORUM, 503)],
    ['minio.read', code(WRITE_QUORUM, 503)],
    ['minio.maintenance', code(WRITE_QUORUM + 1, 412)],
    ['minio.deployment', DEPLOYMENT],
    ['minio.parity', Math.min(PARITY_MAX, Math.floor((NODES * drives) / 2))],
    ['minio.servers', servers.join(' ')],
    ...common,
  ]);
}

function testServer(call: Call): ScriptResult {
  const entry = textInput(call, 'S3_HOST');
  if (listNodes(call, START).length < NODES) {
    const lines = ['::fact reason A node is not running (simulated fleet).', '::fact fix Deploy minio first.'];
    return { lines, exitCode: 1 };
  }
  const text = `written here, read through all 3 nodes and ${entry}, then deleted (simulated)`;
  return { lines: [150, `::check probe pass 0.15s ${text}`], exitCode: 0 };
}

/** The chosen node leaves the cluster; another script brings it back. */
function simulateLeave(how: { detail: string; ms: number; check: string }): (call: Call) => ScriptResult {
  return (call) => {
    const change = `::change node minio.service ${how.detail}`;
    if (isChecking(call)) return { lines: [change], exitCode: 0 };
    const seconds = `${(how.ms / 1000).toFixed(2)}s`;
    const check = `::check ${how.check} pass ${seconds} the other nodes work without ${call.host.name} (simulated)`;
    return { lines: [change, how.ms, check], exitCode: 0 };
  };
}

const probe = simulateWriteProbe('minio', 'each node and the S3 endpoint', (target) => [
  `outage pass 0.41s longest time without an acknowledged write; target ${target} s`,
  'lost-writes pass 0 no write lost',
]);

/** Simulates the scripts of the minio module. */
export const MINIO_SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = {
  [INSTALL]: install,
  [START]: start,
  [HEAL]: healObjects,
  'minio/heal-after-restart.sh': healAfterRestart,
  'minio/status-server.sh': statusServer,
  'minio/test-server.sh': testServer,
  'minio/failover-server.sh': simulateLeave({
    detail: 'stopped for maintenance, then started again',
    ms: 1_200,
    check: 'leave',
  }),
  'minio/drill-server.sh': simulateLeave({ detail: 'killed (SIGKILL)', ms: 600, check: 'takeover' }),
  'minio/leave-server.sh': beforeRestart(9000),
  'minio/recover-server.sh': simulateRecovery,
  'minio/write-probe.sh': probe,
  'minio/remove.sh': simulateUninstall({ MinIO: [START, INSTALL, HEAL] }),
};
