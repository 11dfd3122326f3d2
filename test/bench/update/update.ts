import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { postgresql } from '../../../src/modules/postgresql/index.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { until } from '../../fleet/host/process.ts';
import { deployModule, type Movable } from '../../fleet/operator.ts';
import { roll } from '../../fleet/update/results.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import type { Bench } from '../bench.ts';
import { untilQuiet } from '../fanout/quiet.ts';
import { computeRatios, computeSpread, shown, type Figure } from '../stats.ts';
import { runPlaybook } from './ansible.ts';
import { HOSTS, installTools, makeOutdated, openHosts, readExpectation, requireUpdated } from './hosts.ts';

/** An update may take this share of the playbook's time. */
const SHARE_MAX = 0.5;
/** A round takes minutes. Each side goes first once. */
const ROUNDS_MAX = 2;
const CLUSTERS = [postgresql, redis, mariadb];

async function untilHealthy(real: Movable): Promise<void> {
  for (const module of CLUSTERS) {
    const isHealthy = async () =>
      (await real.ask(module)).every(({ answer }) => answer === 'pass' || answer === 'warn') || undefined;
    await until(`a healthy ${module.name}`, 60_000, isHealthy, 1_000);
  }
}

/** Times an update of outdated hosts, in seconds. Throws unless it does all of its work. */
async function measure(real: Movable, update: () => Promise<unknown>): Promise<number> {
  await makeOutdated(real);
  const expectation = await readExpectation(real);
  await untilQuiet();
  const start = performance.now();
  await update();
  const seconds = (performance.now() - start) / 1000;
  await requireUpdated(real, expectation);
  await untilHealthy(real);
  return seconds;
}

/** Compares `update all` from Slack with a playbook that updates and reboots one host at a time. */
export const bench: Bench = {
  name: 'update',
  hosts: HOSTS,
  async run({ rounds, directory, progress }): Promise<Figure[]> {
    const real = await openHosts(directory);
    try {
      await installTools(real);
      for (const { name } of CLUSTERS) {
        progress(`deploys ${name}`);
        const outcome = describeOutcome(await deployModule(real, name));
        if (!outcome.startsWith('ok')) throw new Error(`deploy ${name}: ${outcome}`);
      }
      const ours = { name: 'keybuzz', update: () => roll(real, 'update all'), samples: [] as number[] };
      const theirs = { name: 'ansible', update: () => runPlaybook(directory), samples: [] as number[] };
      for (let round = 1; round <= Math.min(rounds, ROUNDS_MAX); round += 1) {
        for (const { name, update, samples } of round % 2 === 1 ? [ours, theirs] : [theirs, ours]) {
          const seconds = await measure(real, update);
          samples.push(seconds);
          progress(`round ${round}, ${name}: ${shown(seconds)} s`);
        }
      }
      const ratios = computeRatios(ours.samples, theirs.samples);
      return [
        {
          what: 'keybuzz: update all, from the command to its result in Slack',
          unit: 's',
          ...computeSpread(ours.samples),
        },
        { what: 'ansible-playbook, serial: 1', unit: 's', ...computeSpread(theirs.samples) },
        { what: 'keybuzz / ansible-playbook', unit: 'x', target: SHARE_MAX, ...computeSpread(ratios) },
      ];
    } finally {
      await real.close();
    }
  },
};
