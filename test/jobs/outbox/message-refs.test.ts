import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { Redis } from 'ioredis';
import { UNDELIVERED } from '../../../src/jobs/outbox/delivery-state.ts';
import { openMessageRefs } from '../../../src/jobs/outbox/message-refs.ts';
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

  const revision = (number: number) => ({ ...UNDELIVERED, revision: number });

  it('accept each revision from only one of the bots that read the same state', async () => {
    const states = Array.from({ length: 20 }, (_, bot) => ({ ...revision(1), place: `C${bot}` }));
    const saved = await Promise.all(states.map((state) => open().save('a', state)));
    expect(saved.filter(Boolean)).toHaveLength(1);
    expect(await open().load('a')).toEqual(states[saved.indexOf(true)]);
    expect(await open().save('a', revision(2))).toBe(true);
  });

  it('expire some time after the last write', async () => {
    await open().save('c', revision(1));
    expect(await redis.ttl(toKey('c'))).toBeGreaterThan(KEPT_SECONDS - 10);
  });

  it('know the posts that version 1.0.0 has begun or finished', async () => {
    await redis.hset(toKey('d'), {
      root: '1.2',
      ts: '1.2',
      channel: 'D1',
      place: 'U1',
      moved: 'is_archived',
      thread: '',
      shown: 'a',
      noted: '7',
      'note-plan-3': '1.3',
      'shown-plan-3': 'b',
      'note-paused-1': '',
      'note-result': 'unsure:5',
    });
    const posted = { status: 'posted', channel: 'D1', postedAtMs: 0 };
    expect(await open().load('d')).toEqual({
      revision: 0,
      generation: 0,
      version: 7,
      place: 'U1',
      movedBecause: 'is_archived',
      posts: {
        root: { ...posted, ts: '1.2', fingerprint: 'a' },
        'plan-3': { ...posted, ts: '1.3', fingerprint: 'b' },
        result: { status: 'pending', sinceMs: 5, isCallOver: true, attempts: 1 },
      },
    });
  });

  it('expire no sooner than what they are about, which may stay open forever', async () => {
    const about = (id: string) => `${prefix}:about:${id}`;
    const memory = openMessageRefs({ redis, replicated: false, toKey, expiry: { seconds: 1, with: about } });
    await redis.set(about('e'), 'open');
    await redis.hset(toKey('e'), { root: '1.2' });
    await redis.expire(toKey('e'), 5);
    await memory.save('e', revision(1));
    expect(await redis.ttl(toKey('e'))).toBe(-1);
    await redis.expire(about('e'), KEPT_SECONDS);
    await memory.save('e', revision(2));
    expect(await redis.ttl(toKey('e'))).toBeGreaterThan(KEPT_SECONDS - 10);
  });
});
