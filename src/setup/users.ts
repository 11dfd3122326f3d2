import { existsSync } from 'node:fs';
import { readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { tryStat } from '../config/environment.ts';
import { IMPORT_COPY, isPackaged, SETTINGS_DIRECTORY } from '../config/installation.ts';
import { DEFAULT_IMPORT } from '../config/variables.ts';
import { BOT_USER } from '../jobs/store/bot-user.ts';
import { MODULES } from '../modules/index.ts';
import { runProgram } from '../process/program.ts';
import type { Setup } from './context.ts';
import { createFile, readText } from './files.ts';
import { DEFAULT_PATHS, findPath, usesAgent } from './settings.ts';

export const WORKER_USER = 'keybuzz';
const WORKER_HOME = '/var/lib/keybuzz-worker';
/** Reads backups for `restore keybuzz`. This user owns no other file, and runs no other process. */
export const RESTORE_USER = 'keybuzz-restore';
export const WORKER_ONLY = { mode: 0o600, owner: WORKER_USER };

/** The Unix user with this login. `name` is their full name, or empty. */
export async function findUser(
  login: string,
): Promise<{ uid: number; gid: number; name: string; home: string } | undefined> {
  const entry = await runProgram('getent', ['passwd', login]).catch(() => '');
  const [, , uid, gid, comment = '', home = ''] = entry.split(':');
  return uid === undefined ? undefined : { uid: Number(uid), gid: Number(gid), name: comment.replace(/,.*/, ''), home };
}

/**
 * Makes this process continue as the worker's user, if the package's program was started by root. There is no way back,
 * so read the settings first. Before `setup` has created that user, nothing changes.
 */
export async function dropRoot(): Promise<void> {
  if (!isPackaged() || process.getuid?.() !== 0 || (await findUser(WORKER_USER)) === undefined) return;
  process.setgroups?.([]);
  process.setgid?.(WORKER_USER);
  process.setuid?.(WORKER_USER);
}

/**
 * Creates the users of the worker, the bot and `restore keybuzz`.
 *
 * useradd could also create the group and the home, but it writes the user first. If it was killed in between, the next
 * `setup` would find the user and never add the rest. So the group comes before the user, and the home is checked each time.
 */
export async function repairUsers(setup: Pick<Setup, 'change'>): Promise<void> {
  const homes = { [WORKER_USER]: WORKER_HOME, [BOT_USER]: '/nonexistent', [RESTORE_USER]: '/nonexistent' };
  for (const [user, home] of Object.entries(homes)) {
    if ((await findUser(user)) !== undefined) continue;
    await setup.change(`Create the user ${user}`, async () => {
      // With --force, groupadd also succeeds if an interrupted `setup` has already created the group.
      await runProgram('groupadd', ['--system', '--force', user]);
      await runProgram('useradd', [
        '--system',
        '--gid',
        user,
        '--shell',
        '/usr/sbin/nologin',
        '--home-dir',
        home,
        user,
      ]);
    });
  }
  // An installation from a Git clone may have given the worker another home, which is not ours to change.
  if ((await findUser(WORKER_USER))?.home === WORKER_HOME) await repairWorkerDirectory(setup, WORKER_HOME);
}

/** Makes it a directory that only the worker can enter. */
export async function repairWorkerDirectory({ change }: Pick<Setup, 'change'>, directory: string): Promise<void> {
  const stat = tryStat(directory);
  if (stat !== undefined && stat.uid === (await findUser(WORKER_USER))?.uid) return;
  const args = ['-d', '-m', '700', '-o', WORKER_USER, '-g', WORKER_USER, directory];
  await change(`Create ${directory} for the worker`, () => runProgram('install', args));
}

/** Creates the worker's directories and its SSH key. */
export async function repairWorkerFiles(setup: Setup): Promise<void> {
  await repairWorkerDirectory(setup, DEFAULT_PATHS.KEYBUZZ_CREDENTIALS);
  await repairWorkerDirectory(setup, join(SETTINGS_DIRECTORY, 'ssh'));
  const key = DEFAULT_PATHS.KEYBUZZ_SSH_KEY;
  if (existsSync(key) || usesAgent() || findPath('KEYBUZZ_SSH_KEY') !== key) return;
  await setup.change(`Create the SSH key ${key}`, async () => {
    const temporary = `${key}.keybuzz-new`;
    await rm(temporary, { force: true });
    await runProgram('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', 'keybuzz', '-f', temporary]);
    await runProgram('chown', [`${WORKER_USER}:`, temporary]);
    await rename(`${temporary}.pub`, `${key}.pub`);
    await rename(temporary, key);
  });
}

const isSaved = (module: string) => existsSync(join(findPath('KEYBUZZ_CREDENTIALS'), `${module}.env`));

/** False until the first service is adopted or deployed. */
export function hasSavedCredentials(): boolean {
  return MODULES.some(({ name }) => isSaved(name));
}

/** Copies the running fleet's credentials that `adopt` still needs to where the worker can read them. */
export async function repairImport(setup: Setup): Promise<void> {
  if (findPath('KEYBUZZ_IMPORT') !== IMPORT_COPY) return;
  const needed = MODULES.flatMap(({ name, credentials }) =>
    credentials
      .filter(({ of = name }) => !isSaved(of))
      .flatMap(({ importedFrom }) => importedFrom?.split(':')[0] ?? []),
  );
  const source = setup.environment.KEYBUZZ_IMPORT ?? DEFAULT_IMPORT;
  const files = [...new Set(needed)].filter((file) => existsSync(join(source, file)));
  if (files.length > 0) await repairWorkerDirectory(setup, IMPORT_COPY);
  for (const file of files) {
    const [original, copy] = [join(source, file), join(IMPORT_COPY, file)];
    if (existsSync(copy) && readText(copy) !== readText(original)) {
      setup.print(`Kept ${copy}, which differs from ${original}. Delete it to get a new copy.`);
    }
    await createFile(setup, copy, await readFile(original), WORKER_ONLY);
  }
}
