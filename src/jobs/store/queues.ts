import { setTimeout as delay } from 'node:timers/promises';
import type { Queue, QueueOptions, WorkerOptions } from 'bullmq';
import type { RedisEndpoint } from '../../config/index.ts';
import { sha256 } from '../../core/hash.ts';
import { createKeys } from './keys.ts';
import { withRedisErrors, openBlockingRedis, openRedis, requireReplicas } from './redis.ts';
import type { Closer, Interaction } from './types.ts';

/**
 * `advance`: runs for workers; `report` and `alert`: what bots have to report; `interaction`: what people did in Slack;
 * `monitor`: modules to check; `digest`: the daily digest.
 */
type QueueName = 'advance' | 'report' | 'alert' | 'interaction' | 'monitor' | 'digest';

/** A day: longer than Slack could ever deliver the same interaction again. */
const INTERACTION_MEMORY_SECONDS = 24 * 3600;

/** How long a dead consumer keeps its job. Shorter than BullMQ's 30 s, since all our handlers are idempotent. */
const JOB_LOCK_MS = 10_000;
const STALLED_CHECK_MS = 5_000;
/** The same for the monitor, but shorter: BullMQ schedules its next job only when this one starts. */
const MONITOR_LOCK_MS = 4_000;
const MONITOR_STALLED_CHECK_MS = 2_000;

/**
 * How long BullMQ may take to close once all handlers have finished. It waits for its blocking connection, which takes
 * forever if Redis is unreachable at that moment. Jobs that it still holds are handed out again, like those of a dead
 * process.
 */
const CLOSE_MS = 5_000;

/** Records when a run is enqueued, unless ARGV[3] is no longer the recorded time. Returns 1 when recorded. */
const NOTE = `
if ARGV[3] and (redis.call('HGET', KEYS[1], ARGV[1]) or '') ~= ARGV[3] then return 0 end
redis.call('HSET', KEYS[1], ARGV[1], ARGV[2])
return 1`;

export interface Queues {
  /**
   * Enqueues the run for a worker; with `lastEnqueued` from `notQueued` only if nobody has done so since. Every job
   * gets its own id: BullMQ ignores an add whose id is active or failed.
   */
  enqueue(runId: string, lastEnqueued?: string): Promise<void>;
  /** True when a process consumes `advance`. */
  hasWorker(): Promise<boolean>;
  /**
   * Those of these runs that are not in the queue, each with the time it was last enqueued. The queue is first in,
   * first out: a run that was enqueued before the oldest job has left it. Forgets all other runs, so pass every run
   * that may be enqueued.
   */
  notQueued(runIds: readonly string[]): Promise<Map<string, string>>;
  /** Enqueues a report of the run. Several become one, and one that comes during a report follows it. */
  report(runId: string): Promise<void>;
  /** The same for an alert. */
  reportAlert(id: string): Promise<void>;
  /** Drops reports that have waited this long, as they do without a bot. The next bot finds them in the outboxes. */
  dropReports(ageMs: number): Promise<void>;
  /** Loads BullMQ: otherwise the first interaction waits for it, longer than an ack to Slack may take. */
  prepareInteractions(): Promise<void>;
  /** Durable once it resolves; the same key is stored once. */
  persistInteraction(interaction: Interaction): Promise<void>;
  close(): Promise<void>;
}

async function dropWaiting(queues: readonly Promise<Queue>[], ageMs: number): Promise<void> {
  for (const queue of await Promise.all(queues)) {
    // Each `clean` adds to the queue's event stream, which only a new job trims.
    if ((await withRedisErrors(queue.getWaitingCount())) > 0) await withRedisErrors(queue.clean(ageMs, 0, 'wait'));
  }
}

/** The producing side. Jobs have 1 attempt by default: the sweeps decide what is retried, and when, not the queue. */
export function openQueues(endpoint: RedisEndpoint, prefix: string): Queues {
  const connection = openRedis(endpoint);
  const { enqueued } = createKeys(prefix);
  const opened = new Map<QueueName, Promise<Queue>>();
  async function open(name: QueueName): Promise<Queue> {
    const { Queue } = await import('./bullmq.ts');
    const removeOnComplete = name === 'interaction' ? { age: INTERACTION_MEMORY_SECONDS } : true;
    const queue = new Queue(name, {
      connection,
      prefix: `{${prefix}}`,
      defaultJobOptions: { attempts: 1, removeOnComplete, removeOnFail: { count: 500 } },
    } satisfies QueueOptions);
    queue.on('error', () => undefined);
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
    async enqueue(runId, lastEnqueued) {
      const advance = await getQueue('advance');
      // Recorded first, so that a sweep in between does not enqueue the run a second time.
      const timestamp = Date.now();
      const expected = lastEnqueued === undefined ? [] : [lastEnqueued];
      if ((await withRedisErrors(connection.eval(NOTE, 1, enqueued, runId, timestamp, ...expected))) === 0) return;
      await withRedisErrors(advance.add('advance', { runId }, { timestamp }));
    },
    hasWorker: async () => (await withRedisErrors((await getQueue('advance')).getWorkersCount())) > 0,
    async notQueued(runIds) {
      const advance = await getQueue('advance');
      const newest = await withRedisErrors(connection.hgetall(enqueued));
      const [oldest] = await withRedisErrors(advance.getJobs(['waiting'], 0, 0, true));
      const known = new Set(runIds);
      const others = Object.keys(newest).filter((runId) => !known.has(runId));
      if (others.length > 0) await withRedisErrors(connection.hdel(enqueued, ...others));
      const times = runIds.map((runId): [string, string] => [runId, newest[runId] ?? '']);
      return new Map(times.filter(([, time]) => oldest === undefined || Number(time) < oldest.timestamp));
    },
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
      if (endpoint.kind === 'sentinel') await requireReplicas(connection);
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
 * Consumes a queue in this process. Jobs of a dead process are handed out again, except for `advance`, where the sweep
 * enqueues the run anew, and `monitor`, where the next check comes soon anyway.
 */
export async function openConsumer<T>(endpoint: RedisEndpoint, prefix: string, consumer: Consumer<T>): Promise<Closer> {
  const { Worker } = await import('./bullmq.ts');
  const connection = openBlockingRedis(endpoint);
  const isMonitor = consumer.name === 'monitor';
  const isRedelivered = consumer.name !== 'advance' && !isMonitor;
  const options: WorkerOptions = {
    connection,
    prefix: `{${prefix}}`,
    concurrency: consumer.concurrency,
    lockDuration: isMonitor ? MONITOR_LOCK_MS : JOB_LOCK_MS,
    stalledInterval: isMonitor ? MONITOR_STALLED_CHECK_MS : STALLED_CHECK_MS,
    maxStalledCount: isRedelivered ? 1_000 : 0,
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

/** The same, without waiting until it is open. */
export function consume<T>(endpoint: RedisEndpoint, prefix: string, consumer: Consumer<T>): Closer {
  const opened = openConsumer(endpoint, prefix, consumer);
  return async () => (await opened)();
}
