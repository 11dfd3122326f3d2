import { availableParallelism } from 'node:os';

/** What a job has cost in its last run. */
export interface Cost {
  readonly seconds: number;
  /** CPU time of Jest and of all its hosts. */
  readonly cpuSeconds: number;
}

/** On average, jobs may use this share of the cores. The rest absorbs their peaks, which would make checks time out. */
const BUSY_SHARE = 0.9;

/** Even jobs that mostly wait have peaks, so their number is limited too. */
const JOBS_PER_CORE = 2;

/** What the jobs may use together. */
export interface Capacity {
  readonly cores: number;
  /** The number of jobs that may run at once. */
  readonly jobsMax: number;
}

/** The capacity of this machine. */
export function readCapacity(): Capacity {
  const cores = availableParallelism();
  return { cores, jobsMax: JOBS_PER_CORE * cores };
}

const countCores = ({ seconds, cpuSeconds }: Cost): number => cpuSeconds / Math.max(seconds, 1);

/** The first waiting job that fits beside the running jobs. If no job runs, any job fits. */
function findNext<T extends Cost>(waiting: readonly T[], running: readonly T[], capacity: Capacity): T | undefined {
  if (running.length === 0) return waiting[0];
  if (running.length >= capacity.jobsMax) return undefined;
  const free = running.reduce((left, job) => left - countCores(job), BUSY_SHARE * capacity.cores);
  return waiting.find((job) => countCores(job) <= free);
}

/** Removes the jobs that can start now from `waiting`, and returns them. */
function takeFitting<T extends Cost>(waiting: T[], running: readonly T[], capacity: Capacity): T[] {
  const next = findNext(waiting, running, capacity);
  if (next === undefined) return [];
  waiting.splice(waiting.indexOf(next), 1);
  return [next, ...takeFitting(waiting, [...running, next], capacity)];
}

/** Sorts jobs so that the longest start first. If a long job started last, the machine would idle while it runs. */
export function longestFirst<T extends Cost>(jobs: readonly T[]): T[] {
  return jobs.toSorted((one, other) => other.seconds - one.seconds);
}

/**
 * Runs the jobs in their order, as many at once as the capacity allows. Starts no job after `signal` is aborted. Resolves
 * when all started jobs have ended. `run` must not reject.
 */
export async function runSideBySide<T extends Cost>(
  jobs: readonly T[],
  { signal, ...capacity }: Capacity & { signal: AbortSignal },
  run: (job: T) => Promise<void>,
): Promise<void> {
  const waiting = [...jobs];
  const running = new Map<T, Promise<unknown>>();
  for (;;) {
    for (const job of signal.aborted ? [] : takeFitting(waiting, [...running.keys()], capacity)) {
      const ended = run(job).then(() => running.delete(job));
      running.set(job, ended);
    }
    if (running.size === 0) return;
    await Promise.race(running.values());
  }
}

/** How many seconds {@link runSideBySide} takes if each job takes as long as last time. */
export function estimateSeconds(jobs: readonly Cost[], capacity: Capacity): number {
  const waiting = [...jobs];
  const ends = new Map<Cost, number>();
  let now = 0;
  for (;;) {
    for (const job of takeFitting(waiting, [...ends.keys()], capacity)) ends.set(job, now + job.seconds);
    if (ends.size === 0) return now;
    now = Math.min(...ends.values());
    for (const [job, end] of ends) if (end === now) ends.delete(job);
  }
}
