import { setTimeout as delay } from 'node:timers/promises';
import { describe, expect, it } from '@jest/globals';
import type { FaultKind } from '../../sandbox/hetzner/index.ts';
import { openHetzner } from '../../src/hetzner/index.ts';
import type { ProjectWork } from '../../src/modules/contract/cloud.ts';
import { DEPLOY, desiredCloud, startProject, until, type TestProject } from '../hetzner/project.ts';
import { readSeeds } from '../long/options.ts';
import { createRandom, type Random } from './random.ts';

const SEEDS = readSeeds(1, 10);

/** Seeds to play in parallel: they mostly wait. */
const SHARDS = 4;

const KINDS: readonly [FaultKind, ...FaultKind[]] = [
  ...(['409', '423', '429', '502', '504'] as const),
  ...(['lost', 'cut', 'slow', 'action-error'] as const),
];

/** Faults per run: afterwards everything works, so that the run can end. */
const FAULTS_MAX = 60;

/** Changes a deployed project by hand, with some of everything. */
function changeByHand({ sandbox }: TestProject, random: Random): void {
  for (const balancer of sandbox.world.balancers.values()) {
    if (random.oneIn(2)) balancer.targets.splice(random.integer(0, balancer.targets.length), 1);
    if (random.oneIn(3)) balancer.services.splice(random.integer(0, balancer.services.length - 1), 1);
    if (random.oneIn(3)) balancer.algorithm = 'round_robin';
    if (random.oneIn(3)) balancer.isPublic = true;
    if (random.oneIn(4) && balancer.network !== undefined) balancer.network.ip = `10.0.1.${balancer.id % 200}`;
    for (const service of balancer.services) if (random.oneIn(4)) service.health_check.interval = 30;
  }
}

/** Workers apply all changes and get killed. Each successor starts over, possibly while the killed one still runs. */
async function playWorkers(project: TestProject, random: Random): Promise<void> {
  const preconditions = { isApproved: () => Promise.resolve(true), timeoutMs: 60_000 };
  const work = (on: ProjectWork, signal: AbortSignal) => openHetzner(project.settings).apply(on, preconditions, signal);
  const kills = random.integer(0, 3);
  totals.kills += kills;
  const zombies: Promise<unknown>[] = [];
  for (let life = 0; life < kills; life += 1) {
    const stop = new AbortController();
    const doing = Promise.allSettled(DEPLOY.map((on) => work(on, stop.signal)));
    await Promise.race([doing, delay(random.integer(5, 150))]);
    // A worker that doesn't notice the loss of its lease continues for a while beside its successor.
    const death = random.oneIn(2) ? Promise.resolve() : delay(random.integer(1, 60));
    zombies.push(death.then(() => stop.abort(new Error('killed'))).then(() => doing));
    if (random.oneIn(2)) await zombies.at(-1);
  }
  const last = new AbortController().signal;
  await Promise.all(DEPLOY.map((on) => work(on, last)));
  await Promise.all(zombies);
}

/** Totals over all seeds, to make sure that the test really injected faults. */
const totals = { faults: 0, kills: 0 };

/** Plays one seed; returns what is wrong at its end. */
async function play(seed: number): Promise<string[]> {
  const random = createRandom(seed);
  let [left, isQuiet] = [FAULTS_MAX, true];
  const disturb = () => {
    if (isQuiet || left <= 0 || !random.oneIn(6)) return undefined;
    left -= 1;
    totals.faults += 1;
    return random.pick(KINDS);
  };
  const project = await startProject({ disturb, actionMs: random.integer(0, 6), healthMs: 5, limit: 1_000_000 });
  try {
    if (random.oneIn(2)) {
      await project.deploy();
      changeByHand(project, random);
    }
    isQuiet = false;
    await playWorkers(project, random);
    isQuiet = true;
    const { sandbox } = project;
    await until(async () => (await project.check('healthy')).startsWith('pass'), 'all are healthy').catch(
      () => undefined,
    );
    const answers = await project.hetzner.runChecks(desiredCloud, new AbortController().signal);
    const names = [...sandbox.world.balancers.values()].map(({ name }) => name).sort();
    const expected = desiredCloud.balancers.map(({ name }) => name).sort();
    const [before, secondDeploy] = [project.changes(), await project.deploy()];
    return [
      ...answers.filter(({ answer }) => answer !== 'pass').map(({ id, text }) => `${id}: ${text}`),
      ...(names.join() === expected.join() ? [] : [`there are ${names.join()}`]),
      ...(secondDeploy.length === 0 && project.changes() === before
        ? []
        : [`a second deploy does ${secondDeploy.join()}`]),
    ].map((fault) => `seed ${seed}: ${fault}`);
  } catch (error) {
    return [`seed ${seed}: ${error instanceof Error ? error.message : String(error)}`];
  } finally {
    await project.sandbox.close();
  }
}

describe('runs with random faults and killed workers', () => {
  it(
    `all end in the desired state, with no load balancer twice and no target without health (${SEEDS.length} seeds)`,
    async () => {
      const queue = [...SEEDS];
      const shard = async () => {
        const faults: string[] = [];
        for (let seed = queue.shift(); seed !== undefined; seed = queue.shift()) faults.push(...(await play(seed)));
        return faults;
      };
      const all = await Promise.all(Array.from({ length: SHARDS }, shard));
      expect(all.flat()).toEqual([]);
      expect(totals.faults).toBeGreaterThan(SEEDS.length * 5);
      if (SEEDS.length >= 10) expect(totals.kills).toBeGreaterThan(SEEDS.length / 2);
    },
    30_000 + SEEDS.length * 3_000,
  );
});
