import { dirname } from 'node:path';
import { tryStat } from '../config/environment.ts';
import { readSettingsFile, SETTINGS_FILES } from '../config/installation.ts';
import { SharedVariables } from '../config/variables.ts';
import { ExternalError } from '../core/errors.ts';
import { followLinks } from '../core/files.ts';
import { runProgram } from '../process/program.ts';
import type { Setup } from './context.ts';
import { PUBLIC, updateFile } from './files.ts';
import { findPath, usesAgent } from './settings.ts';
import { findUser, WORKER_USER } from './users.ts';

export const UNITS = { redis: 'keybuzz-redis', worker: 'keybuzz-worker', bot: 'keybuzz-bot' };

/** Runs systemctl, and returns its output. Throws ExternalError. */
export const systemctl = (...args: string[]): Promise<string> => runProgram('systemctl', args);

interface UnitState {
  isActive: boolean;
  /** It starts at boot. */
  isEnabled: boolean;
  /** When it was last started, in ms since 1970. */
  startedMs: number;
}

/** What systemd reports about a unit. Throws ExternalError. */
export async function readUnit(unit: string): Promise<UnitState> {
  const shown = await systemctl('show', '--timestamp=us+utc', unit);
  const read = (property: string) => new RegExp(`^${property}=(.*)`, 'm').exec(shown)?.[1] ?? '';
  // "Fri 2027-01-01 05:25:43.123456 UTC"
  const [, day, time] = read('ExecMainStartTimestamp').split(' ');
  return {
    isActive: read('ActiveState') === 'active',
    isEnabled: read('UnitFileState') === 'enabled',
    startedMs: Date.parse(`${day}T${time}Z`),
  };
}

/** The error for a unit that did not start, with the command that shows why. */
export function failedToStart(unit: string): ExternalError {
  const fix = `See why with \`journalctl -eu ${unit}\`, then run \`sudo keybuzz setup\` again.`;
  return new ExternalError(`${unit} failed to start.`, { code: 'KEYBUZZ_UNIT_FAILED', fix });
}

/** Starts a unit, or restarts it if one of its input files has changed since it was started. Throws ExternalError. */
export async function repairUnit(setup: Pick<Setup, 'change'>, unit: string, inputs: readonly string[]): Promise<void> {
  const { isActive, isEnabled, startedMs } = await readUnit(unit);
  if (!isEnabled) await setup.change(`Enable ${unit}`, () => systemctl('enable', unit));
  // Not mtime, which dpkg and tar set to the past.
  if (isActive && inputs.every((file) => (tryStat(file)?.ctimeMs ?? 0) <= startedMs)) return;
  await setup.change(`${isActive ? 'Restart' : 'Start'} ${unit}`, async () => {
    // One of the inputs may be a part of the unit itself.
    await systemctl('daemon-reload');
    await systemctl('restart', unit).catch(() => Promise.reject(failedToStart(unit)));
  });
}

const DROP_IN_HEADER =
  '# `keybuzz setup` derives this file from your settings. For changes of your own, use `systemctl edit`.';

/** packaging/hardening.conf limits all of our units alike. This drop-in file adds the limits that depend on the settings. */
async function updateDropIn(setup: Setup, unit: string, lines: readonly string[]): Promise<string> {
  const file = `/etc/systemd/system/${unit}.service.d/keybuzz-setup.conf`;
  await updateFile(setup, file, `${[DROP_IN_HEADER, '[Service]', ...lines].join('\n')}\n`, PUBLIC);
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
