import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { Queue } from 'bullmq';
import { Redis } from 'ioredis';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { DAY_MS } from '../../src/core/clock.ts';
import { dueDay, openMonitoredEngine, type DigestTime, type MonitoredEngine } from '../../src/monitoring/index.ts';
import { until } from '../fleet/host/process.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../helpers/redis.ts';

const PARIS: DigestTime = { at: '08:00', zone: 'Europe/Paris' };
const at = (iso: string) => Date.parse(iso);

describe('The day whose digest is due', () => {
  it.each([
    ['at its time', PARIS, '2026-11-28T07:00:00Z', '2026-11-28'],
    ['an hour early, by a clock that is ahead', PARIS, '2026-11-28T06:00:00Z', '2026-11-28'],
    ['long before it', PARIS, '2026-11-28T03:00:00Z', '2026-11-27'],
    ['at night, when no bot ran at its time', PARIS, '2026-11-28T23:30:00Z', '2026-11-28'],
    ['in summer time', PARIS, '2026-07-01T05:59:00Z', '2026-07-01'],
    ['just before midnight', { at: '23:30', zone: 'UTC' }, '2026-11-28T23:30:00Z', '2026-11-28'],
    ['just after midnight', { at: '00:05', zone: 'UTC' }, '2026-11-29T00:05:00Z', '2026-11-29'],
    ['on the first of a year', { at: '12:00', zone: 'UTC' }, '2027-01-01T01:00:00Z', '2026-12-31'],
  ])('%s', (_, time, now, day) => {
    expect(dueDay(at(now), time)).toBe(day);
  });
});

describe('The daily digest in Redis', () => {
  let server: PrivateRedis;
  let redis: Redis;
  let queue: Queue;
  let prefix: string;
  let engine: MonitoredEngine;
  const closers: (() => Promise<void>)[] = [];
  const warnings: string[] = [];
  const open = (sweepMs = 200) => {
    const warn = (what: string, error: unknown) => void warnings.push(`${what}: ${String(error)}`);
    const opened = openMonitoredEngine({ endpoint: parseRedisUrl(server.url), prefix, sweepMs, warn });
    closers.push(() => opened.close());
    return opened;
  };

  beforeAll(async () => {
    server = await startRedis();
  });
  afterAll(() => server.stop());
  beforeEach(() => {
    prefix = freshPrefix();
    warnings.length = 0;
    redis = new Redis({ host: '127.0.0.1', port: server.port, maxRetriesPerRequest: null });
    queue = new Queue('digest', { connection: redis, prefix: `{${prefix}}` });
    engine = open();
  });
  afterEach(async () => {
    for (const close of closers.splice(0).reverse()) await close();
    await queue.close();
    redis.disconnect();
  });

  const due = () =>
    until('the turn that waits', 10_000, async () => (await queue.getDelayed())[0], 20).then((job) => job.promote());

  it('has one schedule and one job for all bots, in its time zone', async () => {
    const days: string[] = [];
    for (const bot of [engine, open(), open()]) {
      closers.push(
        bot.digests.consume(PARIS, (day) => {
          days.push(day);
          return Promise.resolve();
        }),
      );
    }
    await due();
    await until('the day', 10_000, () => days.length > 0 || undefined, 20);
    const [next] = await until('the next turn', 10_000, async () => {
      const waiting = await queue.getDelayed();
      return waiting.length > 0 ? waiting : undefined;
    });
    expect(await queue.getJobSchedulersCount()).toBe(1);
    expect(await queue.getDelayedCount()).toBe(1);
    const clock = new Date((next?.timestamp ?? 0) + (next?.opts.delay ?? 0));
    expect(clock.toLocaleTimeString('en-GB', { timeZone: 'Europe/Paris' })).toBe('08:00:00');
    expect(days).toEqual([dueDay(Date.now(), PARIS)]);
  });

  it('is retried until its handler succeeds', async () => {
    let calls = 0;
    closers.push(
      engine.digests.consume(PARIS, () => {
        calls += 1;
        return calls < 3 ? Promise.reject(new Error('Slack is away')) : Promise.resolve();
      }),
    );
    await due();
    await until('the third call', 20_000, () => calls === 3 || undefined, 20);
    const warning = 'could not post the digest: Error: Slack is away';
    expect(warnings).toEqual([warning, warning]);
  });

  it('is rescheduled or removed when a bot starts with other settings', async () => {
    const schedule = async () => (await queue.getJobSchedulers()).map(({ pattern, tz }) => `${pattern} ${tz}`);
    const becomes = (wanted: string[]) =>
      until(
        `the schedule ${wanted.join()}`,
        10_000,
        async () => String(await schedule()) === String(wanted) || undefined,
        20,
      );
    const nothing = () => Promise.resolve();
    // This bot looks all the time, so it would restore its own schedule if there were a moment without any.
    closers.push(open(1).digests.consume(PARIS, nothing));
    await becomes(['0 8 * * * Europe/Paris']);
    for (const minute of [10, 20, 30, 40, 50]) {
      closers.push(open(1).digests.consume({ at: `07:${minute}`, zone: 'UTC' }, nothing));
      await becomes([`${minute} 7 * * * UTC`]);
    }
    expect(await queue.getDelayedCount()).toBe(1);
    // The earlier bots stop first, as in a restart. Otherwise they would take the schedule for lost, and restore it.
    for (const close of closers.splice(0).reverse()) await close();
    closers.push(open().digests.consume(undefined, nothing));
    await becomes([]);
    expect(await queue.getDelayedCount()).toBe(0);
  });

  it('is scheduled again after the clock was set back', async () => {
    const inAWeek = Date.now() + 7 * DAY_MS;
    await queue.upsertJobScheduler('daily', { pattern: '0 8 * * *', tz: PARIS.zone, startDate: inAWeek });
    closers.push(engine.digests.consume(PARIS, () => Promise.resolve()));
    const readNext = async () => (await queue.getJobScheduler('daily'))?.next ?? Infinity;
    await until('an earlier job', 10_000, async () => (await readNext()) < Date.now() + 2 * DAY_MS || undefined);
    expect(await queue.getDelayedCount()).toBe(1);
  });

  it('is scheduled again after Redis has lost its data', async () => {
    closers.push(engine.digests.consume(PARIS, () => Promise.resolve()));
    const scheduled = () => until('the schedule', 10_000, async () => (await queue.getDelayed())[0]);
    await scheduled();
    await redis.flushall();
    await scheduled();
  });
});
