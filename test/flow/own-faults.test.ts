import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { Queue } from 'bullmq';
import { Redis } from 'ioredis';
import { createSite } from '../../sandbox/demo/site.ts';
import { startFleet, type Fleet } from '../../sandbox/fleet/index.ts';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { loadInventory } from '../../src/inventory/index.ts';
import { openQuietStore } from '../../src/jobs/store/append.ts';
import { markDeployed } from '../../src/jobs/store/managed-modules.ts';
import type { Closer } from '../../src/jobs/index.ts';
import { STEP_KINDS } from '../../src/modules/step-kinds.ts';
import { openMonitoredEngine, type MonitoredEngine } from '../../src/monitoring/index.ts';
import { startMonitoringWorker } from '../../src/monitoring/worker.ts';
import { createKeys } from '../../src/jobs/store/keys.ts';
import { assembleScript, MODULES } from '../../src/modules/index.ts';
import { causeOfAlert } from '../../src/presenters/alert-messages.ts';
import { until } from '../fleet/host/process.ts';
import { person } from '../helpers/played-alerts.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../helpers/redis.ts';

const DAY_MS = 86_400_000;
const EVERY_MS = 100;

const site = createSite();
const isUsed = ({ name }: { name: string }) => ['install-01', 'redis-01'].includes(name);
const whole = loadInventory(site.inventoryFile);
const closers: Closer[] = [];
let server: PrivateRedis;
let redis: Redis;
let fleet: Fleet;
let engine: MonitoredEngine;
let prefix: string;

const buildOptions = () => ({ endpoint: parseRedisUrl(server.url), prefix, sweepMs: 100, warn: () => undefined });

async function stopWorkers(): Promise<void> {
  await Promise.all(closers.splice(0).map((close) => close()));
}

beforeAll(async () => {
  server = await startRedis();
  redis = new Redis(server.port);
  fleet = await startFleet({ hosts: site.hosts.filter(isUsed), authorizedKey: site.publicKey });
  site.pinHosts(fleet.knownHosts);
});
afterAll(async () => {
  redis.disconnect();
  await Promise.all([fleet.close(), server.stop()]);
  site.remove();
});
beforeEach(() => {
  for (const host of fleet.world.values()) host.isShellBroken = false;
  prefix = freshPrefix();
  engine = openMonitoredEngine(buildOptions());
});
afterEach(async () => {
  await stopWorkers();
  await engine.close();
});

async function openWorker(only: string[] = [], machine = 'first'): Promise<void> {
  const { close } = await startMonitoringWorker({
    ...site,
    ...buildOptions(),
    inventory: { ...whole, hosts: whole.hosts.filter(isUsed) },
    modules: MODULES,
    stepKinds: STEP_KINDS,
    assemble: assembleScript,
    ssh: { keyFile: site.keyFile, agentSocket: undefined, port: fleet.port },
    installationFile: join(site.credentialsDirectory, `${prefix}-${machine}`),
    leaseMs: 1000,
    unreachableMs: 5000,
    monitor: { everyMs: EVERY_MS, only },
  });
  closers.push(close);
}

const readAlert = async (subject: string) => (await engine.alerts.subject(subject)).alert;
const opened = async (subject: string) => causeOfAlert(await until('the alert', 20_000, () => readAlert(subject)));
const resolved = (subject: string) => until('its end', 20_000, async () => !(await readAlert(subject)) || undefined);

/** Three, since one or two may have begun earlier. */
async function untilChecked(): Promise<void> {
  const times = new Set<string>();
  await until('three checks', 20_000, async () => {
    for (const { at } of await engine.alerts.latestResults()) times.add(at);
    return times.size >= 3 || undefined;
  });
}

async function expectOpenWithout(host: string, subject: string): Promise<void> {
  Object.assign(fleet.world.get(host) ?? {}, { isShellBroken: true });
  await opened('hosts');
  expect((await readAlert(subject))?.id).toBe(`${subject}-1`);
}

describe('When Redis loses its data', () => {
  it('running workers keep checking, freeze changes once, and alert until the freeze ends', async () => {
    await Promise.all([openWorker(['services']), openWorker(['services'], 'second')]);
    expect(await engine.frozen()).toBeUndefined();
    await redis.flushall();
    await untilChecked();
    expect(await engine.alerts.monitored()).toHaveLength(1);
    expect((await opened('database')).headline).toBe("KeyBuzz's database has lost its data");
    expect(await engine.audit.verify()).toMatchObject({ entries: 1, faults: [{ kind: 'lost' }] });
    await engine.unfreeze(person, '', 'unfreeze');
    await resolved('database');
    expect(await engine.audit.verify()).toMatchObject({ faults: [], lostAt: expect.any(String) });
  });

  it('the first worker that starts freezes changes, and later ones do not', async () => {
    await openWorker();
    await openWorker([], 'second');
    await stopWorkers();
    await redis.flushall();
    await openWorker([], 'new');
    await openWorker();
    expect((await engine.frozen())?.person.name).toBe('KeyBuzz');
    await engine.unfreeze(person, '', 'unfreeze');
    await openWorker([], 'second');
    await openWorker([], 'new');
    expect(await engine.frozen()).toBeUndefined();
  });

  it("a host's record of an adoption alerts until the module is adopted again", async () => {
    Object.assign(fleet.world.get('redis-01') ?? {}, { inherited: { adoptedPorts: new Set([26379]) } });
    await openWorker(['services']);
    expect((await opened('adoption')).consequence).toMatch(/^Redis was adopted on redis-01, .*`adopt redis`/);
    await expectOpenWithout('redis-01', 'adoption');
    await redis.sadd(createKeys(prefix).adopted, 'redis');
    await resolved('adoption');
  });
});

it('Checks and sweeps go on after the clock was set back by a day', async () => {
  const keys = createKeys(prefix);
  const claims = [keys.sweep, `{${prefix}}:monitor:stalled-check`];
  const queue = new Queue('monitor', { connection: redis, prefix: `{${prefix}}` });
  await queue.upsertJobScheduler('services', { every: 4 * EVERY_MS, startDate: Date.now() + DAY_MS });
  await queue.close();
  for (const key of [...claims, keys.monitorLease('services')]) await redis.set(key, 'earlier', 'PX', DAY_MS);
  await openWorker(['services']);
  await untilChecked();
  for (const key of claims) expect(await redis.pttl(key)).toBeLessThan(10_000);
});

it.each([[[]], [['base']]])('A full disk of install-01 has an alert of its own, with %j deployed', async (deployed) => {
  for (const module of deployed) await markDeployed(openQuietStore(redis, prefix), module);
  for (const host of fleet.world.values()) host.isDiskFull = true;
  await openWorker(['base']);
  expect((await opened('disk')).consequence).toBe('/ is 100% full (install-01)');
  await expectOpenWithout('install-01', 'disk');
  Object.assign(fleet.world.get('install-01') ?? {}, { isDiskFull: false, isShellBroken: false });
  await resolved('disk');
});
