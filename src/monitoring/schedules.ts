import type { JobSchedulerJson, Queue } from '../jobs/store/bullmq.ts';
import { withRedisErrors } from '../jobs/store/redis.ts';
import type { LogStore } from '../jobs/store/run-log.ts';

/** A job scheduler of BullMQ: its key, when it repeats, and the template of its jobs. */
export type Schedule = Parameters<Queue['upsertJobScheduler']>;

/** Returns the milliseconds until a scheduler's `next` job. BullMQ goes by each machine's clock, not by Redis's. */
export const msUntil = (next: number): number => next - Date.now();

/**
 * Removes the job schedulers of a queue that are not `isCurrent`, and adds the `wanted` schedulers that the queue then
 * lacks. A current scheduler is left alone, so that a restart doesn't postpone its next job.
 *
 * Call it regularly. BullMQ adds a scheduler's next job only when it starts the previous job, so a scheduler ends for good
 * when Redis loses its data, and stalls when the clock is set back. Throws ExternalError when Redis does not answer.
 */
export async function syncSchedules(
  { redis, prefix }: LogStore,
  name: 'monitor' | 'digest',
  wanted: readonly Schedule[],
  isCurrent: (stored: JobSchedulerJson) => boolean | Promise<boolean>,
): Promise<void> {
  // BullMQ would wait for its first connection forever, and hold up the shutdown.
  await redis.ping();
  const { Queue } = await import('../jobs/store/bullmq.ts');
  const queue = new Queue(name, { connection: redis, prefix: `{${prefix}}`, skipMetasUpdate: true });
  queue.on('error', () => undefined);
  try {
    const kept: string[] = [];
    // A scheduler that another process removes meanwhile is listed as undefined.
    const all: (JobSchedulerJson | undefined)[] = await withRedisErrors(queue.getJobSchedulers());
    for (const stored of all.filter((one) => one !== undefined)) {
      // An upsert replaces a cron schedule in one step. After a removal, another process could restore its own, older
      // schedule first. An interval must be removed, because an upsert would keep the time of its next job.
      const isReplaced = wanted.some(([key, { pattern }]) => key === stored.key && pattern !== undefined);
      if (await isCurrent(stored)) kept.push(stored.key);
      else if (!isReplaced) await withRedisErrors(queue.removeJobScheduler(stored.key));
    }
    for (const schedule of wanted.filter(([key]) => !kept.includes(key))) {
      await withRedisErrors(queue.upsertJobScheduler(...schedule));
    }
  } finally {
    await queue.close();
  }
}
