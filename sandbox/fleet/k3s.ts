import {
  listNodes,
  simulateFailover,
  simulateRemoval,
  simulateRecovery,
  beforeRestart,
  simulateDrain,
  simulateWriteProbe,
} from './failover.ts';
import { contentHash, deployment, facts, failDiskFull, listInput, textInput } from './world.ts';
import type { Call, ChangeLine, ScriptResult, SimulatedHost } from './world.ts';

const SERVER = 'k3s/deploy-server.sh';
const WORKER = 'k3s/deploy-worker.sh';
const CLUSTER = 'k3s/deploy-cluster.sh';

const MASTER = { part: SERVER, primary: 'master', kind: 'master', target: 'k3s.service' };

const file = (call: Call, target: string): ChangeLine => ['file', target, contentHash(call.host, target)];

function deployNode(call: Call, unit: string, own: readonly string[]): ScriptResult {
  if (call.host.isDiskFull) return failDiskFull(call.host, '/opt/keybuzz/k3s/data');
  const [version, hash] = [textInput(call, 'DOWNLOAD_VERSION'), textInput(call, 'DOWNLOAD_SHA256')];
  return deployment(call, [
    {
      text: 'installing K3s',
      changes: [
        ...own.map((path) => file(call, path)),
        ['artifact', '/usr/local/bin/k3s', `${version} sha256:${hash || 'of platform.yaml'}`],
        file(call, '/etc/rancher/k3s/config.yaml'),
        file(call, `/etc/systemd/system/${unit}`),
        ['service', unit, 'start'],
      ],
    },
  ]);
}

const deployServer = (call: Call): ScriptResult =>
  deployNode(call, 'k3s.service', ['/etc/rancher/k3s/keybuzz-server-token', '/etc/rancher/k3s/keybuzz-agent-token']);

const deployWorker = (call: Call): ScriptResult =>
  deployNode(call, 'k3s-agent.service', ['/etc/rancher/k3s/keybuzz-agent-token']);

function deployCluster(call: Call): ScriptResult {
  const names = listInput(call, 'MANIFEST_NAMES');
  return deployment(call, [
    {
      text: 'applying the manifests',
      changes: [
        ...names.map((name): ChangeLine => ['manifest', name, contentHash(call.host, name)]),
        ['snapshot', '/opt/keybuzz/k3s/data/server/db/snapshots', 'first etcd snapshot, predicted'],
      ],
    },
  ]);
}

const isUp = (host: SimulatedHost): boolean =>
  !host.isKilled && (host.deployed.has(SERVER) || host.deployed.has(WORKER));

const isApplied = ({ world }: Pick<Call, 'world'>): boolean =>
  [...world.values()].some((host) => host.deployed.has(CLUSTER));

function formatNodes(call: Call): string {
  const known = [...call.world.values()].filter((host) => host.deployed.has(SERVER) || host.deployed.has(WORKER));
  const nodes = known.map((host) => {
    const isMaster = host.deployed.has(SERVER);
    return [
      `name=${host.name}`,
      `ready=${isUp(host) ? 'True' : 'Unknown'}`,
      `reason=${isUp(host) ? 'KubeletReady' : 'NodeStatusUnknown'}`,
      `master=${isMaster ? 'yes' : 'no'}`,
      'cordoned=no',
      'pressure=none',
      `voter=${isMaster ? 'True' : 'none'}`,
      `version=${textInput(call, 'DOWNLOAD_VERSION')}`,
    ].join(',');
  });
  return nodes.join(' ');
}

function formatWorkloads(call: Call): string {
  const hosts = [...call.world.values()].filter((host) => host.deployed.has(SERVER) || host.deployed.has(WORKER));
  const workers = hosts.filter((host) => host.deployed.has(WORKER));
  const workload = (namespace: string, name: string, on: readonly SimulatedHost[]): string =>
    `namespace=${namespace},name=${name},wanted=${on.length},ready=${on.filter(isUp).length}`;
  return [
    'namespace=kube-system,name=coredns,wanted=1,ready=1',
    ...(isApplied(call)
      ? [workload('ingress-nginx', 'ingress-nginx-controller', workers), workload('keybuzz-probe', 'probe', hosts)]
      : []),
  ].join(' ');
}

function statusServer(call: Call): ScriptResult {
  const running = listNodes(call, SERVER);
  const disk = ['disk.used', call.host.isDiskFull ? 100 : 31] as const;
  if (!running.includes(call.host)) {
    return facts([disk, ['api', 'stopped'], ['etcd', 'stopped'], ['snapshot.hours', 'none']]);
  }
  return facts([
    disk,
    ['api', 'answers'],
    ['api.ready', running.length > 1 || call.world.size === 1 ? 'yes' : 'no'],
    ['api.nodes', formatNodes(call)],
    ['api.workloads', formatWorkloads(call)],
    ['etcd', 'answers'],
    ['etcd.has-leader', 1],
    ['etcd.is-leader', running[0] === call.host ? 1 : 0],
    ['etcd.is-learner', 0],
    ['etcd.size', 4_000_000],
    ['etcd.quota', 2_147_483_648],
    ['cert.days', 364],
    ['snapshot.hours', isApplied(call) ? 2 : 'none'],
  ]);
}

function statusWorker(call: Call): ScriptResult {
  const isWorker = call.host.deployed.has(WORKER) && !call.host.isKilled;
  const code = isWorker && isApplied(call) ? 200 : 'none';
  return facts([
    ['disk.used', call.host.isDiskFull ? 100 : 31],
    ['kubelet', isWorker ? 200 : 'none'],
    ['ingress.http', code],
    ['ingress.health', code],
    ['ingress.tls', code === 200 ? 'yes' : 'no'],
  ]);
}

function testServer(call: Call): ScriptResult {
  if (!listNodes(call, SERVER).includes(call.host)) {
    const lines = [
      `::fact reason Could not write through the API of ${call.host.name} (simulated fleet).`,
      '::fact fix Deploy k3s first.',
    ];
    return { lines, exitCode: 1 };
  }
  const text = `written through ${call.host.name}, read through all masters, deleted (simulated)`;
  return {
    lines: ['::progress 1/3 writing', 100, '::progress 3/3 deleting', `::check probe pass 0.31s ${text}`],
    exitCode: 0,
  };
}

const probe = simulateWriteProbe('k3s', 'each master', (target) => [
  `outage pass 1.12s longest time without an acknowledged write: 1.12 s; target ${target} s`,
  'lost-writes pass 0 no write lost',
]);

const REMOVED = [
  'directory /opt/keybuzz/k3s/data kept under a new name with the date',
  'file /etc/rancher/k3s/config.yaml removed',
];

/** Removing a node deletes etcd's data, and the applied manifests with it. */
function removeNode(call: Call): ScriptResult {
  const [part, unit] = call.host.deployed.has(SERVER) ? [SERVER, 'k3s.service'] : [WORKER, 'k3s-agent.service'];
  const performance = simulateRemoval(part, [`service ${unit} stopped and disabled`, ...REMOVED])(call);
  const { onEnd } = performance;
  if (onEnd === undefined) return performance;
  return {
    ...performance,
    onEnd: () => {
      onEnd();
      call.host.deployed.delete(CLUSTER);
    },
  };
}

/** Simulates the scripts of the k3s module. */
export const K3S_SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = {
  [SERVER]: deployServer,
  [WORKER]: deployWorker,
  [CLUSTER]: deployCluster,
  'k3s/status-server.sh': statusServer,
  'k3s/status-worker.sh': statusWorker,
  'k3s/test-server.sh': testServer,
  'k3s/failover-server.sh': (call) =>
    simulateFailover(call, {
      ...MASTER,
      detail: 'cordoned, drained and restarted; its pods move',
      ms: 2_000,
      check: 'leave',
      text: 'drained, restarted and uncordoned; the etcd leader is',
    }),
  'k3s/drill-server.sh': (call) =>
    simulateFailover(call, {
      ...MASTER,
      detail: 'killed (SIGKILL), kept stopped until the other masters report it as not ready',
      ms: 3_000,
      check: 'takeover',
      text: 'the API of all other masters is ready; the etcd leader is',
    }),
  'k3s/leave-server.sh': beforeRestart(6443, simulateDrain(SERVER, 'pods', 'cordoned and drained, then uncordoned')),
  'k3s/recover-server.sh': simulateRecovery,
  'k3s/write-probe.sh': probe,
  'k3s/remove-node.sh': removeNode,
};
