import {
  listNodes,
  simulateFailover,
  simulateUninstall,
  simulateRecovery,
  beforeRestart,
  simulateDrain,
  simulateWriteProbe,
} from './failover.ts';
import { newFile } from './scripts.ts';
import { deployment, facts, failDiskFull, textInput } from './world.ts';
import type { Call, ChangeLine, ScriptResult, SimulatedHost } from './world.ts';

const SERVER = 'rabbitmq/deploy-server.sh';
const CLUSTER = 'rabbitmq/deploy-cluster.sh';
const PROXY = 'rabbitmq/deploy-proxy.sh';

const NODE = { part: SERVER, primary: 'node', kind: 'node', target: 'rabbitmq-server.service' };

function deployServer(call: Call): ScriptResult {
  const { host } = call;
  if (host.isDiskFull) return failDiskFull(host, '/opt/keybuzz/rabbitmq/data');
  return deployment(call, [
    {
      text: 'setting up RabbitMQ',
      changes: [
        ['package', 'rabbitmq-server', 'newest, predicted', '4.0.5-7'],
        ['directory', '/opt/keybuzz/rabbitmq/data', '0750 rabbitmq:rabbitmq'],
        newFile(call, '/var/lib/rabbitmq/.erlang.cookie', 'erlang_cookie'),
        newFile(call, '/etc/rabbitmq/rabbitmq.conf', 'rabbitmq_configuration'),
        ['service', 'rabbitmq-server.service', 'start'],
        ...(host.name === textInput(call, 'SEED')
          ? []
          : [['node', `rabbit@${host.name}`, `joins the cluster ${textInput(call, 'CLUSTER')}`] satisfies ChangeLine]),
      ],
    },
  ]);
}

/** The definitions are imported in two parts: `bootstrap` and `complete`. */
function deployCluster(call: Call): ScriptResult {
  const part = textInput(call, 'PART');
  const vhost = textInput(call, 'VHOST');
  const changes: ChangeLine[] =
    part === 'bootstrap'
      ? [
          ['vhost', vhost, 'quorum queues by default'],
          ['user', 'keybuzz', 'with the password from rabbitmq.env'],
          ['user', 'keybuzz-monitor', 'with the password from rabbitmq.env'],
        ]
      : [
          ['queue', `${vhost}:keybuzz.dead-letters`, 'quorum'],
          ['policy', `${vhost}:keybuzz`, 'applies to all queues'],
        ];
  return deployment({ ...call, script: `${CLUSTER} ${part}` }, [{ text: 'definitions', changes }]);
}

function deployProxy(call: Call): ScriptResult {
  return deployment(call, [
    {
      text: 'HAProxy',
      changes: [
        ['package', 'haproxy', 'newest, predicted', '3.0.11-1'],
        newFile(call, '/etc/haproxy/conf.d/50-rabbitmq.cfg', 'rabbitmq_fragment'),
        ['service', 'haproxy.service', 'reload'],
      ],
    },
  ]);
}

const has = (hosts: readonly SimulatedHost[], part: string): boolean =>
  hosts.some((host) => host.deployed.has(`${CLUSTER} ${part}`));

function statusServer(call: Call): ScriptResult {
  const { host, world } = call;
  const running = listNodes(call, SERVER);
  const disk = ['disk.used', host.isDiskFull ? 100 : 31] as const;
  if (!running.includes(host)) return facts([disk, ['amqp', 'stopped'], ['broker', 'stopped']]);
  const known = [...world.values()].filter((one) => one.deployed.has(SERVER));
  const nodes = known.map((one) => ({ name: `rabbit@${one.name}`, running: running.includes(one), partitions: [] }));
  const isComplete = has(known, 'complete');
  return facts([
    disk,
    ['amqp', 'listens'],
    ['broker', 'answers'],
    ['broker.nodes', JSON.stringify(nodes)],
    ['broker.cluster_name', textInput(call, 'CLUSTER')],
    ['broker.rabbitmq_version', '4.0.5'],
    ['broker.alarms', 'holds'],
    ['broker.vhosts', 'holds'],
    ['broker.critical', isComplete && running.length < known.length ? 'fails' : 'holds'],
    ['broker.flags-off', 'none'],
    ['vhost.name', textInput(call, 'VHOST')],
    ['vhost.type', has(known, 'bootstrap') ? 'quorum' : 'missing'],
    ['queues.count', isComplete ? 1 : 0],
    ['queues.short', isComplete && running.length < known.length ? 1 : 0],
    ['queues.few', 0],
    ['queues.backlog', JSON.stringify({ largest: [], unconsumed: [], dead: [], uncounted: 0 })],
    ['queues.classic', 0],
    ['queues.named', 'keybuzz.dead-letters'],
    ['queues.first-leader', running[0]?.name ?? 'none'],
    ...(isComplete ? [['queues.leaders', `host=${running[0]?.name ?? ''},leads=1`] as const] : []),
  ]);
}

function statusProxy(call: Call): ScriptResult {
  const running = listNodes(call, SERVER);
  if (!call.host.deployed.has(PROXY)) return facts([['entry', 'stopped']]);
  if (running.length === 0) {
    return facts([
      ['entry', 'closed'],
      ['entry.up', ''],
    ]);
  }
  return facts([
    ['entry', 'answers'],
    ['entry.cluster', textInput(call, 'CLUSTER')],
    ['entry.up', running.map(({ name }) => name).join(',')],
  ]);
}

function testProxy(call: Call): ScriptResult {
  if (!call.host.deployed.has(PROXY) || listNodes(call, SERVER).length === 0) {
    const lines = [
      '::fact reason Could not log in through HAProxy: stopped (simulated fleet).',
      '::fact fix Deploy rabbitmq first.',
    ];
    return { lines, exitCode: 1 };
  }
  const text = 'published and consumed a message through HAProxy, in a quorum queue (simulated)';
  return {
    lines: [
      '::progress 1/4 create a quorum queue',
      100,
      '::progress 4/4 delete the queue',
      `::check probe pass 0.09s ${text}`,
    ],
    exitCode: 0,
  };
}

const probe = simulateWriteProbe('rabbitmq', 'each HAProxy', (target) => [
  `outage pass 0.21s longest time without an acknowledged write: 0.21 s; target ${target} s`,
  'lost-writes pass 0 no write lost',
]);

/** Simulates the scripts of the rabbitmq module. */
export const RABBITMQ_SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = {
  [SERVER]: deployServer,
  [CLUSTER]: deployCluster,
  [PROXY]: deployProxy,
  'rabbitmq/status-server.sh': statusServer,
  'rabbitmq/status-proxy.sh': statusProxy,
  'rabbitmq/test-proxy.sh': testProxy,
  'rabbitmq/failover-server.sh': (call) =>
    simulateFailover(call, {
      ...NODE,
      detail: 'drained and restarted, while clients use the other nodes',
      ms: 6_000,
      check: 'leave',
      text: 'drained and restarted; the next node is',
    }),
  'rabbitmq/drill-server.sh': (call) =>
    simulateFailover(call, {
      ...NODE,
      detail: 'killed (SIGKILL), kept stopped until other nodes lead its queues',
      ms: 2_000,
      check: 'takeover',
      text: 'its queues moved to',
    }),
  'rabbitmq/leave-server.sh': beforeRestart(
    5672,
    simulateDrain(SERVER, 'queues', 'drained, while clients use the other nodes'),
  ),
  'rabbitmq/recover-server.sh': simulateRecovery,
  'rabbitmq/write-probe.sh': probe,
  'rabbitmq/remove.sh': simulateUninstall({
    '50-rabbitmq.cfg': [PROXY],
    RabbitMQ: [SERVER, `${CLUSTER} bootstrap`, `${CLUSTER} complete`],
  }),
};
