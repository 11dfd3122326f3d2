import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { saveLatestResults, writeMonitored } from '../../../src/monitoring/alerts/latest-results.ts';
import { startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { openAlertBench, until } from '../alert-bench.ts';

let server: PrivateRedis;
let bench: Awaited<ReturnType<typeof openAlertBench>>;
beforeAll(async () => {
  server = await startRedis();
});
afterAll(() => server.stop());
beforeEach(async () => {
  bench = await openAlertBench(server);
  await writeMonitored(
    bench.logs,
    ['redis', 'rabbitmq', 'minio'].map((module) => ({ module, everyMs: 30_000 })),
  );
  const heard = { at: new Date().toISOString(), unreachable: [], problem: '' };
  const stopped = [{ service: 'RabbitMQ', host: 'queue-02' }];
  const result = {
    check: 'partitions',
    value: '2/3',
    count: { ok: 2, of: 3 },
    text: 'RabbitMQ is not running on queue-02',
    stopped,
  };
  await saveLatestResults(bench.logs, { ...heard, module: 'rabbitmq', results: [{ ...result, answer: 'fail' }] });
  await saveLatestResults(bench.logs, { ...heard, module: 'redis', results: [] });
  await saveLatestResults(bench.logs, { ...heard, module: 'minio', results: [], isAbsent: true });
});
afterEach(() => bench.close());

/** The private answer to `/keybuzz status`. */
async function answerTo(person: string) {
  await bench.slack.person(person).command('#ops', '/keybuzz', 'status');
  return bench.slack.waitFor(() => bench.slack.ephemerals(person)[0]);
}

const listTexts = (blocks: unknown): string[] =>
  [...JSON.stringify(blocks).matchAll(/"type":"mrkdwn","text":"(.*?)"/g)].map(([, text = '']) => text);

describe('/keybuzz status', () => {
  it('shows the state of every module, and a button for the one that needs attention', async () => {
    const answer = await answerTo('operator');
    expect(answer.text).toMatch(/^10 of 12 services need attention: RabbitMQ, /);
    expect(listTexts(answer.blocks)).toEqual([
      '*10 of 12 services need attention*',
      ':warning: *RabbitMQ is degraded*: RabbitMQ is down on queue-02',
      expect.stringMatching(/^:grey_question: \*Inventory, .*: status unknown\*: monitoring is off$/),
      ':white_check_mark: *Healthy*: Redis\\n:white_circle: *Not deployed*: MinIO',
      expect.stringMatching(/ of .* hosts reachable · checked <!date/),
    ]);
    await bench.slack.person('operator').click(answer, 'keybuzz_status');
    const run = await until(async () => (await bench.engine.runs({ limit: 5, openOnly: true }))[0], 'the run');
    expect(run).toMatchObject({ command: 'status rabbitmq', origin: { isPrivate: true } });
  });

  it('shows only what somebody may see, and refuses people who may see nothing', async () => {
    expect(listTexts((await answerTo('approver2')).blocks)[1]).toBe(':white_check_mark: *Healthy*: Redis');
    expect((await answerTo('stranger')).text).toContain("can't use status");
  });
});
