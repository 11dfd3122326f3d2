import { setTimeout as delay } from 'node:timers/promises';
import type { Queue, WorkerOptions } from 'bullmq';
import type { RedisEndpoint } from '../../config/index.ts';
import { sha256 } from '../../core/hash.ts';
import { withRedisErrors, openBlockingRedis, requireReplicas, openPlainRedis, explainingErrors } from './redis.ts';
import type { Closer, Interaction } from './types.ts';

/**
 * Workers consume `advance` (runs to continue) and `monitor` (modules to check). Bots consume `interaction` (what people
 * did in Slack), `report` and `alert` (runs and alerts to post), and `digest` (the daily digest).
 */
type QueueName = 'advance' | 'report' | 'alert' | 'interaction' | 'monitor' | 'digest';

/** A finished interaction is kept for a day, so that BullMQ ignores it if Slack delivers it again. */
const INTERACTION_MEMORY_SECONDS = 24 * 3600;

/**
 * How long a dead consumer keeps its job. This is shorter than BullMQ's default of 30 s, which is safe because all our
 * handlers are idempotent.
 */
const JOB_LOCK_MS = 10_000;
const STALLED_CHECK_MS = 5_000;
/**
 * The monitor's queue has a shorter job lock, and looks for stalled jobs more often. BullMQ only schedules the monitor's next job
 * when the current job starts.
 */
const MONITOR_LOCK_MS = 4_000;
const MONITOR_STALLED_CHECK_MS = 2_000;

/**
 * How long BullMQ may take to close once all handlers have finished. It waits for its blocking connection, which takes
 * forever if Redis is unreachable at that moment. Jobs that it still holds are handed out again, like those of a dead
 * process.
 */
const CLOSE_MS = 5_000;

/** Adds jobs to the queues. Every method throws ExternalError when Redis doesn't respond. */
export interface Queues {
  /** Wakes a worker for the run, unless a job for that run is already waiting. */
  enqueue(runId: string): Promise<void>;
  /**
   * Lets `enqueue` add a job for the run again. A worker calls this as soon as it has the run's job. Otherwise a dead
   * worker's job would keep the run from the other workers until BullMQ finds that the job has stalled.
   */
  markDequeued(runId: string): Promise<void>;
  /** True when a process consumes `advance`. */
  hasWorker(): Promise<boolean>;
  /** Asks a bot to report the run. Waiting requests are merged, and a request during a report causes one more report. */
  report(runId: string): Promise<void>;
  /** Asks a bot to report the alert. Requests are merged as they are for runs. */
  reportAlert(id: string): Promise<void>;
  /** Drops reports that have waited for `ageMs`, which happens without a bot. The next bot finds them in the outboxes. */
  dropReports(ageMs: number): Promise<void>;
  /** Loads BullMQ. Otherwise the first interaction would wait for that, longer than an ack to Slack may take. */
  prepareInteractions(): Promise<void>;
  /** Stores the interaction durably, unless one with the same key is already stored. */
  persistInteraction(interaction: Interaction): Promise<void>;
  close(): Promise<void>;
}

async function dropWaiting(queues: readonly Promise<Queue>[], ageMs: number): Promise<void> {
  for (const queue of await Promise.all(queues)) {
    // Each `clean` adds to the queue's event stream, which only a new job trims.
    if ((await withRedisErrors(queue.getWaitingCount())) > 0) await withRedisErrors(queue.clean(ageMs, 0, 'wait'));
  }
}

/** Connects to the queues. A job has one attempt by default, because the sweeps add the job again if it is still needed. */
export function openQueues(endpoint: RedisEndpoint, prefix: string): Queues {
  const connection = openPlainRedis(endpoint);
  const opened = new Map<QueueName, Promise<Queue>>();
  async function open(name: QueueName): Promise<Queue> {
    const { Queue } = await import('./bullmq.ts');
    const queue = new Queue(name, { connection, prefix: `{${prefix}}`, defaultJobOptions: { attempts: 1 } });
    queue.on('error', () => undefined);
    // BullMQ never recovers a queue whose first commands have failed, so the next caller gets a new queue. Whoever uses this
    // queue gets its error.
    queue.waitUntilReady().catch(() => opened.delete(name));
    return queue;
  }
  function getQueue(name: QueueName): Promise<Queue> {
    const queue = opened.get(name) ?? open(name);
    opened.set(name, queue);
    return queue;
  }
  async function enqueueReport(name: 'report' | 'alert', id: string): Promise<void> {
    const queue = await getQueue(name);
    await withRedisErrors(queue.add(name, { id }, { deduplication: { id, keepLastIfActive: true } }));
  }
  return {
    async enqueue(runId) {
      await withRedisErrors((await getQueue('advance')).add('advance', { runId }, { deduplication: { id: runId } }));
    },
    async markDequeued(runId) {
      await withRedisErrors((await getQueue('advance')).removeDeduplicationKey(runId));
    },
    hasWorker: async () => (await withRedisErrors((await getQueue('advance')).getWorkersCount())) > 0,
    report: (runId) => enqueueReport('report', runId),
    reportAlert: (id) => enqueueReport('alert', id),
    dropReports: (ageMs) => dropWaiting([getQueue('report'), getQueue('alert')], ageMs),
    async prepareInteractions() {
      await getQueue('interaction');
    },
    async persistInteraction(interaction) {
      const interactions = await getQueue('interaction');
      const jobId = sha256(interaction.key);
      await withRedisErrors(
        interactions.add('interaction', interaction, {
          jobId,
          attempts: 5,
          backoff: { type: 'exponential', delay: 500 },
          removeOnFail: { age: INTERACTION_MEMORY_SECONDS },
        }),
      );
      if (endpoint.kind === 'sentinel') await requireReplicas(explainingErrors(connection));
    },
    async close() {
      await Promise.all([...opened.values()].map(async (queue) => (await queue).close()));
      connection.disconnect();
    },
  };
}

interface Consumer<T> {
  name: QueueName;
  concurrency: number;
  handle: (data: T) => Promise<void>;
  failed: (error: Error) => void;
}

/**
 * Consumes a queue in this process. BullMQ hands the jobs of a dead process out again, so `handle` must be idempotent.
 * Returns a function that stops consuming, and waits for the jobs in progress.
 */
export async function openConsumer<T>(endpoint: RedisEndpoint, prefix: string, consumer: Consumer<T>): Promise<Closer> {
  const { Worker } = await import('./bullmq.ts');
  const connection = openBlockingRedis(endpoint);
  const isMonitor = consumer.name === 'monitor';
  const options: WorkerOptions = {
    connection,
    prefix: `{${prefix}}`,
    concurrency: consumer.concurrency,
    lockDuration: isMonitor ? MONITOR_LOCK_MS : JOB_LOCK_MS,
    stalledInterval: isMonitor ? MONITOR_STALLED_CHECK_MS : STALLED_CHECK_MS,
    maxStalledCount: 1_000,
    removeOnComplete: consumer.name === 'interaction' ? { age: INTERACTION_MEMORY_SECONDS } : { count: 0 },
    removeOnFail: { count: 500 },
  };
  const handling = new Set<Promise<void>>();
  const handle = async (data: T): Promise<void> => {
    const task = consumer.handle(data);
    handling.add(task);
    await task.finally(() => handling.delete(task));
  };
  const worker = new Worker<T>(consumer.name, (job) => handle(job.data), options);
  worker.on('failed', (_job, error) => consumer.failed(error));
  worker.on('error', () => undefined);
  // Nobody looks for the jobs of a dead process until this key expires, which takes a day if the clock was set back by one.
  connection.pexpire(worker.toKey('stalled-check'), STALLED_CHECK_MS, 'LT').catch(() => undefined);
  async function close(): Promise<void> {
    const closed = worker.close();
    await Promise.allSettled(handling);
    await Promise.race([closed, delay(CLOSE_MS, undefined, { ref: false })]);
    connection.disconnect();
  }
  let closing: Promise<void> | undefined;
  return () => (closing ??= close());
}

/** Starts consuming a queue in the background, without waiting for BullMQ to load. Returns a function that stops consuming. */
export function consume<T>(endpoint: RedisEndpoint, prefix: string, consumer: Consumer<T>): Closer {
  const opened = openConsumer(endpoint, prefix, consumer);
  return async () => (await opened)();
}
