import type { Redis } from 'ioredis';
import { withRedisErrors, requireReplicas } from './redis.ts';

/** Small strings by field: the ts of a message, the newest reported event, a post in progress. */
type Fields = Record<string, string>;

/** References to Slack messages, by the id of their subject. Throws ExternalError when Redis does not answer. */
export interface MessageRefs {
  load(id: string): Promise<Fields>;
  save(id: string, fields: Fields): Promise<void>;
  /**
   * Sets a field if it still has the value that this bot last saw; absent and empty are the same. False: another bot
   * changed it first.
   */
  claim(id: string, field: string, change: { seen: string; value: string }): Promise<boolean>;
}

/** KEYS: message refs. ARGV: field, expected value, new value. Returns 0 when the field has changed. */
const CLAIM = `
if (redis.call('HGET', KEYS[1], ARGV[1]) or '') ~= ARGV[2] then return 0 end
redis.call('HSET', KEYS[1], ARGV[1], ARGV[3])
return 1`;

/** What TTL returns for a missing key. */
const NO_KEY = -2;

interface MessageRefsOptions {
  redis: Redis;
  replicated: boolean;
  /** The Redis key for an id. Throws for an invalid id. */
  toKey: (id: string) => string;
  /** Expires this long after the last write, or together with another key if that exists. Left out: never. */
  expiry?: { seconds: number; with?: (id: string) => string };
}

/** Opens the message refs of runs, alerts or digests. */
export function openMessageRefs({ redis, replicated, toKey, expiry }: MessageRefsOptions): MessageRefs {
  const finishWrite = async (id: string): Promise<void> => {
    if (expiry !== undefined) {
      const ttl = expiry.with === undefined ? NO_KEY : await withRedisErrors(redis.ttl(expiry.with(id)));
      const seconds = ttl === NO_KEY ? expiry.seconds : ttl;
      await withRedisErrors(seconds >= 0 ? redis.expire(toKey(id), seconds) : redis.persist(toKey(id)));
    }
    // If a failover of Redis lost this, the message would be posted twice.
    if (replicated) await requireReplicas(redis);
  };
  return {
    load: (id) => withRedisErrors(redis.hgetall(toKey(id))),
    async save(id, fields) {
      await withRedisErrors(redis.hset(toKey(id), fields));
      await finishWrite(id);
    },
    async claim(id, field, { seen, value }) {
      const isClaimed = (await withRedisErrors(redis.eval(CLAIM, 1, toKey(id), field, seen, value))) === 1;
      if (isClaimed) await finishWrite(id);
      return isClaimed;
    },
  };
}
