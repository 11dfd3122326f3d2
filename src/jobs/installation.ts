import { randomUUID } from 'node:crypto';
import { mkdir, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { writeAtomically } from '../core/files.ts';
import { ConfigError, isMissing } from '../core/errors.ts';
import { reportCondition, type ConditionWatch } from './alerts/condition-alerts.ts';
import { DATABASE_SUBJECT } from './alerts/state.ts';
import { openFreeze, readFreeze } from './approvals/change-freeze.ts';
import { KEYBUZZ } from './audit/audit-log.ts';
import { createKeys } from './store/keys.ts';
import { withRedisErrors } from './store/redis.ts';
import type { LogStore } from './store/run-log.ts';

const LOSS =
  'Runs, locks, one-time codes and the audit log are gone, and modules raise no alerts. Changes are frozen. ' +
  'Get the data back with `restore keybuzz`, or type `unfreeze` and adopt or deploy each module again.';

interface InstallationParts extends Pick<ConditionWatch, 'alerts' | 'warn'> {
  store: LogStore;
  /** Holds the installation ID; left out: only this process remembers it. */
  file: string | undefined;
}

/** Undefined before the first start. */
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

/** A new worker takes the ID of the others. Redis gets it before the file, so a crash in between looks like no loss. */
async function loadId({ store: { redis, prefix }, file, warn }: InstallationParts): Promise<string> {
  const saved = file === undefined ? undefined : await readId(file);
  if (saved !== undefined) return saved;
  const { installationIds } = createKeys(prefix);
  const id = (await withRedisErrors(redis.srandmember(installationIds))) ?? randomUUID();
  await withRedisErrors(redis.sadd(installationIds, id));
  // A full disk must not keep the worker from reporting it.
  if (file !== undefined) await writeId(file, id).catch((error: unknown) => warn(`could not write ${file}`, error));
  return id;
}

/**
 * Checks that Redis still has its data, and returns a function that does so again. If Redis lacks the installation ID,
 * changes are frozen, and an alert is open until that freeze ends. Throws ConfigError and ExternalError.
 */
export async function checkInstallation(parts: InstallationParts): Promise<() => Promise<void>> {
  const { store, alerts } = parts;
  const { installationIds } = createKeys(store.prefix);
  const id = await loadId(parts);
  const report = (text: string) =>
    reportCondition({ alerts, subject: DATABASE_SUBJECT, name: 'data', severity: 'critical', look: () => text });

  async function check(): Promise<void> {
    if ((await withRedisErrors(store.redis.sismember(installationIds, id))) === 0) {
      await openFreeze(store).freeze(KEYBUZZ, 'its database has lost its data', randomUUID());
      await report(LOSS);
      await withRedisErrors(store.redis.sadd(installationIds, id));
    }
    // A hacked bot can write alerts, so unreadable ones must stop neither the worker nor its runs.
    await resolveAlert().catch((error: unknown) => parts.warn('could not update the alert about lost data', error));
  }

  async function resolveAlert(): Promise<void> {
    const { alert } = await alerts.subject(DATABASE_SUBJECT);
    if (alert !== undefined && (await readFreeze(store)) === undefined) await report('');
  }

  await check();
  return check;
}
