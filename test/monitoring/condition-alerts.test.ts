import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { policySource } from '../../src/monitoring/sources/conditions.ts';
import type { Closer } from '../../src/jobs/index.ts';
import { openMonitoredEngine, type MonitoredEngine } from '../../src/monitoring/index.ts';
import { until } from '../fleet/host/process.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../helpers/redis.ts';

const FAULT = 'line 2, people: should be a map.';
const GONE = 'no bot or worker runs on that machine any more';
/** More polls than a condition survives without being reported. */
const MANY_POLLS = 150;

describe('A condition that each machine reports itself', () => {
  let redis: PrivateRedis;
  let engine: MonitoredEngine;
  const closers: Closer[] = [];

  beforeAll(async () => {
    redis = await startRedis();
  });
  afterAll(() => redis.stop());
  beforeEach(() => {
    const options = { endpoint: parseRedisUrl(redis.url), prefix: freshPrefix(), sweepMs: 200 };
    engine = openMonitoredEngine({ ...options, warn: (_what, error) => expect(error).toBeUndefined() });
    closers.push(() => engine.close());
  });
  afterEach(async () => {
    for (const close of closers.splice(0).reverse()) await close();
  });

  function poll(machine: string, findPolicyError: () => string): Closer {
    const close = engine.alerts.poll(policySource, { machine, findPolicyError }, 5);
    closers.push(close);
    return close;
  }

  const alert = async () => (await engine.alerts.subject('policy')).alert;

  it('stays in the alert while the machine reports it, and leaves it afterwards', async () => {
    let polls = 0;
    const closeFaulty = poll('a', () => FAULT);
    poll('b', () => {
      polls += 1;
      return '';
    });
    await until('the alert', 10_000, alert);
    const from = polls;
    await until('many polls', 30_000, () => Promise.resolve(polls > from + MANY_POLLS || undefined));
    expect((await alert())?.id).toBe('policy-1');
    await closeFaulty();
    await until('its end', 30_000, async () => (await alert()) === undefined || undefined);
    const { checks } = await engine.alerts.alert('policy-1');
    expect(checks['policy.yaml on a']).toMatchObject({ text: GONE, resolvedAt: expect.any(String) });
    const events = (await engine.alerts.events(100)).map(({ type }) => type);
    expect(events).toEqual(['opened', 'left', 'resolved']);
  });
});
