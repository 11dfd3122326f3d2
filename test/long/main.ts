import { relative } from 'node:path';
import { parseArgs } from 'node:util';
import { projectFile } from '../../src/core/project-file.ts';
import { prepareMachine } from '../fleet/host/needs.ts';
import { must, run } from '../fleet/host/process.ts';
import { listLongJobs, selectJobs, type Job } from './jobs.ts';
import { changeResults, readResults, RESULTS_FILE, setResult, withCosts, type Result } from './results.ts';
import { abortOnInterrupt, LIMIT_MINUTES, runJobs, tell, type Ended } from './run-jobs.ts';
import { estimateSeconds, longestFirst, readCapacity, type Capacity } from './schedule.ts';
import { chooseSeeds, formatSeeds, parseSeeds } from './seeds.ts';

const USAGE = `Usage: npm run test:long -- [MODULE | ABILITY | PATH ...] [OPTIONS]
Runs all slow tests, or those of a module (redis), an ability (backup) or a path. It needs root on Debian.
  --list         prints the files with their last results and durations, and runs nothing
  --continue     runs only the files whose last result is not 'passed'
  --jobs=2       runs at most this many files at once, for a machine on which checks time out
  --seeds=2,7    replaces this week's seeds; a range is written as 31-200
  -t TEXT        runs only the tests whose names match
The results are saved in test/long/results.tsv, except with --seeds or -t.
`;

const OPTIONS = {
  list: { type: 'boolean', default: false },
  continue: { type: 'boolean', default: false },
  jobs: { type: 'string' },
  seeds: { type: 'string' },
  'test-name': { type: 'string', short: 't' },
  help: { type: 'boolean', short: 'h', default: false },
} as const;

/** A job with its seeds, as results.tsv has them. */
type SeededJob = Job & Pick<Result, 'seeds'>;

/** The commit of the checkout, with `+` if a file other than results.tsv has changed. */
async function describeCommit(): Promise<string> {
  const git = async (...args: string[]) => (await run(['git', '-C', projectFile(''), ...args])).stdout.trim();
  const commit = await git('rev-parse', '--short=8', 'HEAD');
  const changes = await git('status', '--porcelain', '--', '.', `:!${relative(projectFile(''), RESULTS_FILE)}`);
  return `${commit || 'unknown'}${changes === '' ? '' : '+'}`;
}

/** Adds this week's seeds to a job that uses seeds. `chosen`, such as `2,7`, replaces this week's seeds. */
function withSeeds(job: Job, chosen: string | undefined): SeededJob {
  const weekly = chooseSeeds(job.name, Date.now());
  if (weekly === undefined) return { ...job, seeds: '-' };
  const seeds = chosen === undefined || chosen === '-' ? formatSeeds(weekly) : chosen;
  const numbers = parseSeeds(seeds);
  const environment = { ...job.environment, KEYBUZZ_SEEDS: numbers.join(',') };
  return { ...job, seeds, environment, limitMinutes: LIMIT_MINUTES * Math.ceil(numbers.length / weekly.length) };
}

/** The capacity of this machine, with the limit of `--jobs` if there is one. */
function parseCapacity(jobs: string | undefined): Capacity {
  if (jobs === undefined) return readCapacity();
  if (!/^[1-9]\d*$/.test(jobs)) throw new Error(`--jobs needs a number from 1 on, not "${jobs}".`);
  return { ...readCapacity(), jobsMax: Number(jobs) };
}

function formatList(jobs: readonly Job[], results: Map<string, Result>, capacity: Capacity): string {
  const sorted = longestFirst(withCosts(jobs, results));
  const lines = sorted.map(({ name }) => {
    const last = results.get(name);
    if (last === undefined) return `${'?'.padStart(5)} min  ${'never run'.padEnd(19)}${name}`;
    return `${(last.seconds / 60).toFixed(1).padStart(5)} min  ${last.result.padEnd(8)}${last.commit.padEnd(11)}${name}`;
  });
  const minutes = Math.ceil(estimateSeconds(sorted, capacity) / 60);
  return [...lines, 'Several files run at once, so the total is less than the sum.', `total: ${minutes} min\n`].join(
    '\n',
  );
}

/** Marks the jobs as pending, so that `--continue` runs them. Forgets the results of files that no longer exist. */
function markPending(jobs: readonly SeededJob[], all: readonly Job[]): void {
  changeResults(RESULTS_FILE, (results) => {
    for (const name of results.keys()) if (!all.some((job) => job.name === name)) results.delete(name);
    for (const { name, seeds, seconds, cpuSeconds } of withCosts(jobs, results)) {
      results.set(name, { name, result: 'pending', commit: '-', seconds, cpuSeconds, seeds });
    }
  });
}

/** A process only knows one release of Debian, so another process builds the images of Debian 12. */
async function prepareDebian12(): Promise<void> {
  await must(['env', 'KEYBUZZ_FLEET_RELEASE=bookworm', 'npm', 'run', '--silent', 'fleet', '--', 'prepare']);
}

async function runAndRecord(jobs: readonly SeededJob[], isRecorded: boolean, capacity: Capacity): Promise<Ended[]> {
  const commit = await describeCommit();
  const sorted = longestFirst(withCosts(jobs, readResults(RESULTS_FILE)));
  for (const { name, seeds } of jobs) if (seeds !== '-') tell(`${name} runs with --seeds=${seeds}.`);
  const record = (ended: Ended) => {
    if (!isRecorded) return;
    const seeds = jobs.find((job) => job.name === ended.name)?.seeds ?? '-';
    changeResults(RESULTS_FILE, (results) => setResult(results, { ...ended, commit, seeds }));
  };
  return runJobs(sorted, abortOnInterrupt(), record, capacity);
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({ options: OPTIONS, allowPositionals: true });
  if (values.help) {
    process.stdout.write(USAGE);
    return 0;
  }
  const capacity = parseCapacity(values.jobs);
  const all = await listLongJobs();
  const results = readResults(RESULTS_FILE);
  const isDue = ({ name }: Job) => !values.continue || results.get(name)?.result !== 'passed';
  const filter = values['test-name'] === undefined ? [] : ['--testNamePattern', values['test-name']];
  // A run that continues next week keeps its seeds: it must repeat the seed that failed, and cover every fault.
  const findSeeds = ({ name }: Job) => values.seeds ?? (values.continue ? results.get(name)?.seeds : undefined);
  const jobs = selectJobs(all, positionals)
    .filter(isDue)
    .map((job) => withSeeds({ ...job, argv: [...job.argv, ...filter] }, findSeeds(job)));
  if (values.list) {
    process.stdout.write(formatList(jobs, results, capacity));
    return 0;
  }
  if (jobs.length === 0) {
    tell('All these files have passed. To run them again, leave out --continue.');
    return 0;
  }
  // A part of a file says nothing about the whole file, or about its duration.
  const isRecorded = filter.length === 0 && values.seeds === undefined;
  // This comes first, so that --continue doesn't find the results of an older run if the preparation fails.
  if (isRecorded) markPending(jobs, all);
  await prepareMachine(tell);
  if (jobs.some(({ environment }) => 'KEYBUZZ_FLEET_RELEASE' in environment)) await prepareDebian12();
  const ended = await runAndRecord(jobs, isRecorded, capacity);
  const count = (wanted: Ended['result']) => ended.filter(({ result }) => result === wanted).length;
  // -t matches no test in most files, but it must match a test in some file.
  const excused = filter.length > 0 && count('passed') > 0 ? count('skipped') : 0;
  if (count('passed') + excused === jobs.length) return 0;
  if (isRecorded)
    tell(`To run the files that have not passed: npm run test:long -- ${[...positionals, '--continue'].join(' ')}`);
  return 1;
}

process.exitCode = await main().catch((error: unknown) => {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n\n${USAGE}`);
  return 2;
});
