import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, closeSync, mkdtempSync, openSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { projectFile } from '../../src/core/project-file.ts';
import { closeGroup, inGroup } from '../fleet/host/host.ts';
import { bringUp, takeDown } from '../fleet/host/lifecycle.ts';
import { inNamespace } from '../fleet/host/network.ts';
import { withNiceness, must } from '../fleet/host/process.ts';
import { fleetSettings, type FleetSettings } from '../fleet/host/settings.ts';
import type { Job } from './jobs.ts';
import { readCapacity, runSideBySide, type Cost } from './schedule.ts';

/** A job that has run, with what it has cost this time. */
export interface Ended extends Cost {
  readonly name: string;
  /** `skipped`: no test has failed, but no test has run either. */
  readonly result: 'passed' | 'failed' | 'skipped';
  /** The file with its output. */
  readonly log: string;
}

/** The runner stops a job after this many minutes, because the job probably hangs. */
export const LIMIT_MINUTES = 90;

/** How many lines of a failed job's output the summary repeats. */
const REPEATED_LINES = 40;

const ignore = () => undefined;

/** Prints a line for people, after the time of day. */
export function tell(text: string): void {
  process.stderr.write(`${new Date().toTimeString().slice(0, 8)} ${text}\n`);
}

/** A signal that Ctrl-C or SIGTERM aborts. */
export function abortOnInterrupt(): AbortSignal {
  const stopping = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => stopping.abort());
  return stopping.signal;
}

/** Runs a job's program, in the fleet's network if the job boots hosts. Resolves to whether it has passed. */
export async function runProgram(job: Job, fleet: FleetSettings, output: number, signal: AbortSignal) {
  // Slack, Redis, the bot and the worker run in this program, and must not starve while the hosts are busy.
  const argv = withNiceness(-5, job.argv);
  const [program = '', ...args] = job.environment.KEYBUZZ_SUITE === 'fleet' ? inNamespace(fleet.name, argv) : argv;
  const env = { ...process.env, ...job.environment, KEYBUZZ_FLEET_NAME: fleet.name };
  const child = spawn(program, args, { cwd: projectFile(''), stdio: ['ignore', output, output], env });
  // The program runs in its own session (setsid), so it doesn't get Ctrl-C. Send SIGTERM to its process group.
  const stop = () => child.pid !== undefined && process.kill(-child.pid, 'SIGTERM');
  signal.addEventListener('abort', stop);
  const [code] = (await once(child, 'close')) as [number | null];
  signal.removeEventListener('abort', stop);
  return code === 0;
}

/** Jest exits with code 0 even if it has skipped every test, so its summary must also count a test that has passed. */
export function judge(hasEndedWell: boolean, output: string): Ended['result'] {
  if (!hasEndedWell) return 'failed';
  return /^Tests:.* \d+ passed/m.test(stripVTControlCharacters(output)) ? 'passed' : 'skipped';
}

/** Runs a job in a fleet of its own, and leaves no process behind. A failure of the fleet is a failure of the job. */
async function runJob(job: Job, fleet: FleetSettings, log: string, interrupt: AbortSignal): Promise<Ended> {
  const start = performance.now();
  const output = openSync(log, 'a');
  const { limitMinutes = LIMIT_MINUTES } = job;
  const limit = AbortSignal.timeout(limitMinutes * 60_000);
  const ended = { name: job.name, log, result: 'failed' as const, cpuSeconds: 0 };
  const clear = async () => {
    await takeDown(fleet, ignore);
    return closeGroup(fleet);
  };
  try {
    // A run that was killed leaves its hosts behind.
    await clear();
    await bringUp(fleet, [], ignore);
    const measured = { ...job, argv: inGroup(fleet, job.argv) };
    const hasEndedWell =
      !interrupt.aborted && (await runProgram(measured, fleet, output, AbortSignal.any([interrupt, limit])));
    if (limit.aborted) appendFileSync(log, `\n● The file was stopped after ${limitMinutes} min.\n`);
    Object.assign(ended, { cpuSeconds: await clear(), result: judge(hasEndedWell, readFileSync(log, 'utf8')) });
  } catch (error) {
    appendFileSync(log, `\n● ${String(error)}\n`);
  } finally {
    closeSync(output);
  }
  return { ...ended, seconds: Math.round((performance.now() - start) / 1000) };
}

const describeEnd = ({ name, result, seconds, cpuSeconds }: Ended): string =>
  `${result.toUpperCase()} ${name} (${seconds} s, ${cpuSeconds} s of CPU time)`;

/** The start of Jest's messages about failed tests, which begin with ●. Without any, the end of the output. */
function quoteFailure(log: string): string[] {
  const lines = readFileSync(log, 'utf8').split('\n');
  const first = lines.findIndex((line) => line.trimStart().startsWith('●'));
  const quoted = first === -1 ? lines.slice(-REPEATED_LINES) : lines.slice(first, first + REPEATED_LINES);
  return quoted.filter((line) => line.trim() !== '').map((line) => `    ${line}`);
}

/**
 * Runs jobs side by side, and continues after a failure. Prints a line when a job starts and ends, and a summary. Calls
 * `onEnd` for each job that ends, unless `signal` has interrupted it. Resolves to the jobs that have ended.
 */
export async function runJobs(
  jobs: readonly (Job & Cost)[],
  signal: AbortSignal,
  onEnd: (ended: Ended) => void,
  capacity = readCapacity(),
): Promise<Ended[]> {
  // Otherwise each of the first jobs would build the program.
  await must(['npm', 'run', '--silent', '--prefix', projectFile(''), 'prepare']);
  const start = performance.now();
  const logs = mkdtempSync(join(tmpdir(), 'keybuzz-tests-'));
  tell(`The output of each file is in ${logs}.`);
  const all: Ended[] = [];
  const busy = new Set<number>();
  await runSideBySide(jobs, { ...capacity, signal }, async (job) => {
    let slot = 1;
    while (busy.has(slot)) slot += 1;
    busy.add(slot);
    tell(`START ${job.name}`);
    const fleet = fleetSettings({ ...process.env, KEYBUZZ_FLEET_NAME: `${fleetSettings().name}-${slot}` });
    const ended = await runJob(job, fleet, join(logs, `${job.name.replaceAll('/', '-')}.log`), signal);
    busy.delete(slot);
    if (signal.aborted && ended.result === 'failed') return;
    all.push(ended);
    onEnd(ended);
    tell(`${describeEnd(ended)}, ${all.length} of ${jobs.length}`);
  });
  const [passed = [], failed = [], skipped = []] = ['passed', 'failed', 'skipped'].map((wanted) =>
    all.filter(({ result }) => result === wanted),
  );
  // Readers look at the end first, and often only the end of a long log is kept.
  for (const ended of failed) tell([`${describeEnd(ended)}: ${ended.log}`, ...quoteFailure(ended.log)].join('\n'));
  const minutes = Math.ceil((performance.now() - start) / 60_000);
  const counts = `${passed.length} passed, ${failed.length} failed, ${skipped.length} skipped all their tests`;
  tell(`${counts}, ${jobs.length - all.length} not run, in ${minutes} min.`);
  return all;
}
