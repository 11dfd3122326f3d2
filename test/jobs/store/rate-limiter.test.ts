import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { Redis } from 'ioredis';
import { parseRedisUrl } from '../../../src/config/redis-url.ts';
import { openEngine, type Engine } from '../../../src/jobs/index.ts';
import { createKeys } from '../../../src/jobs/store/keys.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../../helpers/redis.ts';

const prefix = freshPrefix();
let redis: PrivateRedis;
let bots: Engine[];

beforeAll(async () => {
  redis = await startRedis();
  const shared = { endpoint: parseRedisUrl(redis.url), prefix, sweepMs: 1000, warn: () => undefined };
  bots = [openEngine(shared), openEngine(shared)];
});

afterAll(async () => {
  await Promise.all(bots.map((bot) => bot.close()));
  await redis.stop();
});

/** Every bot makes this many calls, all at the same time. */
function everyBot<T>(times: number, ask: (bot: Engine) => Promise<T>): Promise<T[]> {
  return Promise.all(bots.flatMap((bot) => Array.from({ length: times }, () => ask(bot))));
}

describe('a rate limit that several bots share', () => {
  it('allows the calls up to the limit, and tells the others how long to wait', async () => {
    const waits = await everyBot(40, (bot) => bot.throttle('edits', { max: 45, perMs: 60_000 }));
    expect(waits.filter((waitMs) => waitMs === 0)).toHaveLength(45);
    for (const waitMs of waits) expect(waitMs).toBeLessThanOrEqual(60_000);
  });

  it('keeps a reserve for callers with a higher limit, and is separate for each name', async () => {
    const limit = (max: number) => ({ max, perMs: 60_000 });
    await everyBot(5, (bot) => bot.throttle('some', limit(10)));
    expect(await bots[0]?.throttle('some', limit(10))).toBeGreaterThan(0);
    expect(await bots[1]?.throttle('some', limit(11))).toBe(0);
    expect(await bots[1]?.throttle('others', limit(10))).toBe(0);
  });

  it('allows a call again after the time to wait', async () => {
    const limit = { max: 1, perMs: 200 };
    expect(await bots[0]?.throttle('seconds', limit)).toBe(0);
    // Ends when a call is allowed; otherwise jest's timeout applies.
    while ((await bots[1]?.throttle('seconds', limit)) !== 0) await bots[1]?.ping();
  });

  it('waits for one window after the clock was set back by a day', async () => {
    const client = new Redis(redis.port);
    await client.zadd(createKeys(prefix).rateLimit('posts'), Date.now() + 86_400_000, 'call');
    client.disconnect();
    expect(await bots[0]?.throttle('posts', { max: 1, perMs: 1000 })).toBe(1000);
  });
});
