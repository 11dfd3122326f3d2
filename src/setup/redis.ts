import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readSettings, readSettingsFile, SETTINGS_DIRECTORY, SETTINGS_FILES } from '../config/installation.ts';
import { parseOwnRedisUrl } from '../config/own-redis-url.ts';
import { parseRedisUrl } from '../config/redis-url.ts';
import { ConfigError } from '../core/errors.ts';
import { sha256 } from '../core/hash.ts';
import { BOT_USER, listBotRules } from '../jobs/store/bot-user.ts';
import type { Setup } from './context.ts';
import { GENERATED_DIRECTORY, PUBLIC, readText, saveFile, updateFile } from './files.ts';
import { closeOldPort, moveToSocket, NO_PORT } from './redis-upgrade.ts';
import { readUnit, repairUnit, UNITS } from './units.ts';
import { WORKER_ONLY } from './users.ts';

const REDIS_FILE = join(SETTINGS_DIRECTORY, 'redis.conf');
const REDIS_USERS_FILE = join(GENERATED_DIRECTORY, 'redis-users.conf');

const REDIS_SETTINGS = `# KeyBuzz's own Redis. To change a password, edit that REDIS_URL and run \`keybuzz setup\`.
include ${REDIS_USERS_FILE}
${NO_PORT}dir /var/lib/keybuzz-redis
appendonly yes
appendfsync always
maxmemory-policy noeviction
`;

/** Returns Redis's ACL line for a user, with the password from REDIS_URL in the given settings file. */
function formatRedisUser(file: string, user: string, rules: readonly string[]): string {
  const { password } = parseRedisUrl(readSettingsFile(file).REDIS_URL ?? '');
  if (password !== undefined) return `user ${user} on #${sha256(password.reveal())} ${rules.join(' ')}\n`;
  const fix = 'Add one, such as the output of `openssl rand -hex 32`.';
  throw new ConfigError(`REDIS_URL in ${file} has no password.`, { code: 'KEYBUZZ_CONFIG_INVALID', fix });
}

/** Runs KeyBuzz's own Redis, with a user each for worker and bot. If REDIS_URL names another, that is left alone. */
export async function repairRedis(setup: Pick<Setup, 'change' | 'print'>): Promise<void> {
  const { REDIS_URL: url, KEYBUZZ_REDIS_PREFIX: prefix = 'keybuzz' } = readSettings();
  const own = parseOwnRedisUrl(url);
  // In a dry run, the settings may not exist yet.
  if (existsSync(SETTINGS_FILES.shared) && own === undefined) return;
  if (own !== undefined) await moveToSocket(setup, own.db);
  const formatUsers = () =>
    formatRedisUser(SETTINGS_FILES.shared, 'default', ['~*', '&*', '+@all']) +
    formatRedisUser(SETTINGS_FILES.bot, BOT_USER, listBotRules(prefix));
  if (!existsSync(SETTINGS_FILES.bot) || own === undefined || readText(REDIS_USERS_FILE) !== formatUsers()) {
    await setup.change(`Write ${REDIS_USERS_FILE}`, () => saveFile(REDIS_USERS_FILE, formatUsers(), WORKER_ONLY));
  }
  await updateFile(setup, REDIS_FILE, closeOldPort(readText(REDIS_FILE) ?? REDIS_SETTINGS), PUBLIC);
  await repairUnit(setup, UNITS.redis, [REDIS_FILE, REDIS_USERS_FILE]);
}

/** The package only needs the program `redis-server`, but Debian also starts it, without a password. Warns once. */
export async function warnOfDebianRedis({ print }: Setup): Promise<void> {
  const hasOwn = parseOwnRedisUrl(readSettings().REDIS_URL) !== undefined;
  if (!hasOwn || existsSync(REDIS_FILE) || !(await readUnit('redis-server')).isActive) return;
  print("! KeyBuzz doesn't use Debian's Redis. Unless you do, run `sudo systemctl disable --now redis-server`.");
}
