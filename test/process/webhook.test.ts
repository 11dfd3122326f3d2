import { request } from 'node:http';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { Secret } from '../../src/core/secret.ts';
import { alertmanagerWebhook, readAlertmanager } from '../../src/monitoring/sources/alertmanager.ts';
import type { Alerts } from '../../src/monitoring/alerts/alerts.ts';
import { newSubject } from '../../src/monitoring/alerts/state.ts';
import { serveHealth, type Health } from '../../src/process/health.ts';
import { WebhookRefusal } from '../../src/process/webhook.ts';

const TOKEN = 'a-token-of-twenty-four-c';
const reports: { subject: string; observations: unknown }[] = [];
let isRedisAway = false;
let health: Health;

beforeEach(async () => {
  reports.length = 0;
  isRedisAway = false;
  const feed: Alerts['feed'] = ({ subject }, observations) => {
    if (isRedisAway) return Promise.reject(new Error('away'));
    reports.push({ subject, observations });
    return Promise.resolve(newSubject(subject));
  };
  const webhooks = [alertmanagerWebhook(new Secret('KEYBUZZ_WEBHOOK_TOKEN', TOKEN), () => ({ feed }))];
  health = await serveHealth({ host: '127.0.0.1', port: 0, role: 'bot', ready: () => Promise.resolve(), webhooks });
});
afterEach(() => health.close());

const firing = (labels: Record<string, string>, status = 'firing') => ({
  status,
  labels,
  annotations: { summary: 'the queue grows' },
  fingerprint: 'c0ffee01',
});
const payload = (...alerts: object[]) => JSON.stringify({ version: '4', groupKey: '{}', alerts });

async function post(body: string, headers: Record<string, string> = { authorization: `Bearer ${TOKEN}` }) {
  const url = `http://127.0.0.1:${health.port}/webhooks/alertmanager`;
  const response = await fetch(url, { method: 'POST', headers, body });
  await response.text();
  return response.status;
}

describe('The webhook of Alertmanager', () => {
  it('stores alerts grouped by subject, then responds', async () => {
    const billing = { alertname: 'QueueGrows', service: 'Billing API', severity: 'critical', instance: 'b1:9100' };
    expect(await post(payload(firing(billing), firing({ alertname: 'Slow', job: 'node' }, 'resolved')))).toBe(200);
    expect(reports.map(({ subject }) => subject)).toEqual(['am-billing-api', 'am-node']);
    expect(reports[0]?.observations).toEqual([
      {
        key: 'QueueGrows b1:9100 c0ffee01',
        answer: 'fail',
        value: 'critical',
        text: 'QueueGrows on b1:9100: the queue grows',
        severity: 'critical',
      },
    ]);
    expect(reports[1]?.observations).toMatchObject([{ answer: 'pass', severity: 'warning' }]);
  });

  it('names the node and the disk of an alert, not its exporter', () => {
    const labels = {
      alertname: 'DiskFull',
      instance: '10.42.0.5:9100',
      pod: 'exporter-x7k',
      node: 'k8s-worker-01',
      mountpoint: '/data',
    };
    const [report] = readAlertmanager(JSON.parse(payload(firing(labels))));
    expect(report?.observations[0]?.text).toMatch(/^DiskFull on k8s-worker-01 \(\/data\): /);
  });

  it('ignores the Watchdog, which always fires', () => {
    expect(readAlertmanager(JSON.parse(payload(firing({ alertname: 'Watchdog' }))))).toEqual([]);
  });

  it("prefixes subjects, so that external alerts can't pass for our own", () => {
    const subjects = ['redis', 'hosts', 'monitor', '../x', '', 'É'].map(
      (module) => readAlertmanager(JSON.parse(payload(firing({ module }))))[0]?.subject,
    );
    expect(subjects).toEqual(['am-redis', 'am-hosts', 'am-monitor', 'am-x', 'alertmanager', 'alertmanager']);
  });

  it('refuses requests without the token, and methods other than POST', async () => {
    const body = payload(firing({}));
    for (const authorization of ['', 'Bearer', `Bearer ${TOKEN}x`, `Basic ${TOKEN}`, TOKEN]) {
      expect(await post(body, { authorization })).toBe(401);
    }
    expect((await fetch(`http://127.0.0.1:${health.port}/webhooks/alertmanager`)).status).toBe(405);
    expect(reports).toEqual([]);
  });

  it('responds 400 to an invalid alert, 413 to a long body, and 503 if the sender should retry', async () => {
    expect(await post('{')).toBe(400);
    expect(await post('{"version":"3","alerts":[]}')).toBe(400);
    expect(await post(payload({ status: 'firing' }))).toBe(400);
    expect(await post(' '.repeat(5 * 1024 * 1024))).toBe(413);
    isRedisAway = true;
    expect(await post(payload(firing({})))).toBe(503);
    expect(reports).toEqual([]);
  });

  it('limits a body without a content length', async () => {
    const { port } = health;
    const status = await new Promise<number | undefined>((resolve) => {
      const headers = { authorization: `Bearer ${TOKEN}` };
      const call = request({ port, host: '127.0.0.1', path: '/webhooks/alertmanager', method: 'POST', headers });
      call.on('response', (response) => {
        response.resume();
        resolve(response.statusCode);
      });
      call.on('error', () => resolve(undefined));
      for (let round = 0; round < 80; round += 1) call.write(Buffer.alloc(65_536, 0x20));
      call.end();
    });
    // The connection may be reset before the response is read.
    expect([413, undefined]).toContain(status);
    expect(reports).toEqual([]);
  });

  it('throws only WebhookRefusal, for any body', () => {
    const alert = fc.record(
      { status: fc.constantFrom('firing', 'resolved', 'x'), labels: fc.object(), annotations: fc.object() },
      { requiredKeys: [] },
    );
    fc.assert(
      fc.property(
        fc.oneof(fc.anything(), fc.record({ version: fc.constant('4'), alerts: fc.array(alert) })),
        (body) => {
          try {
            readAlertmanager(body);
          } catch (error) {
            expect(error).toBeInstanceOf(WebhookRefusal);
          }
        },
      ),
    );
  });
});
