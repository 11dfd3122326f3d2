import { randomUUID } from 'node:crypto';
import { link, open, readlink, realpath, rename, unlink, stat, type FileHandle } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { isMissing } from './errors.ts';

/**
 * The file that a path leads to, which need not exist yet. Renaming a file onto a symbolic link would replace the link
 * and leave its target as it was. Throws the system's error for a loop of links.
 */
export async function followLinks(path: string): Promise<string> {
  try {
    return await realpath(path);
  } catch (error) {
    if (!isMissing(error)) throw error;
  }
  const target = await readlink(path).catch(() => undefined);
  return target === undefined ? path : followLinks(resolve(await realpath(dirname(path)), target));
}

async function copyPermissions(from: string, to: FileHandle): Promise<void> {
  const old = await stat(from).catch(() => undefined);
  if (old === undefined) return;
  await to.chmod(old.mode);
  // Only root may give a file away, and only the members of a group may give it to that group.
  await to.chown(process.getuid?.() === 0 ? old.uid : -1, old.gid).catch(() => undefined);
}

/**
 * Writes a file whole or not at all, and flushes it to disk. A new file gets `mode`; an existing one keeps its own. With
 * `isNew`, throws EEXIST instead of replacing one.
 */
export async function writeAtomically(
  path: string,
  text: string,
  { mode, isNew = false }: { mode: number; isNew?: boolean },
): Promise<void> {
  const file = await followLinks(path);
  const temporary = `${file}.${randomUUID()}`;
  try {
    const handle = await open(temporary, 'wx', mode);
    try {
      if (!isNew) await copyPermissions(file, handle);
      await handle.writeFile(text);
      await handle.sync();
    } finally {
      await handle.close();
    }
    await (isNew ? link(temporary, file) : rename(temporary, file));
  } finally {
    await unlink(temporary).catch(() => undefined);
  }
  const directory = await open(dirname(file), 'r');
  await directory.sync().finally(() => directory.close());
}
