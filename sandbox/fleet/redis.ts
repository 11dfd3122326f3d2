import { createHash } from 'node:crypto';
import { newFile } from './scripts.ts';
import { rebuildServer, TORN_FILE_ERROR } from './redis-damage.ts';
import { masterSinceMs, listSentinels, listServers, MOVE_SCRIPTS } from './redis-failover.ts';
import { contentHash, deployment, facts, failDiskFull } from './world.ts';
import type { Call, ScriptResult, SimulatedHost } from './world.ts';

const SERVER = 'redis/deploy-server.sh';
const PROXY = 'redis/deploy-proxy.sh';

/** Every simulated Redis reports the same replication offset, because nobody writes. */
const OFFSET = 1024;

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

/** Where the running fleet differs. Of a repeated fact, the last one counts. */
const INHERITED_SETTINGS = Object.entries({
  'redis.maxmemory_policy': 'allkeys-lru',
  'redis.min-replicas-to-write': 0,
  'redis.has-file': 'no',
  'sentinel.password': 'no',
  'sentinel.saved': 'no',
});

function deriveRunId(host: SimulatedHost): string {
  return createHash('sha1').update(host.name).digest('hex');
}

function replicationFacts(host: SimulatedHost, members: readonly SimulatedHost[]): [string, string | number][] {
  const [master, ...replicas] = members;
  if (host !== master) {
    return [
      ['redis.role', 'slave'],
      ['redis.master_host', master?.address ?? ''],
      ['redis.saved-primary', master?.address ?? ''],
      ['redis.master_link_status', 'up'],
      ['redis.master_last_io_seconds_ago', 0],
      ['redis.min_slaves_good_slaves', 0],
    ];
  }
  const line = ({ address }: SimulatedHost) => `ip=${address},port=6379,state=online,offset=${OFFSET},lag=0`;
  return [
    ['redis.role', 'master'],
    ['redis.saved-primary', 'none'],
    ['redis.min_slaves_good_slaves', replicas.length],
    ...(replicas.length === 0 ? [] : [['redis.replicas', replicas.map(line).join(' ')] as [string, string]]),
  ];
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
  const peers = [
    ...sentinels.filter((one) => one !== host).map(({ address }) => `ip=${address},port=26379,role=sentinel,state=up`),
    ...sentinels
      .filter((one) => one !== members[0])
      .map(({ address }) => `ip=${address},port=6379,role=replica,state=candidate`),
  ];
  const hasQuorum = sentinels.length >= 2;
  const all: [string, string | number][] = [
    ['redis', 'answers'],
    ['redis.run_id', deriveRunId(host)],
    ...replicationFacts(host, members),
    ['redis.master_repl_offset', OFFSET],
    ['redis.loading', 0],
    ['redis.aof_enabled', 1],
    ['redis.aof_last_write_status', 'ok'],
    ['redis.rdb_last_bgsave_status', 'ok'],
    ['redis.used_memory', 2_000_000],
    ['redis.maxmemory', 0],
    ['redis.total_system_memory', 4_000_000_000],
    ['redis.maxmemory_policy', 'noeviction'],
    ['redis.evicted_keys', 0],
    ['redis.min-replicas-to-write', 1],
    ['redis.min-replicas-max-lag', 5],
    ['redis.password', 'yes'],
    ['redis.has-file', 'yes'],
    ['sentinel', 'answers'],
    ['sentinel.password', 'yes'],
    ['sentinel.saved', 'yes'],
    ['sentinel.saved-primary', members[0]?.address ?? ''],
    ['sentinel.saved-epoch', 0],
    ['sentinel.ip', members[0]?.address ?? ''],
    ['sentinel.flags', 'master'],
    ['sentinel.peers', peers.join(' ')],
    ['sentinel.ckquorum', hasQuorum ? 'ok' : '-NOQUORUM 1 usable Sentinels. Not enough available Sentinels'],
    ['sentinel.tilt', 0],
    ['sentinel.role-reported-time', masterSinceMs(call)],
    ...(host.inherited === undefined ? [] : INHERITED_SETTINGS),
  ];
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
  return facts([
    ['proxy', 'answers'],
    ['proxy.run_id', deriveRunId(master)],
    ['proxy.ours', 'yes'],
    ['proxy.entry', entry],
    ['updater.timer', 'active'],
    ['updater.state', 'ok'],
    ['updater.master', master.address],
    ['updater.since', 60],
    ['updater.age', 1],
  ]);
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
