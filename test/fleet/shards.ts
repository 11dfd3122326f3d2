import { basename } from 'node:path';

/**
 * The test files for CI, longest first: if a long one started last, the other shards would be idle. All others only run
 * in `npm run test:long`.
 */
export const IN_CI: readonly string[] = [
  'postgresql/postgresql',
  'releases/release',
  'backup/recovery',
  'mariadb/mariadb',
  'rabbitmq/rabbitmq',
  'redis/redis',
  'faults/fixed',
  'package/first-day',
  'minio/minio',
  'base/base',
  'running/services',
  'update/host',
  'running/urls',
  'ssh/detached-faults',
  'ssh/detached',
  'ssh/lock-out',
  'ssh/untidy-host',
].map((name) => `test/fleet/${name}.test.ts`);

/** How many lines of a failed file's report the summary repeats; the whole report is printed when the file ends. */
const REPEATED_LINES = 30;

/** The result of a test file: the exit code, and jest's messages about failed tests. */
export interface Ended {
  readonly exitCode: number;
  readonly failed: string;
}

/** The result of a file with its shard (from 1) and duration in seconds. */
export interface Ran extends Ended {
  readonly file: string;
  readonly shard: number;
  readonly seconds: number;
}

/** Sorts test files in the order in which to start them. */
export function longestFirst(files: readonly string[]): string[] {
  const rank = (file: string) => {
    const at = IN_CI.findIndex((one) => basename(one) === basename(file));
    return at === -1 ? IN_CI.length : at;
  };
  return files.toSorted((one, other) => rank(one) - rank(other) || one.localeCompare(other, 'en'));
}

/**
 * Runs files in parallel shards; each takes the next file when it is done with one, until none is left or `signal` is
 * aborted. If `runFile` throws, the file counts as failed, and the reason is passed to `tell`.
 */
export async function runInShards(
  files: readonly string[],
  shards: number,
  runFile: (file: string, shard: number) => Promise<Ended>,
  { signal, tell }: { signal: AbortSignal; tell: (text: string) => void },
): Promise<Ran[]> {
  const left = [...files];
  const ran: Ran[] = [];
  const work = async (shard: number) => {
    for (let file = left.shift(); file !== undefined && !signal.aborted; file = left.shift()) {
      const start = performance.now();
      const ended = await runFile(file, shard).catch((error: unknown) => {
        const failed = error instanceof Error ? error.message : String(error);
        tell(`${file}: ${failed}`);
        return { exitCode: 1, failed };
      });
      ran.push({ file, shard, ...ended, seconds: (performance.now() - start) / 1000 });
    }
  };
  await Promise.all(Array.from({ length: shards }, (_, index) => work(index + 1)));
  return ran;
}

/**
 * The summary at the end of the log: the duration of each file, then the failed ones with the first lines of their
 * messages. Readers look at the end first, and often only the end of a long log is kept.
 */
export function formatSummary(ran: readonly Ran[], files: readonly string[]): string {
  const line = ({ file, shard, exitCode, seconds }: Ran) =>
    `  ${exitCode === 0 ? 'PASS' : 'FAIL'} ${file} (${seconds.toFixed(0)} s, shard ${shard})`;
  const details = (one: Ran) => {
    const lines = one.failed.split('\n').filter((text) => text.trim() !== '');
    return [line(one), ...lines.slice(0, REPEATED_LINES).map((text) => `    ${text}`)];
  };
  const missing = files.filter((file) => !ran.some((one) => one.file === file)).map((file) => `  not run: ${file}`);
  const green = ran.filter(({ exitCode }) => exitCode === 0);
  const red = ran.filter(({ exitCode }) => exitCode !== 0);
  return [...green.map(line), ...missing, ...red.flatMap(details)].join('\n');
}
