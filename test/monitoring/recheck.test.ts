import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { CHECK_RULE } from '../../src/monitoring/alerts/alarm-rules.ts';
import { saveLatestResults } from '../../src/monitoring/alerts/latest-results.ts';
import { HOSTS_SUBJECT } from '../../src/monitoring/alerts/state.ts';
import { openAlertStore, type AlertStore } from '../../src/monitoring/alerts/store.ts';
import { markDeployed } from '../../src/jobs/store/managed-modules.ts';
import { openBase, type Base } from '../../src/jobs/engine.ts';
import { feed } from '../../src/monitoring/alerts/feed.ts';
import type { Round } from '../../src/monitoring/sources/round.ts';
import { hostsSource } from '../../src/monitoring/sources/hosts.ts';
import { monitorOnce } from '../../src/monitoring/monitor.ts';
import type { WorkerContext } from '../../src/jobs/steps/worker-context.ts';
import type { CheckResult } from '../../src/modules/contract/checks.ts';
import { MODULES } from '../../src/modules/index.ts';
import { redis } from '../../src/modules/redis/index.ts';
import { alertMessage } from '../../src/presenters/alert-messages.ts';
import { toCommand } from '../../src/presenters/message/actions.ts';
import { plainText } from '../../src/presenters/message/rich-text.ts';
import { listDueAlerts } from '../../src/monitoring/paging.ts';
import { inventory } from '../commands/fakes.ts';
import { person } from '../helpers/played-alerts.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../helpers/redis.ts';
import { stub } from '../helpers/stub.ts';

const GOOD: CheckResult = { check: 'one-primary', answer: 'pass', value: '', text: '' };
const BAD: CheckResult = { ...GOOD, answer: 'fail', text: 'Redis has no primary' };

let server: PrivateRedis;
let base: Base;
let alerts: AlertStore;

beforeAll(async () => {
  server = await startRedis();
});
afterAll(() => server.stop());
beforeEach(async () => {
  base = openBase({ endpoint: parseRedisUrl(server.url), prefix: freshPrefix(), sweepMs: 200, warn: () => undefined });
  alerts = openAlertStore(base.store, () => undefined);
  await markDeployed(base.store, 'redis');
});
afterEach(() => base.close());

const contextWith = (parts: object) =>
  stub<WorkerContext>({ store: base.store, worker: 'w', inventory, locks: { list: () => [] }, ...parts });

/** One round of the monitor, whose checks have these results in turn. Returns how often it checked. */
async function runRound(...answers: CheckResult[][]): Promise<number> {
  let times = 0;
  const module = { ...redis, traces: undefined, probes: () => [], assess: () => answers[times++] ?? answers.at(-1) };
  await monitorOnce(
    contextWith({ modules: [module] }),
    alerts,
    { module: 'redis', everyMs: 12 },
    new AbortController().signal,
  );
  return times;
}

async function observeHosts(context: WorkerContext, probes: Round['probes'], rounds: number): Promise<void> {
  const round = stub<Round>({ context, probes, suppressions: { hosts: new Set<string>() }, everyMs: 0 });
  for (let times = 0; times < rounds; times += 1) await feed(alerts, hostsSource, round);
}

async function readMessage(name: string) {
  const subject = await alerts.subject(name);
  if (subject.alert === undefined) return undefined;
  const { notification = [], actions = [] } = alertMessage({ alert: subject.alert, subject, lastChange: undefined });
  return { text: plainText(notification), commands: actions.map(toCommand) };
}

async function listPagingSubjects(): Promise<string[]> {
  const facts = { rules: { pageAfter: 300, pageFor: [] }, nowMs: Date.now() + 360_000 };
  return listDueAlerts({ ...facts, subjects: await alerts.subjects() }).map(({ subject }) => subject);
}

describe('a round of the monitor', () => {
  it('pages when an acknowledged check goes from degraded to down, until that is acknowledged', async () => {
    const acknowledge = () => alerts.apply('redis', { type: 'acknowledge', at: new Date().toISOString(), person });
    const check = redis.checks.find(({ isVital }) => isVital)?.id ?? '';
    const runWithProxies = (ok: number) => runRound([{ ...BAD, check, count: { ok, of: 2 } }]);
    await runWithProxies(1);
    await acknowledge();
    await runWithProxies(0);
    expect(await listPagingSubjects()).toEqual(['redis']);
    await acknowledge();
    await runWithProxies(0);
    expect(await listPagingSubjects()).toEqual([]);
  });

  it('checks a healthy module once', async () => {
    expect(await runRound([GOOD])).toBe(1);
  });

  it('confirms a new failure at once, and an open alert not at all', async () => {
    expect(await runRound([BAD])).toBe(3);
    expect((await readMessage('redis'))?.text).toBe('Redis has no primary');
    expect(await runRound([BAD])).toBe(1);
  });

  it('opens no alert for a blip', async () => {
    expect(await runRound([BAD], [BAD], [GOOD])).toBe(3);
    expect(await readMessage('redis')).toBeUndefined();
  });

  it('stops calling a module down as soon as writes work again', async () => {
    const node = { ...BAD, check: 'other', stopped: [{ service: 'Redis', host: 'redis-01' }] };
    await runRound([{ ...BAD, isOutage: true }, node]);
    expect((await readMessage('redis'))?.text).toMatch(/^Redis is down\. /);
    await runRound([GOOD, node]);
    expect((await readMessage('redis'))?.text).toMatch(/^Redis is down on redis-01\. /);
  });
});

describe('the alert of an unreachable host', () => {
  it.each<[CheckResult, string[]]>([
    [GOOD, []],
    [{ ...BAD, answer: 'unknown', isOutage: true }, ['hosts']],
  ])('pages for a refused login only if its module may be down', async (result, paging) => {
    const host = { host: 'redis-02', reason: 'It refused our key.', fix: 'Add it.', outcome: 'unknown' as const };
    const found = { results: [result], hosts: [host], unreachable: [host], unenrolled: [], reports: [] };
    const at = new Date().toISOString();
    await saveLatestResults(base.store, { module: 'redis', at, results: [result], unreachable: [host], problem: '' });
    await observeHosts(contextWith({ modules: MODULES }), found, CHECK_RULE.bad);
    expect(await listPagingSubjects()).toEqual(paging);
  });

  it.each([
    [GOOD, 'Redis still works.'],
    [{ ...BAD, isOutage: true as const }, 'Redis is down.'],
  ])('has the state of its module and its power, and offers a reset', async (result, impact) => {
    let requests = 0;
    const readPower = () => {
      requests += 1;
      return Promise.resolve('off');
    };
    const context = contextWith({ modules: MODULES, hetzner: { readPower } });
    const host = { host: 'redis-02', reason: 'redis-02 is unreachable (timeout).', outcome: 'unknown' as const };
    const found = {
      unreachable: [host],
      unenrolled: [],
      reports: [],
      results: [],
      hosts: [host],
    };
    const at = new Date().toISOString();
    await saveLatestResults(base.store, { module: 'redis', at, results: [result], unreachable: [host], problem: '' });
    await observeHosts(context, found, 5);
    expect(await readMessage(HOSTS_SUBJECT)).toEqual({
      text: `redis-02 is unreachable. ${impact} Hetzner reported redis-02 as off.`,
      commands: expect.arrayContaining(['reboot redis-02 --hard']),
    });
    expect(requests).toBe(1);
    expect((await alerts.subject(HOSTS_SUBJECT)).alert?.checks['redis-02']?.isOutage).toBe(result.isOutage);
  });
});
