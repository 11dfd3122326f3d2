import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { isLong } from '../long.ts';
import { CLUSTERS } from './clusters.ts';
import { describeEvent, type Shard } from './evidence.ts';
import { deploy } from './moves.ts';
import { openShard, playUndisturbed, walk, type Point, type Undisturbed, type Walked } from './points.ts';

/** Each point takes half a minute, and a machine may be five times as slow. */
const WALK_MS = isLong ? 10_000_000 : 2_400_000;
/** How much of the processes' output is kept. */
const LOGS_CHARACTERS_MAX = 3_000;
const VERBS = ['drill', 'failover'] as const;

/** Every point of a failover: alternately before and after an append, or both. */
function listPoints(verb: Point['verb'], { appends }: Undisturbed): Point[] {
  return appends.flatMap((number, index) => {
    const both = [{ verb, number, when: 'before' } as const, { verb, number, when: 'after' } as const];
    return isLong ? both : both.slice(index % 2).slice(0, 1);
  });
}

describe('a worker that is killed at each numbered point of a failover, on real hosts', () => {
  const shards: Shard[] = [];
  const undisturbed = new Map<Point['verb'], Undisturbed>();

  beforeAll(async () => {
    for (const cluster of CLUSTERS) shards.push(await openShard(cluster));
    await Promise.all(
      shards.map(async ({ real }) => {
        expect(describeOutcome(await deploy(real))).toBe('ok: 17 pass, 1 warn');
        await real.worker.end('SIGTERM');
      }),
    );
    await Promise.all(
      VERBS.map(async (verb, index) => {
        const shard = shards[index];
        if (shard !== undefined) undisturbed.set(verb, await playUndisturbed(shard, verb));
      }),
    );
  }, WALK_MS);

  afterAll(async () => {
    for (const shard of shards) await shard.close();
  });

  /** Each cluster takes the next point until none is left, or until one has left it broken. */
  async function walkAll(points: Point[], one: Undisturbed): Promise<{ walked: Walked[]; left: Point[] }> {
    const walked: Walked[] = [];
    const left = [...points];
    const walkOn = async (shard: Shard) => {
      for (let point = left.shift(); point !== undefined; point = left.shift()) {
        const result = await walk(shard, point, one).catch((error: unknown) => failed(shard, point, error));
        walked.push(result);
        process.stderr.write(`${formatLine(result)}\n`);
        if (result.faults.length > 0) return;
      }
    };
    await Promise.all(shards.map(walkOn));
    return { walked, left };
  }

  const failed = ({ real }: Shard, point: Point, error: unknown): Walked => {
    return {
      point,
      faults: [String(error).slice(0, LOGS_CHARACTERS_MAX), real.logs().slice(-LOGS_CHARACTERS_MAX)],
      pauses: [],
      outageSeconds: Number.NaN,
      tookMs: 0,
    };
  };

  function formatLine({ point, faults, pauses, outageSeconds, tookMs }: Walked): string {
    const { events = [], appends = [] } = undisturbed.get(point.verb) ?? {};
    const append = events.slice(appends[appends.indexOf(point.number) - 1] ?? 0, point.number);
    const where = `${point.verb} ${point.when} ${append.map(describeEvent).join(' + ')}`;
    const resumed = pauses.map((why) => `; resumed after: ${why}`).join('');
    const what = faults.length === 0 ? 'whole' : faults.join('; ').slice(0, 1_000);
    return `  ${where}: ${what} after ${(tookMs / 1000).toFixed(0)} s, outage ${outageSeconds} s${resumed}`;
  }

  it.each(VERBS)(
    'of the %s: another takes over, what was stopped runs again, and nothing is left over',
    async (verb) => {
      const one = undisturbed.get(verb);
      if (one === undefined) throw new Error(`No ${verb} was played undisturbed.`);
      expect(one.appends.at(-1)).toBe(one.events.length);
      const { walked, left } = await walkAll(listPoints(verb, one), one);
      const outages = walked.map(({ outageSeconds }) => outageSeconds).toSorted((one, other) => one - other);
      const resumes = walked.flatMap(({ pauses }) => pauses).length;
      process.stderr.write(
        `${verb}: ${one.events.length} events in ${one.appends.length} appends, ${walked.length} points walked, ${resumes} resumed; outages ${outages.join(' ')} s\n`,
      );
      expect(walked.filter(({ faults }) => faults.length > 0)).toEqual([]);
      expect(left).toEqual([]);
    },
    WALK_MS,
  );
});
