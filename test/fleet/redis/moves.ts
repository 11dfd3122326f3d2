import { redis } from '../../../src/modules/redis/index.ts';
import type { LiveDeployment } from '../deployment.ts';
import { runFailover, type FailoverResult, type FailoverOptions } from '../operator.ts';

export const SERVERS = { 'redis-01': '10.0.0.123', 'redis-02': '10.0.0.124', 'redis-03': '10.0.0.125' };
export const PROXIES = { 'haproxy-01': '10.0.0.11', 'haproxy-02': '10.0.0.12' };
export const PROBE_HOST = 'install-01';

/** The outcome of a run on a healthy cluster. The check `cluster-ports` warns, because these hosts have no firewall. */
export const HEALTHY = `ok: ${redis.checks.length - 1} pass, 1 warn`;

/** Canaries: values that may only be in the service files that the module lists. */
export const CANARIES = {
  REDIS_PASSWORD: 'canaryRedisPassword0123456789abcdef',
  SENTINEL_PASSWORD: 'canarySentinelPassword0123456789abcdef',
};

/** The module's imported credentials. */
export const CREDENTIALS = {
  'redis.env': Object.entries(CANARIES)
    .map(([name, value]) => `${name}=${value}\n`)
    .join(''),
};

export const HOSTS = [...Object.keys(SERVERS), ...Object.keys(PROXIES), PROBE_HOST];

export const move = (
  real: LiveDeployment,
  verb: 'failover' | 'drill',
  options?: FailoverOptions,
): Promise<FailoverResult> => runFailover(real, verb, 'redis', options);

/** The name of the primary, according to two of three Sentinels. */
export async function findRedisPrimary(real: LiveDeployment, masterName = 'kb-redis-master'): Promise<string> {
  const named = await Promise.all(
    Object.keys(SERVERS).map((host) =>
      real.askSentinel(host, `sentinel get-master-addr-by-name ${masterName}`).catch(() => ''),
    ),
  );
  const addresses = named.map((text) => text.split('\n')[0]);
  const [address] = addresses.filter((one, at) => one !== '' && addresses.indexOf(one) !== at);
  return Object.entries(SERVERS).find(([, own]) => own === address)?.[0] ?? 'none';
}

/** The role of each node and the node behind each proxy, according to Redis and HAProxy themselves. */
export async function facts(real: LiveDeployment): Promise<{ roles: Record<string, string>; behind: string[] }> {
  const roles = await Promise.all(
    Object.keys(SERVERS).map(async (host) => {
      const role = await real.askRedis(host, '127.0.0.1', 'role');
      return [host, role.split('\n')[0] ?? ''] as const;
    }),
  );
  const [from = ''] = Object.keys(SERVERS);
  const runIdAt = async (address: string) =>
    /run_id:(\w+)/.exec(await real.askRedis(from, address, 'info server'))?.[1] ?? '';
  const ids = Object.entries(SERVERS).map(async ([host, address]) => [await runIdAt(address), host] as const);
  const names = new Map(await Promise.all(ids));
  const behind = await Promise.all(Object.values(PROXIES).map((address) => runIdAt(address)));
  return { roles: Object.fromEntries(roles), behind: behind.map((id) => names.get(id) ?? id) };
}
