import { DEFAULT_PLATFORM, type Host, type Inventory } from '../../../src/inventory/index.ts';
import type { CheckResult, HostReport } from '../../../src/modules/contract/checks.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { type Fault, faultyAnswers, silentReports, keepOwnResults } from '../answers.ts';

export const SERVERS = { 'redis-01': '10.0.0.123', 'redis-02': '10.0.0.124', 'redis-03': '10.0.0.125' };
const PROXIES = { 'haproxy-01': '10.0.0.11', 'haproxy-02': '10.0.0.12' };

/** The module's hosts and a similar one; `change` may drop or alter them. */
export function buildInventory(change: (host: Host) => Host | undefined = (host) => host): Inventory {
  const host = (name: string, privateIp: string, roles: Pick<Host, 'role' | 'subrole'>, line: number): Host => ({
    name,
    privateIp,
    ...roles,
    line,
    env: 'prod',
    publicIp: `203.0.113.${line}`,
    fqdn: `${name}.example.test`,
    user: 'root',
    pool: 'p',
    stack: roles.role,
    core: 'core',
    notes: '',
  });
  const servers = Object.entries(SERVERS).map(([name, address], index) =>
    host(name, address, { role: 'redis', subrole: index === 0 ? 'master' : 'replica' }, index + 2),
  );
  const proxies = Object.entries(PROXIES).map(([name, address], index) =>
    host(name, address, { role: 'lb', subrole: 'internal-haproxy' }, index + 5),
  );
  const probeHost = host('install-01', '10.0.0.250', { role: 'orchestrator', subrole: 'base' }, 8);
  const other = host('api-gateway-01', '10.0.0.135', { role: 'lb', subrole: 'api-gateway' }, 7);
  const hosts = [...servers, ...proxies, other, probeHost].flatMap((one) => change(one) ?? []);
  return { file: 'servers.tsv', hosts, platform: DEFAULT_PLATFORM };
}

/** The other Sentinels and the replicas, as the Sentinel of a healthy cluster lists them. */
export function peersSeenBy(host: string, primary = 'redis-01'): string {
  const without = (name: string) => Object.entries(SERVERS).filter(([server]) => server !== name);
  return [
    ...without(host).map(([, address]) => `ip=${address},port=26379,role=sentinel,state=up`),
    ...without(primary).map(([, address]) => `ip=${address},port=6379,role=replica,state=candidate`),
  ].join(' ');
}

/** The answers of a healthy cluster whose primary is redis-01, recorded from three hosts with Redis 8.0.2. */
export function healthy(): HostReport[] {
  const server = (host: string, redis: Record<string, string>): HostReport => ({
    host,
    outcome: 'ok',
    checks: [],
    reason: '',
    facts: {
      redis: 'answers',
      'redis.master_repl_offset': '54455',
      'redis.loading': '0',
      'redis.aof_enabled': '1',
      'redis.aof_last_write_status': 'ok',
      'redis.rdb_last_bgsave_status': 'ok',
      'redis.used_memory': '1067336',
      'redis.maxmemory': '0',
      'redis.total_system_memory': '25276063744',
      'redis.maxmemory_policy': 'noeviction',
      'redis.min-replicas-to-write': '1',
      'redis.min-replicas-max-lag': '5',
      'redis.password': 'yes',
      'redis.has-file': 'yes',
      'redis.saved-primary': redis['redis.master_host'] ?? 'none',
      sentinel: 'answers',
      'sentinel.password': 'yes',
      'sentinel.saved': 'yes',
      'sentinel.saved-primary': SERVERS['redis-01'],
      'sentinel.saved-epoch': '0',
      'sentinel.ip': SERVERS['redis-01'],
      'sentinel.flags': 'master',
      'sentinel.peers': peersSeenBy(host),
      'sentinel.ckquorum': 'ok',
      'sentinel.tilt': '0',
      'sentinel.role-reported-time': '61234',
      ...redis,
    },
  });
  const replica = {
    'redis.role': 'slave',
    'redis.master_host': SERVERS['redis-01'],
    'redis.master_link_status': 'up',
    'redis.master_last_io_seconds_ago': '1',
    'redis.min_slaves_good_slaves': '0',
  };
  const listed = (address: string): string => `ip=${address},port=6379,state=online,offset=54313,lag=0`;
  const proxy = (host: string): HostReport => ({
    host,
    outcome: 'ok',
    checks: [],
    reason: '',
    facts: {
      proxy: 'answers',
      'proxy.run_id': 'id-of-01',
      'proxy.ours': 'yes',
      'proxy.entry': 'follows',
      'updater.timer': 'active',
      'updater.state': 'ok',
      'updater.master': SERVERS['redis-01'],
      'updater.since': '3600',
      'updater.age': '1',
    },
  });
  return [
    server('redis-01', {
      'redis.run_id': 'id-of-01',
      'redis.role': 'master',
      'redis.min_slaves_good_slaves': '2',
      'redis.replicas': `${listed(SERVERS['redis-02'])} ${listed(SERVERS['redis-03'])} `,
    }),
    server('redis-02', { ...replica, 'redis.run_id': 'id-of-02' }),
    server('redis-03', { ...replica, 'redis.run_id': 'id-of-03' }),
    proxy('haproxy-01'),
    proxy('haproxy-02'),
  ];
}

/** The healthy answers with these faults; a fact set to `''` is missing. */
export function withFaults(...faults: Fault[]): HostReport[] {
  return faultyAnswers(healthy(), faults);
}

/** The healthy answers, with these hosts unreachable. */
export function withSilence(...hosts: string[]): HostReport[] {
  return silentReports(healthy(), hosts);
}

/** Results that don't pass, as `check: answer` in the order of the checks. */
export function notPassing(answers: HostReport[]): string[] {
  return assessAnswers(answers)
    .filter((result) => result.answer !== 'pass')
    .map((result) => `${result.check}: ${result.answer}`);
}

export function assessAnswers(answers: HostReport[]): CheckResult[] {
  return keepOwnResults(redis.assess(buildInventory(), answers));
}
