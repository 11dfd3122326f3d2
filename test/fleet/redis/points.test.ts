import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { readSeeds } from '../../long/options.ts';
import { describeEvent, type Shard } from './evidence.ts';
import { openShard, playUndisturbed, walk, type Point, type Undisturbed, type Walked } from './points.ts';

/** The seeds from 1 to 10 together have every point once. */
const SEED_COUNT = 10;
const SEEDS = readSeeds(1, 1);

/** A seed has about four points of each verb. Each takes half a minute, and a machine may be five times as slow. */
const WALK_MS = SEEDS.length * 1_200_000;

/** The points of this run's seeds. A point is the moment before or after an append to the run's log. */
function listPoints(verb: Point['verb'], { appends }: Undisturbed): Point[] {
  const all = (['before', 'after'] as const).flatMap((when) => appends.map((number) => ({ verb, number, when })));
  return all.filter((_, index) => SEEDS.some((seed) => seed % SEED_COUNT === index % SEED_COUNT));
}

function formatLine({ point, pauses, outageSeconds, tookMs }: Walked, { events, appends }: Undisturbed): string {
  const append = events.slice(appends[appends.indexOf(point.number) - 1] ?? 0, point.number);
  const where = `${point.verb} ${point.when} ${append.map(describeEvent).join(' + ')}`;
  const resumed = pauses.map((why) => `; resumed after: ${why}`).join('');
  return `  ${where}: ${(tookMs / 1000).toFixed(0)} s, outage ${outageSeconds} s${resumed}`;
}

describe('a worker that is killed at numbered points of a failover, on real hosts', () => {
  let shard: Shard;

  beforeAll(async () => {
    shard = await openShard();
  });

  afterAll(() => shard.close());

  it.each(['drill', 'failover'] as const)(
    'of the %s: another takes over, what was stopped runs again, and nothing is left over',
    async (verb) => {
      const undisturbed = await playUndisturbed(shard, verb);
      expect(undisturbed.appends.at(-1)).toBe(undisturbed.events.length);
      const points = listPoints(verb, undisturbed);
      expect(points).not.toEqual([]);
      for (const point of points) {
        const walked = await walk(shard, point, undisturbed);
        process.stderr.write(`${formatLine(walked, undisturbed)}\n`);
        expect(walked).toMatchObject({ faults: [] });
      }
    },
    WALK_MS,
  );
});
