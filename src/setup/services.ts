import { existsSync, lstatSync } from 'node:fs';
import { rename, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { tryStat } from '../config/environment.ts';
import { loadBotConfig, loadWorkerConfig, type SharedConfig } from '../config/index.ts';
import { readSettings, readSettingsFile, SETTINGS_DIRECTORY, SETTINGS_FILES } from '../config/installation.ts';
import { parseRedisUrl } from '../config/redis-url.ts';
import { ConfigError, ExternalError } from '../core/errors.ts';
import { sha256 } from '../core/hash.ts';
import { projectFile } from '../core/project-file.ts';
import { BOT_USER, listBotRules } from '../jobs/store/bot-user.ts';
import { runProgram } from '../process/program.ts';
import type { Setup } from './context.ts';
import { createFile, GENERATED_DIRECTORY, PUBLIC, readText, saveFile } from './files.ts';
import { findPath, OWN_REDIS } from './settings.ts';
import { hasSlack } from './tokens.ts';
import { readUnit, systemctl, UNITS } from './units.ts';
import { WORKER_ONLY, WORKER_USER } from './users.ts';

const START_MS = 60_000;
const NOTICE_MS = 10_000;
const POLL_MS = 100;

const REDIS_FILE = join(SETTINGS_DIRECTORY, 'redis.conf');
const REDIS_USERS_FILE = join(GENERATED_DIRECTORY, 'redis-users.conf');

const REDIS_SETTINGS = `# KeyBuzz's own Redis. To change a password, edit that REDIS_URL and run \`keybuzz setup\`.
include ${REDIS_USERS_FILE}
bind ${OWN_REDIS.host}
port ${OWN_REDIS.port}
dir /var/lib/keybuzz-redis
appendonly yes
appendfsync always
maxmemory-policy noeviction
`;

function failedToStart(unit: string): ExternalError {
  const fix = `See why with \`journalctl -eu ${unit}\`, then run \`sudo keybuzz setup\` again.`;
  return new ExternalError(`${unit} failed to start.`, { code: 'KEYBUZZ_UNIT_FAILED', fix });
}

/** Starts a unit, or restarts it if one of its input files has changed since it was started. */
async function repairUnit({ change }: Pick<Setup, 'change'>, unit: string, inputs: readonly string[]): Promise<void> {
  const { isActive, isEnabled, startedMs } = await readUnit(unit);
  if (!isEnabled) await change(`Enable ${unit}`, () => systemctl('enable', unit));
  // Not mtime, which dpkg and tar set to the past.
  if (isActive && inputs.every((file) => (tryStat(file)?.ctimeMs ?? 0) <= startedMs)) return;
  await change(`${isActive ? 'Restart' : 'Start'} ${unit}`, () =>
    systemctl('restart', unit).catch(() => Promise.reject(failedToStart(unit))),
  );
}

/** The line for the user in this file's REDIS_URL. */
function formatRedisUser(file: string, user: string, rules: readonly string[]): string {
  const { password } = parseRedisUrl(readSettingsFile(file).REDIS_URL ?? '');
  if (password !== undefined) return `user ${user} on #${sha256(password.reveal())} ${rules.join(' ')}\n`;
  const fix = 'Add one, such as the output of `openssl rand -hex 32`.';
  throw new ConfigError(`REDIS_URL in ${file} has no password.`, { code: 'KEYBUZZ_CONFIG_INVALID', fix });
}

/** Runs KeyBuzz's own Redis, with a user each for worker and bot. If REDIS_URL names another, that is left alone. */
export async function repairRedis(setup: Pick<Setup, 'change'>): Promise<void> {
  const { REDIS_URL: url = '', KEYBUZZ_REDIS_PREFIX: prefix = 'keybuzz' } = readSettings();
  // In a dry run, the settings may not exist yet.
  if (existsSync(SETTINGS_FILES.shared) && !url.includes(`${OWN_REDIS.host}:${OWN_REDIS.port}`)) return;
  const formatUsers = () =>
    formatRedisUser(SETTINGS_FILES.shared, 'default', ['~*', '&*', '+@all']) +
    formatRedisUser(SETTINGS_FILES.bot, BOT_USER, listBotRules(prefix));
  if (!existsSync(SETTINGS_FILES.bot) || url === '' || readText(REDIS_USERS_FILE) !== formatUsers()) {
    await setup.change(`Write ${REDIS_USERS_FILE}`, () => saveFile(REDIS_USERS_FILE, formatUsers(), WORKER_ONLY));
  }
  await createFile(setup, REDIS_FILE, REDIS_SETTINGS, PUBLIC);
  await repairUnit(setup, UNITS.redis, [REDIS_FILE, REDIS_USERS_FILE]);
}

/** The package only needs the program `redis-server`, but Debian also starts it, without a password. Warns once. */
export async function warnOfDebianRedis({ print }: Setup): Promise<void> {
  const hasOwn = readSettings().REDIS_URL?.includes(`${OWN_REDIS.host}:${OWN_REDIS.port}`) === true;
  if (!hasOwn || existsSync(REDIS_FILE) || !(await readUnit('redis-server')).isActive) return;
  print("! KeyBuzz doesn't use Debian's Redis. Unless you do, run `sudo systemctl disable --now redis-server`.");
}

/** Moves aside the units and the wrapper of an installation from a Git clone. */
async function retireManualInstallation({ change, print }: Setup): Promise<void> {
  const runsClone = (file: string) => readText(file)?.includes('dist/cli.js') === true && lstatSync(file).isFile();
  for (const unit of ['keybuzz', UNITS.bot]) {
    const file = `/etc/systemd/system/${unit}.service`;
    if (!runsClone(file)) continue;
    if (unit !== UNITS.bot && existsSync(`${file}.d`))
      print(`! ${file}.d no longer applies. The unit is now ${UNITS.worker}.`);
    await change(`Stop ${unit}, and move ${file} aside`, async () => {
      await systemctl('disable', '--now', unit);
      await rename(file, `${file}.before-setup`);
      await systemctl('daemon-reload');
    });
  }
  const wrapper = '/usr/local/bin/keybuzz';
  if (!runsClone(wrapper)) return;
  await change(`Move ${wrapper} aside`, async () => {
    await rename(wrapper, `${wrapper}.before-setup`);
    // sudoers may name it.
    await symlink('/usr/bin/keybuzz', wrapper);
  });
  print('! The package replaces your Git clone. If KeyBuzz backs itself up, type `deploy backup` now.');
}

/** Waits until the unit's health endpoint responds with success. Throws ExternalError. */
async function awaitEndpoint({ print }: Setup, unit: string, { http }: SharedConfig, path: string): Promise<void> {
  if (http === undefined) return;
  const url = `http://${http.host.includes(':') ? `[${http.host}]` : http.host}:${http.port}${path}`;
  const signal = AbortSignal.timeout(START_MS);
  const notice = setTimeout(() => print(`Waiting for ${unit}. Its log: journalctl -fu ${unit}`), NOTICE_MS);
  try {
    while ((await fetch(url, { signal }).catch(() => undefined))?.ok !== true) {
      if (signal.aborted || !(await readUnit(unit)).isActive) throw failedToStart(unit);
      await delay(POLL_MS);
    }
  } finally {
    clearTimeout(notice);
  }
}

const loadBot = () => loadBotConfig(readSettingsFile(SETTINGS_FILES.bot));
const loadWorker = () =>
  loadWorkerConfig({ ...readSettingsFile(SETTINGS_FILES.shared), ...readSettingsFile(SETTINGS_FILES.worker) });

/** `setup` itself runs as root, who can read anything. */
async function requireReadable(user: string, file: string, remedy: string): Promise<void> {
  if (!existsSync(file)) return;
  await runProgram('setpriv', ['--reuid', user, '--regid', user, '--init-groups', 'test', '-r', file]).catch(() => {
    const fix = `Run \`${remedy} ${file}\`, check its folder, and try again.`;
    throw new ConfigError(`The user ${user} can't read ${file}.`, { code: 'KEYBUZZ_CONFIG_INVALID', fix });
  });
}

/** Throws ConfigError unless bot and worker would start with their settings. */
export async function requireValidSettings({ options }: Setup): Promise<void> {
  if (options.isDryRun) return;
  const { inventory, policyFile } = loadWorker();
  if (hasSlack()) loadBot();
  for (const file of [findPath('KEYBUZZ_SSH_KEY'), findPath('KEYBUZZ_KNOWN_HOSTS')]) {
    await requireReadable(WORKER_USER, file, `chown ${WORKER_USER}`);
  }
  for (const file of [inventory.file, join(dirname(inventory.file), 'platform.yaml'), policyFile]) {
    for (const user of [WORKER_USER, BOT_USER]) await requireReadable(user, file, 'chmod a+r');
  }
}

/** Runs the worker, and with Slack the bot, with the current program and settings. */
export async function repairServices(setup: Setup): Promise<void> {
  await retireManualInstallation(setup);
  const inventory = findPath('KEYBUZZ_INVENTORY');
  const common = [projectFile('package.json'), inventory, join(dirname(inventory), 'platform.yaml')];
  const { shared, worker, bot } = SETTINGS_FILES;
  await repairUnit(setup, UNITS.worker, [...common, shared, worker, findPath('KEYBUZZ_SSH_KEY')]);
  if (hasSlack()) await repairUnit(setup, UNITS.bot, [...common, bot]);
  if (setup.options.isDryRun) return;
  await awaitEndpoint(setup, UNITS.worker, loadWorker(), '/readyz');
  // Only a person is about to use Slack. An upgrade doesn't wait for it.
  if (hasSlack())
    await awaitEndpoint(setup, UNITS.bot, loadBot(), setup.prompts === undefined ? '/healthz' : '/readyz');
}
