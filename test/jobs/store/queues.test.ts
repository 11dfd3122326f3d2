import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { Queue, Worker } from 'bullmq';
import type { Redis } from 'ioredis';
import { parseRedisUrl } from '../../../src/config/redis-url.ts';
import { openQueues, type Queues } from '../../../src/jobs/store/queues.ts';
import { openBlockingRedis } from '../../../src/jobs/store/redis.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../../helpers/redis.ts';

let server: PrivateRedis;
let redis: Redis;
let queues: Queues;
let queue: Queue<{ runId: string }>;
/** Takes jobs only when a test tells it to. */
let worker: Worker;

beforeAll(async () => {
  server = await startRedis();
  redis = openBlockingRedis(parseRedisUrl(server.url));
});
afterAll(async () => {
  redis.disconnect();
  await server.stop();
});
beforeEach(() => {
  const prefix = freshPrefix();
  const options = { connection: redis, prefix: `{${prefix}}` };
  queues = openQueues(parseRedisUrl(server.url), prefix);
  queue = new Queue('advance', options);
  worker = new Worker('advance', null, options);
});
afterEach(() => Promise.all([worker.close(), queue.close(), queues.close()]));

const listWaiting = async () => (await queue.getJobs(['waiting'], 0, -1, true)).map(({ data }) => data.runId);

const takeJob = () => worker.getNextJob('token');

describe('the queue of runs', () => {
  it('has one waiting job for a run, however often the run is enqueued', async () => {
    await Promise.all(['first', 'second', 'first', 'first'].map((runId) => queues.enqueue(runId)));
    expect(await listWaiting()).toEqual(['first', 'second']);
  });

  it('takes a new job for a run whose worker has died', async () => {
    await queues.enqueue('first');
    await takeJob();
    await queues.markDequeued('first');
    await queues.enqueue('first');
    expect(await listWaiting()).toEqual(['first']);
  });

  it('takes a new job for a run whose job was lost', async () => {
    await queues.enqueue('first');
    await queue.drain();
    await queues.enqueue('first');
    expect(await listWaiting()).toEqual(['first']);
  });
});

// docs/decisions/0099 rests on these tests. If one fails with a newer BullMQ, a mechanism of ours may have become needless.
describe('BullMQ', () => {
  it("doesn't renew an expired lock, even if no other worker has the job", async () => {
    await queues.enqueue('first');
    const job = await takeJob();
    await redis.del(queue.toKey(`${job.id}:lock`));
    expect(await job.extendLock('token', 1000)).toBe(0);
  });

  it("holds a run back with keepLastIfActive for as long as a dead worker's job is active", async () => {
    const add = () =>
      queue.add('advance', { runId: 'first' }, { deduplication: { id: 'first', keepLastIfActive: true } });
    await add();
    await takeJob();
    await add();
    expect(await listWaiting()).toEqual([]);
  });

  it("stores a job's result in Redis, even if the job is removed at once", async () => {
    await queue.add('advance', { runId: 'first' }, { removeOnComplete: true });
    await (await takeJob()).moveToCompleted('the log of a service', 'token', false);
    expect(JSON.stringify(await redis.xrange(queue.toKey('events'), '-', '+'))).toContain('the log of a service');
  });
});
