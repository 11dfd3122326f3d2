import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import { SLACK_LIMITS } from '../../src/bot/connection/rate-limits.ts';
import { openAlertBench } from '../bot/alert-bench.ts';
import { startRedis, type PrivateRedis } from '../helpers/redis.ts';
import { report } from '../monitoring/report.ts';

let redis: PrivateRedis;
let bench: Awaited<ReturnType<typeof openAlertBench>>;
beforeAll(async () => {
  redis = await startRedis();
});
afterAll(() => redis.stop());
afterEach(() => bench.close());

/** Until every alert is in the channel, which takes one post a second. */
const TIMEOUT_MS = 60_000;

/** The calls that our rate limits allow in this many ms, plus Slack's own burst. */
const postsMax = (ms: number) => Math.ceil(ms / SLACK_LIMITS.postSpacingMs) + 1;
const editsMax = (ms: number) => SLACK_LIMITS.editsPerMinute * Math.ceil(ms / 60_000 + 1);

describe('a storm', () => {
  it('of 1,000 alerts from Alertmanager is grouped, loses none, and causes no 429', async () => {
    bench = await openAlertBench(redis, { limits: 'slack' });
    const started = Date.now();
    const groups = Array.from({ length: 8 }, (_, index) => `am-service-${index}`);
    const tell = (index: number) =>
      report(bench.engine.alerts, groups[index % groups.length] ?? '', [
        { key: `alert ${index}`, answer: 'fail', value: '', text: 'it burns', severity: 'critical' },
      ]);
    for (let index = 0; index < 1000; index += 50) {
      await Promise.all(Array.from({ length: 50 }, (_, more) => tell(index + more)));
    }
    await Promise.all(groups.map((group) => bench.message(`${group}-1`, undefined, TIMEOUT_MS)));
    expect(bench.alertMessages()).toHaveLength(groups.length);
    const open = await bench.engine.alerts.open();
    expect(open.map(({ alert }) => Object.keys(alert?.checks ?? {}).length)).toEqual(groups.map(() => 125));
    const took = Date.now() - started;
    expect(bench.slack.calls().filter(({ status }) => status === 429)).toEqual([]);
    expect(bench.slack.calls('chat.postMessage').length).toBeLessThanOrEqual(postsMax(took));
    expect(bench.slack.calls('chat.update').length).toBeLessThanOrEqual(editsMax(took));
  }, 120_000);

  it('of 500 flapping checks stays within the rate limits, opens one alert per module, and loses no change', async () => {
    bench = await openAlertBench(redis, { limits: 'slack' });
    const started = Date.now();
    const modules = ['base', 'postgresql', 'redis', 'rabbitmq', 'mariadb', 'proxysql', 'minio', 'k3s', 'lb', 'apps'];
    const rounds = 40;
    const checks = Array.from({ length: 50 }, (_, index) => `check-${index}`);
    for (let round = 0; round < rounds; round += 1) {
      const answers = Object.fromEntries(checks.map((check) => [check, round % 2 === 0 ? 'fail' : 'pass'] as const));
      await Promise.all(modules.map((module) => bench.answer(module, answers)));
    }
    await Promise.all(modules.map((module) => bench.message(`${module}-1`, undefined, TIMEOUT_MS)));
    const took = Date.now() - started;
    expect(bench.alertMessages()).toHaveLength(modules.length);
    expect(bench.slack.calls().filter(({ status }) => status === 429)).toEqual([]);
    expect(bench.slack.calls('chat.postMessage').length).toBeLessThanOrEqual(postsMax(took));
    expect(bench.slack.calls('chat.update').length).toBeLessThanOrEqual(editsMax(took));
    const events = await bench.engine.alerts.events(100_000);
    const turned = events.filter(({ type }) => type === 'turned');
    expect(turned).toHaveLength(modules.length * checks.length * (rounds - 1));
    const open = await bench.engine.alerts.open();
    expect(open.map(({ opened }) => opened)).toEqual(modules.map(() => 1));
  }, 120_000);
});
