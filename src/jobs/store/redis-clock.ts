import type { Redis } from 'ioredis';

/**
 * The clock of KeyBuzz's Redis, which all processes share, whatever their machines' clocks say. Between syncs it
 * advances with this process's monotonic clock, so changing the system time has no effect.
 */
export interface SharedClock {
  /** Milliseconds since the epoch; by this machine's clock until the first sync. */
  nowMs(): number;
  /**
   * Reads Redis's clock if the last sync is at least `maxAgeMs` old, which defaults to one second. Throws ExternalError
   * when Redis does not answer.
   */
  sync(maxAgeMs?: number): Promise<void>;
}

/** Clocks of two machines drift apart by less than a millisecond in this time, ms. */
const SYNC_EVERY_MS = 1_000;

/** By default, `redis` is used for one short command a second at most. */
export function openSharedClock(redis: Redis): SharedClock {
  let synced: { redisMs: number; atMs: number } | undefined;
  return {
    nowMs: () => (synced === undefined ? Date.now() : Math.round(synced.redisMs + performance.now() - synced.atMs)),
    async sync(maxAgeMs = SYNC_EVERY_MS) {
      if (synced !== undefined && performance.now() - synced.atMs < maxAgeMs) return;
      const [seconds, microseconds] = await redis.time();
      synced = { redisMs: Number(seconds) * 1000 + Number(microseconds) / 1000, atMs: performance.now() };
    },
  };
}
