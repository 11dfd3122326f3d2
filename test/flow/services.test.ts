import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { SCRIPTS } from '../../sandbox/fleet/index.ts';
import type { Call, Container, ScriptResult, SimulatedHost } from '../../sandbox/fleet/world.ts';
import { createExecute, POLICY_VERBS, viewRun } from '../../src/commands/index.ts';
import { listApprovalSubjects } from '../../src/commands/policy/rules.ts';
import { parsePolicy } from '../../src/commands/policy/schema.ts';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { writeMonitored } from '../../src/monitoring/alerts/latest-results.ts';
import { openBase, type Base } from '../../src/jobs/engine.ts';
import type { RunState } from '../../src/jobs/index.ts';
import type { WorkerContext } from '../../src/jobs/steps/worker-context.ts';
import { setAdopted } from '../../src/jobs/store/adopted.ts';
import { createKeys } from '../../src/jobs/store/keys.ts';
import { readManagement } from '../../src/jobs/store/managed-modules.ts';
import type { Module } from '../../src/modules/contract/module.ts';
import { assembleScript } from '../../src/modules/index.ts';
import { redis } from '../../src/modules/redis/index.ts';
import { hostServices } from '../../src/modules/services/index.ts';
import { alertMessage } from '../../src/presenters/alert-messages.ts';
import { answerMessage } from '../../src/presenters/answer-message.ts';
import { toCommand } from '../../src/presenters/message/actions.ts';
import { resultMessage } from '../../src/presenters/run/messages.ts';
import { EXIT, exitCodeOfRun } from '../../src/terminal/exit-code.ts';
import { startRedis, type PrivateRedis } from '../helpers/redis.ts';
import { describeOutcome } from '../helpers/slack/runs.ts';
import { openWorkerBench, type WorkerBench } from '../helpers/worker-bench.ts';
import { monitor, openMonitorContext } from './monitored.ts';

const HOSTS = ['redis-01', 'redis-02', 'redis-03', 'haproxy-01', 'haproxy-02'];
const POLICY = parsePolicy(
  `people: { olga: { name: Olga, slack: [U0OLGA] }, rob: { name: Rob, slack: [U0ROB] } }
rules: [{ who: [olga], verbs: ['*'] }, { who: [rob], verbs: ['*'], hosts: [haproxy-*, redis-03] }]
approvals: { disruptive: { approvals: 1, by: [everyone] }, destructive: { approvals: 1, by: [everyone] } }`,
  'policy.yaml',
  { modules: [], hosts: HOSTS, verbs: POLICY_VERBS },
);

/** Checks of the module below that fail, besides those of Redis. */
let failing: string[] = [];
const extra = { title: '', failure: '', criterion: '' };
const cluster: Module = {
  ...redis,
  checks: [
    ...redis.checks,
    { ...extra, id: 'repaired' },
    { ...extra, id: 'in-sync', gates: ['restart'] },
    { ...extra, id: 'can-move', gates: ['failover'] },
    { ...extra, id: 'setting', isSetting: true, gates: ['failover'] },
  ],
  adoption: { ports: {}, canFailOver: true, repair: { check: 'repaired', purpose: 'repair it', operation: () => [] } },
  assess: (inventory, answers) => [
    ...redis.assess(inventory, answers),
    ...['repaired', 'in-sync', 'can-move', 'setting'].map((check) => ({
      check,
      answer: failing.includes(check) ? ('fail' as const) : ('pass' as const),
      value: '',
      text: '',
    })),
  ],
};
const modules = [cluster, hostServices];

let server: PrivateRedis;
let bench: WorkerBench;
let base: Base;
let context: WorkerContext;
let interactions = 0;

beforeAll(async () => {
  server = await startRedis();
  bench = await openWorkerBench(server, [...HOSTS, 'install-01'], modules);
  const { prefix } = bench;
  base = openBase({ endpoint: parseRedisUrl(server.url), prefix, sweepMs: 200, warn: () => undefined });
  context = openMonitorContext(bench, base, modules);
  await context.credentials.save('redis', redis.credentials, 'generated');
  for (const name of HOSTS)
    getHost(name).deployed.add(`redis/deploy-${name.startsWith('redis') ? 'server' : 'proxy'}.sh`);
  await bench.startWorker();
});
afterAll(async () => {
  await context.pool.close();
  await base.close();
  await bench.close();
  await server.stop();
});
beforeEach(async () => {
  failing = [];
  for (const name of HOSTS) Object.assign(getHost(name), { isKilled: false, containers: [] });
  const keys = createKeys(bench.prefix);
  await base.store.redis.del(
    keys.adopted,
    keys.released,
    keys.deployed,
    keys.seen,
    keys.monitored,
    keys.alertSubjects,
    keys.runsByCommand('deploy', 'redis'),
  );
});

function getHost(name: string): SimulatedHost {
  const host = bench.fleet.world.get(name);
  if (host === undefined) throw new Error(`no ${name}`);
  return host;
}

const addContainer = (host: string, name: string, rest: Partial<Container> = {}) =>
  getHost(host).containers?.push({ name, image: name, ports: [], ...rest });

async function type(text: string, userId = 'U0OLGA'): Promise<RunState> {
  const execute = createExecute({
    ...bench,
    modules,
    policy: () => POLICY,
    hashScript: (one) => assembleScript(one).hash,
  });
  const identity = { via: 'slack', userId, teamId: 'T1' } as const;
  const reply = await execute(text, { identity, channel: 'C1', interaction: `typed-${(interactions += 1)}` });
  if (!('state' in reply)) throw new Error(`no run for ${text}`);
  return bench.reached(reply.state.runId, 0, 'ended', 'paused', 'waiting-approval');
}

async function approve({ runId }: RunState): Promise<string> {
  await bench.approve(runId);
  return describeOutcome(await bench.reached(runId, 0, 'ended', 'paused'));
}

const listAlarms = (module: string, of = context) => monitor(of, module);

describe('restart', () => {
  it('stops no node before the repair, adopted or not, but other services of its hosts', async () => {
    failing = ['repaired'];
    addContainer('redis-01', 'exporter', { ports: [9121] });
    expect(describeOutcome(await type('restart redis-01 redis-server'))).toMatch(
      /^refused: .*`adopt redis`, then `deploy redis`/,
    );
    await setAdopted(base.store, 'redis', true);
    expect(describeOutcome(await type('restart redis-01 redis-sentinel'))).toMatch(/^refused: .*Type `deploy redis`/);
    expect(await approve(await type('restart redis-01 exporter'))).toBe('ok: 1 pass');
  });

  it('stops no node when another has failed since the plan, but starts that one', async () => {
    const run = await type('restart redis-02 redis-server');
    expect(run.plan.locks).toEqual(['haproxy', 'redis']);
    getHost('redis-03').isKilled = true;
    expect(await approve(run)).toMatch(/^refused: .* is down on redis-03/);
    expect(await approve(await type('restart redis-03 redis-server'))).toBe('ok: 1 pass');
  });

  it('stops no node while the others respond but are not in sync, and needs the approval of its module', async () => {
    failing = ['in-sync'];
    const run = await type('restart redis-02 redis-server');
    expect(describeOutcome(run)).toMatch(/^refused: .*in-sync failed/);
    expect(listApprovalSubjects(run.plan).map(({ module }) => module)).toEqual(['redis', 'services']);
  });

  it('moves no primary that a failover would not move, but restarts a replica', async () => {
    failing = ['can-move'];
    expect(describeOutcome(await type('restart redis-01 redis-server'))).toMatch(/^refused: .*can-move failed/);
    expect((await type('restart redis-02 redis-server')).status).toBe('waiting-approval');
    failing = ['setting'];
    await setAdopted(base.store, 'redis', true);
    expect((await type('restart redis-01 redis-server')).status).toBe('waiting-approval');
  });

  it('moves a primary first, but not for its Sentinel, and says what that cost', async () => {
    const listKinds = ({ preview }: RunState) => preview?.changes.map(({ kind }) => kind);
    expect(listKinds(await type('restart redis-01 redis-sentinel'))).toEqual(['service']);
    const run = await type('restart redis-01 redis-server');
    expect(listKinds(run)).toEqual(['primary', 'service']);
    expect(await approve(run)).toMatch(/^ok/);
    const { lines } = resultMessage(viewRun(await bench.reached(run.runId, 0, 'ended')));
    expect(lines).toEqual([['Moved the primary first: writes paused for up to 0.2 s']]);
  });

  it('suppresses alerts about the services of its own host only', async () => {
    const held = new AbortController();
    getHost('redis-01').held = held.signal;
    for (const host of ['redis-01', 'redis-02']) addContainer(host, 'app', { state: 'stopped' });
    const ending = approve(await type('restart redis-01 app'));
    await bench.until(async () => (await context.locks.list()).length > 0);
    const alarms = await listAlarms('services');
    held.abort();
    await ending;
    expect(alarms).toEqual(['redis-02/app']);
  });
});

describe('the test writes of a restart', () => {
  const usualScripts = { ...SCRIPTS };
  beforeEach(() => setAdopted(base.store, 'redis', true));
  afterEach(() => void Object.assign(SCRIPTS, usualScripts));

  /** Restarts a service on the host of a replica. */
  async function restart(service = 'redis-server') {
    return finish(await type(`restart redis-03 ${service}`));
  }

  async function finish(run: RunState, outcome = /^ok/) {
    expect(await approve(run)).toMatch(outcome);
    const state = await bench.reached(run.runId, 0, 'ended');
    const { mark, title, lines = [] } = resultMessage(viewRun(state));
    const worked = state.steps.filter(({ hosts }) => hosts.some(({ attempt }) => attempt > 0)).map(({ id }) => id);
    return { mark, title: JSON.stringify(title), lines: lines.flat(), worked, exitCode: exitCodeOfRun(state) };
  }

  /** Makes one action of the write probe end like this; the other reports nothing. */
  function answerProbe(action: string, result: ScriptResult): void {
    const probe = ({ mode, inputs }: Call): ScriptResult => {
      if (mode === 'apply' && inputs.ACTION === action) return result;
      return { lines: inputs.ACTION === 'start' ? ['::change probe redis writes'] : [], exitCode: 0 };
    };
    Object.assign(SCRIPTS, { 'redis/write-probe.sh': probe });
  }

  const UNMEASURED = ['leave-redis', 'restart', 'rejoin-redis'];

  it('measure the outage, even when no primary moves', async () => {
    expect(await restart()).toMatchObject({
      mark: 'healthy',
      lines: ['Test writes to redis: longest pause 1.1 s, none lost'],
      worked: ['probe-start-redis', ...UNMEASURED, 'probe-stop-redis'],
    });
  });

  it('keep the result from being green when some were lost', async () => {
    answerProbe('stop', { lines: ['::check outage pass 0.50s', '::check lost-writes fail 3 lost'], exitCode: 0 });
    expect(await restart()).toMatchObject({
      mark: 'degraded',
      title: expect.stringContaining('but writes were lost'),
      lines: ['Test writes to redis: longest pause 0.5 s, 3 lost'],
      exitCode: EXIT.failed,
    });
  });

  it('fail it even if the lost ones were not replicated yet', async () => {
    answerProbe('stop', { lines: ['::check outage pass 0.50s', '::check lost-writes warn 0 lost'], exitCode: 0 });
    expect(await restart()).toMatchObject({ mark: 'degraded', exitCode: EXIT.failed });
  });

  it('are reported when it fails, too', async () => {
    const fail = ({ mode }: Call) => ({
      lines: ['::change service redis restart'],
      exitCode: mode === 'apply' ? 1 : 0,
    });
    Object.assign(SCRIPTS, { 'services/restart-service.sh': fail });
    const { lines } = await finish(await type('restart redis-03 redis-server'), /^failed/);
    expect(lines).toContain('Test writes to redis: longest pause 1.1 s, none lost');
  });

  it('say so when they have ended early, or left data behind', async () => {
    answerProbe('stop', { lines: ['::fact left no primary'], exitCode: 0 });
    expect((await restart()).lines).toEqual([
      'The outage of redis was not measured. The test writes ended too early.',
      'Could not remove the test data: no primary',
    ]);
  });

  it('get it refused when they fail because another node has died', async () => {
    answerProbe('start', { lines: [], exitCode: 1, onEnd: () => (getHost('redis-01').isKilled = true) });
    const { worked } = await finish(await type('restart redis-03 redis-server'), /^refused: .* is down on redis-01/);
    expect(worked).toEqual(['probe-start-redis']);
  });

  it('need no right to their host, not even to cancel', async () => {
    const { runId } = await type('restart redis-03 redis-server', 'U0ROB');
    await type(`cancel ${runId}`, 'U0ROB');
    expect(describeOutcome(await bench.reached(runId, 0, 'ended'))).toMatch(/^cancelled/);
  });

  it('ask for no second approval when they become possible after the first', async () => {
    await setAdopted(base.store, 'redis', false);
    const run = await type('restart redis-03 redis-server');
    await setAdopted(base.store, 'redis', true);
    expect(await finish(run)).toMatchObject({ lines: [expect.stringContaining('not measured')], worked: UNMEASURED });
  });

  it('are not sent for another service, a node that is down, or a cluster that was never adopted', async () => {
    expect(await restart('redis-sentinel')).toMatchObject({ lines: [], worked: UNMEASURED });
    getHost('redis-03').isKilled = true;
    expect(await restart()).toMatchObject({ lines: [], worked: UNMEASURED });
    await setAdopted(base.store, 'redis', false);
    expect(await restart()).toMatchObject({ lines: [], worked: UNMEASURED });
  });

  it.each(['start', 'stop'])("don't hold it up when they fail to %s", async (action) => {
    answerProbe(action, { lines: ['::fact reason The disk is full.'], exitCode: 1 });
    expect(await restart()).toMatchObject({
      lines: [expect.stringMatching(/^The outage of redis was not measured.*The disk is full/)],
      worked: expect.arrayContaining(UNMEASURED),
    });
  });

  it("don't hold it up when their host is unreachable", async () => {
    const reconnect = await bench.fleet.lines.get('install-01')?.refuse();
    const result = await restart();
    await reconnect?.();
    expect(result).toMatchObject({
      lines: [expect.stringMatching(/^The outage of redis was not measured.*install-01/)],
      worked: UNMEASURED,
    });
  });
});

describe('logs of a service', () => {
  it('hide credentials, and are only for those who may read them on that host', async () => {
    writeFileSync(join(bench.credentialsDirectory, 'other.env'), 'export A_SUPERPASS="two words"\nA_USER=keybuzz\n');
    addContainer('redis-01', 'app', { log: ['keybuzz sent two words'] });
    const run = await type('logs redis-01 app');
    expect(answerMessage(viewRun(run)).parts).toMatchObject([{ text: 'keybuzz sent [REDACTED:A_SUPERPASS]' }]);
    for (const text of ['logs redis-01 app', `logs ${run.runId}`, `runs ${run.runId}`]) {
      await expect(type(text, 'U0ROB')).rejects.toMatchObject({ code: 'KEYBUZZ_NOT_ALLOWED' });
    }
    expect((await type('logs haproxy-01 haproxy', 'U0ROB')).ending?.ending).toBe('ok');
  });
});

describe('alerts', () => {
  it('are raised for a module while it is adopted, and not for its settings', async () => {
    failing = ['repaired', 'setting'];
    expect(await listAlarms('redis')).toEqual([]);
    expect(answerMessage(viewRun(await type('status redis'))).actions?.map(toCommand)).toEqual([
      'adopt redis',
      'status',
    ]);
    await setAdopted(base.store, 'redis', true);
    expect(await listAlarms('redis')).toEqual(['repaired']);
    await setAdopted(base.store, 'redis', false);
    expect(await listAlarms('redis')).toEqual([]);
  });

  it('start with a deploy, not with its plan', async () => {
    await type('plan redis');
    expect(await readManagement(base.store, 'redis')).toBe('unmanaged');
    await type('deploy redis');
    failing = ['setting'];
    expect(await listAlarms('redis')).toEqual(['setting']);
  });

  it('leave a node to its module, which offers no deploy, and skip what was stopped long ago', async () => {
    await setAdopted(base.store, 'redis', true);
    getHost('redis-03').isKilled = true;
    addContainer('redis-03', 'old', { state: 'stopped', stoppedSeconds: 30 * 24 * 3600 });
    addContainer('redis-03', 'new', { state: 'stopped' });
    expect(await listAlarms('redis')).not.toEqual([]);
    expect(await listAlarms('services')).toEqual(['redis-03/new']);
    const alert = await bench.engine.alerts.alert('redis-1');
    const view = { alert, subject: { suppressedBy: '' }, lastChange: undefined, isAdopted: true };
    for (const { actions = [] } of [alertMessage(view), answerMessage(viewRun(await type('status redis')))]) {
      expect(actions.map(toCommand)).toContain('services redis-03');
      expect(actions.map(toCommand)).not.toContain('deploy redis');
    }
  });

  it("leave a node to its module even if that module's next check is not due yet", async () => {
    await setAdopted(base.store, 'redis', true);
    await writeMonitored(base.store, [{ module: 'redis', everyMs: 0 }]);
    getHost('redis-03').isKilled = true;
    addContainer('redis-03', 'new', { state: 'stopped' });
    expect(await listAlarms('services')).toEqual(['redis-03/new']);
    expect((await bench.engine.alerts.subject('redis')).alert).toBeDefined();
  });

  it('leave a node to its module however often it dies', async () => {
    await setAdopted(base.store, 'redis', true);
    await writeMonitored(base.store, [{ module: 'redis', everyMs: 0 }]);
    for (let deaths = 0; deaths < 3; deaths += 1) {
      getHost('redis-03').isKilled = false;
      await listAlarms('redis');
      getHost('redis-03').isKilled = true;
      expect(await listAlarms('services')).toEqual([]);
    }
  });

  it("don't count a check ahead of time against the grace period of an unreachable host", async () => {
    await setAdopted(base.store, 'redis', true);
    await writeMonitored(base.store, [{ module: 'redis', everyMs: 0 }]);
    const reconnect = await bench.fleet.lines.get('redis-02')?.refuse();
    addContainer('redis-03', 'new', { state: 'stopped' });
    await listAlarms('services').finally(reconnect);
    expect((await bench.engine.alerts.subject('redis')).unreachable).toEqual({ 'redis-02': 0 });
  });

  it('are not raised for hosts that were never enrolled', async () => {
    const hosts = bench.inventory.hosts.map((host) => ({ ...host, name: `new-${host.name}`, privateIp: '127.0.0.9' }));
    expect(await listAlarms('services', { ...context, inventory: { ...bench.inventory, hosts } })).toEqual([]);
    expect((await bench.engine.alerts.subject('hosts')).alert).toBeUndefined();
  });
});
