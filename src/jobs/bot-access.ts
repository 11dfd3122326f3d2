import type { Redis } from 'ioredis';
import * as z from 'zod';
import { parseJson } from '../core/json.ts';
import { BOT_USER } from './store/bot-user.ts';
import { createKeys } from './store/keys.ts';

/** How a bot was started. It names its connection to Redis after this, so `doctor` sees the bots that really run. */
const BotProcess = z.object({
  prefix: z.string(),
  host: z.string(),
  uid: z.number(),
  /** The worker's secrets that it has, by variable. */
  secrets: z.array(z.string()),
  /** Whether it sees the processes of other users. */
  seesProcesses: z.boolean(),
});
export type BotProcess = z.infer<typeof BotProcess>;

/** The name of a bot's connection. */
export function nameConnection(bot: BotProcess): string {
  return `${BOT_USER}:${Buffer.from(JSON.stringify(bot)).toString('base64url')}`;
}

/** Whether Redis would let this user write any of the keys that runs rely on, or get the right to. */
async function mayForge(redis: Redis, prefix: string, user: string): Promise<boolean> {
  const keys = createKeys(prefix);
  const trusted = [keys.log('run'), keys.script('hash'), keys.open, keys.freeze, keys.locks, keys.totp, keys.auditLog];
  const own = keys.commands;
  const attempts = [
    ...trusted.map((key) => ['SET', key, '']),
    ['ACL', 'SETUSER', user],
    ['CONFIG', 'SET', 'dir', '/'],
    ['GEORADIUS', own, '0', '0', '1', 'm', 'STORE', own, 'STORE', keys.freeze],
  ];
  const replies = await Promise.all(attempts.map((one) => redis.call('ACL', 'DRYRUN', user, ...one)));
  return replies.includes('OK');
}

/** The bots that are connected, and whether each could forge runs in Redis. Throws ExternalError. */
export async function listBots(redis: Redis, prefix: string): Promise<(BotProcess & { mayForge: boolean })[]> {
  const clients = String(await redis.client('LIST'));
  const connections = clients.matchAll(new RegExp(` name=${BOT_USER}:(\\S+) .* user=(\\S+)`, 'g'));
  const bots = [];
  for (const [, name = '', user = ''] of connections) {
    const { data: bot } = BotProcess.safeParse(parseJson(Buffer.from(name, 'base64url').toString()));
    if (bot?.prefix === prefix) bots.push({ ...bot, mayForge: await mayForge(redis, prefix, user) });
  }
  return bots;
}

/** Whether anybody could forge runs by logging in as a user who has no password. Throws ExternalError. */
export async function hasOpenUser(redis: Redis, prefix: string): Promise<boolean> {
  for (const line of await redis.acl('LIST')) {
    const [, user = '', ...rules] = line.split(' ');
    if (rules.includes('on') && rules.includes('nopass') && (await mayForge(redis, prefix, user))) return true;
  }
  return false;
}

/**
 * Whether Redis runs on this machine and has a TCP port without TLS. Any user may listen on such a port once it is free.
 * Throws ExternalError.
 */
export async function hasLocalPort(redis: Redis): Promise<boolean> {
  const [, port] = await redis.config('GET', 'port');
  // A Unix socket has neither address.
  const { localAddress, remoteAddress } = redis.stream;
  return port !== '0' && localAddress === remoteAddress;
}
