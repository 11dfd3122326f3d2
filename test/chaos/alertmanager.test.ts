import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { freePort } from '../../sandbox/redis.ts';
import { Secret } from '../../src/core/secret.ts';
import { alertmanagerWebhook } from '../../src/monitoring/sources/alertmanager.ts';
import { serveHealth, type Health } from '../../src/process/health.ts';
import { openAlertBench, until } from '../bot/alert-bench.ts';
import { startRedis, type PrivateRedis } from '../helpers/redis.ts';
import { readable } from '../helpers/slack/messages.ts';
import { describeWith } from '../helpers/tools.ts';

const PROGRAM = 'prometheus-alertmanager';
const TOKEN = 'a-token-of-twenty-four-c';
const RULES = { escalateAfter: 3600, expireAfter: 15 };

const configure = (port: number) => `
route: { receiver: keybuzz, group_by: [job], group_wait: 0s, group_interval: 500ms, repeat_interval: 1s }
receivers:
  - name: keybuzz
    webhook_configs:
      - url: http://127.0.0.1:${port}/webhooks/alertmanager
        http_config: { authorization: { credentials: ${TOKEN} } }
`;

const diskFull = (job: string, instance: string) => ({
  labels: { alertname: 'DiskFull', job, instance, severity: 'warning' },
  annotations: { summary: 'Disk is full' },
});
const ended = (alert: object) => ({ ...alert, endsAt: new Date() });

describeWith(PROGRAM)('with a real Alertmanager, Slack', () => {
  let redis: PrivateRedis;
  let bench: Awaited<ReturnType<typeof openAlertBench>>;
  let health: Health;
  let directory: string;
  let alertmanager: ChildProcess;
  let address: string;

  async function post(path: string, body: object): Promise<true> {
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(`http://${address}/api/v2/${path}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(text);
    return true;
  }

  beforeAll(async () => {
    redis = await startRedis();
    bench = await openAlertBench(redis, { alertRules: RULES });
    const webhooks = [alertmanagerWebhook(new Secret('KEYBUZZ_WEBHOOK_TOKEN', TOKEN), () => bench.engine.alerts)];
    health = await serveHealth({ host: '127.0.0.1', port: 0, role: 'bot', ready: () => Promise.resolve(), webhooks });
    directory = await mkdtemp(join(tmpdir(), 'keybuzz-alertmanager-'));
    await writeFile(join(directory, 'config.yml'), configure(health.port));
    // On an address of its own, no other test can take the port first.
    address = `127.0.90.93:${await freePort()}`;
    const args = [
      '--config.file=config.yml',
      '--storage.path=.',
      `--web.listen-address=${address}`,
      '--cluster.listen-address=',
    ];
    alertmanager = spawn(PROGRAM, args, { cwd: directory, stdio: 'ignore' });
    await until(() => post('alerts', []).catch(() => false), 'Alertmanager');
  });

  afterAll(async () => {
    if (alertmanager.kill()) await once(alertmanager, 'exit');
    await health.close();
    await bench.close();
    await redis.stop();
    await rm(directory, { recursive: true });
  });

  it('names each alert of a group and its host, the critical one first, and announces those that join', async () => {
    const first = diskFull('node', 'redis-01');
    const highLoad = { labels: { alertname: 'HighLoad', job: 'node', instance: 'maria-01', severity: 'critical' } };
    const later = [diskFull('node', 'redis-02'), highLoad];
    await post('alerts', [first]);
    await bench.message('am-node-1', (text) => text.includes('DiskFull on redis-01: Disk is full'));

    await post('alerts', later);
    const root = await bench.message('am-node-1', (text) => text.includes('(and 2 more alerts)'));
    expect(readable(root)).toMatch(/:red_circle: \*HighLoad on maria-01.*DiskFull on redis-01.*DiskFull on redis-02/s);
    await bench.slack.waitFor(
      () => bench.thread(root).find((reply) => readable(reply).includes('HighLoad')),
      20_000,
      'a reply',
    );

    await post('alerts', [first, ...later].map(ended));
    await bench.message('am-node-1', (text) => text.includes('Resolved after'));
  });

  it('closes an alert that ended in a silence, and keeps older ones that still fire or are our own', async () => {
    await bench.repeatedly(3, 'redis', { lag: 'fail' });
    await post('alerts', [diskFull('firing', 'minio-01')]);
    await bench.message('am-firing-1');
    const silenced = diskFull('silenced', 'minio-02');
    await post('alerts', [silenced]);
    await bench.message('am-silenced-1');

    await post('silences', {
      matchers: [{ name: 'job', value: 'silenced', isRegex: false }],
      startsAt: new Date(),
      endsAt: new Date(Date.now() + 3_600_000),
      createdBy: 'Olga',
      comment: 'cleaning up',
    });
    await post('alerts', [ended(silenced)]);

    const closed = await bench.message('am-silenced-1', (text) => text.includes('Closed after'), 60_000);
    expect(readable(closed)).toMatch(/DiskFull on minio-02.*Alertmanager stopped reporting/s);
    expect((await bench.engine.alerts.open()).map(({ alert }) => alert?.id)).toEqual(['redis-1', 'am-firing-1']);
  });
});
