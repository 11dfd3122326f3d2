import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { bundle } from '../helpers/bundle.ts';
import { isLong, readSeeds } from '../long/options.ts';
import { formatStatistics, formatRun } from './figures.ts';
import type { ChaosHosts } from './hosts/hosts.ts';
import { openShard, type Shard } from './shard.ts';
import { play, type ScenarioResult } from './play.ts';
import { drawScenario, type Scale, type Scenario } from './scenario.ts';

/** The seeds to play, and how many in parallel. */
export interface Selection {
  seeds: readonly number[];
  shards: number;
  scale: Scale;
}

/** The seeds of this run; by default those from 0 to `last`. In a long run, outages are as long as in production. */
export function readSelection({ last, shards }: { last: number; shards: number }): Selection {
  const seeds = readSeeds(0, last);
  return { seeds, shards: Math.min(shards, seeds.length), scale: isLong ? 'long' : 'short' };
}

/** Results of all seeds; `violations` by seed, with the command to repeat it. */
export interface Outcome {
  played: ScenarioResult[];
  violations: Map<number, string[]>;
}

/** Prefers a scenario that can use the same processes as the last one: starting them takes most of the time. */
function takeNext(left: Scenario[], last: Scenario | undefined): Scenario | undefined {
  const fits = (one: Scenario) =>
    one.workers === last?.workers && one.isBlind === last.isBlind && one.areClocksApart === last.areClocksApart;
  const at = left.findIndex(fits);
  return left.splice(Math.max(0, at), 1)[0];
}

/** Opens a shard's hosts, which may be shared with other shards. */
export type OpenHosts = (shard: string) => Promise<ChaosHosts>;

interface Stage {
  name: string;
  hosts: ChaosHosts;
  shard: Shard;
}

/** Plays seeds in parallel shards. After a failure, a shard gets a fresh deployment and fresh hosts. */
export async function playAll(
  { seeds, shards, scale }: Selection,
  openHosts: OpenHosts,
  testFile: string,
): Promise<Outcome> {
  const outcome: Outcome = { played: [], violations: new Map() };
  const worker = await bundle(join(import.meta.dirname, 'worker.ts'));
  const directory = mkdtempSync(join(tmpdir(), 'keybuzz-chaos-'));
  const startMs = Date.now();
  const left = seeds.map((seed) => drawScenario(seed, scale));

  async function open(name: string): Promise<Stage> {
    const hosts = await openHosts(name);
    try {
      return { name, hosts, shard: await openShard(hosts, { name, workerFile: worker.file }) };
    } catch (error) {
      await hosts.close();
      throw error;
    }
  }

  async function close({ hosts, shard }: Stage): Promise<void> {
    await shard.close();
    await hosts.close();
  }

  /** Saves everything needed to analyse a failure, and returns where. */
  function saveFailure({ shard }: Stage, seed: number, what: object): string[] {
    const file = join(directory, `seed-${seed}.json`);
    writeFileSync(file, JSON.stringify({ ...what, logs: shard.deployment.logs() }, undefined, 2));
    const again =
      scale === 'long' ? `npm run test:long -- ${testFile} --seeds=${seed}` : 'the same command, whose seeds are fixed';
    process.stderr.write(`seed ${seed} failed; play it again: ${again}\n`);
    return [`everything about it: ${file}`, `play it again: ${again}`];
  }

  async function playSeed(stage: Stage, scenario: Scenario): Promise<boolean> {
    const { seed } = scenario;
    try {
      const { played: result, evidence } = await play(stage.hosts, stage.shard, scenario);
      outcome.played.push(result);
      process.stderr.write(`${formatRun(result)}\n`);
      const isGood = result.violations.length === 0;
      outcome.violations.set(
        seed,
        isGood ? [] : [...result.violations, ...saveFailure(stage, seed, { result, evidence })],
      );
      return isGood;
    } catch (error) {
      outcome.violations.set(seed, [String(error), ...saveFailure(stage, seed, {})]);
      return false;
    }
  }

  async function playShard(number: number): Promise<void> {
    let stage = await open(`${number}`);
    try {
      let last = takeNext(left, undefined);
      for (let round = 1; last !== undefined; round += 1) {
        const isGood = await playSeed(stage, last);
        if (!isGood && left.length > 0) {
          await close(stage);
          stage = await open(`${number}-${round}`);
        }
        last = takeNext(left, last);
      }
    } finally {
      await close(stage);
    }
  }

  const playing = Array.from({ length: shards }, (_, index) => playShard(index + 1));
  const ended = await Promise.allSettled(playing);
  await worker.remove();
  for (const one of ended) if (one.status === 'rejected') throw one.reason;
  const figures = formatStatistics(outcome.played, Date.now() - startMs);
  process.stderr.write(`chaos, seeds ${seeds[0] ?? ''} to ${seeds.at(-1) ?? ''}\n${figures.join('\n')}\n`);
  return outcome;
}
