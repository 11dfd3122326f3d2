import { hostname, userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { openConfiguredPolicy } from '../commands/open.ts';
import { tryStat } from '../config/environment.ts';
import type { SharedConfig } from '../config/index.ts';
import { SETTINGS_FILES } from '../config/installation.ts';
import { ExternalError } from '../core/errors.ts';
import { hasLocalPort, hasOpenUser, listBots } from '../jobs/bot-access.ts';
import { openRedis } from '../jobs/store/redis.ts';

async function findProcessGaps({ redis: endpoint, redisPrefix }: SharedConfig): Promise<string[]> {
  const redis = openRedis(endpoint);
  const gaps = new Set<string>();
  try {
    const bots = await listBots(redis, redisPrefix);
    if (bots.length === 0) gaps.add("No bot is running, so its users weren't checked.");
    for (const { host, uid, secrets, seesProcesses, mayForge } of bots) {
      if (mayForge) gaps.add("The bot's Redis user can write runs.");
      // `doctor` runs as the worker's user.
      if (host === hostname() && [0, userInfo().uid].includes(uid)) gaps.add('The bot has no Unix user of its own.');
      if (host === hostname() && seesProcesses)
        gaps.add('The bot can read one-time codes that are typed in the terminal.');
      if (secrets.length > 0) gaps.add(`The bot's environment has ${secrets.join(', ')}.`);
    }
    if (await hasOpenUser(redis, redisPrefix)) gaps.add('Redis has no password.');
    if (await hasLocalPort(redis)) {
      gaps.add("While Redis restarts, any user of this machine can take its TCP port and get the worker's password.");
    }
  } catch (error) {
    if (!(error instanceof ExternalError)) throw error;
    gaps.add("The bot's users weren't checked: that needs Redis 7, and the right to ACL.");
  } finally {
    redis.disconnect();
  }
  return [...gaps];
}

function findFileGaps({ policyFile, inventory }: SharedConfig): string[] {
  const files = [policyFile, inventory.file, join(dirname(inventory.file), 'platform.yaml')];
  const writable = [...new Set([...files, ...files.map(dirname)])].filter((path) => {
    const stat = tryStat(path);
    return stat !== undefined && (stat.uid !== 0 || (stat.mode & 0o022) !== 0);
  });
  const readable = Object.values(SETTINGS_FILES).filter((file) => ((tryStat(file)?.mode ?? 0) & 0o004) !== 0);
  return [
    ...(writable.length === 0 ? [] : [`Not only root can write ${writable.join(', ')}.`]),
    ...(readable.length === 0 ? [] : [`Everyone can read ${readable.join(', ')}.`]),
  ];
}

/** What would make a hacked bot more powerful than docs/security.md describes, as sentences. Throws ConfigError. */
export async function findIsolationGaps(shared: SharedConfig): Promise<string[]> {
  const { totp } = openConfiguredPolicy(shared).current();
  return [
    ...(await findProcessGaps(shared)),
    ...findFileGaps(shared),
    ...(totp.risks.length === 0 ? ['Destructive runs need no one-time code.'] : []),
  ];
}
