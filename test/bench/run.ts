import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { openFleet, type Fleet } from '../fleet/host/fleet.ts';
import { allHosts, chooseHosts, defaultHosts, type FleetHost } from '../fleet/host/inventory.ts';
import { installForFleet } from '../helpers/conda.ts';
import { keepLogs } from '../fleet/logs.ts';
import { fleetSettings } from '../fleet/host/settings.ts';
import type { Bench } from './bench.ts';
import { installPeers } from './fanout/peers.ts';
import { BENCHES } from './list.ts';
import { writeFigures } from './page.ts';
import { formatTable, assessTarget, type Figure } from './stats.ts';

// `npm run bench [-- NAME ...]`: builds the program, boots the hosts if a bench needs them, runs each bench in a process
// of its own, prints its table and, after a full run, writes it into docs/bench.md. Exits 1 when a target is missed.
// `--smoke` makes a short run with 8 hosts and 2 rounds, which writes nothing.

const SMOKE = '--smoke';
const isFull = !process.argv.includes(SMOKE);
const [rounds, hostCount] = isFull ? [5, allHosts().length] : [2, 8];
const say = (text: string): void => void process.stderr.write(`bench: ${text}\n`);

/** This many hosts. Those of the redis module come first, so that a smoke run has a module to check. */
function firstHosts(count: number): FleetHost[] {
  const isDefault = ({ name }: FleetHost): boolean => (defaultHosts as readonly string[]).includes(name);
  const [first, rest] = [allHosts().filter(isDefault), allHosts().filter((host) => !isDefault(host))];
  return [...first, ...rest].slice(0, Math.max(count, first.length));
}

/** The hosts that a bench asks for, in this run. */
function selectHosts({ hosts }: Bench): readonly FleetHost[] {
  if (hosts === 'none') return [];
  return hosts === 'all' ? firstHosts(hostCount) : chooseHosts({ hosts });
}

/** In the child process: runs one bench, and writes its figures to a file. */
async function runOne(name: string, directory: string): Promise<void> {
  const bench = BENCHES.find((each) => each.name === name);
  if (bench === undefined) throw new Error(`There is no bench ${name}.`);
  const hosts = selectHosts(bench);
  const figures = await bench.run({ rounds, hosts, isFull, directory, progress: (text) => say(`${name}: ${text}`) });
  writeFileSync(join(directory, 'figures.json'), JSON.stringify(figures));
}

/** In the parent process: starts the child, inside the hosts' network if the bench needs them. */
async function measure(bench: Bench, fleet: Fleet | undefined): Promise<Figure[]> {
  const directory = mkdtempSync(join(tmpdir(), 'kb-bench-'));
  try {
    const self = [process.execPath, ...process.execArgv, import.meta.filename, '--one', bench.name, directory];
    if (!isFull) self.push(SMOKE);
    const [program = '', ...args] = fleet !== undefined ? fleet.enterNetns(self) : self;
    const child = spawn(program, args, { stdio: ['ignore', 'inherit', 'inherit'] });
    const pass = (signal: NodeJS.Signals): void => void child.kill(signal);
    process.on('SIGINT', pass).on('SIGTERM', pass);
    const [code] = (await once(child, 'close')) as [number | null];
    process.off('SIGINT', pass).off('SIGTERM', pass);
    if (code !== 0) {
      if (fleet !== undefined) say(await keepLogs(fleetSettings()));
      throw new Error(`The bench ${bench.name} ended with ${code ?? 'a signal'}.`);
    }
    return JSON.parse(readFileSync(join(directory, 'figures.json'), 'utf8')) as Figure[];
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

function circumstances(bench: Bench): string {
  const [load = 0] = loadavg();
  const hosts = bench.hosts === 'none' ? '' : `${selectHosts(bench).length} hosts, `;
  return `${hosts}${availableParallelism()} processors, Node ${process.version}, load average before ${load.toFixed(1)}`;
}

/** Boots the hosts of one bench after the other. Only those that the next one also needs stay up. */
function createHosts() {
  let up: { names: string; fleet: Fleet } | undefined;
  const close = async (): Promise<void> => {
    await up?.fleet.close();
    up = undefined;
  };
  return {
    close,
    async openFor(bench: Bench): Promise<Fleet | undefined> {
      const hosts = selectHosts(bench).map(({ name }) => name);
      if (hosts.length === 0) return undefined;
      if (up?.names !== hosts.join()) {
        await close();
        up = { names: hosts.join(), fleet: await openFleet({ hosts, progress: say }) };
      }
      return up.fleet;
    },
  };
}

/** The bench with this name, or all whose names start with it. */
const named = (word: string): Bench[] => BENCHES.filter(({ name }) => name === word || name.startsWith(`${word}-`));

async function runAll(words: readonly string[]): Promise<number> {
  const unknown = words.filter((word) => named(word).length === 0);
  if (unknown.length > 0) {
    process.stderr.write(`No bench: ${unknown.join(', ')}. There are: ${BENCHES.map(({ name }) => name).join(' ')}.\n`);
    return 2;
  }
  const chosen =
    words.length === 0 ? BENCHES : BENCHES.filter((bench) => words.some((word) => named(word).includes(bench)));
  if (chosen.some((bench) => bench.hosts !== 'none')) await Promise.all([installPeers(), installForFleet(say)]);
  const hosts = createHosts();
  let missed = 0;
  try {
    for (const bench of chosen) {
      const where = circumstances(bench);
      const figures = await measure(bench, await hosts.openFor(bench));
      const misses = figures.filter((figure) => assessTarget(figure) === 'missed').length;
      if (misses > 0 && bench.hosts !== 'none') say(await keepLogs(fleetSettings()));
      missed += misses;
      process.stdout.write(`\n${bench.name} (${where})\n\n${formatTable(figures)}\n\n`);
      if (isFull) await writeFigures(bench.name, `${formatTable(figures)}\n\n${where}.`);
    }
  } finally {
    await hosts.close();
  }
  if (!isFull) say('a smoke run: figures of few hosts or rounds are not written down');
  return missed === 0 ? 0 : 1;
}

async function main(): Promise<number> {
  const [first, name = '', directory = ''] = process.argv.slice(2);
  if (first !== '--one') return runAll(process.argv.slice(2).filter((word) => word !== SMOKE));
  await runOne(name, directory).catch((error: unknown) => {
    process.stderr.write(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`);
    // A bench that failed halfway may have left handles open, which would keep this process alive.
    process.exit(1);
  });
  return 0;
}

process.exitCode = await main().catch((error: unknown) => {
  process.stderr.write(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`);
  return 1;
});
