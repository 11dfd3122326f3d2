import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { systemClock } from '../../../src/core/clock.ts';
import { tryAppend } from '../../../src/jobs/store/append.ts';
import { startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { RunSimulator } from '../../helpers/run-simulator.ts';
import { changeStep, buildPlan, requested } from '../../helpers/runs.ts';
import { readable } from '../../helpers/slack/messages.ts';
import { openAlertBench, until } from '../alert-bench.ts';

describe("An alert's message", () => {
  let redis: PrivateRedis;
  let bench: Awaited<ReturnType<typeof openAlertBench>>;
  let aheadMs = 0;
  beforeAll(async () => {
    redis = await startRedis();
  });
  afterAll(() => redis.stop());
  beforeEach(async () => {
    aheadMs = 0;
    const clock = { ...systemClock, nowMs: () => systemClock.nowMs() + aheadMs };
    bench = await openAlertBench(redis, { clock });
  });
  afterEach(() => bench.close());

  const shown = (text: string) =>
    until(
      () => Promise.resolve(bench.slack.messages('#ops').find((message) => readable(message).includes(text))),
      text,
    );

  it('names a change that was made just after it was posted', async () => {
    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail' });
    expect(readable(await shown('redis-1'))).not.toContain('Last change');
    const run = new RunSimulator(requested(buildPlan([changeStep('servers', ['redis-01'])])));
    run.advanceToWork();
    await tryAppend(bench.logs, 'lusab-babad', run.events, run.state);
    // The bot reads the runs again after 10 s.
    aheadMs = 11_000;
    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail', ckquorum: 'fail' });
    expect(readable(await shown('Last change'))).toContain('deploy redis');
  });
});
