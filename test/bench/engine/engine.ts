import { Redis } from 'ioredis';
import { startRedis } from '../../helpers/redis.ts';
import type { Bench } from '../bench.ts';
import { measureInTurn, computeRatios, getSamples, computeSpread, type Figure } from '../stats.ts';
import { openBareQueue } from './bare.ts';
import { openNoopEngine } from './noop.ts';

/** Steps of one run, and jobs to compare it with. */
const STEPS = 100;

/** A step may take this many times as long as a plain BullMQ job. */
const RATIO_MAX = 3;

/** Commands that Redis has executed so far, including those inside scripts. */
async function countCommands(redis: Redis): Promise<number> {
  const [, count] = /total_commands_processed:(\d+)/.exec(await redis.info('stats')) ?? [];
  return Number(count);
}

/**
 * (e) What the engine itself takes for a step, beside a job of BullMQ alone, one after the other in the same Redis with
 * `appendfsync always`. The hosts of the steps answer at once, so that nothing is measured but queue, lease and log.
 */
export const bench: Bench = {
  name: 'engine',
  hosts: 'none',
  async run(context) {
    const { rounds } = context;
    const redis = await startRedis();
    const bare = await openBareQueue(redis.port);
    const ours = openNoopEngine(redis.url);
    const asking = new Redis({ host: '127.0.0.1', port: redis.port });
    const counts = new Map<string, number[]>();
    const perStep = async (name: string, work: () => Promise<number>) => {
      const before = await countCommands(asking);
      const tookMs = await work();
      counts.set(name, [...(counts.get(name) ?? []), ((await countCommands(asking)) - before) / STEPS]);
      return tookMs / STEPS;
    };
    try {
      context.progress(`${rounds} rounds of ${STEPS} steps, and of as many jobs`);
      const measured = await measureInTurn(
        [
          { name: 'bare', measure: () => perStep('bare', () => bare.chain(STEPS)) },
          { name: 'checks', measure: () => perStep('checks', () => ours.run('checks', STEPS)) },
          { name: 'script', measure: () => perStep('script', () => ours.run('script', STEPS)) },
        ],
        rounds,
      );
      const [job, checks, script] = (['bare', 'checks', 'script'] as const).map((name) => getSamples(measured, name));
      const ratio = (taken: readonly number[] = []) => computeSpread(computeRatios(taken, job ?? []));
      const figures: Figure[] = [
        { what: 'a BullMQ job', unit: 'ms', ...computeSpread(job ?? []) },
        { what: 'a step without hosts', unit: 'ms', ...computeSpread(checks ?? []) },
        { what: 'a step with an instant script', unit: 'ms', ...computeSpread(script ?? []) },
        { what: 'a step without hosts / a job', unit: 'x', target: RATIO_MAX, ...ratio(checks) },
        { what: 'a step with a script / a job', unit: 'x', target: RATIO_MAX, ...ratio(script) },
        { what: 'Redis commands: a job', unit: '', ...computeSpread(counts.get('bare') ?? []) },
        { what: 'Redis commands: a step without hosts', unit: '', ...computeSpread(counts.get('checks') ?? []) },
        { what: 'Redis commands: a step with a script', unit: '', ...computeSpread(counts.get('script') ?? []) },
      ];
      return figures;
    } finally {
      asking.disconnect();
      await ours.close();
      await bare.close();
      await redis.stop();
    }
  },
};
