import { expect, it } from '@jest/globals';
import { Redis } from 'ioredis';
import { openAuditLog } from '../../../src/jobs/audit/audit-log.ts';
import { openQuietStore } from '../../../src/jobs/store/append.ts';
import { openSharedClock } from '../../../src/jobs/store/redis-clock.ts';
import { startRedis } from '../../helpers/redis.ts';
import { OLGA } from '../../helpers/runs.ts';

it("an audit entry has Redis's current time, although the process's clock lags after a slow reply", async () => {
  const server = await startRedis();
  const redis = new Redis(server.url);
  try {
    const clock = openSharedClock(redis);
    const readTime = redis.time.bind(redis);
    // This reply arrives a minute after Redis has read its clock.
    redis.time = () => readTime().then(([seconds, microseconds]) => [Number(seconds) - 60, Number(microseconds)]);
    await clock.sync();
    redis.time = readTime;

    const startMs = Date.now();
    const log = openAuditLog({ ...openQuietStore(redis, 'test'), clock });
    await log.enter(() => Promise.resolve({ body: { type: 'totp.enrolled', person: OLGA } }));
    const times: number[] = [];
    for await (const { at } of log.written()) times.push(Date.parse(String(at)));
    expect(times[0]).toBeGreaterThanOrEqual(startMs);
  } finally {
    redis.disconnect();
    await server.stop();
  }
});
