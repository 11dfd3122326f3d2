import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { parseRedisUrl } from '../../../src/config/redis-url.ts';
import { REPORTED_RULE } from '../../../src/monitoring/alerts/alarm-rules.ts';
import { hostServices } from '../../../src/modules/services/index.ts';
import { feed } from '../../../src/monitoring/alerts/feed.ts';
import type { Round } from '../../../src/monitoring/sources/round.ts';
import { servicesSource } from '../../../src/monitoring/sources/services.ts';
import type { EventBody } from '../../../src/jobs/run/events.ts';
import type { WorkerContext } from '../../../src/jobs/steps/worker-context.ts';
import { compressLog, readEntries } from '../../../src/jobs/store/log-entries.ts';
import { openLog, readEvents } from '../../../src/jobs/store/run-log.ts';
import { startAdvancing } from '../../../src/jobs/worker/worker.ts';
import { inventory } from '../../commands/fakes.ts';
import { until } from '../../fleet/host/process.ts';
import { startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { ANDRE, buildPlan, changeStep, requested } from '../../helpers/runs.ts';
import { changeDelivery } from '../../helpers/slack/delivery.ts';
import { stub } from '../../helpers/stub.ts';
import { openTimeline, type Timeline } from './timeline.ts';

const EVER = { sinceMs: 0, untilMs: Number.MAX_SAFE_INTEGER };
const END: EventBody = { type: 'run.ended', ending: 'ok', reason: '', fix: '' };
const REVIEW: EventBody = { type: 'review.given', person: ANDRE, note: '', interaction: 'review' };
const STATUS = requested(buildPlan([], { verb: 'status', title: 'status redis' }));
const REMOVE = requested(buildPlan([changeStep('servers', ['redis-01'])], { verb: 'remove', title: 'remove redis' }));

let server: PrivateRedis;
let time: Timeline;

beforeAll(async () => {
  server = await startRedis();
});
afterAll(() => server.stop());
beforeEach(() => {
  time = openTimeline(server);
});
afterEach(() => time.close());

const listFaults = async () => (await time.audit.verify()).faults.map(({ run, kind }) => `${run} ${kind}`);
const listKeys = (pattern = '*') => time.store.redis.keys(`{${time.store.prefix}}:${pattern}`);

async function erase(run: string): Promise<void> {
  await time.store.redis.del(time.keys.log(run));
  await time.store.redis.zrem(time.keys.runs, run);
}

describe('a read-only run', () => {
  it.each([
    ['status', STATUS],
    ['plan', { ...REMOVE, previewOnly: true }],
  ])(
    'of %s is deleted after 30 days with all that refers to it, and the audit log stays intact',
    async (_, request) => {
      const run = await time.addRun([request, END]);
      for (const key of [time.keys.output(run), time.keys.messageRefs(run)]) await time.store.redis.hset(key, 'a', 'b');
      await time.passDays(29.9);
      expect(await readEvents(time.store, run)).toHaveLength(2);
      await time.passDays(0.2);
      expect([(await listKeys()).sort(), await listFaults()]).toEqual([[time.keys.auditLog, time.keys.firstRun], []]);
      expect(await time.store.redis.get(time.keys.firstRun)).toBe(run);
    },
  );

  it('is deleted by a worker', async () => {
    const run = await time.addRun([STATUS, END]);
    const store = { ...time.store, clock: { ...time.store.clock, nowMs: () => Date.UTC(2027, 0, 1) } };
    const context = stub<WorkerContext>({ ...time, store, locks: { list: () => [] }, warn: () => undefined });
    const stop = await startAdvancing(context, { endpoint: parseRedisUrl(server.url), concurrency: 1, sweepMs: 5 });
    await until('it is gone', 30_000, async () => (await listKeys(`run:${run}:*`)).length === 0 || undefined).finally(
      stop,
    );
    expect(await readEvents(store, run)).toEqual([]);
  });

  it('is reported if it vanishes early', async () => {
    const run = await time.addRun([STATUS, END]);
    await time.passDays(27);
    await erase(run);
    expect(await listFaults()).toEqual([`${run} no-log`]);
  });

  it('is not reported if it expired by a clock that was a day ahead, or its ID is used again', async () => {
    const run = await time.addRun([STATUS, END]);
    await time.passDays(30.1);
    await time.passDays(-1);
    expect(await listFaults()).toEqual([]);
    expect(await time.addRun([REMOVE, END], run)).toBe(run);
    expect(await listFaults()).toEqual([]);
  });

  it('stays if its log was changed', async () => {
    const run = await time.addRun([STATUS, END]);
    await time.forge(run);
    await time.passDays(31);
    expect(await listFaults()).toEqual([`${run} changed`]);
  });
});

describe('a changing run', () => {
  it('is compressed, reads the same after a year, and can still be reviewed', async () => {
    const run = await time.addRun([REMOVE]);
    const early = openLog(time.store, run);
    await early.refresh();
    await openLog(time.store, run).append(() => END);
    const events = await readEvents(time.store, run);
    await time.passDays(365);
    expect([await time.store.redis.xlen(time.keys.log(run)), await readEvents(time.store, run)]).toEqual([1, events]);
    await early.append(() => REVIEW);
    expect(await time.audit.verify()).toMatchObject({ events: 3, faults: [] });
    await time.passDays(2);
    expect(await time.audit.verify()).toMatchObject({ events: 3, faults: [] });
  });

  it('loses nothing if it is appended to while it is compressed, or Redis is full', async () => {
    const run = await time.addRun([REMOVE, END]);
    const outdated = await readEntries(time.store, run);
    await openLog(time.store, run).append(() => REVIEW);
    await compressLog(time.store, run, outdated);
    await time.store.redis.config('SET', 'maxmemory', 1);
    await compressLog(time.store, run, await readEntries(time.store, run));
    await time.store.redis.config('SET', 'maxmemory', 0);
    expect(await time.audit.verify()).toMatchObject({ events: 3, faults: [] });
  });

  it('is reported if its compressed log is damaged', async () => {
    const run = await time.addRun([REMOVE, END]);
    const [, last] = await readEntries(time.store, run);
    await time.store.redis.del(time.keys.log(run));
    await time.store.redis.xadd(time.keys.log(run), '2-0', 'event', last?.json ?? '', 'hash', '', 'earlier', 'junk');
    expect(await listFaults()).toEqual([`${run} changed`]);
  });

  it('is reported if a read-only run takes its place, also once that has expired', async () => {
    const run = await time.addRun([REMOVE, END]);
    await time.passDays(1);
    await erase(run);
    await time.addRun([STATUS, END], run);
    await time.passDays(1);
    expect(await listFaults()).toEqual([`${run} changed`]);
    await time.passDays(31);
    expect(await listFaults()).toEqual([`${run} no-log`]);
  });

  it('is verified, listed and exported behind 5,000 newer runs', async () => {
    const run = await time.addRun([REMOVE, END]);
    await time.passDays(1);
    await time.forge(run);
    const first = await time.addRun([STATUS]);
    const copies = time.store.redis.pipeline();
    for (let copy = 0; copy < 5000; copy += 1) {
      copies.copy(time.keys.log(first), time.keys.log(`${copy}`)).zadd(time.keys.runs, time.store.clock.nowMs(), copy);
    }
    await copies.exec();
    expect(await listFaults()).toEqual([`${run} changed`]);
    expect((await time.audit.lines({ ...EVER, verb: 'remove' }, 1e6)).lines).toHaveLength(2);
    expect((await time.audit.entries({ sinceMs: 0, untilMs: time.store.clock.nowMs() - 1 }, 50)).entries).toHaveLength(
      2,
    );
  });

  it('is found by a decision within the time range, however long ago it was requested', async () => {
    const [open, ended] = [await time.addRun([REMOVE]), await time.addRun([REMOVE, END])];
    await time.passDays(100);
    const query = { ...EVER, sinceMs: time.store.clock.nowMs() };
    await openLog(time.store, open).append(() => ({ type: 'cancel.requested', person: ANDRE, interaction: 'cancel' }));
    await openLog(time.store, ended).append(() => REVIEW);
    const search = async () => (await time.audit.entries(query, 50)).entries.map(({ what }) => what);
    expect(await search()).toEqual(['review.given', 'cancel.requested']);
    await time.passDays(2);
    expect(await search()).toEqual(['review.given', 'cancel.requested']);
  });
});

describe('alerts', () => {
  const report = (subject: string, key: string, answer: 'pass' | 'fail') =>
    time.alerts.apply(subject, {
      type: 'observed',
      at: time.now(),
      rule: REPORTED_RULE,
      observations: [{ key, answer, value: '', text: '', severity: 'warning' }],
      isWhole: false,
      unreachable: [],
      suppressedBy: '',
    });

  it('of Alertmanager leave nothing but their events once they have expired, even if no bot posts their end', async () => {
    const { redis } = time.store;
    await report('am-job', 'pod', 'fail');
    await changeDelivery(time.alerts.messageRefs, 'am-job-1');
    await report('am-job', 'pod', 'pass');
    await time.passDays(31);
    await time.passDays(0);
    expect((await time.alerts.subject('am-job')).opened).toBe(1);
    for (const key of await listKeys()) if ((await redis.ttl(key)) > 0) await redis.del(key);
    await time.passDays(0);
    expect(await listKeys()).toEqual([time.keys.alertLog]);
  });

  it('let message refs without an alert expire, such as those of an export', async () => {
    await changeDelivery(time.alerts.messageRefs, 'audit-1');
    expect(await time.store.redis.ttl(time.keys.alertMessageRefs('audit-1'))).toBeGreaterThan(0);
  });

  it('forget what has passed and is no longer reported, but nothing that fails', async () => {
    await report('policy', 'old machine', 'pass');
    await report('policy', 'broken', 'fail');
    await time.passDays(31);
    expect(Object.keys((await time.alerts.subject('policy')).watches)).toEqual(['broken']);
  });

  it('forget a service that has recovered', async () => {
    await report('services', 'crm-01/job-1', 'fail');
    const result = { check: 'running', answer: 'pass' as const, value: '', text: '', services: { 'crm-01': [] } };
    const answers = { results: [result], hosts: [{ host: 'crm-01', outcome: 'ok' as const, reason: '' }] };
    const context = stub<WorkerContext>({ ...time, modules: [], inventory });
    const probes = { ...answers, reports: [], unreachable: [] };
    const round = stub<Round>({ context, alerts: time.alerts, probes, suppressions: { hosts: new Set<string>() } });
    // Twenty passes push the failure out of the check's history, and the next round drops the check.
    for (let times = 0; times < 21; times += 1) await feed(time.alerts, servicesSource(hostServices), round);
    expect((await time.alerts.subject('services')).watches).toEqual({});
  });

  it('that stay open keep only the newest of the checks that have left', async () => {
    await report('am-job', 'always', 'fail');
    for (let pod = 0; pod < 110; pod += 1) {
      await report('am-job', `pod-${pod}`, 'fail');
      await time.alerts.apply('am-job', {
        type: 'forget',
        at: new Date(pod).toISOString(),
        keys: [`pod-${pod}`],
        why: '',
      });
    }
    const checks = Object.keys((await time.alerts.subject('am-job')).alert?.checks ?? {});
    expect([checks.length, checks[0], checks.at(-1)]).toEqual([102, 'always', 'pod-109']);
  });
});

describe('reports that no bot takes', () => {
  it('are dropped from their queues, whose event streams are bounded', async () => {
    await time.queues.report('babab-babab');
    await time.queues.reportAlert('redis-1');
    await time.queues.dropReports(60_000);
    expect(await listKeys('*:wait')).toHaveLength(2);
    await time.queues.dropReports(0);
    const left = new Set((await listKeys()).map((key) => key.split(':')[2]));
    expect([...left].sort()).toEqual(['events', 'id', 'marker', 'meta']);
    expect(await time.store.redis.hget(`{${time.store.prefix}}:report:meta`, 'opts.maxLenEvents')).toBe('10000');
  });
});
