import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const ROOT = join(import.meta.dirname, '../..');

function read(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return ''; // The file is gone.
  }
}

/** Command lines of processes that have a path below the directory in their arguments or environment. */
export function findProcesses(directory: string): string[] {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name) && name !== String(process.pid));
  return pids.flatMap((pid) => {
    const command = read(`/proc/${pid}/cmdline`);
    const isTheirs = command.includes(directory) || read(`/proc/${pid}/environ`).includes(directory);
    return isTheirs ? [`${pid} ${command.replaceAll('\0', ' ')}`] : [];
  });
}

/** The directory's content, without the cache that tsx keeps in the temporary directory. */
export function filesIn(directory: string): string[] {
  return readdirSync(directory).filter((name) => !name.startsWith('tsx-'));
}

/**
 * All files of the project that aren't in git, including ignored ones: what a program left behind. Excludes installed
 * and built files, and the worker bundles of chaos tests, which may run at the same time.
 */
export function untrackedFiles(): string[] {
  const excluded = ['node_modules', 'dist', '.cache/bundle-*'].map((path) => `:(exclude)${path}`);
  const files = execFileSync('git', ['ls-files', '--others', '--', '.', ...excluded], { cwd: ROOT, encoding: 'utf8' });
  return files.split('\n').filter((file) => file !== '');
}
