import { readlink, realpath } from 'node:fs/promises';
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
