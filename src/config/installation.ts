import { existsSync, readFileSync } from 'node:fs';
import { ConfigError, isMissing, RefusedError } from '../core/errors.ts';
import { projectFile } from '../core/project-file.ts';
import { visibleText } from '../core/visible-text.ts';
import { tidy, type Environment } from './environment.ts';

/** Where the package installs the program. */
export const PROGRAM_DIRECTORY = '/usr/lib/keybuzz';
export const SETTINGS_DIRECTORY = '/etc/keybuzz';
/** Has `setup`'s copies of the running fleet's credentials, each until its module is adopted. */
export const IMPORT_COPY = `${SETTINGS_DIRECTORY}/import`;

export const SETTINGS_FILES = {
  /** For the terminal and the worker. */
  shared: `${SETTINGS_DIRECTORY}/keybuzz.env`,
  worker: `${SETTINGS_DIRECTORY}/worker.env`,
  bot: `${SETTINGS_DIRECTORY}/bot.env`,
};

/** Whether this is the package's program. Any other leaves /etc/keybuzz alone, so a demo can't reach the real fleet. */
export function isPackaged(): boolean {
  return projectFile('.') === PROGRAM_DIRECTORY;
}

/** Throws RefusedError unless this is the package's program. */
export function requirePackage(): void {
  if (isPackaged()) return;
  const fix = 'Build it with `npm run package`, and install it.';
  throw new RefusedError('This command needs the Debian package.', { code: 'KEYBUZZ_NOT_PACKAGED', fix });
}

/** The `NAME=value` lines of one of systemd's environment files; none if it is missing. */
export function readSettingsFile(file: string): Environment {
  try {
    const lines = visibleText(readFileSync(file)).matchAll(/^[ \t]*(\w+)[ \t]*=(.*)$/gm);
    return Object.fromEntries([...lines].map(([, name = '', value = '']) => [name, tidy(value)]));
  } catch (error) {
    if (isMissing(error)) return {};
    throw error;
  }
}

/** The settings of all files. Where bot and worker differ, these are the worker's. */
export function readSettings(): Environment {
  const { bot, shared, worker } = SETTINGS_FILES;
  return { ...readSettingsFile(bot), ...readSettingsFile(shared), ...readSettingsFile(worker) };
}

/** The variables that this process was started with. */
export function readOwnEnvironment(): Environment {
  return process.env;
}

/** Throws RefusedError unless this process runs as root. */
export function requireRoot(): void {
  if (process.getuid?.() === 0) return;
  throw new RefusedError("Only root can read KeyBuzz's settings.", { code: 'KEYBUZZ_NOT_ROOT', fix: 'Use sudo.' });
}

/** False if the package's program has no settings that it can read. */
export function hasSettings(): boolean {
  return usesOwnEnvironment() || (process.getuid?.() === 0 && existsSync(SETTINGS_FILES.shared));
}

/** Not decided by REDIS_URL, which an operator's shell may well have for the fleet's Redis. */
function usesOwnEnvironment(): boolean {
  return !isPackaged() || process.env.KEYBUZZ_INVENTORY !== undefined;
}

/** The environment of a command in the terminal. Throws RefusedError without sudo, and ConfigError before `setup`. */
export function readTerminalEnvironment(): Environment {
  if (usesOwnEnvironment()) return process.env;
  requireRoot();
  if (!hasSettings()) {
    throw new ConfigError('KeyBuzz is not set up yet.', {
      code: 'KEYBUZZ_NOT_SET_UP',
      fix: 'Run `sudo keybuzz setup`.',
    });
  }
  return { ...readSettings(), SUDO_USER: process.env.SUDO_USER };
}
