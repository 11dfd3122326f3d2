import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import type { Environment } from '../config/environment.ts';
import {
  IMPORT_COPY,
  readSettings,
  readSettingsFile,
  SETTINGS_DIRECTORY,
  SETTINGS_FILES,
} from '../config/installation.ts';
import { createOwnRedisUrl, parseOwnRedisUrl } from '../config/own-redis-url.ts';
import { BotVariables, DEFAULT_CREDENTIALS, SharedVariables, WorkerVariables } from '../config/variables.ts';
import { quote } from '../core/quote.ts';
import { BOT_USER } from '../jobs/store/bot-user.ts';
import type { Setup } from './context.ts';
import { createFile, PRIVATE, readText, saveFile } from './files.ts';

export const DEFAULT_PATHS = {
  KEYBUZZ_INVENTORY: `${SETTINGS_DIRECTORY}/inventory/servers.tsv`,
  KEYBUZZ_POLICY: `${SETTINGS_DIRECTORY}/inventory/policy.yaml`,
  KEYBUZZ_SSH_KEY: `${SETTINGS_DIRECTORY}/id_ed25519`,
  KEYBUZZ_KNOWN_HOSTS: `${SETTINGS_DIRECTORY}/ssh/known_hosts`,
  KEYBUZZ_CREDENTIALS: `${SETTINGS_DIRECTORY}/credentials`,
  KEYBUZZ_IMPORT: IMPORT_COPY,
};

/** An installation that ran `keybuzz start` has the settings of bot and worker in this file. */
const OLD_SECRETS = `${SETTINGS_DIRECTORY}/secrets.env`;

/** Taken from the environment of `setup`, unless they are saved already. Tokens are tested first, and saved later. */
const INHERITED = ['KEYBUZZ_SSH_PORT', 'KEYBUZZ_PAGE_URL', 'KEYBUZZ_HEARTBEAT_URL', 'SLACK_API_URL', 'HCLOUD_ENDPOINT'];

/** Says which settings of the environment are ignored, because another value is saved. */
export function warnOfIgnoredSettings({ environment, print }: Setup): void {
  const saved = readSettings();
  for (const name of INHERITED.filter((one) => environment[one] && saved[one] && environment[one] !== saved[one])) {
    print(`Kept the saved ${name}. To replace it, first delete its line in /etc/keybuzz/*.env.`);
  }
}

/** The path that a variable has, or will have once the settings are written. */
export function findPath(variable: keyof typeof DEFAULT_PATHS): string {
  return readSettings()[variable] ?? DEFAULT_PATHS[variable];
}

/** Whether the worker logs in through an SSH agent, and so has no key file. */
export function usesAgent(): boolean {
  const settings = { ...readSettingsFile(OLD_SECRETS), ...readSettings() };
  return Boolean(settings.SSH_AUTH_SOCK) && !settings.KEYBUZZ_SSH_KEY;
}

/** A variable without a value is commented out, since it would hide one in another file. */
const formatSkipped = (name: string) => `#${name}=`;

function formatSettings(settings: Environment): string {
  const lines = Object.entries(settings).map(([name, value = '']) =>
    value === '' ? formatSkipped(name) : `${name}=${/^[\w@%+=:,./-]*$/.test(value) ? value : quote(value)}`,
  );
  return `${lines.join('\n')}\n`;
}

const readLines = (file: string) => readText(file)?.trimEnd().split('\n') ?? [];

/** Whether the variable was saved without a value. */
export function wasSkipped(variable: string): boolean {
  return Object.values(SETTINGS_FILES).flatMap(readLines).includes(formatSkipped(variable));
}

/** Sets these variables in a file, and keeps its other lines. */
export async function saveSettings(file: string, settings: Environment): Promise<void> {
  const isReplaced = (line: string) =>
    Object.keys(settings).some((name) => line === formatSkipped(name) || line.split('=')[0]?.trim() === name);
  const kept = readLines(file).filter((line) => !isReplaced(line));
  await saveFile(file, [...kept, formatSettings(settings)].join('\n'), PRIVATE);
}

function pick(settings: Environment, names: readonly string[]): Environment {
  return Object.fromEntries(Object.entries(settings).filter(([name]) => names.includes(name)));
}

/** A REDIS_URL for the bot. In any Redis but our own we can't create a user, so there it is the worker's. */
function createBotUrl(workerUrl: string): string {
  const own = parseOwnRedisUrl(workerUrl);
  return own === undefined ? workerUrl : createOwnRedisUrl(BOT_USER, own.db);
}

/** Saves those of a file's settings that were given in the environment, and that it lacks. */
async function addInherited(setup: Pick<Setup, 'change' | 'environment'>, file: string, settings: Environment) {
  const saved = readSettingsFile(file);
  const names = INHERITED.filter((name) => setup.environment[name] && name in settings && !(name in saved));
  if (names.length === 0) return;
  await setup.change(`Add ${names.join(' and ')} to ${file}`, () => saveSettings(file, pick(settings, names)));
}

/** Writes those of the three files that are missing, from what the others have. */
export async function repairSettings(setup: Pick<Setup, 'change' | 'environment'>): Promise<void> {
  const shared = readSettingsFile(SETTINGS_FILES.shared);
  const all = {
    REDIS_URL: createOwnRedisUrl(''),
    KEYBUZZ_TOTP_KEY: randomBytes(32).toString('hex'),
    ...DEFAULT_PATHS,
    ...(usesAgent() && { KEYBUZZ_SSH_KEY: '' }),
    // An earlier installation may have relied on the default.
    ...('REDIS_URL' in shared && existsSync(DEFAULT_CREDENTIALS) && { KEYBUZZ_CREDENTIALS: DEFAULT_CREDENTIALS }),
    ...pick(setup.environment, INHERITED),
    ...shared,
    ...readSettingsFile(OLD_SECRETS),
  };
  const forAll = Object.keys(SharedVariables.shape);
  const forWorker = Object.keys(WorkerVariables.shape).filter((name) => !(name in shared));
  const files = {
    [SETTINGS_FILES.shared]: pick(all, [...forAll, 'KEYBUZZ_TOTP_KEY']),
    [SETTINGS_FILES.worker]: { ...pick(all, forWorker), KEYBUZZ_HTTP: shared.KEYBUZZ_HTTP ?? '127.0.0.1:9601' },
    [SETTINGS_FILES.bot]: {
      ...pick(all, [...forAll, ...Object.keys(BotVariables.shape)]),
      REDIS_URL: createBotUrl(all.REDIS_URL),
      KEYBUZZ_HTTP: '127.0.0.1:9600',
    },
  };
  for (const [file, settings] of Object.entries(files)) {
    if (existsSync(file)) await addInherited(setup, file, settings);
    await createFile(setup, file, formatSettings(settings), PRIVATE);
  }
}
