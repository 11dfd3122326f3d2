import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { Redis } from 'ioredis';
import { RefusedError } from '../../../src/core/errors.ts';
import { hetznerStep } from '../../../src/modules/shared/steps.ts';
import { STEP_KINDS } from '../../../src/modules/step-kinds.ts';
import { readLatestResults } from '../../../src/monitoring/alerts/latest-results.ts';
import { openLocks, type Locks } from '../../../src/jobs/locks/locks.ts';
import { monitorOnce } from '../../../src/monitoring/monitor.ts';
import { applyLocally } from '../../../src/jobs/worker/apply-step.ts';
import type { WorkerContext } from '../../../src/jobs/steps/worker-context.ts';
import { tryAppend, openQuietStore } from '../../../src/jobs/store/append.ts';
import { openRedis } from '../../../src/jobs/store/redis.ts';
import { openLog, type LogStore } from '../../../src/jobs/store/run-log.ts';
import { advance } from '../../../src/jobs/worker/advance.ts';
import { chaos } from '../../chaos/hosts/module.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { RunSimulator } from '../../helpers/run-simulator.ts';
import { changeStep, buildPlan, requested } from '../../helpers/runs.ts';
import { previewOne } from '../kinds/one-step.ts';
import { stub } from '../../helpers/stub.ts';

const RUN = 'lusab-babad';
const SILENT = { code: 'KEYBUZZ_REDIS_UNAVAILABLE' };
const { signal } = new AbortController();

const at = (port: number) => {
  const shared = { db: 0, tls: false, username: undefined, password: undefined };
  return openRedis({ kind: 'single', host: '127.0.0.1', port, ...shared });
};

describe('a worker', () => {
  let server: PrivateRedis;
  let redis: Redis;
  /** A connection to a Redis that no longer runs. */
  let away: Redis;

  beforeAll(async () => {
    server = await startRedis();
    redis = at(server.port);
    const gone = await startRedis();
    away = at(gone.port);
    await gone.stop();
  });
  afterAll(async () => {
    redis.disconnect();
    away.disconnect();
    await server.stop();
  });

  const unanswered = () => away.ping().then(() => []);

  function createStore(): LogStore {
    return openQuietStore(redis, freshPrefix());
  }

  /** Writes the events of a simulated run to a log. */
  async function written(run: RunSimulator): Promise<LogStore> {
    const store = createStore();
    await tryAppend(store, RUN, run.events, run.state);
    return store;
  }

  const deploy = () => new RunSimulator(requested(buildPlan([changeStep('servers', ['redis-01'])])));

  it('logs no result of a local action when Redis does not answer, so that it is repeated', async () => {
    const run = deploy();
    run.advanceToWork();
    const log = openLog(await written(run), RUN);
    await log.refresh();
    const job = { context: stub<WorkerContext>({}), log, signal };
    const applying = applyLocally(job, { apply: unanswered }, changeStep('servers', []), 'redis-01');
    await expect(applying).rejects.toMatchObject(SILENT);
    expect((await log.refresh()).steps[0]?.hosts[0]?.status).toBe('running');
  });

  it.each([
    ['failed', 'it refuses on purpose', new RefusedError('No.', { code: 'KEYBUZZ_TEST', fix: '' }), 0],
    ['unknown', 'it throws an unexpected error, and logs that', new TypeError('fetch failed'), 1],
  ])('calls a local action %s when %s', async (status, _when, error, warnings) => {
    const run = deploy();
    run.advanceToWork();
    const log = openLog(await written(run), RUN);
    await log.refresh();
    const warned: unknown[] = [];
    const context = stub<WorkerContext>({ warn: (_, cause) => void warned.push(cause) });
    await applyLocally(
      { context, log, signal },
      { apply: () => Promise.reject(error) },
      changeStep('servers', []),
      'redis-01',
    );
    expect([(await log.refresh()).steps[0]?.hosts[0]?.status, warned.length]).toEqual([status, warnings]);
  });

  it('reports no problem at Hetzner in a preview when Redis does not answer', async () => {
    const work = [{ do: 'records' as const, zone: 'keybuzz.io', records: [] }];
    const step = hetznerStep({ id: 'dns', title: 'DNS', risk: 'safe', work, timeoutSeconds: 1 });
    const context = stub<WorkerContext>({ hetzner: { preview: () => unanswered().then(() => ({})) } });
    const asking = previewOne(context, step, 'keybuzz.io');
    await expect(asking).rejects.toMatchObject(SILENT);
  });

  it('stores no results of a module when Redis does not answer the monitor', async () => {
    const store = createStore();
    const context = stub<WorkerContext>({ store, worker: 'w', modules: [chaos], locks: { list: unanswered } });
    const asking = monitorOnce(context, {} as never, { module: chaos.name, everyMs: 1 }, signal);
    await expect(asking).rejects.toMatchObject(SILENT);
    expect(await readLatestResults(store)).toEqual([]);
  });

  it('ends a run that only reads after a defect: there is nothing to resume, and people wait for its answer', async () => {
    const store = await written(new RunSimulator(requested(buildPlan([], { title: 'status redis', verb: 'status' }))));
    const context = stub<WorkerContext>({ store, modules: [], stepKinds: STEP_KINDS, warn: () => undefined });
    await advance(context, RUN, signal);
    const reason = "The worker doesn't know the module redis.";
    expect(await openLog(store, RUN).refresh()).toMatchObject({
      status: 'ended',
      ending: { ending: 'failed', reason },
    });
  });

  it('ends a plan-only run after a defect, too', async () => {
    const plan = buildPlan([changeStep('servers', ['redis-01'])]);
    const store = await written(new RunSimulator({ ...requested(plan), previewOnly: true }));
    const trace = () => {
      throw new Error('a bug');
    };
    await advance(stub<WorkerContext>({ store, trace, warn: () => undefined }), RUN, signal);
    expect((await openLog(store, RUN).refresh()).ending).toMatchObject({
      ending: 'failed',
      reason: expect.stringContaining('a bug'),
    });
  });

  it('releases its locks when another worker has meanwhile taken them for the same run', async () => {
    const run = deploy();
    run.nowMs = Date.now();
    run.preview();
    run.settle();
    run.approve();
    expect(run.settle()).toEqual({ do: 'acquire-locks' });
    const store = await written(run);
    const locks = openLocks(store.redis, store.prefix);
    const stop = new AbortController();
    const late: Locks = {
      ...locks,
      async acquire(...asked) {
        const theirs = openLog(store, RUN);
        await theirs.append(() => ({ type: 'locks.taken', fences: [{ lock: 'haproxy', number: 99 }] }));
        const taking = await locks.acquire(...asked);
        stop.abort(new Error('seen'));
        return taking;
      },
    };
    const changeFreeze = () => Promise.resolve(undefined);
    const context = stub<WorkerContext>({
      store,
      locks: late,
      modules: [],
      changeFreeze,
      warn: () => undefined,
    });
    await expect(advance(context, RUN, stop.signal)).rejects.toThrow('seen');
    expect(await locks.list()).toEqual([]);
  });
});
