import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import type { ModuleRequest } from '../../src/commands/planning/plan.ts';
import { planReboot } from '../../src/commands/planning/reboot.ts';
import { hashJson } from '../../src/core/hash.ts';
import { loadInventory } from '../../src/inventory/index.ts';
import { HOSTS_SUBJECT, newSubject } from '../../src/monitoring/alerts/state.ts';
import { type Engine, openBase, openEngine, type Base, type EngineOptions } from '../../src/jobs/engine.ts';
import { openLocks, type Locks } from '../../src/jobs/locks/locks.ts';
import { listExcusedHosts, readSuppressions, type Suppressions } from '../../src/monitoring/sources/suppressions.ts';
import type { EventBody } from '../../src/jobs/run/events.ts';
import type { WorkerContext } from '../../src/jobs/steps/worker-context.ts';
import { openLog } from '../../src/jobs/store/run-log.ts';
import type { Plan } from '../../src/modules/contract/plan.ts';
import { MODULES } from '../../src/modules/index.ts';
import { planRequest as planOfCommand } from '../commands/plans.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../helpers/redis.ts';
import { changeStep, OLGA, buildPlan } from '../helpers/runs.ts';

const GATE = { approvals: 0, risk: 'disruptive', expiresAfterSeconds: 3600 } as const;
const inventory = loadInventory('inventory/servers.tsv');
const REDIS_HOSTS = ['haproxy-01', 'haproxy-02', 'install-01', 'redis-01', 'redis-02', 'redis-03'];

describe('Suppressions', () => {
  let server: PrivateRedis;
  let base: Base;
  let engine: Engine;
  let locks: Locks;

  beforeAll(async () => {
    server = await startRedis();
  });
  afterAll(() => server.stop());
  beforeEach(() => {
    const shared = { db: 0, tls: false, username: undefined, password: undefined };
    const endpoint = { kind: 'single' as const, host: '127.0.0.1', port: server.port, ...shared };
    const options: EngineOptions = { endpoint, prefix: freshPrefix(), sweepMs: 200, warn: () => undefined };
    [base, engine] = [openBase(options), openEngine(options)];
    locks = openLocks(base.store.redis, base.store.prefix);
  });
  afterEach(async () => {
    await Promise.all([engine.close(), base.close()]);
  });

  /** Starts a run that has taken its locks, followed by these events. */
  async function holding(plan: Plan, ...then: EventBody[]): Promise<string> {
    const asked = {
      command: plan.title,
      plan,
      planHash: hashJson(plan),
      gate: GATE,
      person: OLGA,
      interaction: plan.title,
    };
    const origin = { via: 'slack' as const, channel: 'C1' };
    const { state } = await engine.startRun({ ...asked, origin, previewOnly: false });
    const taking = await locks.acquire(state.runId, plan.locks, { owner: 'Olga', reason: plan.title });
    if (!taking.taken) throw new Error('not taken');
    await openLog(base.store, state.runId).append(() => [{ type: 'locks.taken', fences: taking.fences }, ...then]);
    return state.runId;
  }

  const suppressions = (): Promise<Suppressions> =>
    readSuppressions({
      store: base.store,
      locks,
      inventory,
      modules: MODULES,
    } as Partial<WorkerContext> as WorkerContext);

  async function suppressed(): Promise<{ modules: string[]; hosts: string[] }> {
    const { modules, hosts } = await suppressions();
    return { modules: [...modules.keys()].sort(), hosts: [...hosts].sort() };
  }

  const deploy = buildPlan([changeStep('servers', ['redis-01'])]);
  const touched: EventBody[] = [
    { type: 'step.started', step: 'servers', attempt: 1 },
    { type: 'host.started', step: 'servers', host: 'redis-01', attempt: 1, work: 1 },
  ];

  it('cover the module that a run works on, with its hosts', async () => {
    await holding(deploy, ...touched);
    expect(await suppressed()).toEqual({ modules: ['redis'], hosts: REDIS_HOSTS });
  });

  it('do not come from a paused run, although it keeps its locks', async () => {
    const runId = await holding(deploy, ...touched, { type: 'run.paused', reason: 'frozen', fix: '' });
    expect((await locks.list()).map(({ run }) => run)).toEqual([runId]);
    expect(await suppressed()).toEqual({ modules: [], hosts: [] });
    await engine.resume({ runId, person: OLGA, via: 'slack', interaction: 'resume' });
    expect(await suppressed()).toEqual({ modules: ['redis'], hosts: REDIS_HOSTS });
  });

  const sources = { inventory, modules: MODULES };
  const planned = (request: ModuleRequest) => planOfCommand(request, sources).plan;

  it('by a reboot cover the modules on the host, but no other host', async () => {
    await holding(planReboot({ host: 'redis-02', isHard: true }, sources).plan);
    expect((await locks.list()).map(({ lock }) => lock)).toContain('redis');
    const { modules, hosts } = await suppressed();
    expect(modules).toEqual(['base', 'redis']);
    expect(hosts).toEqual(['redis-02']);
  });

  it('by an emergency failover cover its module, but only the host that is turned off', async () => {
    await holding(planned({ verb: 'failover', module: 'postgresql', emergency: 'db-master-01' }));
    expect(await suppressed()).toEqual({ modules: ['postgresql'], hosts: ['db-master-01'] });
  });

  it('do not cover a module that a deploy only requires', async () => {
    const plan = planned({ verb: 'deploy', module: 'redis' });
    expect(plan.steps.flatMap((step) => (step.kind === 'checks' ? [step.of] : []))).toContain('base');
    await holding(plan);
    expect((await suppressed()).modules).toEqual(['redis']);
  });

  it('excuse every module during a reboot of its host, but only suppressed ones during other work', async () => {
    const excuses = async (module: string) =>
      listExcusedHosts(module, {
        unreachable: ['redis-02'],
        suppressions: await suppressions(),
        hosts: newSubject(HOSTS_SUBJECT),
      });
    const reboot = planReboot({ host: 'redis-02', isHard: false }, sources).plan;
    const runId = await holding(reboot);
    expect(await excuses('inventory')).toEqual(['redis-02']);
    await locks.release(runId, reboot.locks, (await engine.run(runId)).fences);
    expect((await suppressions()).hosts.size).toBe(0);
    await holding(deploy, ...touched);
    expect(await excuses('inventory')).toEqual([]);
    expect(await excuses('redis')).toEqual(['redis-02']);
  });
});
