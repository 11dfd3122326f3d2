import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { createSite } from '../../sandbox/demo/site.ts';
import { startFleet, type Fleet } from '../../sandbox/fleet/index.ts';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { loadInventory } from '../../src/inventory/index.ts';
import { STEP_KINDS } from '../../src/modules/step-kinds.ts';
import { HOSTS_SUBJECT } from '../../src/monitoring/alerts/state.ts';
import { openAlertStore } from '../../src/monitoring/alerts/store.ts';
import { openBase } from '../../src/jobs/engine.ts';
import { openMonitoredEngine, type MonitoredEngine } from '../../src/monitoring/index.ts';
import { monitorOnce, listMonitored } from '../../src/monitoring/monitor.ts';
import { startMonitoringWorker } from '../../src/monitoring/worker.ts';
import type { WorkerContext } from '../../src/jobs/steps/worker-context.ts';
import { markDeployed } from '../../src/jobs/store/managed-modules.ts';
import { createKeys } from '../../src/jobs/store/keys.ts';
import { toValue } from '../../src/modules/contract/checks.ts';
import { listCheckedHosts, type Module } from '../../src/modules/contract/module.ts';
import { assembleScript, MODULES } from '../../src/modules/index.ts';
import { causeOfAlert } from '../../src/presenters/alert-messages.ts';
import { platformMessage } from '../../src/presenters/platform-message.ts';
import { summarizePlatform } from '../../src/presenters/platform.ts';
import { until } from '../fleet/host/process.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../helpers/redis.ts';
import { stub } from '../helpers/stub.ts';
import { report } from '../monitoring/report.ts';

const OLGA = { id: 'olga', name: 'Olga' };
const site = createSite();
const inventory = loadInventory(site.inventoryFile);
let redis: PrivateRedis;
let fleet: Fleet;
let engine: MonitoredEngine;
let prefix: string;
const closers: (() => Promise<void>)[] = [];
const warnings: string[] = [];

beforeAll(async () => {
  redis = await startRedis();
  fleet = await startFleet({
    hosts: site.hosts.map((host) => ({ ...host, pace: 0 })),
    authorizedKey: site.publicKey,
  });
  site.pinHosts(fleet.knownHosts);
  writeFileSync(
    join(site.credentialsDirectory, 'redis.env'),
    'REDIS_PASSWORD=0123456789abcdef\nSENTINEL_PASSWORD=0123456789abcdef\n',
    { mode: 0o600 },
  );
});
afterAll(async () => {
  await fleet.close();
  await redis.stop();
  site.remove();
});
beforeEach(async () => {
  prefix = freshPrefix();
  warnings.length = 0;
  const warn = (what: string, error: unknown) => void warnings.push(`${what}: ${String(error)}`);
  engine = openMonitoredEngine({ endpoint: parseRedisUrl(redis.url), prefix, sweepMs: 200, warn });
  closers.push(() => engine.close());
  const base = openBase({ endpoint: parseRedisUrl(redis.url), prefix, sweepMs: 200, warn });
  await markDeployed(base.store, 'redis').finally(base.close);
  for (const host of fleet.world.values()) {
    host.deployed.clear();
    if (host.name.startsWith('redis-')) host.deployed.add('redis/deploy-server.sh');
    if (host.name.startsWith('haproxy-')) host.deployed.add('redis/deploy-proxy.sh');
    host.isKilled = false;
    host.isShellBroken = false;
  }
});
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

const EVERY_MS = 500;

async function openWorker(
  only: readonly string[] | undefined = ['redis'],
  changes: Partial<Parameters<typeof startMonitoringWorker>[0]> = {},
) {
  const worker = await startMonitoringWorker({
    endpoint: parseRedisUrl(redis.url),
    prefix,
    inventory,
    modules: MODULES,
    stepKinds: STEP_KINDS,
    assemble: assembleScript,
    ssh: { keyFile: site.keyFile, agentSocket: undefined, port: fleet.port },
    knownHostsFile: site.knownHostsFile,
    credentialsDirectory: site.credentialsDirectory,
    leaseMs: 1000,
    sweepMs: 200,
    unreachableMs: 5000,
    monitor: { everyMs: EVERY_MS, only },
    warn: (what, error) => void warnings.push(`${what}: ${String(error)}`),
    ...changes,
  });
  let isClosed = false;
  const close = async () => {
    if (isClosed) return;
    isClosed = true;
    await worker.close();
  };
  closers.push(close);
  return close;
}

/** Waits until `ask` returns something; the error after a timeout contains all warnings. */
function untilGiven<T>(ask: () => Promise<T | undefined>, what: string, timeoutMs = 20_000): Promise<T> {
  return until(what, timeoutMs, ask).catch((error: unknown) => {
    throw new Error(`${what} did not come true: ${warnings.join('; ')}`, { cause: error });
  });
}

const latest = async () => (await engine.alerts.latestResults()).find(({ module }) => module === 'redis');
const readAlert = async (name: string) => (await engine.alerts.subject(name)).alert;

/** Makes the host refuse connections until the end of the test. */
async function cut(host: string): Promise<void> {
  const heal = await fleet.lines.get(host)?.refuse();
  if (heal === undefined) throw new Error(`no ${host}`);
  closers.push(heal);
}

describe('The monitor', () => {
  it('checks each module at its own interval and stores the results with their time', async () => {
    await openWorker();
    const first = await untilGiven(latest, 'the latest results');
    expect(first.results.map(({ check }) => check)).toEqual(
      MODULES.find(({ name }) => name === 'redis')?.checks.map(({ id }) => id),
    );
    expect(first.problem).toBe('');
    await untilGiven(async () => ((await latest())?.at ?? '') > first.at || undefined, 'a newer one');
    expect(await engine.alerts.monitored()).toEqual([{ module: 'redis', everyMs: EVERY_MS }]);
    const all = listMonitored({ modules: MODULES, inventory, everyMs: 1000, only: undefined });
    expect(all).toEqual(
      expect.arrayContaining([
        { module: 'base', everyMs: 4000 },
        { module: 'redis', everyMs: 1000 },
      ]),
    );
  });

  it('keeps checking a module while the checks of other modules hang', async () => {
    const wakeUps = ['maria-01', 'proxysql-01', 'queue-01'].map((host) => fleet.lines.get(host)?.silence());
    await openWorker(['redis', 'mariadb', 'proxysql', 'rabbitmq']);
    closers.push(() => {
      for (const wakeUp of wakeUps) wakeUp?.();
      return Promise.resolve();
    });
    const times = new Set<string | undefined>();
    await untilGiven(async () => times.add((await latest())?.at).size > 5 || undefined, 'five results of redis');
    // The other modules still wait for their first answer.
    expect((await engine.alerts.latestResults()).map(({ module }) => module)).toEqual(['redis']);
  });

  it('checks as often with three workers as with one', async () => {
    await Promise.all([openWorker(), openWorker(), openWorker()]);
    const times = new Set<number>();
    await untilGiven(async () => {
      const at = (await latest())?.at;
      if (at !== undefined) times.add(Date.parse(at));
      return times.size >= 6 || undefined;
    }, 'six results');
    // Each check may start a little late, and the next one on time.
    expect(Math.max(...times) - Math.min(...times)).toBeGreaterThan(4 * EVERY_MS);
  });

  it('continues when the worker of the last check is gone', async () => {
    const close = await openWorker();
    await openWorker();
    const first = await untilGiven(latest, 'the latest results');
    await close();
    await untilGiven(async () => ((await latest())?.at ?? '') > first.at || undefined, 'another one');
  });

  it('refuses unknown modules, and removes its schedule when there is nothing to monitor', async () => {
    await expect(openWorker(['rediss'])).rejects.toThrow('KEYBUZZ_MONITOR has an unknown module: rediss');
    const close = await openWorker();
    await untilGiven(latest, 'the latest results');
    await close();
    await openWorker([]);
    expect(await engine.alerts.monitored()).toEqual([]);
  });
});

describe('The status of the platform', () => {
  /** The message of `status` as JSON, from the monitor's first results. */
  async function showStatus(): Promise<string> {
    const monitored = await engine.alerts.monitored();
    const latestResults = await untilGiven(async () => {
      const all = await engine.alerts.latestResults();
      return all.length === monitored.length ? all : undefined;
    }, 'results of every module');
    const modules = MODULES.map((module) => ({ ...module, hosts: listCheckedHosts(module, inventory) }));
    const [now = ''] = latestResults.map(({ at }) => at).sort();
    return JSON.stringify(platformMessage(summarizePlatform({ now, modules, latestResults, monitored })));
  }

  it('calls a module without hosts a problem only if it was deployed', async () => {
    const hosts = inventory.hosts.filter(({ role }) => role !== 'redis' && role !== 'queue');
    await openWorker(['redis', 'rabbitmq'], { inventory: { ...inventory, hosts } });
    expect(await showStatus()).toMatch(/redis needs 3 hosts.*Not in the inventory.*RabbitMQ/);
    expect(await engine.alerts.latestResults()).toContainEqual(
      expect.objectContaining({ module: 'rabbitmq', problem: '' }),
    );
    expect(warnings.join()).not.toContain('rabbitmq');
  });

  it('offers to enroll all hosts while none is', async () => {
    const knownHostsFile = `${site.knownHostsFile}.empty`;
    writeFileSync(knownHostsFile, '');
    await openWorker(
      MODULES.map(({ name }) => name),
      { knownHostsFile },
    );
    expect(await showStatus()).toMatch(/No host is enrolled yet.*enroll all/);
  });
});

describe('A module that is not deployed yet', () => {
  it('is distinguished from one that is down', async () => {
    for (const host of fleet.world.values()) host.deployed.clear();
    const base = openBase({ endpoint: parseRedisUrl(redis.url), prefix, sweepMs: 200, warn: () => undefined });
    await base.store.redis.del(createKeys(prefix).deployed).finally(base.close);
    await openWorker();
    expect(await untilGiven(latest, 'the latest results')).toMatchObject({ isAbsent: true });
    for (const host of fleet.world.values()) {
      if (host.name.startsWith('redis-')) host.deployed.add('redis/deploy-server.sh');
      host.isKilled = true;
    }
    const isDown = async () => ((await latest())?.isAbsent === false ? true : undefined);
    expect(await untilGiven(isDown, 'a module that is down')).toBe(true);
  });

  it('opens no alert, but load balancers that were deployed and are gone do', async () => {
    const { store, close } = openBase({
      endpoint: parseRedisUrl(redis.url),
      prefix,
      sweepMs: 200,
      warn: () => undefined,
    });
    closers.push(close);
    let count = 0;
    const text = 'A load balancer does not exist';
    const lb = stub<Module>({
      ...MODULES.find(({ name }) => name === 'lb'),
      probes: () => [],
      assess: () => [
        { check: 'exists', answer: count === 0 ? 'fail' : 'pass', ...toValue({ ok: count, of: 4 }), text },
      ],
    });
    const fake = { modules: [lb], inventory, locks: { list: () => [] }, hetzner: { runChecks: () => [] } };
    const context = stub<WorkerContext>({ ...fake, store, worker: 'w' });
    const alerts = openAlertStore(store, () => undefined);
    const check = () => monitorOnce(context, alerts, { module: 'lb', everyMs: 1 }, new AbortController().signal);
    for (let times = 0; times < 3; times += 1) await check();
    expect(await readAlert('lb')).toBeUndefined();
    await markDeployed(store, 'lb');
    count = 4;
    await check();
    count = 0;
    for (let times = 0; times < 3; times += 1) await check();
    expect((await readAlert('lb'))?.checks).toMatchObject({ exists: { text } });
    expect(await engine.alerts.latestResults()).toMatchObject([{ module: 'lb', isAbsent: false }]);
  });
});

describe('An alert about something that is no longer monitored', () => {
  it('is resolved with a reason when a worker starts with nothing to monitor', async () => {
    const close = await openWorker();
    await untilGiven(latest, 'the latest results');
    for (const host of fleet.world.values()) if (host.name === 'redis-01') host.isKilled = true;
    await untilGiven(() => readAlert('redis'), 'an alert');
    await close();
    await report(engine.alerts, 'am-redis', [
      { key: 'down', answer: 'fail', value: '', text: 'told by others', severity: 'critical' },
    ]);
    await openWorker([]);
    expect(await engine.alerts.subject('redis')).toMatchObject({ watches: {}, unreachable: {}, suppressedBy: '' });
    expect(await readAlert('redis')).toBeUndefined();
    const { resolvedAt, checks } = await engine.alerts.alert('redis-1');
    expect(resolvedAt).toEqual(expect.any(String));
    const whys = Object.values(checks).map(({ text }) => text);
    expect(whys).toContain('This module is no longer monitored');
    expect(await readAlert('am-redis')).toBeDefined();
  });

  it('is only resolved for hosts that no monitored module probes', async () => {
    const unreachable = {
      answer: 'fail' as const,
      value: 'unreachable',
      text: 'no route',
      severity: 'critical' as const,
    };
    const observations = ['redis-02', 'gone-01'].map((key) => ({ key, ...unreachable }));
    await report(engine.alerts, HOSTS_SUBJECT, observations);
    await openWorker();
    const { checks } = await engine.alerts.alert('hosts-1');
    expect(checks['gone-01']).toMatchObject({
      resolvedAt: expect.any(String),
      text: 'This host is no longer monitored',
    });
    expect(checks['redis-02']?.text).not.toContain('no longer monitored');
    await untilGiven(async () => (await readAlert(HOSTS_SUBJECT)) === undefined || undefined, 'the end of the other');
  });
});

describe('A monitored module', () => {
  it('has one alert when its primary is killed, which is resolved when that is back', async () => {
    await openWorker();
    await untilGiven(latest, 'the latest results');
    const [victim] = [...fleet.world.values()].filter(({ name }) => name === 'redis-01');
    if (victim === undefined) throw new Error('no redis-01');
    victim.isKilled = true;
    const alert = await untilGiven(() => readAlert('redis'), 'an alert');
    expect(alert.id).toBe('redis-1');
    victim.isKilled = false;
    await untilGiven(async () => (await readAlert('redis')) === undefined || undefined, 'its end');
    expect(await engine.alerts.alert('redis-1')).toMatchObject({ resolvedAt: expect.any(String) });
  });

  it('is suppressed together with its hosts while somebody holds its lock', async () => {
    await engine.lock('redis', { person: OLGA, reason: 'new disks', interaction: 'lock-1' });
    await openWorker();
    for (const host of fleet.world.values()) if (host.name === 'redis-01') host.isKilled = true;
    const subject = await untilGiven(async () => {
      const found = await engine.alerts.subject('redis');
      return found.suppressedBy === '' ? undefined : found;
    }, 'the mute');
    expect(subject.suppressedBy).toBe('Olga has locked redis (new disks)');
    const { at } = await untilGiven(latest, 'the latest results');
    await untilGiven(
      async () => Date.parse((await latest())?.at ?? '') > Date.parse(at) + 5 * EVERY_MS || undefined,
      'more',
    );
    expect(await readAlert('redis')).toBeUndefined();
    await engine.unlock('redis', OLGA, 'unlock-1');
    await untilGiven(() => readAlert('redis'), 'the alert');
  });

  it('has an alert while the unreachable host itself is suppressed by the lock of another module', async () => {
    await engine.lock('base', { person: OLGA, reason: 'new sysctls', interaction: 'lock-base' });
    await openWorker();
    await untilGiven(latest, 'the latest results');
    await cut('redis-02');
    const alert = await untilGiven(() => readAlert('redis'), 'an alert of the module', 60_000);
    expect(Object.values(alert.checks).map(({ answer }) => answer)).toContain('unknown');
    expect(await readAlert(HOSTS_SUBJECT)).toBeUndefined();
  }, 90_000);

  it('has no alert for a host whose own alert opened before somebody took the lock to repair it', async () => {
    await openWorker();
    await untilGiven(latest, 'the latest results');
    await cut('redis-02');
    await untilGiven(() => readAlert(HOSTS_SUBJECT), 'the alert of the host', 60_000);
    await engine.lock('base', { person: OLGA, reason: 'a new disk', interaction: 'lock-base' });
    const { at } = await untilGiven(latest, 'the latest results');
    const isLater = async () => Date.parse((await latest())?.at ?? '') > Date.parse(at) + 8 * EVERY_MS || undefined;
    await untilGiven(isLater, 'more', 60_000);
    expect(await readAlert('redis')).toBeUndefined();
    expect(await readAlert(HOSTS_SUBJECT)).toBeDefined();
  }, 150_000);

  it('leaves a host that refuses the login to its own alert, which has the reason and the fix', async () => {
    for (const host of fleet.world.values()) host.isShellBroken = host.name === 'redis-02';
    await openWorker();
    const alert = await untilGiven(() => readAlert(HOSTS_SUBJECT), 'the alert of the host', 60_000);
    expect(causeOfAlert(alert)).toMatchObject({
      headline: 'SSH login failed on redis-02',
      consequence: expect.stringContaining("the login shell ended first. Check root's login shell"),
    });
    expect(await readAlert('redis')).toBeUndefined();
  });

  it('has no alert of its own when a host is unreachable: the host has one', async () => {
    await openWorker();
    await untilGiven(latest, 'the latest results');
    const reachable = await fleet.lines.get('redis-02')?.refuse();
    const alert = await untilGiven(() => readAlert(HOSTS_SUBJECT), 'the alert of the host', 60_000);
    expect(Object.keys(alert.checks)).toEqual(['redis-02']);
    expect(await readAlert('redis')).toBeUndefined();
    await reachable?.();
    await untilGiven(async () => (await readAlert(HOSTS_SUBJECT)) === undefined || undefined, 'its end', 60_000);
  }, 150_000);
});
