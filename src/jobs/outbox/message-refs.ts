import type { Redis } from 'ioredis';
import { parseJson } from '../../core/json.ts';
import { convertVersion1, DeliveryState } from './delivery-state.ts';
import { requireReplicas } from '../store/redis.ts';

/**
 * Stores which Slack messages belong to a run, alert, digest or export, by its ID. Both methods throw ExternalError if
 * Redis does not answer.
 */
export interface MessageRefs {
  load(id: string): Promise<DeliveryState>;
  /**
   * Stores a state whose `revision` is one higher than the stored revision. Returns false and stores nothing if another
   * bot has written that revision first.
   */
  save(id: string, state: DeliveryState): Promise<boolean>;
}

/** KEYS: message refs. ARGV: the new revision, the state as JSON. Returns 0 unless the revision is the next one. */
const SAVE = `
if (redis.call('HGET', KEYS[1], 'revision') or 0) + 1 ~= tonumber(ARGV[1]) then return 0 end
redis.call('HSET', KEYS[1], 'revision', ARGV[1], 'state', ARGV[2])
return 1`;

/** What TTL returns for a missing key. */
const NO_KEY = -2;

interface MessageRefsOptions {
  redis: Redis;
  replicated: boolean;
  /** Returns the Redis key for an ID. Throws for an invalid ID. */
  toKey: (id: string) => string;
  /**
   * A state expires `seconds` after its last write, or together with the key that `with` names if that key exists. By
   * default, a state never expires.
   */
  expiry?: { seconds: number; with?: (id: string) => string };
}

/** Opens the message refs of runs, alerts or digests. */
export function openMessageRefs({ redis, replicated, toKey, expiry }: MessageRefsOptions): MessageRefs {
  return {
    async load(id) {
      const hash = await redis.hgetall(toKey(id));
      return DeliveryState.parse(hash.state === undefined ? convertVersion1(hash) : parseJson(hash.state));
    },
    async save(id, state) {
      const key = toKey(id);
      if ((await redis.eval(SAVE, 1, key, state.revision, JSON.stringify(state))) === 0) return false;
      if (expiry !== undefined) {
        const ttl = expiry.with === undefined ? NO_KEY : await redis.ttl(expiry.with(id));
        const seconds = ttl === NO_KEY ? expiry.seconds : ttl;
        await (seconds >= 0 ? redis.expire(key, seconds) : redis.persist(key));
      }
      // If a failover of Redis lost this write, the message would be posted twice.
      if (replicated) await requireReplicas(redis);
      return true;
    },
  };
}
