import { afterEach, beforeEach, expect, it } from '@jest/globals';
import type { Closer } from '../../src/jobs/index.ts';
import { poll } from '../../src/monitoring/alerts/feed.ts';
import { reduceAlerts, type AlertInput } from '../../src/monitoring/alerts/reduce.ts';
import { newSubject, type SubjectState } from '../../src/monitoring/alerts/state.ts';
import type { Monitored, LatestResults } from '../../src/monitoring/index.ts';
import { watchdogSource } from '../../src/monitoring/sources/watchdog.ts';
import { withRedisErrors } from '../../src/jobs/store/redis.ts';
import { until } from '../fleet/host/process.ts';

const SECOND_MS = 1_000;
const MINUTE_MS = 60_000;
/** With this interval a module is overdue after a minute. */
const REDIS: Monitored = { module: 'redis', everyMs: SECOND_MS };

/** Everything that the bot sees. `problem`: what a poll fails with. */
let at: {
  nowMs: number;
  polls: number;
  monitored: Monitored[];
  latestResults: LatestResults[];
  state: SubjectState;
  problem: (() => Promise<void>) | undefined;
};
let close: Closer;

beforeEach(() => {
  at = { nowMs: 0, polls: 0, monitored: [], latestResults: [], state: newSubject('monitor'), problem: undefined };
  const store = {
    now: () => Promise.resolve(new Date(at.nowMs).toISOString()),
    async subject() {
      at.polls += 1;
      await at.problem?.();
      return at.state;
    },
    apply(_: string, input: AlertInput) {
      const reduced = reduceAlerts(at.state, input);
      at.state = reduced.state;
      return Promise.resolve(reduced);
    },
  };
  const alerts = {
    monitored: () => Promise.resolve(at.monitored),
    latestResults: () => Promise.resolve(at.latestResults),
  };
  close = poll(store, watchdogSource, { alerts, firstSeenMs: new Map() }, { everyMs: 5, warn: () => undefined });
});

afterEach(async () => {
  await close();
});

/** The second poll begins after the first one's end. */
async function polled(): Promise<void> {
  const from = at.polls;
  await until('two polls', 10_000, () => at.polls >= from + 2 || undefined, 5);
}

/** Lets time pass while the bot keeps polling, unlike a jump of the clock. */
async function pass(ms: number): Promise<void> {
  for (const endMs = at.nowMs + ms; at.nowMs < endMs;) {
    at.nowMs = Math.min(at.nowMs + 20 * SECOND_MS, endMs);
    await polled();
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
  expect(at.state.opened).toBe(0);
  await pass(MINUTE_MS);
  expect(at.state.alert?.checks).toMatchObject({ redis: { answer: 'fail' } });
});

it("after an outage of the bot's Redis a module is overdue only when its full time has passed again", async () => {
  check();
  await pass(MINUTE_MS);
  at.problem = redisIsAway;
  await polled();
  await pass(5 * MINUTE_MS);
  at.problem = undefined;
  await polled();
  await pass(MINUTE_MS);
  expect(at.state.opened).toBe(0);
  await pass(SECOND_MS);
  expect(at.state.alert?.checks).toMatchObject({ redis: { answer: 'fail' } });
});

it("no module is overdue because of repeated short outages of the bot's Redis", async () => {
  check();
  await polled();
  for (let times = 0; times < 6; times += 1) {
    at.problem = redisIsAway;
    await pass(20 * SECOND_MS);
    at.problem = undefined;
    await polled();
  }
  expect(at.state.opened).toBe(0);
});

it('after a pause of the machine a module is overdue only when its full time has passed again', async () => {
  check();
  await polled();
  at.nowMs += 5 * MINUTE_MS;
  await polled();
  await pass(MINUTE_MS);
  expect(at.state.opened).toBe(0);
  await pass(SECOND_MS);
  expect(at.state.alert?.checks).toMatchObject({ redis: { answer: 'fail' } });
});

it('a module that becomes overdue while polls fail for another reason is reported by the next one that succeeds', async () => {
  check();
  await polled();
  await pass(50 * SECOND_MS);
  at.problem = () => Promise.reject(new Error('an alert can not be read'));
  await polled();
  await pass(20 * SECOND_MS);
  at.problem = undefined;
  await until('the alert', 10_000, () => at.state.alert, 5);
  expect(at.state.alert?.checks).toMatchObject({ redis: { answer: 'fail' } });
});

it('an overdue module stays overdue during an outage of Redis, until it is checked again', async () => {
  check();
  await pass(2 * MINUTE_MS);
  expect(at.state.alert?.checks).toMatchObject({ redis: { answer: 'fail' } });
  at.problem = redisIsAway;
  await pass(5 * MINUTE_MS);
  at.problem = undefined;
  await polled();
  expect(at.state.alert?.id).toBe('monitor-1');
  check();
  await polled();
  expect(at.state.alert).toBeUndefined();
});

it('a result from the future is overdue after the clock was set back', async () => {
  at.nowMs = 24 * 60 * MINUTE_MS;
  check();
  await polled();
  at.nowMs = 0;
  await polled();
  await pass(MINUTE_MS + SECOND_MS);
  expect(at.state.alert?.checks).toMatchObject({ redis: { answer: 'fail' } });
});
