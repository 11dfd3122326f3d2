import { spawn, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { text } from 'node:stream/consumers';
import { installForFleet } from '../helpers/conda.ts';
import { chooseHosts, defaultHosts } from './host/inventory.ts';
import { areUp, bringUp, knownHosts, takeDown, type Progress } from './host/lifecycle.ts';
import { inNamespace } from './host/network.ts';
import { must, withNiceness } from './host/process.ts';
import { codeDir, fleetSettings, type FleetSettings } from './host/settings.ts';
import { IN_CI, longestFirst, runInShards, formatSummary } from './shards.ts';

// `npm run test:fleet -- [--keep] [--shards=N] JEST ARGUMENTS`: starts the fleet, runs jest inside its network, and
// stops the fleet again, unless it was running before or --keep is given. With shards, N fleets run in parallel, and
// each takes the next test file when it is done with one: tests wait more than they work. Without arguments for jest,
// it runs the same files as CI.

const ROOT = join(codeDir, '../../..');
const SHARDS = /^[1-4]$/;

process.env.KEYBUZZ_SUITE = 'fleet';
// A failed test file may leave handles open that keep jest from ending; a passing one must not.
const JEST: readonly string[] = [process.execPath, join(ROOT, 'node_modules/jest/bin/jest.js'), '--forceExit'];

const stopping = new AbortController();

/** Runs jest in a fleet's network. Returns its exit code and, with `pipe`, its output. */
async function jest(name: string, args: readonly string[], output: 'inherit' | 'pipe') {
  // Slack, Redis, the bot and the worker run here, and must not starve while the hosts are busy.
  const [program = '', ...rest] = inNamespace(name, withNiceness(-5, [...JEST, ...args]));
  const stdio: StdioOptions = ['ignore', output, output];
  const child = spawn(program, rest, { cwd: ROOT, stdio, env: { ...process.env, KEYBUZZ_FLEET_NAME: name } });
  // Ctrl-C doesn't reach another session, so pass it on to jest and everything that it has started.
  const pass = () => child.pid !== undefined && process.kill(-child.pid, 'SIGTERM');
  stopping.signal.addEventListener('abort', pass);
  const written = [child.stdout, child.stderr].map((stream) => (stream === null ? Promise.resolve('') : text(stream)));
  const [code] = (await once(child, 'close')) as [number | null];
  stopping.signal.removeEventListener('abort', pass);
  return { exitCode: code ?? 1, written: (await Promise.all(written)).join('') };
}

/** Jest's messages about failed tests, from its report; empty if it didn't get that far. */
async function failedIn(report: string): Promise<string> {
  const text = await readFile(report, 'utf8').catch(() => '{}');
  await rm(report, { force: true });
  const { testResults = [] } = JSON.parse(text) as { testResults?: { message: string }[] };
  return testResults.map(({ message }) => message).join('\n');
}

/** Starts a fleet for the duration of `work`. */
async function withFleet<T>(settings: FleetSettings, keep: boolean, progress: Progress, work: () => Promise<T>) {
  const wasRunning = knownHosts(settings).some((host) => areUp(settings, [host]));
  // A run that was killed leaves its namespace behind, and disks in the middle of a test.
  if (!wasRunning && existsSync(settings.dir)) await takeDown(settings, progress);
  // Each test file boots its own hosts. A fleet that is kept gets some hosts to look at.
  const hosts = keep ? chooseHosts({ hosts: defaultHosts }) : [];
  try {
    if (!areUp(settings, hosts)) await bringUp(settings, hosts, progress);
    return await work();
  } finally {
    if (!keep && !wasRunning) await takeDown(settings, progress);
  }
}

const toStderr: Progress = (line) => process.stderr.write(`fleet: ${line}\n`);

async function inOneFleet(args: readonly string[], keep: boolean): Promise<number> {
  const settings = fleetSettings();
  return withFleet(settings, keep, toStderr, async () => (await jest(settings.name, args, 'inherit')).exitCode);
}

async function listTestFiles(paths: readonly string[]): Promise<string[]> {
  const listed = await must([...JEST, '--listTests', ...paths]);
  return longestFirst(listed.split('\n').flatMap((path) => (path === '' ? [] : [relative(ROOT, path)])));
}

async function inShards(shards: number, files: readonly string[], keep: boolean): Promise<number> {
  const { name } = fleetSettings();
  const nameFleet = (shard: number) => `${name}-${shard}`;
  const reports = await mkdtemp(join(tmpdir(), 'keybuzz-fleet-'));
  const runFile = async (file: string, shard: number) => {
    toStderr(`shard ${shard}: ${file}`);
    const report = join(reports, `${shard}.json`);
    const args = ['--runTestsByPath', file, '--json', '--outputFile', report];
    const { exitCode, written } = await jest(nameFleet(shard), args, 'pipe');
    process.stderr.write(written);
    return { exitCode, failed: exitCode === 0 ? '' : await failedIn(report) };
  };
  const open = (shard: number, work: () => Promise<number>): Promise<number> => {
    if (shard === 0) return work();
    const settings = fleetSettings({ ...process.env, KEYBUZZ_FLEET_NAME: nameFleet(shard) });
    const progress: Progress = (line) => toStderr(`shard ${shard}: ${line}`);
    return withFleet(settings, keep, progress, () => open(shard - 1, work));
  };
  const inAll = async () => {
    const ran = await runInShards(files, shards, runFile, { signal: stopping.signal, tell: toStderr });
    process.stderr.write(`${formatSummary(ran, files)}\n`);
    const isGreen = ran.length === files.length && ran.every(({ exitCode }) => exitCode === 0);
    return isGreen && files.length > 0 ? 0 : 1;
  };
  return open(shards, inAll).finally(() => rm(reports, { recursive: true }));
}

async function main(): Promise<number> {
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => stopping.abort());
  const args = process.argv.slice(2);
  const rest = args.filter((arg) => arg !== '--keep' && !arg.startsWith('--shards='));
  const keep = args.includes('--keep');
  const shards = args.find((arg) => arg.startsWith('--shards='))?.slice('--shards='.length) ?? '1';
  if (!SHARDS.test(shards)) throw new Error(`--shards=${shards} is no number of fleets beside each other: 1 to 4.`);
  await installForFleet(toStderr);
  if (shards === '1') return inOneFleet(rest.length > 0 ? rest : ['--runTestsByPath', ...IN_CI], keep);
  const option = rest.find((arg) => arg.startsWith('-'));
  if (option !== undefined) throw new Error(`With shards only paths can be given, not ${option}; leave out --shards.`);
  return inShards(Number(shards), rest.length > 0 ? await listTestFiles(rest) : IN_CI, keep);
}

process.exitCode = await main().catch((error: unknown) => {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  return 1;
});
