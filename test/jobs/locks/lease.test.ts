import { afterAll, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { Redis } from 'ioredis';
import { acquireLease } from '../../../src/jobs/locks/lease.ts';
import { createKeys } from '../../../src/jobs/store/keys.ts';
import { until } from '../../fleet/host/process.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../../helpers/redis.ts';

const LEASE_MS = 300;
const DEADLINE_MS = 15_000;

describe('the lease on a run', () => {
  let server: PrivateRedis;
  let redis: Redis;
  let key: string;

  beforeAll(async () => {
    server = await startRedis();
    redis = new Redis(server.port);
  });

  beforeEach(() => {
    key = createKeys(freshPrefix()).lease('lusab-babad');
  });

  afterAll(async () => {
    redis.disconnect();
    await server.stop();
  });

  it('is renewed when it has expired and nobody else has it', async () => {
    const lease = await acquireLease(redis, key, 'one', LEASE_MS);
    await redis.del(key);
    await until('ours again', DEADLINE_MS, async () => (await redis.get(key)) === 'one' || undefined);
    expect(lease?.signal.aborted).toBe(false);
    await lease?.release();
    expect(await redis.get(key)).toBeNull();
  });

  it('is lost when another worker has it, and stays theirs', async () => {
    const lease = await acquireLease(redis, key, 'one', LEASE_MS);
    await redis.set(key, 'two');
    await until('lost', DEADLINE_MS, () => lease?.signal.aborted === true || undefined);
    await lease?.release();
    expect(await redis.get(key)).toBe('two');
    expect(await acquireLease(redis, key, 'one', LEASE_MS)).toBeUndefined();
  });

  it('is free when it was taken before the clock was set back by a day', async () => {
    await redis.set(key, 'dead', 'PX', 86_400_000);
    const lease = await acquireLease(redis, key, 'one', LEASE_MS);
    await lease?.release();
    expect(lease).toBeDefined();
  });
});
