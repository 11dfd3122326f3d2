import { randomUUID } from 'node:crypto';
import type { Redis } from 'ioredis';
import type { RedisEndpoint } from '../config/index.ts';
import { DefectError, RefusedError } from '../core/errors.ts';
import { openFreeze } from './approvals/change-freeze.ts';
import { inBatches } from './audit/verify.ts';
import { openLocks } from './locks/locks.ts';
import { openQuietStore } from './store/append.ts';
import { checkDurability, openRedis, withRedisErrors } from './store/redis.ts';
import { openLog, type LogStore } from './store/run-log.ts';

/** A backup of KeyBuzz's Redis, in a scratch server that listens on `socket`. */
export interface StateCopy {
  socket: string;
  database: number;
  prefix: string;
}

const REASON = 'KeyBuzz was restored from a backup';

/**
 * Abandons the runs that were open at the time of the backup, and returns their IDs. Such a run may have finished long
 * ago, so it must not be resumed.
 */
async function abandonOpenRuns(store: LogStore): Promise<string[]> {
  const { redis, prefix } = store;
  const locks = openLocks(redis, prefix);
  const runIds = await redis.zrange(store.keys.open, 0, '-1');
  const fix = 'Type `status` to see whether it is still needed.';
  for (const runId of runIds) {
    try {
      const log = openLog(store, runId);
      await locks.release(runId, (await log.refresh()).plan.locks, []);
      await log.append(() => ({
        type: 'run.ended',
        ending: 'abandoned',
        reason: `${REASON} taken during this run.`,
        fix,
      }));
    } catch (error) {
      // No worker can read its log either.
      if (!(error instanceof DefectError)) throw error;
    }
  }
  for (const holder of await locks.list()) if (holder.run !== '') await locks.releaseHolder(holder);
  return runIds;
}

/**
 * Copies all keys in one transaction. Commands that were waiting in their queue are not copied, because one of them
 * could be `unfreeze`.
 */
async function copyKeys(from: Redis, to: Redis, prefix: string): Promise<void> {
  const keys = (await from.keys(`{${prefix}}:*`)).filter((key) => !key.startsWith(`{${prefix}}:interaction:`));
  const transaction = to.multi();
  await inBatches(keys, async (key) => {
    const [value, lifetimeMs] = await Promise.all([from.dumpBuffer(key), from.pttl(key)]);
    // A lifetime of -1 means that the key never expires.
    if (lifetimeMs > 0 || lifetimeMs === -1) transaction.restore(key, Math.max(0, lifetimeMs), value);
  });
  const execute = async () => {
    for (const [error] of (await transaction.exec()) ?? []) if (error !== null) throw error;
  };
  await withRedisErrors(execute());
}

/** Throws unless this database is empty, and its Redis saves every write. */
export async function requireEmptyRedis(endpoint: RedisEndpoint): Promise<void> {
  const redis = openRedis(endpoint);
  try {
    await checkDurability(redis);
    if ((await redis.dbsize()) === 0) return;
  } finally {
    redis.disconnect();
  }
  const example = `${endpoint.kind === 'socket' ? '?db=' : '/'}${endpoint.db + 1}`;
  throw new RefusedError(`Database ${endpoint.db} of the Redis at REDIS_URL is not empty.`, {
    code: 'KEYBUZZ_REDIS_NOT_EMPTY',
    fix: `KeyBuzz deletes no data. End REDIS_URL with the number of an empty one, such as ${example}.`,
  });
}

/**
 * Fills an empty database from the copy, with a change freeze. Returns the IDs of the runs that were unfinished, and are
 * now abandoned. Fencing numbers follow the clock, so new ones are above those on the hosts. Throws ExternalError.
 */
export async function restoreState({ socket, database, prefix }: StateCopy, target: RedisEndpoint): Promise<string[]> {
  const source = { kind: 'socket', path: socket, db: database, username: undefined, password: undefined } as const;
  const [copy, redis] = [openRedis(source), openRedis(target)];
  try {
    const store = openQuietStore(copy, prefix);
    await openFreeze(store).freeze({ id: 'login:root', name: 'root' }, REASON, randomUUID());
    const abandoned = await abandonOpenRuns(store);
    await copyKeys(copy, redis, prefix);
    return abandoned;
  } finally {
    copy.disconnect();
    redis.disconnect();
  }
}
