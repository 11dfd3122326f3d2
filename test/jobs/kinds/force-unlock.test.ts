import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { hashJson } from '../../../src/core/hash.ts';
import { type Engine, openBase, openEngine, type Base, type EngineOptions } from '../../../src/jobs/engine.ts';
import { openLocks, type Locks } from '../../../src/jobs/locks/locks.ts';
import type { RunState } from '../../../src/jobs/run/state.ts';
import { type ForceUnlockStep, forceUnlock } from '../../../src/jobs/kinds/force-unlock.ts';
import { withRedisErrors } from '../../../src/jobs/store/redis.ts';
import { applyLocally } from '../../../src/jobs/worker/apply-step.ts';
import type { WorkerContext } from '../../../src/jobs/steps/worker-context.ts';
import type { LogStore } from '../../../src/jobs/store/append.ts';
import { createKeys } from '../../../src/jobs/store/keys.ts';
import { openLog } from '../../../src/jobs/store/run-log.ts';
import { type Plan, BOT_ITSELF } from '../../../src/modules/contract/plan.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { ANDRE, changeStep, OLGA, buildPlan } from '../../helpers/runs.ts';
import { applyOne, previewOne } from './one-step.ts';

const STEP: ForceUnlockStep = {
  kind: 'force-unlock',
  id: 'force-unlock',
  title: 'Unlock redis by force',
  risk: 'disruptive',
  places: [BOT_ITSELF],
  targets: [],
  onlyChanged: false,
  lock: 'redis',
};
const unlock = (context: WorkerContext, state: RunState) => applyOne(forceUnlock, { context, state }, STEP, BOT_ITSELF);
const GATE = { approvals: 1, risk: 'disruptive', expiresAfterSeconds: 3600 } as const;

describe('a run whose lock is taken away', () => {
  let server: PrivateRedis;
  let base: Base;
  let engine: Engine;
  let locks: Locks;
  let victim: string;

  beforeAll(async () => {
    server = await startRedis();
  });
  afterAll(() => server.stop());
  beforeEach(async () => {
    const shared = { db: 0, tls: false, username: undefined, password: undefined };
    const endpoint = { kind: 'single' as const, host: '127.0.0.1', port: server.port, ...shared };
    const options: EngineOptions = { endpoint, prefix: freshPrefix(), sweepMs: 200, warn: () => undefined };
    [base, engine] = [openBase(options), openEngine(options)];
    locks = openLocks(base.store.redis, base.store.prefix);
    victim = await holding('asked-1');
  });
  afterEach(async () => {
    await Promise.all([engine.close(), base.close()]);
  });

  async function started(interaction: string, extra: Partial<Plan> = {}): Promise<string> {
    const plan = buildPlan([changeStep('servers', ['redis-01'])], extra);
    const asked = { command: 'deploy redis', plan, planHash: hashJson(plan), gate: GATE, person: OLGA, interaction };
    const { state } = await engine.startRun({
      ...asked,
      origin: { via: 'slack', channel: 'C1' },
      previewOnly: false,
    });
    return state.runId;
  }

  /** A run that has taken the lock and knows it. */
  async function holding(interaction: string): Promise<string> {
    const runId = await started(interaction);
    const taking = await locks.acquire(runId, ['redis'], { owner: 'Olga', reason: 'deploy redis' });
    if (!taking.taken) throw new Error('not taken');
    await openLog(base.store, runId).append(() => ({ type: 'locks.taken', fences: taking.fences }));
    return runId;
  }

  const context = (store: LogStore): WorkerContext =>
    ({ store, queues: base.queues, locks, warn: () => undefined }) as Partial<WorkerContext> as WorkerContext;

  /** The approval to take the lock from its current holder. */
  async function approved(): Promise<RunState> {
    const state = await engine.run(await started('asked-force-unlock'));
    const { changes } = await previewOne(context(base.store), { ...STEP, run: victim }, BOT_ITSELF);
    const decided = { decision: 'approved' as const, given: [], rejectedBy: undefined, reason: '', isReminded: false };
    return { ...state, approval: { id: 'a', previewHash: '', changes, needed: 1, expiresAt: '', ...decided } };
  }

  /** A Redis that fails on the first append to this log. */
  function failingOnce(runId: string): LogStore {
    const log = createKeys(base.store.prefix).log(runId);
    let failures = 0;
    const redis = new Proxy(base.store.redis, {
      get(target, name) {
        const value: unknown = Reflect.get(target, name, target);
        if (typeof value !== 'function') return value;
        return (...args: unknown[]) => {
          if (name === 'eval' && args[2] === log && (failures += 1) === 1)
            return withRedisErrors(Promise.reject(new Error('away')));
          return Reflect.apply(value as (...given: unknown[]) => unknown, target, args);
        };
      },
    });
    return { ...base.store, redis };
  }

  const lostIn = async (runId: string) =>
    (await engine.events(runId)).filter(({ body }) => body.type === 'locks.released').length;

  it('must be the one for which the unlock was requested', async () => {
    expect(await previewOne(context(base.store), { ...STEP, run: 'other' }, BOT_ITSELF)).toMatchObject({
      changes: [],
      problems: [{ reason: 'Someone else has the lock redis now.', isFinal: true }],
    });
  });

  it('is told once', async () => {
    const state = await approved();
    expect(await unlock(context(base.store), state)).toMatchObject([{ target: 'redis' }]);
    expect(await unlock(context(base.store), state)).toEqual([]);
    expect(await lostIn(victim)).toBe(1);
    expect((await engine.run(victim)).fences).toEqual([]);
  });

  it('is told by the next worker if the first one only got as far as releasing the lock', async () => {
    const state = await approved();
    const broken = context(failingOnce(victim));
    await expect(unlock(broken, state)).rejects.toMatchObject({ code: 'KEYBUZZ_REDIS_UNAVAILABLE' });
    expect([await locks.list(), await lostIn(victim)]).toEqual([[], 0]);
    expect(await unlock(broken, state)).toEqual([]);
    expect(await lostIn(victim)).toBe(1);
  });

  it('is told when the step is repeated because Redis failed halfway through', async () => {
    const thief = await started('asked-force-unlock', { steps: [STEP], locks: [] });
    const broken = context(failingOnce(victim));
    const log = openLog(base.store, thief);
    const pass = () =>
      applyLocally({ context: broken, log, signal: AbortSignal.timeout(10_000) }, forceUnlock, STEP, BOT_ITSELF);
    const outcome = async () => (await engine.run(thief)).steps[0]?.hosts[0]?.status;
    await expect(pass()).rejects.toMatchObject({ code: 'KEYBUZZ_REDIS_UNAVAILABLE' });
    expect(await outcome()).toBe('running');
    await pass();
    expect([await outcome(), await lostIn(victim)]).toEqual(['ok', 1]);
  });

  it('is told even if somebody else has the lock by then, who keeps it', async () => {
    const state = await approved();
    const broken = context(failingOnce(victim));
    await expect(unlock(broken, state)).rejects.toMatchObject({ code: 'KEYBUZZ_REDIS_UNAVAILABLE' });
    const next = await holding('asked-2');
    await expect(unlock(broken, state)).rejects.toMatchObject({ code: 'KEYBUZZ_LOCK_MOVED' });
    expect([await lostIn(victim), await lostIn(next)]).toEqual([1, 0]);
    expect(await locks.list()).toMatchObject([{ run: next }]);
  });

  it('is not told once it has ended', async () => {
    const state = await approved();
    const ending = { type: 'run.ended', ending: 'cancelled', reason: '', fix: '' } as const;
    await openLog(base.store, victim).append(() => ending);
    await unlock(context(base.store), state);
    expect(await lostIn(victim)).toBe(0);
    await engine.lock('redis', { person: ANDRE, reason: 'disk', interaction: 'lock-1' });
  });
});
