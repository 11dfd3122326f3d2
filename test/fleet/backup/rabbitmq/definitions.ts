import { expect, it } from '@jest/globals';
import { dumpRedis, hasCanary, watchedWhile } from '../../canary.ts';
import type { LiveDeployment } from '../../deployment.ts';
import { servers, SERVERS } from '../../rabbitmq/cluster.ts';
import { attempt, listKept, sh, STORE, succeed } from '../backups.ts';
import { killWorkerAt, restoreDespite } from '../crashes.ts';
import { postponeTimer } from '../hourly.ts';

/** A cluster, deployed or adopted, beside an empty backup host. */
export interface Cluster {
  real: LiveDeployment;
  /** Installs an empty cluster on nodes with empty disks. */
  rebuild: () => Promise<void>;
}

const ALL = { configure: '.*', write: '.*', read: '.*' };
const queue = (type: string) => ({ durable: true, arguments: { 'x-queue-type': type } });

const DEFINITIONS = {
  'vhosts/shop': { default_queue_type: 'quorum', description: 'Zoë’s' },
  'users/shop': { password: 'first', tags: 'administrator' },
  'permissions/shop/shop': ALL,
};

const IN_VHOST = {
  'queues/shop/orders': { durable: true },
  'queues/shop/mails': queue('classic'),
  'queues/shop/reports': queue('classic'),
  'exchanges/shop/events': { type: 'topic', durable: true },
  'policies/shop/short': { pattern: 'mails', definition: { 'max-length': 5 } },
  'operator-policies/shop/cap': { pattern: 'mails', definition: { 'max-length': 9 }, 'apply-to': 'queues' },
  'vhost-limits/shop/max-queues': { value: 50 },
  'user-limits/shop/max-connections': { value: 70 },
};

/** Calls the management API, such as `GET users`. Throws for an error status. */
async function api(call: string, body?: object, login = 'shop:first'): Promise<unknown> {
  const [method = '', path] = call.split(' ');
  const response = await fetch(`http://${SERVERS['queue-02']}:15672/api/${path}`, {
    method,
    headers: { authorization: `Basic ${btoa(login)}`, connection: 'close', 'content-type': 'application/json' },
    body: body === undefined ? null : JSON.stringify(body),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${call}: ${response.status} ${text}`);
  return text === '' ? undefined : JSON.parse(text);
}

async function fill(real: LiveDeployment): Promise<void> {
  const login = await sh(real, STORE, 'cut -d : -f 4- /etc/keybuzz-backup/rabbitmq.pgpass');
  for (const [path, body] of Object.entries(DEFINITIONS)) await api(`PUT ${path}`, body, login);
  await api('DELETE permissions/shop/keybuzz_backup');
  for (const [path, body] of Object.entries(IN_VHOST)) await api(`PUT ${path}`, body);
  await api('POST bindings/shop/e/events/q/orders', { routing_key: 'order.*' });
}

function read(): Promise<unknown[]> {
  const paths = [
    'vhosts/shop?columns=default_queue_type,description',
    'queues/shop?disable_stats=true&columns=name,type',
    ...['bindings', 'policies', 'operator-policies', 'vhost-limits', 'user-limits'].map((kind) => `${kind}/shop`),
  ];
  return Promise.all(paths.map((path) => api(`GET ${path}`)));
}

const publish = () =>
  api('POST exchanges/shop/events/publish', {
    routing_key: 'order.new',
    payload: 'one',
    payload_encoding: 'string',
    properties: {},
  });

/** Sets backups up, loses definitions, and restores them. */
export function describeDefinitions(get: () => Cluster): void {
  let before: unknown[];

  it('is backed up without showing a credential, and names the messages as missing', async () => {
    const { real } = get();
    await postponeTimer(real, 'rabbitmq');
    expect(await watchedWhile(real.fleet, ['queue-01', STORE], () => succeed(real, 'deploy backup'))).toEqual([]);
    await fill(real);
    before = await read();
    await api('PUT queues/shop/temporary', { ...queue('classic'), auto_delete: true });
    await api('POST bindings/shop/e/events/q/temporary', {});
    await succeed(real, 'backup rabbitmq');
    await api('DELETE queues/shop/temporary');
    expect(await attempt(real, 'validate backup')).toMatch(/pass rabbitmq: .*Not backed up: the messages$/);
    expect(hasCanary(real.slack.wire() + real.logs() + dumpRedis(real.redis.port), [])).toBe(false);
  });

  it('imports nothing while queues have other settings than in the backup', async () => {
    await publish();
    await api('DELETE exchanges/shop/events');
    await api('DELETE queues/shop/mails');
    await api('PUT queues/shop/mails', queue('quorum'));
    await api('DELETE queues/shop/reports');
    await api('PUT queues/shop/reports', { ...queue('classic'), auto_delete: true });
    expect(await attempt(get().real, 'restore rabbitmq')).toMatch(/^failed: .*other settings for queues.* and 1 more/);
    await api('DELETE queues/shop/reports');
    await expect(api('GET exchanges/shop/events')).rejects.toThrow('404');
  });

  it('brings back what was deleted or changed, and keeps messages and present passwords', async () => {
    const { real } = get();
    await api('DELETE queues/shop/mails');
    await api('PUT policies/shop/short', { pattern: 'mistake', definition: { 'max-length': 1 } });
    await api('DELETE user-limits/shop/max-connections');
    await api('PUT users/shop', { password: 'second', tags: 'administrator' });
    const [kept] = listKept(await succeed(real, 'restore rabbitmq'));
    await api('PUT users/shop', DEFINITIONS['users/shop'], 'shop:second');
    expect(await read()).toEqual(before);
    const messages = await api('POST queues/shop/orders/get', {
      count: 9,
      ackmode: 'ack_requeue_false',
      encoding: 'auto',
    });
    expect(messages).toMatchObject([{ payload: 'one' }]);
    await sh(real, 'queue-01', `grep mistake ${kept?.path}`);
    expect(await attempt(real, 'deploy backup')).toBe('ok: Nothing to change.');
  });

  it('is backed up without its first node, but not restored', async () => {
    const { real } = get();
    await real.fleet.stop('queue-01');
    await succeed(real, 'backup rabbitmq');
    expect(await attempt(real, 'restore rabbitmq')).toMatch(/^refused: queue-01 is unreachable/);
  });

  it('brings the definitions back after all nodes have lost their disks, although the worker dies at each step', async () => {
    const { real, rebuild } = get();
    await Promise.all(servers.map((host) => real.fleet.reset(host)));
    await rebuild();
    await restoreDespite(real, 'rabbitmq', killWorkerAt(real, ['copy', 'fetch', 'import']));
    expect(await read()).toEqual(before);
    expect(await publish()).toEqual({ routed: true });
    await succeed(real, 'backup rabbitmq');
  });
}
