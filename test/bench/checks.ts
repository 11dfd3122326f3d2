import { mkdir, readFile, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { projectFile } from '../../src/core/project-file.ts';
import type * as Inventories from '../../src/inventory/index.ts';
import type * as Modules from '../../src/modules/index.ts';
import { CLUSTERS } from '../fleet/clusters.ts';
import { openLiveDeployment, type LiveDeployment } from '../fleet/deployment.ts';
import { cgroupFile } from '../fleet/host/host.ts';
import { must, until } from '../fleet/host/process.ts';
import { fleetSettings } from '../fleet/host/settings.ts';
import type * as Workers from '../fleet/in-process.ts';
import { command } from '../fleet/operator.ts';
import * as mariadb from '../fleet/running/mariadb.ts';
import * as postgresql from '../fleet/running/postgresql-setup.ts';
import * as redis from '../fleet/running/redis-setup.ts';
import { openRunningFleet, type RunningFleet } from '../fleet/running/running-fleet.ts';
import { describeOutcome } from '../helpers/slack/runs.ts';
import type { Bench } from './bench.ts';
import { computeRatios, computeSpread, type Figure } from './stats.ts';

// Measures the CPU time that a round of checks costs a host. A worker of this version and a worker of BASELINE take turns
// on the same hosts. The host's control group counts all of its processes, which includes sshd, Docker and the database.

/** In this commit, all status scripts were bash. */
const BASELINE = '22d2ef81';
const SHARE_MAX = 0.5;

/** A sample has this many rounds of checks, because a host's background work comes in bursts. */
const ROUNDS_PER_SAMPLE = 4;

interface Adoptable {
  imports: Record<string, string>;
  install: (real: RunningFleet) => Promise<unknown>;
}

const ADOPTABLE = {
  postgresql: {
    imports: postgresql.IMPORTS,
    install: (real) => postgresql.startPostgresql(real, postgresql.CONTAINERS),
  },
  redis: { imports: redis.IMPORTS, install: redis.startRedis },
  mariadb: { imports: mariadb.IMPORTS, install: mariadb.startGalera },
} satisfies Record<string, Adoptable>;

type ModuleName = keyof typeof ADOPTABLE;

/** Returns the module's hosts, without the host of the write probe. */
const listHosts = (name: ModuleName): string[] => CLUSTERS[name].hosts.filter((host) => host !== 'install-01');

async function openAdopted(name: ModuleName): Promise<LiveDeployment> {
  const real = await openRunningFleet(listHosts(name), ADOPTABLE[name].imports);
  await ADOPTABLE[name].install(real);
  const outcome = describeOutcome(await command(real, `adopt ${name}`));
  if (!outcome.startsWith('ok')) throw new Error(`adopt ${name}: ${outcome}`);
  return real;
}

/** Unpacks BASELINE into the directory. That commit uses this version's packages. */
async function unpackBaseline(directory: string): Promise<string> {
  const [archive, root] = [join(directory, 'baseline.tar'), join(directory, 'baseline')];
  await mkdir(root);
  await must(['git', '-C', projectFile('.'), 'archive', '--output', archive, BASELINE]);
  await must(['tar', '-C', root, '-xf', archive]);
  await symlink(projectFile('node_modules'), join(root, 'node_modules'));
  return root;
}

/** Starts a worker from the source code in `root`. `check` runs one round, and throws unless every check has an answer. */
async function openChecker(root: string, real: LiveDeployment, name: ModuleName) {
  const { loadInventory } = (await import(join(root, 'src/inventory/index.ts'))) as typeof Inventories;
  const { MODULES } = (await import(join(root, 'src/modules/index.ts'))) as typeof Modules;
  const { openOwnWorker } = (await import(join(root, 'test/fleet/in-process.ts'))) as typeof Workers;
  const inventory = loadInventory(join(root, 'inventory/servers.tsv'));
  const worker = await openOwnWorker({ ...real, inventory }, MODULES);
  const module = MODULES.find((one) => one.name === name);
  if (module === undefined) throw new Error(`There is no module ${name}.`);
  const listUnknown = async () => (await worker.status(module)).filter(({ answer }) => answer === 'unknown');
  await until('an answer to every check', 120_000, async () => (await listUnknown()).length === 0 || undefined);
  return {
    close: worker.close,
    check: async (): Promise<void> => {
      const [unknown] = await listUnknown();
      if (unknown !== undefined) throw new Error(`The check ${unknown.check} has no answer: ${unknown.text}`);
    },
  };
}

/** Returns the CPU time that the hosts have used so far, in ms per host. */
async function readUsage(hosts: readonly string[]): Promise<number> {
  const texts = await Promise.all(
    hosts.map((host) => readFile(cgroupFile(fleetSettings(), host, 'cpu.stat') ?? '', 'utf8')),
  );
  const microseconds = texts.map((text) => Number(/^usage_usec (\d+)$/m.exec(text)?.[1]));
  return microseconds.reduce((sum, one) => sum + one) / 1000 / hosts.length;
}

/** Returns the CPU time of one round for each group of hosts, in ms per host. What the hosts use at rest is subtracted. */
async function measure(groups: readonly string[][], check: () => Promise<void>): Promise<number[]> {
  const read = () => Promise.all(groups.map(readUsage));
  const [start, before] = [performance.now(), await read()];
  for (let round = 0; round < ROUNDS_PER_SAMPLE; round += 1) await check();
  const [duration, between] = [performance.now() - start, await read()];
  await delay(duration);
  const after = await read();
  return between.map((middle, at) => (middle - (before[at] ?? 0) - ((after[at] ?? 0) - middle)) / ROUNDS_PER_SAMPLE);
}

function describeGroup(group: string, now: number[], then: number[]): Figure[] {
  return [
    { what: `${group}: this version`, unit: 'ms', ...computeSpread(now) },
    { what: `${group}: ${BASELINE}`, unit: 'ms', ...computeSpread(then) },
    { what: `${group}: ratio`, unit: 'x', target: SHARE_MAX, ...computeSpread(computeRatios(now, then)) },
  ];
}

async function compare(real: LiveDeployment, name: ModuleName, baseline: string, rounds: number): Promise<Figure[]> {
  const isProxy = (host: string) => host.startsWith('haproxy-');
  const groups = [
    { title: 'nodes', hosts: listHosts(name).filter((host) => !isProxy(host)) },
    { title: 'proxies', hosts: listHosts(name).filter(isProxy) },
  ].filter(({ hosts }) => hosts.length > 0);
  const now = { ...(await openChecker(projectFile('.'), real, name)), samples: [] as number[][] };
  const then = { ...(await openChecker(baseline, real, name)), samples: [] as number[][] };
  for (let round = 0; round < rounds; round += 1) {
    for (const { check, samples } of round % 2 === 0 ? [now, then] : [then, now]) {
      samples.push(
        await measure(
          groups.map(({ hosts }) => hosts),
          check,
        ),
      );
    }
  }
  await Promise.all([now.close(), then.close()]);
  const pick = (samples: number[][], at: number) => samples.map((sample) => sample[at] ?? Number.NaN);
  return groups.flatMap(({ title }, at) => describeGroup(title, pick(now.samples, at), pick(then.samples, at)));
}

/** `checks-<module>-deployed` and `checks-<module>-adopted`. An adopted cluster runs in containers. */
export const CHECK_BENCHES: Bench[] = (['postgresql', 'redis', 'mariadb'] as const).flatMap((name) =>
  (['deployed', 'adopted'] as const).map((origin) => ({
    name: `checks-${name}-${origin}`,
    hosts: CLUSTERS[name].hosts,
    async run({ rounds, directory, progress }) {
      const real = await (origin === 'deployed' ? openLiveDeployment({ deployed: [name] }) : openAdopted(name));
      try {
        progress(`${rounds} samples of each version`);
        return await compare(real, name, await unpackBaseline(directory), rounds);
      } finally {
        await real.close();
      }
    },
  })),
);
