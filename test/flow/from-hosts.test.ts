import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { addApp, getApps } from '../../sandbox/fleet/apps/cluster.ts';
import type { Container } from '../../sandbox/fleet/world.ts';
import { createExecute, POLICY_VERBS, viewRun, type Identity, type Reply } from '../../src/commands/index.ts';
import { parsePolicy } from '../../src/commands/policy/schema.ts';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { Secret } from '../../src/core/secret.ts';
import { openBase, type Base } from '../../src/jobs/engine.ts';
import type { RunState } from '../../src/jobs/index.ts';
import { redactResult } from '../../src/modules/contract/redaction.ts';
import { runChecks } from '../../src/jobs/steps/checks.ts';
import type { WorkerContext } from '../../src/jobs/steps/worker-context.ts';
import { setAdopted } from '../../src/jobs/store/adopted.ts';
import { createKeys } from '../../src/jobs/store/keys.ts';
import { createApps } from '../../src/modules/apps/index.ts';
import { assembleScript } from '../../src/modules/index.ts';
import { redis } from '../../src/modules/redis/index.ts';
import { hostServices } from '../../src/modules/services/index.ts';
import { causeOfAlert } from '../../src/presenters/alert-messages.ts';
import { answerMessage } from '../../src/presenters/answer-message.ts';
import { startRedis, type PrivateRedis } from '../helpers/redis.ts';
import { OLGA } from '../helpers/runs.ts';
import { describeOutcome } from '../helpers/slack/runs.ts';
import { openWorkerBench, type WorkerBench } from '../helpers/worker-bench.ts';
import { monitor, openMonitorContext } from './monitored.ts';

const HOSTS = [
  ...['redis', 'k8s-master', 'k8s-worker'].flatMap((role) => [1, 2, 3].map((number) => `${role}-0${number}`)),
  'haproxy-01',
  'haproxy-02',
  'install-01',
];
const POLICY = parsePolicy(
  `people: { olga: { name: Olga, slack: [U0OLGA] }, rob: { name: Rob } }
rules: [{ who: [olga], verbs: ['*'] }]
approvals: { disruptive: { approvals: 1, by: [everyone] }, destructive: { approvals: 1, by: [everyone] } }`,
  'policy.yaml',
  { modules: [], hosts: HOSTS, verbs: POLICY_VERBS },
);
const modules = [{ ...redis, requires: [] }, createApps([]), hostServices];

let server: PrivateRedis;
let bench: WorkerBench;
let base: Base;
let context: WorkerContext;

beforeAll(async () => {
  server = await startRedis();
  bench = await openWorkerBench(server, HOSTS, modules);
  base = openBase({ endpoint: parseRedisUrl(server.url), prefix: bench.prefix, sweepMs: 200, warn: () => undefined });
  context = openMonitorContext(bench, base, modules);
  await context.credentials.save('redis', redis.credentials, 'generated');
  await context.credentials.save('postgresql', [{ name: 'APP_PASSWORD', bytes: 32, files: [] }], 'generated');
  await bench.startWorker({ secrets: [new Secret('HCLOUD_TOKEN', 'of-the-worker')] });
});
afterAll(async () => {
  await context.pool.close();
  await base.close();
  await bench.close();
  await server.stop();
});
beforeEach(async () => {
  wipe();
  const keys = createKeys(bench.prefix);
  const removals = modules.map(({ name }) => keys.runsByCommand('remove', name));
  await base.store.redis.del(keys.adopted, keys.seen, keys.alertSubjects, ...removals);
});

/** Leaves nothing but an empty Kubernetes. */
function wipe(): void {
  getApps(bench.fleet.world).clear();
  for (const host of bench.fleet.world.values()) {
    host.containers = [];
    host.deployed.clear();
    if (host.name.startsWith('k8s-master')) host.deployed.add('k3s/deploy-server.sh');
  }
}

function setContainers(...containers: Partial<Container>[]): void {
  const all = containers.map((one) => ({ name: 'shop', image: 'shop', ports: [], ...one }));
  Object.assign(bench.fleet.world.get('redis-01') ?? {}, { containers: all });
}

function execute(text: string, identity: Identity): Promise<Reply> {
  const hashScript = (name: string) => assembleScript(name).hash;
  const caller = { identity, channel: 'C1', interaction: randomUUID() };
  return createExecute({ ...bench, modules, policy: () => POLICY, hashScript })(text, caller);
}

/** Takes a command to its end. */
async function run(text: string): Promise<RunState> {
  const reply = await execute(text, { via: 'slack', userId: 'U0OLGA', teamId: 'T1' });
  if (!('state' in reply)) throw new Error(`no run for ${text}`);
  const { runId, status } = await bench.reached(reply.state.runId, 0, 'ended', 'waiting-approval');
  if (status === 'waiting-approval') await bench.approve(runId);
  const state = await bench.reached(runId, 0, 'ended', 'paused');
  expect(describeOutcome(state)).toMatch(/^ok/);
  return state;
}

const acknowledge = (name: string) =>
  bench.engine.alerts.acknowledge(name, { person: OLGA, interaction: randomUUID() });

describe('a container that is gone', () => {
  it('alerts until somebody acknowledges that', async () => {
    setContainers({});
    await monitor(context, 'services');
    setContainers();
    expect(await monitor(context, 'services')).toEqual(['redis-01/shop (gone)']);
    const { alert } = await acknowledge('services');
    expect(alert && causeOfAlert(alert)).toMatchObject({
      headline: 'shop is gone from redis-01',
      consequence: expect.stringContaining('on purpose'),
    });
    expect(await monitor(context, 'services')).toEqual([]);
  });

  it('keeps its alert open despite an earlier acknowledgement, until it is back', async () => {
    setContainers({ state: 'stopped' });
    await monitor(context, 'services');
    await acknowledge('services');
    setContainers();
    expect(await monitor(context, 'services')).toEqual(['redis-01/shop', 'redis-01/shop (gone)']);
    setContainers({});
    expect(await monitor(context, 'services')).toEqual([]);
  });

  it('is not one that Docker fails to list', async () => {
    setContainers({});
    await monitor(context, 'services');
    setContainers({ name: 'docker.service', image: '-', state: 'stopped' });
    expect(await monitor(context, 'services')).toEqual(['redis-01/docker.service']);
    setContainers({});
    expect(await monitor(context, 'services')).toEqual([]);
  });
});

describe('an app that is gone', () => {
  it('alerts until somebody acknowledges that, also while the API is down', async () => {
    await setAdopted(base.store, 'apps', true);
    addApp(bench.fleet.world, 'shop/api');
    await monitor(context, 'apps');
    wipe();
    expect(await monitor(context, 'apps')).toContain('shop/api (gone)');
    const isMissed = async () => 'shop/api (gone)' in (await bench.engine.alerts.subject('apps')).watches;
    for (const host of bench.fleet.world.values()) host.deployed.clear();
    await monitor(context, 'apps');
    expect(await isMissed()).toBe(true);
    await acknowledge('apps');
    await monitor(context, 'apps');
    expect(await isMissed()).toBe(false);
  });
});

describe('a deployed module that is gone', () => {
  it.each(['apps', 'redis'])('alerts, unless `remove %s` was the last word', async (module) => {
    await run(`deploy ${module}`);
    await monitor(context, 'services');
    expect(await monitor(context, module)).toEqual([]);
    await run(`remove ${module}`);
    expect([await monitor(context, module), await monitor(context, 'services')]).toEqual([[], []]);
    expect((await run(`status ${module}`)).steps[0]?.isAbsent).toBe(true);

    await run(`deploy ${module}`);
    wipe();
    expect(await monitor(context, module)).not.toEqual([]);
    expect((await run(`status ${module}`)).steps[0]?.isAbsent).toBeUndefined();
  });
});

describe('a module whose hosts are all gone', () => {
  it('has an alert of its own only while the one about hosts is silenced', async () => {
    await setAdopted(base.store, 'redis', true);
    const names = HOSTS.filter((name) => /^(redis|haproxy)-/.test(name));
    const reconnects = await Promise.all(names.map(async (name) => bench.fleet.lines.get(name)?.refuse()));
    const check = async () => [...(await monitor(context, 'redis')), ...(await monitor(context, 'redis'))];
    expect(await check()).toEqual([]);
    const silence = { person: OLGA, interaction: randomUUID(), seconds: 3600, reason: '', mayBeQuiet: true };
    await bench.engine.alerts.silence('hosts', silence);
    await check();
    for (const reconnect of reconnects) await reconnect?.();
    expect((await bench.engine.alerts.subject('redis')).alert?.downSince).toBeDefined();
  });
});

describe('the log of a service or app', () => {
  beforeEach(() => {
    setContainers({ log: ['listening with of-the-worker'] });
    addApp(bench.fleet.world, 'shop/api', { isCrashing: true });
  });

  it.each(['logs redis-01 shop', 'logs shop/api'])('is shown by `%s`, and only kept for a day', async (text) => {
    const { runId } = await run(text);
    const show = async () =>
      answerMessage(viewRun(await bench.engine.run(runId))).parts?.find((part) => part.kind === 'output');
    const line = (await show())?.text.split('\n')[0] ?? '';
    expect(JSON.stringify(await bench.engine.events(runId))).not.toContain(line);
    const keys = createKeys(bench.prefix);
    expect(await base.store.redis.ttl(keys.serviceLogs(runId))).toBeCloseTo(24 * 3600, -3);
    await base.store.redis.del(keys.serviceLogs(runId));
    expect(await show()).toBeUndefined();
  });

  it('is not in the run log of a status', async () => {
    const { steps } = await run('status apps');
    const log = { app: 'shop/api', text: '' };
    expect(steps[0]?.checks.find(({ check }) => check === 'pods')).toMatchObject({ log, separate: [{ log }] });
  });

  it('is in no reply to root without an entry in the policy, which `--json` would print', async () => {
    await setAdopted(base.store, 'apps', true);
    await monitor(context, 'apps');
    const { runId } = await run('deploy redis');
    const output = /"(tail":\[|log":\{"app":"[^"]+","text":)"[^"]/;
    const stored = [await bench.engine.alerts.open(), await bench.engine.run(runId), await bench.engine.events(runId)];
    for (const one of stored) expect(JSON.stringify(one)).toMatch(output);
    for (const text of ['alerts', 'status', 'runs --limit 1', `runs ${runId}`]) {
      expect(JSON.stringify(await execute(text, { via: 'terminal', login: 'root' }))).not.toMatch(output);
    }
  });

  it("hides the worker's own secrets", async () => {
    const { parts } = answerMessage(viewRun(await run('logs redis-01 shop')));
    expect(parts).toMatchObject([{ text: 'listening with [REDACTED:HCLOUD_TOKEN]' }]);
  });
});

describe('the text of a check', () => {
  it('hides a secret in the failure of an app, which the run log keeps', async () => {
    addApp(bench.fleet.world, 'shop/api');
    const { results } = await runChecks(context, { module: createApps([]) }, new AbortController().signal);
    const failures = results
      .map((result) => ({ ...result, apps: result.apps?.map((app) => ({ ...app, failure: 'denied: token=hunter2' })) }))
      .flatMap((result) => redactResult(result).apps ?? []);
    expect(failures).toMatchObject([{ failure: 'denied: token=[REDACTED]' }]);
  });

  it('hides a secret in the fact that it quotes', async () => {
    setContainers({ name: 'token=hunter2', state: 'stopped' });
    const { results } = await runChecks(context, { module: hostServices }, new AbortController().signal);
    expect(results[0]?.text).toContain('token=[REDACTED] is stopped');
  });
});
