import { afterAll, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import type { Redis } from 'ioredis';
import { openLocks, type Locks } from '../../../src/jobs/locks/locks.ts';
import { createKeys } from '../../../src/jobs/store/keys.ts';
import { openRedis } from '../../../src/jobs/store/redis.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../../helpers/redis.ts';

const why = { owner: 'Olga', reason: 'deploy redis' };

describe('locks', () => {
  let server: PrivateRedis;
  let redis: Redis;
  let prefix: string;
  let locks: Locks;

  beforeAll(async () => {
    server = await startRedis();
    redis = openRedis({
      kind: 'single',
      host: '127.0.0.1',
      port: server.port,
      db: 0,
      tls: false,
      username: undefined,
      password: undefined,
    });
  });

  afterAll(async () => {
    redis.disconnect();
    await server.stop();
  });

  beforeEach(() => {
    prefix = freshPrefix();
    locks = openLocks(redis, prefix);
  });

  const person = { ownerId: 'olga', owner: 'Olga', reason: 'replacing a disk', interaction: 'i1' };

  /** Releases what the run holds now. */
  async function release(run: string, names: string[]): Promise<string[]> {
    const held = (await locks.list()).filter((holder) => holder.run === run);
    return locks.release(
      run,
      names,
      held.map(({ lock, fence }) => ({ lock, number: fence })),
    );
  }

  it('are acquired all or none, and the holder of the missing one is named', async () => {
    await locks.acquire('a', ['haproxy'], why);
    expect(await locks.acquire('b', ['haproxy', 'redis'], why)).toMatchObject({
      taken: false,
      lock: 'haproxy',
      holder: "Olga's `deploy redis` (a)",
    });
    expect((await locks.list()).map(({ lock }) => lock)).toEqual(['haproxy']);
  });

  it('give the same run the same fences again', async () => {
    const first = await locks.acquire('a', ['haproxy', 'redis'], why);
    expect(await locks.acquire('a', ['haproxy', 'redis'], why)).toEqual(first);
  });

  it('go to the run that has waited longest, which is returned as the one to wake', async () => {
    await locks.acquire('a', ['redis'], why);
    await locks.acquire('b', ['redis'], why);
    await locks.acquire('c', ['redis'], why);
    expect(await release('a', ['redis'])).toEqual(['b']);
    expect(await locks.acquire('c', ['redis'], why)).toMatchObject({ taken: false });
    expect(await locks.acquire('b', ['redis'], why)).toMatchObject({ taken: true });
  });

  it('never make two runs wait for each other', async () => {
    await locks.acquire('a', ['x', 'y'], why);
    await locks.acquire('b', ['x'], why);
    await locks.acquire('c', ['x', 'y'], why);
    await release('a', ['x', 'y']);
    expect(await locks.acquire('c', ['x', 'y'], why)).toMatchObject({ taken: false, lock: 'x' });
    expect(await locks.acquire('b', ['x'], why)).toMatchObject({ taken: true });
    await release('b', ['x']);
    expect(await locks.acquire('c', ['x', 'y'], why)).toMatchObject({ taken: true });
  });

  it('have a fence that rises with every acquisition, even after Redis has lost the last one', async () => {
    const acquireFence = async (run: string) => {
      const taking = await locks.acquire(run, ['redis'], why);
      return taking.taken ? (taking.fences[0]?.number ?? 0) : 0;
    };
    const first = await acquireFence('a');
    await release('a', ['redis']);
    const second = await acquireFence('b');
    await redis.flushall();
    const third = await acquireFence('c');
    expect(second).toBeGreaterThan(first);
    expect(third).toBeGreaterThanOrEqual(second);
  });

  it("have a fence that rises even if Redis's clock goes back", async () => {
    await locks.acquire('a', ['redis'], why);
    await release('a', ['redis']);
    const ahead = Date.now() + 86_400_000;
    await redis.hset(createKeys(prefix).fences, 'redis', ahead);
    const run = await locks.acquire('b', ['redis'], why);
    expect(run).toEqual({ taken: true, fences: [{ lock: 'redis', number: ahead + 1 }] });
    await release('b', ['redis']);
    expect((await locks.acquireForPerson('redis', person))?.fence).toBe(ahead + 2);
  });

  it('are not released by an outdated worker once the same run has acquired them again', async () => {
    const first = await locks.acquire('a', ['redis'], why);
    await release('a', ['redis']);
    await locks.acquire('a', ['redis'], why);
    await locks.release(
      'a',
      ['redis'],
      first.taken ? first.fences.map((one) => ({ ...one, number: one.number - 1 })) : [],
    );
    expect(await locks.list()).toMatchObject([{ run: 'a' }]);
  });

  it('are released only by the run that holds them', async () => {
    await locks.acquire('a', ['redis'], why);
    await release('b', ['redis']);
    expect(await locks.list()).toMatchObject([{ run: 'a', owner: 'Olga', reason: 'deploy redis' }]);
  });

  it('are not released by another run that knows the right fence', async () => {
    const held = await locks.acquire('a', ['redis'], why);
    await locks.release('b', ['redis'], held.taken ? held.fences : []);
    expect(await locks.list()).toMatchObject([{ run: 'a' }]);
  });

  it('are held for maintenance until the person releases them; waiting runs learn the reason', async () => {
    const holder = await locks.acquireForPerson('redis', person);
    expect(holder).toMatchObject({ run: '', ownerId: 'olga', reason: 'replacing a disk' });
    expect(await locks.acquire('a', ['redis'], why)).toMatchObject({ holder: 'Olga (replacing a disk)' });
    expect(await locks.queue('redis')).toEqual(['a']);
    if (holder === undefined) throw new Error('a holder expected');
    expect(await locks.releaseHolder(holder)).toEqual(['a']);
    expect(await locks.acquire('a', ['redis'], why)).toMatchObject({ taken: true });
  });

  it('are neither taken from a run by a person nor released once somebody else holds them', async () => {
    await locks.acquire('a', ['redis'], why);
    const [before] = await locks.list();
    expect(await locks.acquireForPerson('redis', person)).toMatchObject({ run: 'a' });
    await release('a', ['redis']);
    await locks.acquire('b', ['redis'], why);
    if (before === undefined) throw new Error('a holder expected');
    expect(await locks.releaseHolder(before)).toBeUndefined();
    expect(await locks.list()).toMatchObject([{ run: 'b' }]);
  });
});
