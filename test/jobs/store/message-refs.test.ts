import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { Redis } from 'ioredis';
import { openMessageRefs } from '../../../src/jobs/store/message-refs.ts';
import { openRedis } from '../../../src/jobs/store/redis.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../../helpers/redis.ts';

const KEPT_SECONDS = 100;

describe('message refs', () => {
  let server: PrivateRedis;
  let redis: Redis;
  const prefix = freshPrefix();

  beforeAll(async () => {
    server = await startRedis();
    const shared = { db: 0, tls: false, username: undefined, password: undefined };
    redis = openRedis({ kind: 'single', host: '127.0.0.1', port: server.port, ...shared });
  });
  afterAll(async () => {
    redis.disconnect();
    await server.stop();
  });

  const toKey = (id: string) => `${prefix}:${id}`;
  const open = () => openMessageRefs({ redis, replicated: false, toKey, expiry: { seconds: KEPT_SECONDS } });

  it('can be claimed by only one of the bots that saw the same value', async () => {
    const bots = Array.from({ length: 20 }, (_, bot) => ({ memory: open(), value: `posting:${bot}` }));
    const claims = await Promise.all(bots.map(({ memory, value }) => memory.claim('a', 'root', { seen: '', value })));
    expect(claims.filter(Boolean)).toHaveLength(1);
    expect(await open().load('a')).toEqual({ root: bots[claims.indexOf(true)]?.value });
  });

  it('can only be claimed with the current value; empty is the same as absent', async () => {
    const memory = open();
    await memory.save('b', { root: '' });
    expect(await memory.claim('b', 'root', { seen: '', value: 'posting:1' })).toBe(true);
    expect(await memory.claim('b', 'root', { seen: '', value: 'posting:2' })).toBe(false);
    expect(await memory.claim('b', 'root', { seen: 'posting:1', value: 'posting:3' })).toBe(true);
    expect(await memory.load('b')).toEqual({ root: 'posting:3' });
  });

  it('expire some time after the last write', async () => {
    const memory = open();
    await memory.claim('c', 'root', { seen: '', value: 'posting:1' });
    await memory.save('d', { root: '1.2' });
    for (const id of ['c', 'd']) expect(await redis.ttl(toKey(id))).toBeGreaterThan(KEPT_SECONDS - 10);
  });

  it('expire no sooner than what they are about, which may stay open forever', async () => {
    const about = (id: string) => `${prefix}:about:${id}`;
    const memory = openMessageRefs({ redis, replicated: false, toKey, expiry: { seconds: 1, with: about } });
    await redis.set(about('e'), 'open');
    await redis.hset(toKey('e'), { root: '1.2' });
    await redis.expire(toKey('e'), 5);
    await memory.save('e', { shown: 'x' });
    expect(await redis.ttl(toKey('e'))).toBe(-1);
    await redis.expire(about('e'), KEPT_SECONDS);
    await memory.save('e', { shown: 'y' });
    expect(await redis.ttl(toKey('e'))).toBeGreaterThan(KEPT_SECONDS - 10);
  });
});
