// packaging/hardening.conf limits all of our units alike. This file adds the limits that depend on the settings.

import { dirname } from 'node:path';
import { readSettingsFile, SETTINGS_FILES } from '../config/installation.ts';
import { SharedVariables } from '../config/variables.ts';
import { followLinks } from '../core/files.ts';
import type { Setup } from './context.ts';
import { PUBLIC, updateFile } from './files.ts';
import { findPath, usesAgent } from './settings.ts';
import { UNITS } from './units.ts';
import { findUser, WORKER_USER } from './users.ts';

const HEADER = '# `keybuzz setup` derives this file from your settings. For changes of your own, use `systemctl edit`.';

async function updateDropIn(setup: Setup, unit: string, lines: readonly string[]): Promise<string> {
  const file = `/etc/systemd/system/${unit}.service.d/keybuzz-setup.conf`;
  await updateFile(setup, file, `${[HEADER, '[Service]', ...lines].join('\n')}\n`, PUBLIC);
  return file;
}

/** Lets the worker write to the folders that its settings name. Returns the path of the unit's drop-in file. */
export async function repairWorkerLimits(setup: Setup): Promise<string> {
  const paths = [
    (await findUser(WORKER_USER))?.home ?? '',
    findPath('KEYBUZZ_CREDENTIALS'),
    dirname(await followLinks(findPath('KEYBUZZ_KNOWN_HOSTS'))),
    // The repository of the manifests may be a folder on this machine.
    setup.found.inventory?.platform.git?.url.replace(/^file:\/\/[^/]*/, '') ?? '',
  ];
  const folders = paths.filter((path) => path.startsWith('/'));
  return updateDropIn(setup, UNITS.worker, [
    // With the leading "-", the worker also starts if a folder is missing. systemd would expand a single "%".
    ...folders.map((folder) => `ReadWritePaths="-${folder.replaceAll('%', '%%')}"`),
    // An SSH agent usually has its socket in /tmp.
    ...(usesAgent() ? ['PrivateTmp=no'] : []),
  ]);
}

/**
 * Lets the bot listen on its own port only, so that a hacked bot can't pose as another service of this machine while
 * that service restarts. Returns the path of the unit's drop-in file.
 */
export function repairBotLimits(setup: Setup): Promise<string> {
  const { data: http } = SharedVariables.shape.KEYBUZZ_HTTP.safeParse(
    readSettingsFile(SETTINGS_FILES.bot).KEYBUZZ_HTTP,
  );
  return updateDropIn(setup, UNITS.bot, [
    'SocketBindDeny=any',
    ...(http === undefined ? [] : [`SocketBindAllow=tcp:${http.port}`]),
  ]);
}
