import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { parseRedisUrl } from '../../../src/config/redis-url.ts';
import { verify } from '../../../src/jobs/audit/verify.ts';
import { openBase, type Base } from '../../../src/jobs/engine.ts';
import { openLocks } from '../../../src/jobs/locks/locks.ts';
import type { EventBody } from '../../../src/jobs/run/events.ts';
import { reduce } from '../../../src/jobs/run/reduce.ts';
import { tryAppend } from '../../../src/jobs/store/append.ts';
import { createKeys } from '../../../src/jobs/store/keys.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { ANDRE, buildLog, buildPlan, changeStep, requested } from '../../helpers/runs.ts';
import { openWorkerBench, type WorkerBench } from '../../helpers/worker-bench.ts';

const BREAK_GLASS = {
  ...requested(buildPlan([changeStep('install', ['redis-01'])]), { approvals: 0 }),
  breakGlass: { reason: 'it hangs' },
};
const ENDED: EventBody = { type: 'run.ended', ending: 'ok', reason: '', fix: '' };
const PAUSED: EventBody = { type: 'run.paused', reason: 'The disk is full.', fix: '' };
const REVIEWED: EventBody = { type: 'review.given', person: ANDRE, note: '', interaction: 'review' };

describe('a reviewed break-glass run, whose newest event is not its end', () => {
  let server: PrivateRedis;
  let bench: WorkerBench;
  let base: Base;

  beforeAll(async () => {
    server = await startRedis();
  });
  afterAll(() => server.stop());
  beforeEach(async () => {
    bench = await openWorkerBench(server, [], MODULES);
    base = openBase({ endpoint: parseRedisUrl(server.url), prefix: bench.prefix, sweepMs: 200, warn: () => undefined });
    await write('lusab-babad', ENDED, REVIEWED);
  });
  afterEach(async () => {
    await base.close();
    await bench.close();
  });

  async function write(runId: string, ...later: EventBody[]): Promise<void> {
    const events = buildLog([BREAK_GLASS, ...later], Date.now());
    const state = reduce(runId, events);
    if (state === undefined) throw new Error('The log is empty.');
    await tryAppend(base.store, runId, events, state);
  }

  it('loses a leaked lock in the sweep, while a paused run and a run without a log keep theirs', async () => {
    await write('gutih-tugad', PAUSED);
    const locks = openLocks(base.store.redis, bench.prefix);
    const holders = { 'gutih-tugad': 'minio', 'mudof-sakat': 'postgresql', 'lusab-babad': 'redis' };
    for (const [runId, lock] of Object.entries(holders)) await locks.acquire(runId, [lock], { owner: '', reason: '' });
    await bench.startWorker();
    const listHeld = async () => (await locks.list()).map(({ lock }) => lock).sort();
    await bench.until(async () => !(await listHeld()).includes('redis'));
    expect(await listHeld()).toEqual(['minio', 'postgresql']);
  }, 30_000);

  it('makes `audit verify` fail if the audit log lacks its end', async () => {
    await base.store.redis.del(createKeys(bench.prefix).ends);
    expect((await verify(base.store)).faults).toMatchObject([{ kind: 'cut' }]);
  });
});
