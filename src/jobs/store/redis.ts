import { Redis } from 'ioredis';
import type { RedisEndpoint } from '../../config/index.ts';
import { ConfigError, ExternalError, RedisReplyError } from '../../core/errors.ts';
import { BOT_USER } from './bot-user.ts';
import { explainReplyError, explainSelectError } from './redis-replies.ts';

/**
 * This is longer than any of our commands takes. An unreachable Redis must cause an error, and not a promise that
 * hangs.
 */
const COMMAND_TIMEOUT_MS = 10_000;
const CONNECT_TIMEOUT_MS = 5_000;
const RETRY_DELAY_MAX_MS = 1_000;

/** How often a command is retried after a reconnect, and its timeout. With `null`, a command is retried forever. */
type RetryOptions = { maxRetriesPerRequest: number; commandTimeout: number } | { maxRetriesPerRequest: null };

/** The options of ioredis that say where Redis is. */
function locate(endpoint: RedisEndpoint) {
  switch (endpoint.kind) {
    case 'socket':
      return { path: endpoint.path };
    case 'single':
      return { host: endpoint.host, port: endpoint.port, ...(endpoint.tls ? { tls: {} } : {}) };
    case 'sentinel':
      return {
        sentinels: endpoint.sentinels,
        name: endpoint.master,
        // A Sentinel without a password accepts any.
        ...(endpoint.password === undefined ? {} : { sentinelPassword: endpoint.password.reveal() }),
        // As a Sentinel's default user, the bot could send the workers to a Redis of its own.
        ...(endpoint.username === BOT_USER ? { sentinelUsername: BOT_USER } : {}),
      };
  }
}

/** Connects and keeps reconnecting, so that every process survives a restart of Redis. */
function connect(endpoint: RedisEndpoint, retry: RetryOptions, name?: string): Redis {
  const redis = new Redis({
    ...locate(endpoint),
    ...retry,
    ...(name === undefined ? {} : { connectionName: name }),
    db: endpoint.db,
    connectTimeout: CONNECT_TIMEOUT_MS,
    retryStrategy: (times: number) => Math.min(50 * 2 ** Math.min(times, 6), RETRY_DELAY_MAX_MS),
    ...(endpoint.username === undefined ? {} : { username: endpoint.username }),
    ...(endpoint.password === undefined ? {} : { password: endpoint.password.reveal() }),
  });
  // Each command reports its own failure. The listener is still needed, because an unhandled `error` event would end
  // the process.
  redis.on('error', (error) => {
    // After a refused SELECT ioredis would go on in database 0. Make it fail as it does for a wrong password.
    const refusal = explainSelectError(error, endpoint.db);
    if (refusal !== undefined) redis.recoverFromFatalError(error, refusal, {});
  });
  return redis;
}

/**
 * Opens a connection on which a command fails after a while, instead of waiting for Redis to come back. BullMQ's queues use this
 * connection directly, without `withRedisErrors`.
 */
export function openPlainRedis(endpoint: RedisEndpoint, name?: string): Redis {
  return connect(endpoint, { maxRetriesPerRequest: 3, commandTimeout: COMMAND_TIMEOUT_MS }, name);
}

/** Opens a connection for our own commands, on which every failure is explained. */
export function openRedis(endpoint: RedisEndpoint, name?: string): Redis {
  return explainingErrors(openPlainRedis(endpoint, name));
}

/**
 * Returns the connection with each command going through `withRedisErrors`, so that no caller can mistake a failure of Redis for
 * a failure of a host. Transactions and duplicates of the connection don't go through it.
 */
export function explainingErrors(connection: Redis): Redis {
  return new Proxy(connection, {
    get(redis, key) {
      const member: unknown = Reflect.get(redis, key);
      if (typeof member !== 'function') return member;
      return (...args: unknown[]) => {
        const result: unknown = Reflect.apply(member, redis, args);
        return result instanceof Promise ? withRedisErrors(result) : result;
      };
    },
  });
}

/** Opens a connection for BullMQ's blocking workers, which insist on unlimited retries. */
export function openBlockingRedis(endpoint: RedisEndpoint): Redis {
  return connect(endpoint, { maxRetriesPerRequest: null });
}

const UNAVAILABLE = 'KEYBUZZ_REDIS_UNAVAILABLE';
const NOT_REPLICATED = 'KEYBUZZ_REDIS_NOT_REPLICATED';

/** Awaits a Redis command. If it fails, this throws RedisReplyError when Redis gave a reason, and ExternalError otherwise. */
export async function withRedisErrors<T>(command: Promise<T>): Promise<T> {
  try {
    return await command;
  } catch (cause) {
    // BullMQ may have sent the command over a connection that has explained the error already.
    if (isRedisFailure(cause)) throw cause;
    const replyError = explainReplyError(cause);
    if (replyError !== undefined) throw replyError;
    throw new ExternalError("KeyBuzz can't reach its database.", {
      code: UNAVAILABLE,
      fix: 'Not sure this was saved. Check `runs` before you try again.',
      cause,
    });
  }
}

/**
 * True if KeyBuzz's own Redis has refused a command, not answered or not replicated. Such an error says nothing about a
 * host or a module.
 */
export function isRedisFailure(error: unknown): boolean {
  if (error instanceof RedisReplyError) return true;
  return error instanceof ExternalError && [UNAVAILABLE, NOT_REPLICATED].includes(error.code);
}

/** Milliseconds to wait for replicas to confirm a write, when Redis stands behind Sentinel. */
const REPLICA_WAIT_MS = 2_000;
/** Replicas report to the primary every second. One that has not for this long is hanging and does not count. */
const LAG_SECONDS_MAX = 5;

/** The number of connected replicas in `INFO replication`: Sentinel may promote any of them. */
export function countReplicas(info: string): number {
  const replicas = [...info.matchAll(/^slave\d+:\S*\bstate=online\b\S*\blag=(\d+)/gm)];
  return replicas.filter(([, lag]) => Number(lag) <= LAG_SECONDS_MAX).length;
}

/**
 * Resolves when every connected replica, at least one, has everything this connection has written. Otherwise throws
 * ExternalError: Sentinel may promote the one without it, so a failover could lose the write.
 */
export async function requireReplicas(redis: Redis): Promise<void> {
  let cause: RedisReplyError | undefined;
  try {
    const needed = Math.max(1, countReplicas(await redis.info('replication')));
    if ((await redis.wait(needed, REPLICA_WAIT_MS)) >= needed) return;
  } catch (error) {
    if (!(error instanceof RedisReplyError)) throw error;
    // The error is not thrown as it is, because it says "Nothing was saved", and the write has already happened.
    cause = error;
  }
  throw new ExternalError("The replicas of KeyBuzz's database did not confirm the change.", {
    code: NOT_REPLICATED,
    fix: 'A failover could lose it. Fix the replication, then check `runs` before you try again.',
    cause,
  });
}

/** Settings without which Redis could lose a run log. */
const NEEDED_SETTINGS = [
  { name: 'appendonly', value: 'yes' },
  { name: 'appendfsync', value: 'always' },
  { name: 'maxmemory-policy', value: 'noeviction' },
];

/**
 * Throws ConfigError for a Redis that could lose a run log; the message names each wrong setting and its fix.
 * Source: redis.io "Persistence" (appendfsync always) and "Key eviction" (noeviction).
 */
export async function checkDurability(redis: Redis): Promise<void> {
  const faults: string[] = [];
  for (const { name, value } of NEEDED_SETTINGS) {
    const [, actual] = await redis.config('GET', name);
    if (actual !== value) faults.push(`${name} is ${actual ?? 'unknown'}, must be ${value}`);
  }
  if (faults.length === 0) return;
  throw new ConfigError(`The Redis at REDIS_URL could lose run logs: ${faults.join('; ')}.`, {
    code: 'KEYBUZZ_REDIS_NOT_DURABLE',
    fix: `Set ${NEEDED_SETTINGS.map(({ name, value }) => `${name} ${value}`).join(', ')} in its redis.conf and restart it.`,
  });
}
