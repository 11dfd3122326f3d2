import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { watchCondition } from '../../src/monitoring/alerts/condition-alerts.ts';
import { POLICY_SUBJECT } from '../../src/monitoring/alerts/state.ts';
import type { Closer } from '../../src/jobs/index.ts';
import { openMonitoredEngine, type MonitoredEngine } from '../../src/monitoring/index.ts';
import { until } from '../fleet/host/process.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../helpers/redis.ts';

const FAULT = 'line 2, people: should be a map.';
const GONE = 'nobody of that machine tells of it';
/** More looks than a condition survives without being reported. */
const MANY_LOOKS = 150;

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

  function watch(machine: string, look: () => string): Closer {
    const { alerts } = engine;
    const parts = { alerts, subject: POLICY_SUBJECT, name: `policy.yaml on ${machine}`, severity: 'critical' as const };
    const warn = (_what: string, error: unknown) => expect(error).toBeUndefined();
    const close = watchCondition({ ...parts, look, everyMs: 5, warn, gone: GONE });
    closers.push(close);
    return close;
  }

  const alert = async () => (await engine.alerts.subject(POLICY_SUBJECT)).alert;

  it('stays in the alert while the machine reports it, and leaves it afterwards', async () => {
    let looks = 0;
    const closeFaulty = watch('a', () => FAULT);
    watch('b', () => {
      looks += 1;
      return '';
    });
    await until('the alert', 10_000, alert);
    const from = looks;
    await until('many looks', 30_000, () => Promise.resolve(looks > from + MANY_LOOKS || undefined));
    expect((await alert())?.id).toBe('policy-1');
    await closeFaulty();
    await until('its end', 30_000, async () => (await alert()) === undefined || undefined);
    const { checks } = await engine.alerts.alert('policy-1');
    expect(checks['policy.yaml on a']).toMatchObject({ text: GONE, resolvedAt: expect.any(String) });
    const events = (await engine.alerts.events(100)).map(({ type }) => type);
    expect(events).toEqual(['opened', 'left', 'resolved']);
  });
});
