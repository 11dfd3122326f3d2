import { Queue, type JobSchedulerJson } from '../../jobs/store/bullmq.ts';
import { repeat } from '../../core/repeat.ts';
import { readLatestResults, readMonitored, writeMonitored, type Monitored } from '../alerts/latest-results.ts';
import type { WorkerContext } from '../../jobs/steps/worker-context.ts';
import { withRedisErrors } from '../../jobs/store/redis.ts';
import type { LogStore } from '../../jobs/store/run-log.ts';
import type { Closer } from '../../jobs/store/types.ts';

const JOB = { name: 'ask', opts: { attempts: 1, removeOnComplete: true, removeOnFail: { count: 50 } } };

/** Whether its next job was scheduled by a clock that was ahead, and no worker with such a clock takes it any more. */
async function isStranded(store: LogStore, { key, every = 0, next = 0 }: JobSchedulerJson): Promise<boolean> {
  // BullMQ goes by this machine's clock.
  if (next - Date.now() <= 2 * every) return false;
  await store.clock.sync();
  const latest = (await readLatestResults(store)).find(({ module }) => module === key);
  return latest === undefined || Math.abs(store.clock.nowMs() - Date.parse(latest.at)) > 2 * every;
}

/** What is scheduled correctly is left alone: restarting workers must not postpone its next job. */
async function schedule(store: LogStore, queue: Queue<Monitored>, monitored: readonly Monitored[]): Promise<void> {
  const kept = new Set<string>();
  // One that another worker removes meanwhile is undefined.
  const all: (JobSchedulerJson | undefined)[] = await withRedisErrors(queue.getJobSchedulers());
  for (const known of all.filter((one) => one !== undefined)) {
    const isWanted = monitored.some(({ module, everyMs }) => module === known.key && everyMs === known.every);
    if (isWanted && !(await isStranded(store, known))) kept.add(known.key);
    else await withRedisErrors(queue.removeJobScheduler(known.key));
  }
  for (const data of monitored.filter(({ module }) => !kept.has(module))) {
    await withRedisErrors(queue.upsertJobScheduler(data.module, { every: data.everyMs }, { ...JOB, data }));
  }
}

/**
 * Writes the schedule to Redis, and restores it at each sweep if Redis has lost it or the clock was set back. All
 * workers share it: the last one to start decides, and each job goes to one of them.
 */
export async function keepSchedule(
  { store, warn }: Pick<WorkerContext, 'store' | 'warn'>,
  monitored: readonly Monitored[],
  sweepMs: number,
): Promise<Closer> {
  await writeMonitored(store, monitored);
  const queue = new Queue<Monitored>('monitor', { connection: store.redis, prefix: `{${store.prefix}}` });
  queue.on('error', () => undefined);
  await schedule(store, queue, monitored);
  if (monitored.length === 0) return () => queue.close();

  async function restore(): Promise<void> {
    const stored = await readMonitored(store);
    if (stored.length === 0) await writeMonitored(store, monitored);
    await schedule(store, queue, stored.length === 0 ? monitored : stored);
  }

  const stop = repeat(sweepMs, restore, (error) => warn("could not check the monitor's schedule", error));
  return async () => {
    await stop();
    await queue.close();
  };
}
