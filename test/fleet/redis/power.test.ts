import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { Redis } from 'ioredis';
import { redis } from '../../../src/modules/redis/index.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { powerOff, powerOn } from '../power.ts';
import { CANARIES, findRedisPrimary, PROXIES, SERVERS } from './moves.ts';
import { untilVerdict } from './verdict.ts';

const servers = Object.keys(SERVERS);

/** At the power failure, `primary` and `replica` have the last write, and `stale` has missed it. */
type Part = 'primary' | 'replica' | 'stale';

/** Each case names the role that the stale node had when it stopped, and the order in which the hosts return. */
const CASES: [staleWas: 'primary' | 'replica', order: Part[]][] = [
  ['primary', ['stale', 'replica', 'primary']],
  ['replica', ['replica', 'stale', 'primary']],
  ['primary', ['stale', 'primary', 'replica']],
  ['replica', ['primary', 'stale', 'replica']],
  ['primary', ['replica', 'primary', 'stale']],
  ['replica', ['primary', 'replica', 'stale']],
];

/** Connects through HAProxy, as an application does. */
async function withClient<T>(use: (client: Redis) => Promise<T>): Promise<T> {
  const client = new Redis({ host: PROXIES['haproxy-01'], password: CANARIES.REDIS_PASSWORD, commandTimeout: 10_000 });
  client.on('error', () => undefined);
  return use(client).finally(() => client.disconnect());
}

/** Writes a key, and waits until the primary and a replica confirm that they have flushed it to their disks. */
async function saveOnTwoNodes(key: string): Promise<void> {
  const save = async (client: Redis) => {
    await client.set(key, 'saved');
    return String(await client.call('waitaof', 1, 1, 5000)) === '1,1' || undefined;
  };
  await until('a write on two nodes', 120_000, () => withClient(save).catch(() => undefined), 500);
}

describe('a deployed Redis after a power failure of all its hosts', () => {
  let real: LiveDeployment;

  beforeAll(async () => {
    real = await openLiveDeployment({ deployed: ['redis'] });
  });

  afterAll(async () => {
    await real.close();
  });

  /** Waits until the host's Redis runs, or until its start guard has given up once. */
  async function untilDecided(host: string): Promise<void> {
    const decided = 'systemctl is-active redis-server || journalctl -b -u redis-server --grep "Redis waits"';
    await until(
      `the start guard on ${host}`,
      120_000,
      async () => (await real.fleet.exec(host, decided)).exitCode === 0 || undefined,
      1000,
    );
  }

  it.each(CASES)(
    'comes back by itself with every saved write if a stale %s and the others return as %j',
    async (staleWas, order) => {
      await untilVerdict(real, redis, /^healthy: $/);
      const first = await findRedisPrimary(real);
      const stale = staleWas === 'primary' ? first : (servers.find((host) => host !== first) ?? '');
      await powerOff(real.fleet, [stale]);
      const key = `order:${order.join('-')}`;
      await saveOnTwoNodes(key);
      const primary = await findRedisPrimary(real);
      const replica = servers.find((host) => host !== stale && host !== primary) ?? '';
      await powerOff(real.fleet, [primary, replica]);

      for (const part of order) {
        const host = { primary, replica, stale }[part];
        await powerOn(real.fleet, [host]);
        await untilDecided(host);
      }
      await untilVerdict(real, redis, /^healthy: $/);
      expect(await withClient((client) => client.get(key))).toBe('saved');
      for (const host of servers) expect(await real.askRedis(host, '127.0.0.1', `get ${key}`)).toBe('saved');
    },
  );
});
