import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { openBase, type Base } from '../../src/jobs/engine.ts';
import { openLocks } from '../../src/jobs/locks/locks.ts';
import type { EventBody } from '../../src/jobs/run/events.ts';
import { reduce } from '../../src/jobs/run/reduce.ts';
import { tryAppend } from '../../src/jobs/store/append.ts';
import { MODULES } from '../../src/modules/index.ts';
import { startRedis, type PrivateRedis } from '../helpers/redis.ts';
import { buildLog, buildPlan, changeStep, OLGA, requested } from '../helpers/runs.ts';
import { openWorkerBench, type WorkerBench } from '../helpers/worker-bench.ts';

const RUN = 'lusab-babad';

describe('an open run that version 1.0.0 has planned', () => {
  let server: PrivateRedis;
  let bench: WorkerBench;
  let base: Base;

  beforeAll(async () => {
    server = await startRedis();
  });
  afterAll(() => server.stop());
  beforeEach(async () => {
    bench = await openWorkerBench(server, ['redis-01'], MODULES);
    base = openBase({ endpoint: parseRedisUrl(server.url), prefix: bench.prefix, sweepMs: 200, warn: () => undefined });
  });
  afterEach(async () => {
    await base.close();
    await bench.close();
  });

  /** Stores a deploy without a format number, followed by these events, and starts a worker. */
  async function leaveBehind(...later: EventBody[]): Promise<void> {
    const request = requested(buildPlan([changeStep('install', ['redis-01'])]), { approvals: 0 });
    const events = buildLog([{ ...request, format: undefined }, ...later], Date.now());
    const state = reduce(RUN, events);
    if (state === undefined) throw new Error('The log is empty.');
    await tryAppend(base.store, RUN, events, state);
    await bench.startWorker();
  }

  const listTypes = async () => (await bench.engine.events(RUN)).map(({ body }) => body.type);

  it('is refused if it has changed nothing', async () => {
    await leaveBehind();
    const { ending } = await bench.reached(RUN, 0, 'ended');
    expect(ending).toMatchObject({ ending: 'refused', reason: expect.stringContaining('Another version') });
    expect(await listTypes()).toEqual(['run.requested', 'run.ended']);
  });

  it('is paused if it is half done, also after a resume, and keeps its lock until it is abandoned', async () => {
    const locks = openLocks(base.store.redis, bench.prefix);
    const acquired = await locks.acquire(RUN, ['redis'], { owner: 'Olga', reason: 'deploy redis' });
    await leaveBehind(
      { type: 'locks.taken', fences: acquired.taken ? acquired.fences : [] },
      { type: 'step.started', step: 'install', attempt: 1 },
      { type: 'host.started', step: 'install', host: 'redis-01', attempt: 1, work: 1 },
    );
    expect((await bench.reached(RUN, 0, 'paused')).pause?.fix).toContain(`abandon ${RUN}`);
    await bench.reached(RUN, (await bench.resume(RUN)).seq, 'paused');
    expect((await listTypes()).slice(4)).toEqual(['run.paused', 'resume.requested', 'run.paused']);
    expect(await locks.list()).toHaveLength(1);

    await bench.engine.abandon({ runId: RUN, person: OLGA, via: 'slack', interaction: 'abandon' });
    expect((await bench.reached(RUN, 0, 'ended')).ending?.ending).toBe('abandoned');
    expect(await locks.list()).toEqual([]);
  });
});
