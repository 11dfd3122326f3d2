// In version 1.0.0, KeyBuzz's own Redis had a TCP port. This file moves such an installation to the Unix socket.

import { existsSync } from 'node:fs';
import { readSettingsFile, SETTINGS_FILES } from '../config/installation.ts';
import { createOwnRedisUrl, OWN_SOCKET, parseOwnRedisUrl } from '../config/own-redis-url.ts';
import { ConfigError } from '../core/errors.ts';
import { BOT_USER } from '../jobs/store/bot-user.ts';
import type { Setup } from './context.ts';
import { PUBLIC, readText, updateFile } from './files.ts';
import { saveSettings } from './settings.ts';
import { systemctl, UNITS } from './units.ts';

const OLD_PORT = 'bind 127.0.0.1\nport 6390\n';

/** The lines of redis.conf that turn off TCP. */
export const NO_PORT = `# Redis only listens on the Unix socket that its unit names, because any user could take over a TCP port.
port 0
`;

/** The job that backs up KeyBuzz's own state. `deploy backup` installs it. */
const BACKUP_JOB = '/usr/local/lib/keybuzz-backup/own_state.py';

/**
 * Returns the text of a redis.conf without the TCP port of version 1.0.0. An operator who has changed or added a `bind`
 * or `port` line needs the port for other machines, and keeps it.
 */
export function closeOldPort(settings: string): string {
  const hasOwnAddress = /^\s*(?:bind|port)\s/im.test(settings.replace(OLD_PORT, ''));
  return hasOwnAddress ? settings : settings.replace(OLD_PORT, NO_PORT);
}

/**
 * Lets the backup job of version 1.0.0 read the URL of a socket, until the next `deploy backup` replaces the job.
 * Otherwise the job would fail, with an error that shows the new password.
 */
async function patchBackupJob(setup: Pick<Setup, 'change'>): Promise<void> {
  const job = readText(BACKUP_JOB);
  if (job === undefined || job.includes('redis+unix')) return;
  const forSocket = `if scheme == "redis+unix":
        socket, _, rest = rest.partition("?db=")
        address = ["-s", f"/{socket}"]
    el`;
  const patched = job.replace('([^@/]+)/?', '([^@/]*)/?').replace('if scheme == "redis+sentinel":', `${forSocket}$&`);
  await updateFile(setup, BACKUP_JOB, patched, PUBLIC);
}

/** Throws ConfigError if an operator's own version of Redis's unit lacks the socket. */
async function requireSocketInUnit(): Promise<void> {
  if ((await systemctl('show', '--value', '-p', 'ExecStart', UNITS.redis)).includes(OWN_SOCKET)) return;
  throw new ConfigError(`Your own ExecStart of ${UNITS.redis} doesn't open the socket ${OWN_SOCKET}.`, {
    code: 'KEYBUZZ_CONFIG_INVALID',
    fix: `Compare it with /usr/lib/systemd/system/${UNITS.redis}.service, or run \`systemctl revert ${UNITS.redis}\`. Then try again.`,
  });
}

/**
 * Replaces the URLs that name the old TCP port with URLs of the Unix socket, and leaves the worker and the bot stopped.
 * The passwords are replaced too, because any user of this machine could have intercepted them on that port.
 * `database` is the number of KeyBuzz's database in Redis. Throws ConfigError before it changes anything.
 */
export async function moveToSocket(setup: Pick<Setup, 'change' | 'print'>, database: number): Promise<void> {
  const { bot, shared, worker } = SETTINGS_FILES;
  const readEndpoint = (file: string) => parseOwnRedisUrl(readSettingsFile(file).REDIS_URL);
  if (![bot, shared, worker].some((file) => readEndpoint(file)?.kind === 'single')) return;
  await requireSocketInUnit();
  await patchBackupJob(setup);
  await setup.change("Move KeyBuzz's Redis to a Unix socket, and replace its passwords", async () => {
    // A worker that still has the old URL would take its orders from whoever listens on the port next.
    await systemctl('stop', UNITS.worker, UNITS.bot);
    if (existsSync(bot)) await saveSettings(bot, { REDIS_URL: createOwnRedisUrl(BOT_USER, database) });
    const workerUrl = createOwnRedisUrl('', database);
    if (readEndpoint(worker) !== undefined) await saveSettings(worker, { REDIS_URL: workerUrl });
    await saveSettings(shared, { REDIS_URL: workerUrl });
    setup.print(
      "! KeyBuzz's Redis now has a Unix socket and new passwords. If another machine uses that Redis, see docs/setup.md.",
    );
  });
}
