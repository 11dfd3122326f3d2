import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import { Queue } from 'bullmq';
import { Redis } from 'ioredis';
import { saveLatestResults, writeMonitored } from '../../../src/monitoring/alerts/latest-results.ts';
import { findPosted } from '../../../src/jobs/index.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { keyIn, readable } from '../../helpers/slack/messages.ts';
import { openAlertBench, until } from '../alert-bench.ts';

const digest = { at: '08:00', zone: 'Europe/Paris' };

let server: PrivateRedis;
let bench: Awaited<ReturnType<typeof openAlertBench>>;
const closers: (() => Promise<void>)[] = [];
beforeAll(async () => {
  server = await startRedis();
});
afterAll(() => server.stop());
afterEach(async () => {
  await bench.close();
  for (const close of closers.splice(0)) await close();
});

/** The daily job in Redis; `come` makes it due now. */
function openTurn() {
  const redis = new Redis({ host: '127.0.0.1', port: server.port, maxRetriesPerRequest: null });
  const queue = new Queue('digest', { connection: redis, prefix: `{${bench.prefix}}` });
  closers.push(async () => {
    await queue.close();
    redis.disconnect();
  });
  const delayed = async () => (await queue.getDelayed())[0];
  return {
    come: async () => (await until(delayed, 'the turn that waits')).promote(),
    /** Resolves when that job is over, done or given up. */
    over: () =>
      until(async () => {
        const { active, waiting, delayed: waits } = await queue.getJobCounts('active', 'waiting', 'delayed');
        return active === 0 && waiting === 0 && waits === 1;
      }, 'the end of the turn'),
  };
}

const digests = () => bench.slack.messages('#ops').filter((one) => keyIn(one).key === 'digest-0');

describe('The daily digest', () => {
  it('is posted once, although two bots run, the answer to its post was lost and its job is repeated', async () => {
    bench = await openAlertBench(server, { digest });
    await bench.startOne();
    await writeMonitored(bench.logs, [{ module: 'redis', everyMs: 30_000 }]);
    const results = [{ check: 'one-primary', answer: 'fail' as const, value: '2', text: 'two masters' }];
    const latest = { module: 'redis', at: new Date().toISOString(), results, unreachable: [], problem: '' };
    await saveLatestResults(bench.logs, latest);
    const turn = openTurn();
    bench.slack.fault({ method: 'chat.postMessage', kind: 'reset-after-store' });
    await turn.come();
    await bench.slack.waitFor(() => digests().length > 0);
    const posted = async () => {
      const delivery = await bench.engine.digests.messageRefs.load(digests().map(keyIn)[0]?.run ?? '');
      return findPosted(delivery)?.ts === digests()[0]?.ts;
    };
    await until(posted, 'the post that was found again');
    await turn.over();
    await turn.come();
    await turn.over();
    expect(digests()).toHaveLength(1);
    expect(readable(digests()[0])).toContain('Paging is off');
    expect(readable(digests()[0])).toContain(`0 of ${MODULES.filter(({ partOf }) => !partOf).length} services healthy`);
  });

  it('is posted later when Slack refused it', async () => {
    bench = await openAlertBench(server, { digest });
    const turn = openTurn();
    bench.slack.fault({ method: 'chat.postMessage', kind: 'error', error: 'not_in_channel' });
    await turn.come();
    await bench.slack.waitFor(() => digests().length > 0);
    expect(bench.log.join('')).not.toContain('"level":50');
  });
});
