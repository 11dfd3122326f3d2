import { randomUUID } from 'node:crypto';
import { mkdir, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { writeAtomically } from '../core/files.ts';
import { ConfigError, isMissing } from '../core/errors.ts';
import { openFreeze } from './approvals/change-freeze.ts';
import { KEYBUZZ } from './audit/audit-log.ts';
import type { LogStore } from './store/run-log.ts';

interface InstallationParts {
  store: LogStore;
  /** The file with the installation ID. If no file is given, only this process remembers the ID. */
  file: string | undefined;
  warn: (what: string, error: unknown) => void;
}

/** Reads the installation ID from its file. Returns undefined before the first start. */
async function readId(file: string): Promise<string | undefined> {
  try {
    return (await readFile(file, 'utf8')).trim();
  } catch (cause) {
    if (isMissing(cause)) return undefined;
    const fix = "Make it a file that belongs to the worker's user.";
    throw new ConfigError(`Can't read the installation ID in ${file}.`, { code: 'KEYBUZZ_CONFIG_INVALID', fix, cause });
  }
}

async function writeId(file: string, id: string): Promise<void> {
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  await writeAtomically(file, `${id}\n`, { mode: 0o600 });
}

/**
 * Loads or creates the installation ID. A new worker takes the ID of the other workers. Redis gets the ID before the
 * file does, so that a crash in between doesn't look like a loss of data.
 */
async function loadId({ store: { redis, keys }, file, warn }: InstallationParts): Promise<string> {
  const saved = file === undefined ? undefined : await readId(file);
  if (saved !== undefined) return saved;
  const { installationIds } = keys;
  const id = (await redis.srandmember(installationIds)) ?? randomUUID();
  await redis.sadd(installationIds, id);
  // The worker starts even if its disk is full, so that it can report the full disk.
  if (file !== undefined) await writeId(file, id).catch((error: unknown) => warn(`could not write ${file}`, error));
  return id;
}

/**
 * Checks that Redis still has its data, and returns a function that does so again. If Redis lacks the installation ID,
 * changes are frozen, and the loss is recorded in Redis. Throws ConfigError and ExternalError.
 */
export async function checkInstallation(parts: InstallationParts): Promise<() => Promise<void>> {
  const { store } = parts;
  const { installationIds, dataLoss } = store.keys;
  const id = await loadId(parts);

  async function check(): Promise<void> {
    if ((await store.redis.sismember(installationIds, id)) === 1) return;
    await openFreeze(store).freeze(KEYBUZZ, 'its database has lost its data', randomUUID());
    await store.redis.set(dataLoss, '');
    await store.redis.sadd(installationIds, id);
  }

  await check();
  return check;
}
