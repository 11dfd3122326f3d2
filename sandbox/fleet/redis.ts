import { createHash } from 'node:crypto';
import { newFile } from './scripts.ts';
import { rebuildServer, TORN_FILE_ERROR } from './redis-damage.ts';
import { listProxyFacts, listRedisFacts, listSentinelFacts, type RedisNode } from './redis-facts.ts';
import { masterSinceMs, listSentinels, listServers, MOVE_SCRIPTS } from './redis-failover.ts';
import { contentHash, deployment, facts, failDiskFull } from './world.ts';
import type { Call, ScriptResult, SimulatedHost } from './world.ts';

const SERVER = 'redis/deploy-server.sh';
const PROXY = 'redis/deploy-proxy.sh';

function deployServer(call: Call): ScriptResult {
  if (call.host.isDiskFull) return failDiskFull(call.host, '/opt/keybuzz/redis/data');
  return deployment(call, [
    {
      text: 'setting up Redis',
      changes: [
        ['package', 'redis-server', 'newest, predicted', '5:8.0.2-3'],
        ['directory', '/opt/keybuzz/redis/data', '0750 redis:redis'],
        newFile(call, '/etc/redis/keybuzz.conf', 'redis_own'),
        newFile(call, '/etc/redis/redis.conf', 'PRIMARY=$SEED redis_seed'),
        ['service', 'redis-server.service', 'enabled'],
      ],
    },
    {
      text: 'setting up Sentinel',
      changes: [
        ['package', 'redis-sentinel', 'newest, predicted', '5:8.0.2-3'],
        newFile(call, '/etc/redis/sentinel.conf', 'PRIMARY=$SEED sentinel_seed'),
        ['service', 'redis-sentinel.service', 'enabled'],
      ],
    },
  ]);
}

function deployProxy(call: Call): ScriptResult {
  return deployment(call, [
    {
      text: 'HAProxy',
      changes: [
        ['package', 'haproxy', 'newest, predicted', '3.0.11-1'],
        newFile(call, '/etc/haproxy/conf.d/40-redis.cfg', 'redis_fragment'),
        ['service', 'haproxy.service', 'reload'],
        ['service', 'keybuzz-redis-update-master.timer', 'enabled'],
      ],
    },
  ]);
}

function repairProxy({ host, mode }: Call): ScriptResult {
  const { inherited } = host;
  if (inherited?.isRepaired !== false) return facts([]);
  const file = '/opt/keybuzz/redis-lb/config/haproxy-redis.cfg';
  const lines = [
    '::change service redis-sentinel-watcher stopped and disabled, as it would rewrite the file',
    `::change file ${file}.before-keybuzz copy of the current file`,
    `::change file ${file} ${contentHash(host, file)}`,
    '::change service haproxy-redis restart',
  ];
  const onEnd = () => {
    inherited.isRepaired = true;
    for (const container of host.containers ?? []) if (container.name.endsWith('watcher')) container.state = 'exited';
  };
  return mode === 'check' ? { lines, exitCode: 0 } : { lines: [...lines, 1000], exitCode: 0, onEnd };
}

/** The facts in which the running fleet differs from a deployed cluster. */
const INHERITED_SETTINGS = {
  'redis.maxmemory_policy': 'allkeys-lru',
  'redis.min-replicas-to-write': 0,
  'redis.has-file': 'no',
  'sentinel.password': 'no',
  'sentinel.saved': 'no',
};

function toNode({ name, address }: SimulatedHost): RedisNode {
  return { address, runId: createHash('sha1').update(name).digest('hex') };
}

function statusServer(call: Call): ScriptResult {
  const { host } = call;
  const members = listServers(call);
  const sentinels = listSentinels(call);
  if (!sentinels.includes(host)) {
    return facts([
      ['redis', 'stopped'],
      ['sentinel', 'stopped'],
      ['redis.installed', host.deployed.has(SERVER) ? 'yes' : 'no'],
      ...(host.deployed.has(SERVER) ? [] : [['redis.written', 0] as [string, number]]),
    ]);
  }
  const topology = {
    servers: members.map(({ address }) => address),
    sentinels: sentinels.map(({ address }) => address),
  };
  const all = Object.entries({
    ...listRedisFacts(toNode(host), topology),
    ...listSentinelFacts(toNode(host), topology),
    'sentinel.role-reported-time': masterSinceMs(call),
    ...(sentinels.length < 2 && {
      'sentinel.ckquorum': '-NOQUORUM 1 usable Sentinels. Not enough available Sentinels',
    }),
    ...(host.inherited !== undefined && INHERITED_SETTINGS),
  });
  if (members.includes(host)) return facts(all);
  return facts([
    ['redis', 'stopped'],
    ['redis.error', TORN_FILE_ERROR],
    ...all.filter(([key]) => key.startsWith('sentinel')),
  ]);
}

/** HAProxy only routes to a primary that has a replica. */
function behindProxy(call: Call): SimulatedHost | undefined {
  const [master, ...replicas] = listServers(call);
  return replicas.length === 0 ? undefined : master;
}

function statusProxy(call: Call): ScriptResult {
  if (!call.host.deployed.has(PROXY)) return facts([['proxy', 'stopped']]);
  const master = behindProxy(call);
  const entry = call.host.inherited?.isRepaired === false ? 'lacks-nodes' : 'follows';
  if (master === undefined) {
    return facts([
      ['proxy', 'silent'],
      ['proxy.up', ''],
      ['proxy.entry', entry],
    ]);
  }
  return facts(Object.entries({ ...listProxyFacts(toNode(master)), 'proxy.entry': entry }));
}

function testProxy(call: Call): ScriptResult {
  const master = call.host.deployed.has(PROXY) ? behindProxy(call) : undefined;
  if (master === undefined) {
    const lines = ['::fact reason Redis has no primary (simulated fleet).', '::fact fix Deploy redis first.'];
    return { lines, exitCode: 69 };
  }
  const text = `wrote, read and deleted a key through a simulated HAProxy; it was on the primary ${master.address}`;
  return {
    lines: [
      '::progress 1/4 writing a key',
      100,
      '::progress 4/4 deleting it',
      `::check probe pass ${master.address} ${text}`,
    ],
    exitCode: 0,
  };
}

/** Simulates the scripts of the redis module. */
export const REDIS_SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = {
  [SERVER]: deployServer,
  [PROXY]: deployProxy,
  'redis/repair-proxy.sh': repairProxy,
  'redis/rebuild-server.sh': rebuildServer,
  'redis/status-server.sh': statusServer,
  'redis/status-proxy.sh': statusProxy,
  'redis/test-proxy.sh': testProxy,
  ...MOVE_SCRIPTS,
};
