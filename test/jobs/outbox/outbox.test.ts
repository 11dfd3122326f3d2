import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { parseRedisUrl } from '../../../src/config/redis-url.ts';
import { DAY_MS } from '../../../src/core/clock.ts';
import { RefusedError } from '../../../src/core/errors.ts';
import { hashJson } from '../../../src/core/hash.ts';
import { type Engine, openBase, openEngine } from '../../../src/jobs/engine.ts';
import type { Closer } from '../../../src/jobs/index.ts';
import { tryAppend } from '../../../src/jobs/store/append.ts';
import { until } from '../../fleet/host/process.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { RunSimulator } from '../../helpers/run-simulator.ts';
import { changeStep, OLGA, buildPlan, requested } from '../../helpers/runs.ts';

let server: PrivateRedis;
let prefix: string;
const closers: Closer[] = [];
beforeAll(async () => {
  server = await startRedis();
});
beforeEach(() => {
  prefix = freshPrefix();
});
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});
afterAll(() => server.stop());

/** Opens the engine of one bot. `sweepMs` is also the first pause after a report has failed. */
function openBot(sweepMs: number, warn: () => void = () => undefined): Engine {
  const engine = openEngine({ endpoint: parseRedisUrl(server.url), prefix, sweepMs, warn });
  closers.push(() => engine.close());
  return engine;
}

async function startRun(engine: Engine): Promise<string> {
  const plan = buildPlan([changeStep('servers', ['redis-01'])]);
  const { state } = await engine.startRun({
    command: 'deploy redis',
    plan,
    planHash: hashJson(plan),
    person: OLGA,
    interaction: 'i',
    previewOnly: false,
    gate: { approvals: 1, risk: 'disruptive', expiresAfterSeconds: 3600 },
    origin: { via: 'slack', channel: 'C1' },
  });
  return state.runId;
}

/** Lets a new bot fail to report a new run, and stops that bot. Resolves to the ID of the run. */
async function failOnce(sweepMs: number): Promise<string> {
  let hasFailed = false;
  const engine = openBot(sweepMs, () => (hasFailed = true));
  const runId = await startRun(engine);
  const stop = engine.consumeReports(() => Promise.reject(new Error('Slack is unreachable')), { concurrency: 1 });
  await until('the report has failed', 5000, () => hasFailed || undefined).finally(stop);
  return runId;
}

/** Starts a bot that can reach Slack. Resolves to the ID of the first run that it reports. */
function reportNext(): Promise<string> {
  let reported: string | undefined;
  closers.push(openBot(5).consumeReports((id) => Promise.resolve(void (reported = id)), { concurrency: 1 }));
  return until('a report', 5000, () => reported);
}

describe('an event', () => {
  it('is reported although its process died before it could queue a job', async () => {
    const base = openBase({ endpoint: parseRedisUrl(server.url), prefix, sweepMs: 5, warn: () => undefined });
    closers.push(base.close);
    const { events, state } = new RunSimulator(requested(buildPlan([changeStep('servers', ['redis-01'])])));
    await tryAppend({ ...base.store, appended: () => undefined }, 'lusab-babad', events, state);
    expect(await reportNext()).toBe('lusab-babad');
  });
});

describe('a report that has failed', () => {
  it('is tried by another bot without waiting for the backoff of the first bot', async () => {
    const runId = await failOnce(30_000);
    expect(await reportNext()).toBe(runId);
  });

  it('is tried again although the clock was set back by a day', async () => {
    const now = Date.now;
    Date.now = () => now() + DAY_MS;
    const runId = await failOnce(5).finally(() => (Date.now = now));
    expect(await reportNext()).toBe(runId);
  });
});

describe('reports that are refused', () => {
  it('are given up with one call to `gaveUp`, and only retried after a new event', async () => {
    const engine = openBot(5);
    const runId = await startRun(engine);
    const givenUp: string[] = [];
    let calls = 0;
    let callsAtEnd = 0;
    const refused = new RefusedError('Slack refuses.', { code: 'KEYBUZZ_REPORT_REFUSED', fix: '' });
    await new Promise<void>((resolve) => {
      const stop = engine.consumeReports(
        () => {
          calls += 1;
          return Promise.reject(refused);
        },
        {
          concurrency: 1,
          gaveUp: (run) => {
            givenUp.push(run);
            if (givenUp.length === 1) {
              callsAtEnd = calls;
              void engine.cancel({ runId, person: OLGA, via: 'slack', interaction: 'j' });
            } else void stop().then(resolve);
          },
        },
      );
    });
    expect(givenUp).toEqual([runId, runId]);
    expect([callsAtEnd, calls]).toEqual([8, 9]);
  });
});
