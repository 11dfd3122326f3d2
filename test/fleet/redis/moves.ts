import type { RunState } from '../../../src/jobs/index.ts';
import type { RealDeployment } from '../deployment.ts';
import { deployModule, runFailover, type FailoverResult, type FailoverOptions } from '../operator.ts';

export const SERVERS = { 'redis-01': '10.0.0.123', 'redis-02': '10.0.0.124', 'redis-03': '10.0.0.125' };
export const PROXIES = { 'haproxy-01': '10.0.0.11', 'haproxy-02': '10.0.0.12' };
export const PROBE_HOST = 'install-01';

/** Hosts that make one redis module: names and addresses. */
export interface Cluster {
  servers: Record<string, string>;
  proxies: Record<string, string>;
  /** Where the write probe runs. */
  probeHost: string;
}

/** The module's hosts in the inventory. */
export const REDIS: Cluster = { servers: SERVERS, proxies: PROXIES, probeHost: PROBE_HOST };

/** Every host of a cluster. */
export const listHosts = ({ servers, proxies, probeHost }: Cluster): string[] => [
  ...Object.keys(servers),
  ...Object.keys(proxies),
  probeHost,
];

export const HOSTS = listHosts(REDIS);

export const deploy = (real: RealDeployment): Promise<RunState> => deployModule(real, 'redis');

export const move = (
  real: RealDeployment,
  verb: 'failover' | 'drill',
  options?: FailoverOptions,
): Promise<FailoverResult> => runFailover(real, verb, 'redis', options);

/** The name of the primary, according to two of three Sentinels. */
export async function findRedisPrimary(
  real: RealDeployment,
  { servers } = REDIS,
  masterName = 'kb-redis-master',
): Promise<string> {
  const named = await Promise.all(
    Object.keys(servers).map((host) =>
      real.askSentinel(host, `sentinel get-master-addr-by-name ${masterName}`).catch(() => ''),
    ),
  );
  const addresses = named.map((text) => text.split('\n')[0]);
  const [address] = addresses.filter((one, at) => one !== '' && addresses.indexOf(one) !== at);
  return Object.entries(servers).find(([, own]) => own === address)?.[0] ?? 'none';
}

/** The role of each node and the node behind each proxy, according to Redis and HAProxy themselves. */
export async function facts(
  real: RealDeployment,
  { servers, proxies } = REDIS,
): Promise<{ roles: Record<string, string>; behind: string[] }> {
  const roles = await Promise.all(
    Object.keys(servers).map(async (host) => {
      const role = await real.askRedis(host, '127.0.0.1', 'role');
      return [host, role.split('\n')[0] ?? ''] as const;
    }),
  );
  const [from = ''] = Object.keys(servers);
  const runIdAt = async (address: string) =>
    /run_id:(\w+)/.exec(await real.askRedis(from, address, 'info server'))?.[1] ?? '';
  const ids = Object.entries(servers).map(async ([host, address]) => [await runIdAt(address), host] as const);
  const names = new Map(await Promise.all(ids));
  const behind = await Promise.all(Object.values(proxies).map((address) => runIdAt(address)));
  return { roles: Object.fromEntries(roles), behind: behind.map((id) => names.get(id) ?? id) };
}
