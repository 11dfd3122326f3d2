import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { Worker } from 'bullmq';
import { parseRedisUrl } from '../../../src/config/redis-url.ts';
import { consume, openQueues } from '../../../src/jobs/store/queues.ts';
import { startRedis, type PrivateRedis } from '../../helpers/redis.ts';

describe('a consumer that is closed', () => {
  let redis: PrivateRedis;
  beforeEach(async () => {
    redis = await startRedis();
  });
  afterEach(() => redis.stop());

  const open = (handle: () => Promise<void>) =>
    consume(parseRedisUrl(redis.url), 'test', {
      name: 'advance',
      concurrency: 1,
      handle,
      failed: () => undefined,
    });

  it('waits for the job in progress', async () => {
    const queues = openQueues(parseRedisUrl(redis.url), 'test');
    const seen: string[] = [];
    let begin: () => void = () => undefined;
    let finish: () => void = () => undefined;
    const begun = new Promise<void>((resolve) => (begin = resolve));
    const finished = new Promise<void>((resolve) => (finish = resolve));
    const close = open(async () => {
      begin();
      await finished;
      seen.push('handled');
    });
    await queues.enqueue('some-run');
    await begun;
    const closed = close().then(() => seen.push('closed'));
    finish();
    await closed;
    expect(seen).toEqual(['handled', 'closed']);
    await queues.close();
  });

  it('closes even if BullMQ never does, as was seen right after a restart of Redis', async () => {
    const workers: Worker[] = [];
    const { close } = Object.getOwnPropertyDescriptors(Worker.prototype);
    Worker.prototype.close = function (this: Worker) {
      workers.push(this);
      return new Promise(() => undefined);
    };
    try {
      await open(() => Promise.resolve())();
    } finally {
      Object.defineProperty(Worker.prototype, 'close', close);
    }
    expect(workers).toHaveLength(1);
    await workers[0]?.close(true);
  }, 15_000);
});
