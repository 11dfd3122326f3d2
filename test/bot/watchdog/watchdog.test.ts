import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { pino } from 'pino';
import { freePort } from '../../../sandbox/redis.ts';
import { createDatabaseWatch } from '../../../src/bot/watchdog/database.ts';
import { createPager, type PagerParts } from '../../../src/bot/watchdog/pager.ts';
import { postText } from '../../../src/bot/watchdog/post.ts';
import { parseRedisUrl } from '../../../src/config/redis-url.ts';
import { createRedact, Secret } from '../../../src/core/secret.ts';
import { saveLatestResults, writeMonitored } from '../../../src/monitoring/alerts/latest-results.ts';
import { openBase, type Base } from '../../../src/jobs/engine.ts';
import { openMonitoredEngine, type MonitoredEngine } from '../../../src/monitoring/index.ts';
import { createKeys } from '../../../src/jobs/store/keys.ts';
import { plainText } from '../../../src/presenters/message/rich-text.ts';
import { observation, person } from '../../helpers/played-alerts.ts';
import { changeDelivery } from '../../helpers/slack/delivery.ts';
import { startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { report } from '../../monitoring/report.ts';

let redis: PrivateRedis;
let base: Base;
let engine: MonitoredEngine;
let port: number;
let elapsedMs: number;
let log: string[];
let requests: { path: string | undefined; body: string; login: string | undefined }[];
let respond: (response: ServerResponse) => unknown;

const server = createServer((request, response) => {
  void text(request).then((body) => {
    requests.push({ path: request.url, body, login: request.headers.authorization });
    respond(response);
  });
});

async function checkAt(offsetMs: number): Promise<void> {
  const at = new Date(Date.now() + offsetMs).toISOString();
  await writeMonitored(base.store, [{ module: 'redis', everyMs: 30_000 }]);
  await saveLatestResults(base.store, { module: 'redis', at, results: [], unreachable: [], problem: '' });
}

beforeAll(async () => {
  [redis, port] = await Promise.all([startRedis(), freePort()]);
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const options = { endpoint: parseRedisUrl(redis.url), prefix: 'test', sweepMs: 1000, warn: () => undefined };
  [base, engine] = [openBase(options), openMonitoredEngine(options)];
});
afterAll(async () => {
  server.close().closeAllConnections();
  await Promise.all([base.close(), engine.close()]);
  await redis.stop();
});
beforeEach(async () => {
  [elapsedMs, log, requests] = [0, [], []];
  respond = (response) => response.end();
  await base.store.redis.flushall();
  await checkAt(0);
});

function openPager(paging: Partial<PagerParts['paging']> = {}) {
  return createPager({
    engine,
    paging: {
      pageUrl: new Secret('KEYBUZZ_PAGE_URL', `http://127.0.0.1:${port}/canary/fail`),
      heartbeatUrl: new Secret('KEYBUZZ_HEARTBEAT_URL', `http://127.0.0.1:${port}/canary`),
      heartbeatMs: 60_000,
      ...paging,
    },
    rules: () => ({ escalateAfter: 900, expireAfter: 3600, pageAfter: 300, pageFor: [] }),
    workspaceUrl: () => 'https://slack.example/',
    redact: createRedact(),
    logger: pino({}, { write: (line: string) => void log.push(line) }),
    monotonicMs: () => elapsedMs,
  });
}

const reportTest = (answer: 'pass' | 'fail') => report(engine.alerts, 'test', [observation('test', answer)]);
const readRefusal = async () => (await engine.alerts.subject('paging')).alert?.checks.KEYBUZZ_HEARTBEAT_URL?.text;

async function lookAt(look: () => Promise<void>, ...seconds: number[]): Promise<void> {
  for (const second of seconds) {
    elapsedMs = second * 1000;
    await look();
  }
}

describe('The pager', () => {
  it('sends one empty heartbeat an interval, however many bots run', async () => {
    await Promise.all([lookAt(openPager(), 0, 5), lookAt(openPager(), 0, 5)]);
    expect(requests).toEqual([{ path: '/canary', body: '' }]);
  });

  it.each<[string, () => Promise<unknown>]>([
    ['results are old', () => checkAt(-200_000)],
    ['results are from the future', () => checkAt(86_400_000)],
    ['Redis is empty', () => base.store.redis.flushall()],
    ['an alert is due, even without a page URL', () => reportTest('fail')],
  ])('sends no heartbeat while %s', async (_, arrange) => {
    await arrange();
    await lookAt(openPager({ pageUrl: undefined }), 0);
    expect(requests).toEqual([]);
  });

  it('pages once for a flapping alert, and sends heartbeats again when it is acknowledged', async () => {
    const look = openPager();
    const root = { status: 'posted', channel: 'C0OPS', ts: '1.2', postedAtMs: 0 } as const;
    await changeDelivery(engine.alerts.messageRefs, 'test-1', { posts: { root } });
    for (let times = 0; times < 3; times += 1) {
      await reportTest('pass');
      await reportTest('fail');
      await look();
    }
    expect(requests).toHaveLength(1);
    expect(requests[0]?.body).toContain('keybuzz ack test-1\nhttps://slack.example/archives/C0OPS/p12');
    await engine.alerts.acknowledge('test', { person, interaction: 'ack' });
    await look();
    expect(requests.map(({ path }) => path)).toEqual(['/canary/fail', '/canary']);
  });

  it('sends no burst of pages after the clock was set back', async () => {
    const look = openPager();
    await reportTest('fail');
    await look();
    const sent = createKeys('test').rateLimit('KEYBUZZ_PAGE_URL');
    const [call = ''] = await base.store.redis.zrange(sent, 0, '0');
    await base.store.redis.zadd(sent, 'XX', Date.now() + 86_400_000, call);
    await lookAt(look, 5, 10);
    expect(requests).toHaveLength(1);
    expect(Number(await base.store.redis.zscore(sent, call))).toBeCloseTo(Date.now(), -5);
  });

  it('logs a lost connection once, and tries again every 30 s', async () => {
    respond = (response) => response.destroy();
    await lookAt(openPager(), 0, 29, 30, 59);
    expect([requests.length, log.length]).toEqual([2, 1]);
  });

  it.each([500, 429])('logs HTTP %d once, and tries again every 30 s', async (status) => {
    respond = (response) => response.writeHead(status).end();
    await lookAt(openPager(), 0, 29, 30, 59);
    expect([requests.length, log.length, await readRefusal()]).toEqual([2, 1, undefined]);
    expect(log.join()).not.toContain('canary');
    expect(await engine.alerts.pager.warning()).toContain(`KEYBUZZ_HEARTBEAT_URL failed (HTTP ${status})`);
  });

  it.each([401, 403, 404, 302, 307])('alerts after HTTP %d, until a request succeeds', async (status) => {
    const look = openPager();
    respond = (response) => response.writeHead(status, { location: '/elsewhere' }).end();
    await look();
    expect(await readRefusal()).toContain(`KEYBUZZ_HEARTBEAT_URL is refused (HTTP ${status})`);
    respond = (response) => response.end();
    await lookAt(look, 30, 35);
    expect([requests.length, await readRefusal(), await engine.alerts.pager.warning()]).toEqual([2, undefined, '']);
  });

  it('resolves the alert about a URL that was removed', async () => {
    respond = (response) => response.writeHead(404).end();
    await lookAt(openPager(), 0);
    await lookAt(openPager({ heartbeatUrl: undefined }), 0);
    expect([await readRefusal(), await engine.alerts.pager.warning()]).toEqual([undefined, '']);
  });
});

describe('A POST', () => {
  const post = async (url: string, timeoutMs?: number) =>
    (await postText(new Secret('URL', url), '—', timeoutMs)).failure;

  it('sends a login as Basic authentication', async () => {
    await post(`http://olga:p%40ss%@127.0.0.1:${port}/`);
    expect(requests).toEqual([{ path: '/', body: '—', login: `Basic ${btoa('olga:p@ss%')}` }]);
  });

  it('does not read an endless response', async () => {
    respond = (response) => response.write(Buffer.alloc(2 ** 20));
    expect(await post(`http://127.0.0.1:${port}/`)).toBe('');
  });

  it('names a failure without the URL', async () => {
    respond = () => undefined;
    expect(await post(`http://127.0.0.1:${port}/`, 50)).toBe('timeout');
    expect(await post(`http://127.0.0.2:${port}/`)).toBe('ECONNREFUSED');
    expect(await post(`https://127.0.0.1:${port}/`)).toMatch(/^ERR_SSL_\w+$/);
  });
});

describe('A Redis that accepts no writes', () => {
  it('is posted once after a minute, also if Slack fails at first, and again when it is back', async () => {
    const titles: string[] = [];
    const look = createDatabaseWatch({
      probe: () => engine.alerts.checkWritable(),
      post: ({ title }) =>
        elapsedMs === 60_000 ? Promise.reject(new Error('Slack')) : Promise.resolve(void titles.push(plainText(title))),
      monotonicMs: () => elapsedMs,
    });
    await base.store.redis.config('SET', 'maxmemory', 1);
    await lookAt(look, 0, 59);
    await expect(lookAt(look, 60)).rejects.toThrow('Slack');
    await lookAt(look, 65, 70);
    await base.store.redis.config('SET', 'maxmemory', 0);
    await lookAt(look, 120, 125);
    expect(titles).toEqual(["KeyBuzz's database is down", "Resolved after 2 min: KeyBuzz's database"]);
  });
});
