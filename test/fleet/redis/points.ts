import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseRedisUrl } from '../../../src/config/redis-url.ts';
import { projectFile } from '../../../src/core/project-file.ts';
import { openEngine, type RunEvent, type RunState } from '../../../src/jobs/index.ts';
import type { Started } from '../../helpers/deployment.ts';
import { isOver, describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { command, resume } from '../operator.ts';
import { describeApplication } from '../witness/application.ts';
import { objectionsTo } from '../witness/record.ts';
import { startWitness } from '../witness/witness.ts';
import {
  readCost,
  faultsOfHosts,
  faultsOfLog,
  faultsOfStarts,
  numbered,
  readStarts,
  UNITS,
  type Shard,
} from './evidence.ts';
import { findRedisPrimary } from './moves.ts';

/** A run that takes longer is stuck. */
const RUN_MS = 240_000;
const RESUMES_MAX = 3;

/** Where a worker dies: at the nth event after the locks are taken, before or after Redis has stored it. */
export interface Point {
  verb: 'drill' | 'failover';
  number: number;
  when: 'before' | 'after';
}

/** The result of a point. */
export interface Walked {
  point: Point;
  /** The violations; empty if there are none. */
  faults: string[];
  /** Why people had to resume it. */
  pauses: string[];
  /** Longest time without an acknowledged write, s. */
  outageSeconds: number;
  tookMs: number;
}

/** Opens a deployed cluster, and ends its worker: each point has a worker of its own. */
export async function openShard(): Promise<Shard> {
  // From its source: die-at-point.js can't reach into the bundled program.
  const workerCommand = [process.execPath, '--import', 'tsx', projectFile('src/cli/main.ts'), 'worker'];
  const real = await openLiveDeployment({ deployed: ['redis'], workerCommand });
  await real.worker.end('SIGTERM');
  const engine = openEngine({
    endpoint: parseRedisUrl(real.redis.url),
    prefix: 'keybuzz',
    sweepMs: 1_000,
    warn: () => undefined,
  });
  return {
    real,
    engine,
    async close() {
      await engine.close();
      await real.close();
    },
  };
}

const isGone = (pid: number) => {
  try {
    process.kill(pid, 0);
    return false;
  } catch {
    return true;
  }
};

/** Presses Resume until the run ends, and checks before each press that no service was left stopped. */
async function attend(shard: Shard, run: RunState, before: string): Promise<{ faults: string[]; why: string[] }> {
  const { real } = shard;
  const faults: string[] = [];
  const why: string[] = [];
  let now = run;
  for (let attempt = 2; !isOver(now); attempt += 1) {
    why.push(now.pause?.reason ?? '');
    const units = (await real.fleet.exec(before, UNITS)).stdout.trim();
    if (!units.startsWith('redis-server active')) faults.push(`paused, and on ${before}: ${units}`);
    if (attempt > RESUMES_MAX + 1) return { faults: [...faults, `resumed ${RESUMES_MAX} times`], why };
    now = await resume(real, now);
  }
  return { faults, why };
}

/** An undisturbed run: its numbered events, and the number of the last one in each of the worker's appends. */
export interface Undisturbed {
  events: RunEvent[];
  appends: number[];
}

/** The environment of a worker that records its appends, or dies at one. */
const watched = (more: Record<string, string>) => ({
  NODE_OPTIONS: `--import ${join(import.meta.dirname, 'die-at-point.js')}`,
  ...more,
});

/** Fails over without a fault. */
export async function playUndisturbed({ real, engine }: Shard, verb: Point['verb']): Promise<Undisturbed> {
  const file = join(real.directory, `points-${verb}`);
  const worker = await real.start('worker', watched({ KEYBUZZ_TEST_POINTS: file }));
  const run = await command(real, `${verb} redis`);
  await worker.end('SIGTERM');
  const events = await engine.events(run.runId);
  const last = events.at(-1)?.body;
  if (last?.type !== 'run.ended' || last.ending !== 'ok') {
    throw new Error(`The undisturbed ${verb} did not end well: ${describeOutcome(run)}`);
  }
  const appends = (await readFile(file, 'utf8')).trim().split('\n').map(Number);
  return { events: numbered(events), appends };
}

/** Starts a new worker once the doomed one is dead; it must have died at its point. */
async function replace(shard: Shard, doomed: Started, point: Point): Promise<{ faults: string[]; worker: Started }> {
  await until(`the worker's death ${point.when} ${point.number}`, RUN_MS, () => isGone(doomed.pid) || undefined);
  const [newest] = await shard.engine.runs({ limit: 1, openOnly: false });
  const count = numbered(await shard.engine.events(newest?.runId ?? '')).length;
  const isThere = point.when === 'before' ? count < point.number : count >= point.number;
  const faults = isThere ? [] : [`the worker died after ${count} events, not ${point.when} ${point.number}`];
  return { faults, worker: await shard.real.start('worker') };
}

/** Fails over with a worker that dies at the point, lets another take over, and checks the result. */
export async function walk(shard: Shard, point: Point, undisturbed: Undisturbed): Promise<Walked> {
  const { real, engine } = shard;
  const startMs = Date.now();
  const before = await findRedisPrimary(real);
  const starts = await readStarts(shard);
  const doomed = await real.start('worker', watched({ KEYBUZZ_TEST_DIE: `${point.when}:${point.number}` }));
  const witness = await startWitness(await describeApplication(real, 'redis'));
  const [run, replaced] = await Promise.all([command(real, `${point.verb} redis`), replace(shard, doomed, point)]);
  const attended = await attend(shard, run, before);
  const record = await witness.stop();
  await until('no lock held', 600_000, async () => (await engine.locks()).length === 0 || undefined).catch(
    () => undefined,
  );
  await replaced.worker.end('SIGTERM');
  const { runId } = run;
  const cost = readCost(await engine.events(runId));
  const { outageSeconds } = cost;
  const faults = [
    ...replaced.faults,
    ...attended.faults,
    ...(await faultsOfLog(shard, runId, undisturbed.events)),
    ...(await faultsOfHosts(shard, before)),
    ...faultsOfStarts(starts, await readStarts(shard), point.verb === 'drill' ? before : undefined),
    ...(await engine.locks()).map(({ lock, run }) => `lock ${lock} is held by ${run}`),
    ...cost.faults,
    ...objectionsTo({ outageSeconds, mayLoseLastWrites: point.verb === 'drill' }, record),
  ];
  return { point, faults, pauses: attended.why, outageSeconds, tookMs: Date.now() - startMs };
}
