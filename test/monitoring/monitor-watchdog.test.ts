import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { pino } from 'pino';
import { watchMonitor } from '../../src/monitoring/alerts/monitor-watchdog.ts';
import type { Closer } from '../../src/jobs/index.ts';
import type { MonitoredEngine, Monitored, Observation, LatestResults } from '../../src/monitoring/index.ts';
import { withRedisErrors } from '../../src/jobs/store/redis.ts';
import { until } from '../fleet/host/process.ts';
import { stub } from '../helpers/stub.ts';

const SECOND_MS = 1_000;
const MINUTE_MS = 60_000;
/** With this interval a module is overdue after a minute. */
const REDIS: Monitored = { module: 'redis', everyMs: SECOND_MS };

/** Everything that the bot sees. `problem`: what a look fails with. */
let at: {
  nowMs: number;
  looks: number;
  monitored: Monitored[];
  latestResults: LatestResults[];
  watches: Record<string, { answer: Observation['answer'] }>;
  reported: Observation[];
  problem: (() => Promise<void>) | undefined;
};
let close: Closer;

beforeEach(() => {
  at = { nowMs: 0, looks: 0, monitored: [], latestResults: [], watches: {}, reported: [], problem: undefined };
  const alerts = stub<MonitoredEngine['alerts']>({
    tick: async () => {
      at.looks += 1;
      await at.problem?.();
    },
    monitored: () => Promise.resolve(at.monitored),
    latestResults: () => Promise.resolve(at.latestResults),
    subject: () => Promise.resolve({ watches: at.watches }),
    report: (_: string, { observations }: { observations: readonly Observation[] }) =>
      Promise.resolve(void at.reported.push(...observations)),
  });
  const engine = { alerts, nowMs: () => at.nowMs };
  const rules = () => ({ escalateAfter: 900, expireAfter: 3600 });
  close = watchMonitor({ engine, logger: pino({ level: 'silent' }), rules, everyMs: 5 });
});

afterEach(async () => {
  await close();
});

/** The second look begins after the first one's end. */
async function looked(): Promise<void> {
  const from = at.looks;
  await until('two looks', 10_000, () => at.looks >= from + 2 || undefined, 5);
}

/** Lets time pass while the bot keeps looking, unlike a jump of the clock. */
async function pass(ms: number): Promise<void> {
  for (const endMs = at.nowMs + ms; at.nowMs < endMs;) {
    at.nowMs = Math.min(at.nowMs + 20 * SECOND_MS, endMs);
    await looked();
  }
}

/** A worker has just checked it. */
const check = (): void => {
  const latest = { module: 'redis', at: new Date(at.nowMs).toISOString(), results: [], unreachable: [], problem: '' };
  Object.assign(at, { monitored: [REDIS], latestResults: [latest] });
};

const redisIsAway = (): Promise<void> => withRedisErrors(Promise.reject(new Error('Command timed out')));

it('a module that is added long after the bot started is overdue a minute later, not at once', async () => {
  await pass(10 * MINUTE_MS);
  at.monitored = [REDIS];
  await pass(MINUTE_MS);
  expect(at.reported).toEqual([]);
  await pass(MINUTE_MS);
  expect(at.reported[0]).toMatchObject({ key: 'redis', answer: 'fail' });
});

it("after an outage of the bot's Redis a module is overdue only when its full time has passed again", async () => {
  check();
  await pass(MINUTE_MS);
  at.problem = redisIsAway;
  await looked();
  await pass(5 * MINUTE_MS);
  at.problem = undefined;
  await looked();
  await pass(MINUTE_MS);
  expect(at.reported).toEqual([]);
  await pass(SECOND_MS);
  expect(at.reported[0]).toMatchObject({ key: 'redis', answer: 'fail' });
});

it("no module is overdue because of repeated short outages of the bot's Redis", async () => {
  check();
  await looked();
  for (let times = 0; times < 6; times += 1) {
    at.problem = redisIsAway;
    await pass(20 * SECOND_MS);
    at.problem = undefined;
    await looked();
  }
  expect(at.reported).toEqual([]);
});

it('after a pause of the machine a module is overdue only when its full time has passed again', async () => {
  check();
  await looked();
  at.nowMs += 5 * MINUTE_MS;
  await looked();
  await pass(MINUTE_MS);
  expect(at.reported).toEqual([]);
  await pass(SECOND_MS);
  expect(at.reported[0]).toMatchObject({ key: 'redis', answer: 'fail' });
});

it('a module that becomes overdue while looks fail for another reason is reported by the next one that succeeds', async () => {
  check();
  await looked();
  await pass(50 * SECOND_MS);
  at.problem = () => Promise.reject(new Error('an alert can not be read'));
  await looked();
  await pass(20 * SECOND_MS);
  at.problem = undefined;
  await until('the alert', 10_000, () => at.reported.length > 0 || undefined, 5);
  expect(at.reported[0]).toMatchObject({ key: 'redis', answer: 'fail' });
});

it('an overdue module stays overdue during an outage of Redis, until it is checked again', async () => {
  check();
  await pass(2 * MINUTE_MS);
  expect(at.reported[0]).toMatchObject({ key: 'redis', answer: 'fail' });
  Object.assign(at, { reported: [], watches: { redis: { answer: 'fail' } }, problem: redisIsAway });
  await pass(5 * MINUTE_MS);
  at.problem = undefined;
  await looked();
  expect(at.reported).toEqual([]);
  check();
  await until('its end', 10_000, () => at.reported.length > 0 || undefined, 5);
  expect(at.reported[0]).toMatchObject({ key: 'redis', answer: 'pass' });
});

it('a result from the future is overdue after the clock was set back', async () => {
  at.nowMs = 24 * 60 * MINUTE_MS;
  check();
  await looked();
  at.nowMs = 0;
  await looked();
  await pass(MINUTE_MS + SECOND_MS);
  expect(at.reported[0]).toMatchObject({ key: 'redis', answer: 'fail' });
});
