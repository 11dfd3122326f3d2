import { existsSync, readFileSync } from 'node:fs';
import { chmod, chown, mkdir, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { tryStat } from '../config/environment.ts';
import { followLinks } from '../core/files.ts';
import { runProgram } from '../process/program.ts';
import type { Setup } from './context.ts';

/** For the files that `setup` derives from others, and rewrites. */
export const GENERATED_DIRECTORY = '/var/lib/keybuzz-setup';

interface Permissions {
  mode: number;
  /** Default: root. */
  owner?: string;
}

export const PUBLIC: Permissions = { mode: 0o644 };
export const PRIVATE: Permissions = { mode: 0o600 };

/** The text of a file; undefined if it is missing. */
export function readText(file: string): string | undefined {
  return existsSync(file) ? readFileSync(file, 'utf8') : undefined;
}

/** Writes the whole file or nothing. One that exists keeps its permissions, and a symbolic link stays one. */
export async function saveFile(path: string, content: string | Buffer, { mode, owner }: Permissions): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  const file = await followLinks(path);
  const temporary = `${file}.keybuzz-new`;
  await rm(temporary, { force: true });
  await writeFile(temporary, content, { flag: 'wx', mode: 0o600, flush: true });
  const old = tryStat(file);
  if (old !== undefined) await chown(temporary, old.uid, old.gid);
  else if (owner !== undefined) await runProgram('chown', [`${owner}:`, temporary]);
  await chmod(temporary, old?.mode ?? mode);
  await rename(temporary, file);
}

/** Writes a file that `setup` derives from others, unless the file has this text already. */
export async function updateFile(
  setup: Pick<Setup, 'change'>,
  file: string,
  text: string,
  permissions: Permissions,
): Promise<void> {
  if (readText(file) !== text) await setup.change(`Write ${file}`, () => saveFile(file, text, permissions));
}

/** Writes the file unless it exists. */
export async function createFile(
  setup: Pick<Setup, 'change'>,
  file: string,
  content: string | Buffer,
  permissions: Permissions,
): Promise<void> {
  if (!existsSync(file)) await setup.change(`Write ${file}`, () => saveFile(file, content, permissions));
}
