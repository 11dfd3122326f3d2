import type { LiveDeployment } from '../../deployment.ts';
import { until } from '../../host/process.ts';
import { PROXIES, SERVERS } from '../../redis/moves.ts';
import { formatAt, readSource, sh, STORE, succeed } from '../backups.ts';

export const NODES = Object.keys(SERVERS);
export const JOB = 'keybuzz-backup@redis.service';

/** A cluster, deployed or adopted, beside an empty backup host. */
export interface Cluster {
  real: LiveDeployment;
  /** The shell command that stops a node's Redis and Sentinel. */
  stop: string;
  /** Installs an empty cluster on nodes with empty disks. */
  rebuild: () => Promise<void>;
}

/** The shell command of a client on the backup host, by default through HAProxy. */
export const client = (address = PROXIES['haproxy-01']): string =>
  `REDISCLI_AUTH=$(cat /etc/keybuzz-backup/redis.password) timeout 20 redis-cli -e -h ${address}`;

export const ask = (real: LiveDeployment, command: string, address?: string): Promise<string> =>
  sh(real, STORE, `${client(address)} ${command}`);

/** Keys of several types in two databases, one that expires, and a function. */
export async function fill(real: LiveDeployment): Promise<void> {
  const commands = [
    `eval "for n = 1, 2000 do redis.call('set', 'key:' .. n, redis.sha1hex(n)) end" 0`,
    'set session alive ex 86400',
    'xadd jobs 1-1 task mail',
    'xgroup create jobs workers 0',
    'xreadgroup group workers first streams jobs ">"',
    '-n 9 hset user name Zoë',
    `function load "#!lua name=shop\nredis.register_function('answer', function() return 42 end)"`,
  ];
  for (const command of commands) await ask(real, command);
}

/** What `fill` has written, and the key `late`. */
export function read(real: LiveDeployment, address?: string): Promise<string> {
  const commands = [
    'mget late session key:{1..2000} | sha1sum',
    'expiretime session',
    'xpending jobs workers',
    '-n 9 hgetall user',
    'function list withcode',
  ];
  return sh(real, STORE, commands.map((command) => `${client(address)} ${command}`).join('\n'));
}

/** Takes a backup, and returns the flag that restores it. */
export async function takeBackup(real: LiveDeployment): Promise<string> {
  await succeed(real, 'backup redis');
  return formatAt((await readSource(real, 'redis')).newest?.at ?? 0);
}

/** Waits until HAProxy routes to a primary with two replicas. */
export async function awaitHealthy(real: LiveDeployment): Promise<void> {
  const look = async () => (await ask(real, 'info replication').catch(() => '')).match(/state=online/g)?.[1];
  await until('a healthy cluster', 180_000, look, 1_000);
}
