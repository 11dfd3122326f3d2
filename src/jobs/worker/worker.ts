import { setMaxListeners } from 'node:events';
import type { RedisEndpoint } from '../../config/index.ts';
import { enterEnds } from '../audit/audit-log.ts';
import { acquireLease, tryClaim } from '../locks/lease.ts';
import { lockNames } from '../locks/names.ts';
import { startPruning } from '../retention/pruning.ts';
import type { WorkerContext } from '../steps/worker-context.ts';
import { createKeys } from '../store/keys.ts';
import { openConsumer } from '../store/queues.ts';
import { withRedisErrors } from '../store/redis.ts';
import { readEnd } from '../store/run-log.ts';
import type { Closer } from '../store/types.ts';
import { advance } from './advance.ts';

/** Advances the run under its lease; again if something was appended between the last read and the release. */
async function advanceUnderLease(context: WorkerContext, runId: string, stop: AbortSignal): Promise<void> {
  const { store, worker, leaseMs } = context;
  for (;;) {
    const lease = await acquireLease(store.redis, createKeys(store.prefix).lease(runId), worker, leaseMs);
    if (lease === undefined) return;
    let seen: number;
    try {
      const signal = AbortSignal.any([stop, lease.signal]);
      // Every host in progress adds a listener, and Node warns of a leak above ten.
      setMaxListeners(0, signal);
      seen = await advance(context, runId, signal);
    } finally {
      await lease.release();
    }
    const end = await readEnd(store, runId);
    if (end.seq === seen || end.isEnded) return;
  }
}

/** Only one worker sweeps at a time: the first one keeps the others out for this share of the interval. */
const SWEEP_SHARE = 0.8;

/**
 * Enqueues every unfinished run that no worker is advancing, except those that wait for people. Runs that are still in
 * the queue are skipped: otherwise each sweep would add all of them again.
 */
async function sweepRuns({ store, queues }: WorkerContext): Promise<void> {
  const keys = createKeys(store.prefix);
  await store.clock.sync();
  const due = await withRedisErrors(store.redis.zrangebyscore(keys.open, '-inf', store.clock.nowMs()));
  if (due.length === 0) return;
  const idle = [...(await queues.notQueued(due))];
  if (idle.length === 0) return;
  const leases = await withRedisErrors(store.redis.mget(idle.map(([runId]) => keys.lease(runId))));
  for (const [index, [runId, lastEnqueued]] of idle.entries())
    if (leases[index] === null) await queues.enqueue(runId, lastEnqueued);
}

/** Releases the locks of ended runs, and their places in queues: a worker may die between taking one and logging it. */
async function sweepLocks(context: WorkerContext): Promise<void> {
  const { store, locks, queues, modules } = context;
  const heads = lockNames(modules).map(async (lock) => ({ lock, run: (await locks.queue(lock))[0] ?? '', fence: 0 }));
  for (const { lock, run, fence } of [...(await Promise.all(heads)), ...(await locks.list())]) {
    if (run === '' || !(await readEnd(store, run)).isEnded) continue;
    for (const waiting of await locks.release(run, [lock], [{ lock, number: fence }])) await queues.enqueue(waiting);
  }
}

async function sweep(context: WorkerContext, sweepMs: number): Promise<void> {
  const { store, worker } = context;
  const shareMs = Math.max(1, Math.floor(sweepMs * SWEEP_SHARE));
  if (!(await tryClaim(store.redis, createKeys(store.prefix).sweep, worker, shareMs))) return;
  await sweepRuns(context);
  await sweepLocks(context);
  await enterEnds(context.store);
}

export interface WorkerOptions {
  endpoint: RedisEndpoint;
  /** Runs advanced at the same time by this process. */
  concurrency: number;
  sweepMs: number;
}

/**
 * Starts advancing runs. The closer doesn't stop work on hosts: another worker, or this one after a restart, continues
 * the run.
 */
export async function startAdvancing(
  context: WorkerContext,
  { endpoint, concurrency, sweepMs }: WorkerOptions,
): Promise<Closer> {
  const stop = new AbortController();
  const active = new Set<Promise<void>>();

  async function handle({ runId }: { runId: string }): Promise<void> {
    const advancing = advanceUnderLease(context, runId, stop.signal);
    active.add(advancing);
    try {
      await advancing;
    } catch (error) {
      if (!stop.signal.aborted) throw error;
    } finally {
      active.delete(advancing);
    }
  }

  const close = await openConsumer(endpoint, context.store.prefix, {
    name: 'advance',
    concurrency,
    handle,
    failed: (error) => context.warn('could not continue a run', error),
  });
  const timer = setInterval(() => {
    sweep(context, sweepMs).catch((error: unknown) => {
      if (!stop.signal.aborted) context.warn('could not look for waiting runs', error);
    });
  }, sweepMs);
  const stopPruning = startPruning(context, sweepMs);
  return async () => {
    clearInterval(timer);
    stop.abort();
    await Promise.all([close(), stopPruning()]);
    await Promise.allSettled(active);
  };
}
