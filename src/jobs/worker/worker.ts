import { setMaxListeners } from 'node:events';
import type { RedisEndpoint } from '../../config/index.ts';
import { repeat } from '../../core/repeat.ts';
import { enterEnds } from '../audit/audit-log.ts';
import { acquireLease, tryClaim } from '../locks/lease.ts';
import { lockNames } from '../locks/names.ts';
import { startPruning } from '../retention/pruning.ts';
import type { WorkerContext } from '../steps/worker-context.ts';
import { openConsumer } from '../store/queues.ts';
import { hasEnded, readLastSeq } from '../store/run-log.ts';
import type { Closer } from '../store/types.ts';
import { advance } from './advance.ts';

/** Advances the run while this worker holds its lease. Does nothing if another worker holds the lease. */
async function advanceUnderLease(context: WorkerContext, runId: string, stop: AbortSignal): Promise<void> {
  const { store, worker, leaseMs } = context;
  const lease = await acquireLease(store.redis, store.keys.lease(runId), worker, leaseMs);
  if (lease === undefined) return;
  const signal = AbortSignal.any([stop, lease.signal]);
  // Every host in progress adds a listener, and Node warns of a leak above ten.
  setMaxListeners(0, signal);
  const seen = await advance(context, runId, signal).finally(() => lease.release());
  // An event may have arrived just before the lease was released. Its job found the lease taken and did nothing, so this worker
  // advances the run again.
  if ((await readLastSeq(store, runId)) !== seen) await advanceUnderLease(context, runId, stop);
}

/** Only one worker sweeps at a time. The first worker keeps the others out for this share of the interval. */
const SWEEP_SHARE = 0.8;

/**
 * Enqueues every open run that is due and has no lease. That continues the runs of dead workers, and runs whose job was
 * lost. A run that waits for people is not due until its approval needs a reminder or expires.
 */
async function sweepRuns({ store, queues }: WorkerContext): Promise<void> {
  const { keys } = store;
  await store.clock.sync();
  const due = await store.redis.zrangebyscore(keys.open, '-inf', store.clock.nowMs());
  if (due.length === 0) return;
  const leases = await store.redis.mget(due.map((runId) => keys.lease(runId)));
  await Promise.all(due.filter((_, index) => leases[index] === null).map((runId) => queues.enqueue(runId)));
}

/**
 * Releases the locks of ended runs, and their places in the locks' queues. A worker may die after it has taken a lock
 * and before it has logged that, and then the run ends without releasing the lock.
 */
async function sweepLocks(context: WorkerContext): Promise<void> {
  const { store, locks, queues, modules } = context;
  const heads = lockNames(modules).map(async (lock) => ({ lock, run: (await locks.queue(lock))[0] ?? '', fence: 0 }));
  for (const { lock, run, fence } of [...(await Promise.all(heads)), ...(await locks.list())]) {
    if (run === '' || !(await hasEnded(store, run))) continue;
    for (const waiting of await locks.release(run, [lock], [{ lock, number: fence }])) await queues.enqueue(waiting);
  }
}

async function sweep(context: WorkerContext, sweepMs: number): Promise<void> {
  const { store, worker } = context;
  const shareMs = Math.max(1, Math.floor(sweepMs * SWEEP_SHARE));
  if (!(await tryClaim(store.redis, store.keys.sweep, worker, shareMs))) return;
  await sweepRuns(context);
  await sweepLocks(context);
  await enterEnds(context.store);
}

export interface WorkerOptions {
  endpoint: RedisEndpoint;
  /** How many runs this process advances at the same time. */
  concurrency: number;
  sweepMs: number;
}

/**
 * Starts advancing runs, and returns a function that stops this. Stopping doesn't end work on hosts. Another worker, or
 * this worker after a restart, continues each run.
 */
export async function startAdvancing(
  context: WorkerContext,
  { endpoint, concurrency, sweepMs }: WorkerOptions,
): Promise<Closer> {
  const stop = new AbortController();
  const warnUnlessStopped = (what: string) => (error: unknown) => {
    if (!stop.signal.aborted) context.warn(what, error);
  };
  const stopConsuming = await openConsumer<{ runId: string }>(endpoint, context.store.prefix, {
    name: 'advance',
    concurrency,
    async handle({ runId }) {
      await context.queues.markDequeued(runId);
      await advanceUnderLease(context, runId, stop.signal);
    },
    failed: warnUnlessStopped('could not continue a run'),
  });
  const stopSweeping = repeat(
    sweepMs,
    () => sweep(context, sweepMs),
    warnUnlessStopped('could not look for waiting runs'),
  );
  const stopPruning = startPruning(context, sweepMs);
  return async () => {
    stop.abort();
    await Promise.all([stopConsuming(), stopSweeping(), stopPruning()]);
  };
}
