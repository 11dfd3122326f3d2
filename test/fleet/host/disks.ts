import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { projectFile } from '../../../src/core/project-file.ts';
import type { Fleet } from './fleet.ts';
import { ensureImage } from './image.ts';
import { hostDir } from './keys.ts';
import { withLock } from './lock.ts';
import { must } from './process.ts';
import { DEBIAN, fleetSettings } from './settings.ts';

/**
 * All code that could decide what is on a disk. We don't try to tell which of these files a deploy reads: a wrong guess
 * would hide a change.
 */
const SOURCES = ['src', 'dist', 'inventory', 'test/fleet', 'test/helpers'];

/** What the content of a cached directory depends on. */
export interface Inputs {
  /** All files in these folders count, except for test files. */
  readonly folders: readonly string[];
  readonly values: readonly unknown[];
}

function listFiles(folder: string): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort();
  return names.filter((name) => !name.endsWith('.test.ts') && statSync(join(folder, name)).isFile());
}

function hashInputs({ folders, values }: Inputs): string {
  const hash = createHash('sha256').update(JSON.stringify(values));
  for (const folder of folders) {
    for (const name of listFiles(folder)) hash.update(`${name}\0`).update(readFileSync(join(folder, name)));
  }
  return hash.digest('hex');
}

/** The ctimes of all input files. Unlike the hash, they also reveal an edit that was undone, as by `git stash pop`. */
function readChangeTimes({ folders }: Inputs): string {
  return folders.flatMap((folder) => listFiles(folder).map((name) => statSync(join(folder, name)).ctimeMs)).join();
}

/**
 * Calls `use` with a directory that `build` has filled. `build` only runs if the directory wasn't built from the same
 * inputs. Other processes that need the same directory wait meanwhile.
 */
export function withCached<T>(
  directory: string,
  inputs: Inputs,
  { build, use }: Record<'build', (directory: string) => Promise<void>> & { use: (directory: string) => Promise<T> },
): Promise<T> {
  return withLock(`${directory}.lock`, async () => {
    const keyFile = join(directory, 'key');
    const changeTimes = readChangeTimes(inputs);
    const key = hashInputs(inputs);
    if (!existsSync(keyFile) || readFileSync(keyFile, 'utf8') !== key) {
      await rm(keyFile, { force: true });
      await rm(directory, { recursive: true, force: true });
      await mkdir(directory);
      await build(directory);
      // If somebody has edited a script during the build, nobody knows which version is on the disks.
      if (readChangeTimes(inputs) === changeTimes) await writeFile(keyFile, key);
    }
    return use(directory);
  });
}

/**
 * Calls `use` with the directory of the cached disks of this name. `build` fills that directory with {@link saveDisks}.
 * `build` runs again after any change to the code or the hosts' image. `build` also runs once a day, because
 * certificates and logs age.
 */
export async function withDisks<T>(name: string, work: Parameters<typeof withCached<T>>[2]): Promise<T> {
  const settings = fleetSettings();
  const image = await ensureImage(settings, () => undefined);
  const today = new Date().toISOString().slice(0, 10);
  const inputs = { folders: SOURCES.map(projectFile), values: [image, today, process.env.KEYBUZZ_REAL_ARTIFACTS] };
  return withCached(join(settings.cacheDir, 'disks', `${DEBIAN.codename}-${name}`), inputs, work);
}

/** Shuts these hosts down one after the other, and copies the disk of each to `<directory>/<host>`. */
export async function saveDisks(fleet: Fleet, hosts: readonly string[], directory: string): Promise<void> {
  for (const host of hosts) {
    await fleet.stop(host);
    const disk = join(directory, host);
    await must(['cp', '-aT', join(hostDir(fleetSettings(), host), 'upper'), disk]);
    // A test that reads a journal must only find what happened during that test.
    await rm(join(disk, 'var/log/journal'), { recursive: true, force: true });
  }
}
