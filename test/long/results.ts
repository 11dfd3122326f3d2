import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import type { Cost } from './schedule.ts';

/** It is in Git, so that a fresh clone knows the durations. */
export const RESULTS_FILE = join(import.meta.dirname, 'results.tsv');

const Row = z.object({
  name: z.string(),
  /** `pending`: a run has selected the file, and has not finished it yet. `skipped`: the file has run no test. */
  result: z.enum(['passed', 'failed', 'skipped', 'pending']),
  commit: z.string(),
  seconds: z.coerce.number(),
  cpuSeconds: z.coerce.number(),
  /** As `--seeds` takes them, or `-`. */
  seeds: z.string(),
});

/** The last result of a job. */
export type Result = z.infer<typeof Row>;

const COLUMNS = Row.keyof().options;

/** A job that has never run is assumed to take five minutes, and to wait for almost half of that time. */
const UNKNOWN_COST: Cost = { seconds: 300, cpuSeconds: 170 };

/** The results by the job's name. Throws for a damaged line, for example after a merge conflict. */
export function readResults(file: string): Map<string, Result> {
  const [, ...lines] = readFileSync(file, 'utf8').trimEnd().split('\n');
  const results = lines.map((line) => {
    const cells = line.split('\t');
    const { data } = Row.safeParse(Object.fromEntries(COLUMNS.map((column, at) => [column, cells[at]])));
    if (data === undefined) throw new Error(`${file} has a damaged line. Delete it: ${line}`);
    return data;
  });
  return new Map(results.map((result) => [result.name, result]));
}

/** Applies a change to the results. The file is replaced as a whole, so a run that is killed can't damage it. */
export function changeResults(file: string, change: (results: Map<string, Result>) => void): void {
  const results = readResults(file);
  change(results);
  const lines = [...results.values()].map((result) => COLUMNS.map((column) => result[column]).join('\t'));
  writeFileSync(`${file}.new`, `${[COLUMNS.join('\t'), ...lines.sort()].join('\n')}\n`);
  renameSync(`${file}.new`, file);
}

/**
 * Replaces a job's result. A job that has not passed keeps its last known cost, because it may have ended early or hung.
 * A long file that failed in its set-up would otherwise count as short, and start last.
 */
export function setResult(results: Map<string, Result>, result: Result): void {
  const { seconds, cpuSeconds } = result.result === 'passed' ? result : (results.get(result.name) ?? result);
  results.set(result.name, { ...result, seconds, cpuSeconds });
}

/** Adds to each job what it cost last time. */
export function withCosts<T extends { name: string }>(jobs: readonly T[], results: Map<string, Result>): (T & Cost)[] {
  return jobs.map((job) => {
    const { seconds, cpuSeconds } = results.get(job.name) ?? UNKNOWN_COST;
    return { ...job, seconds, cpuSeconds };
  });
}
