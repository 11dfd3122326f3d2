import type { LogStore } from './run-log.ts';

/**
 * Sliding-window rate limit by Redis's clock. Counts the call and returns 0, or returns the ms until one is allowed.
 * After the clock was set back, calls from the future count as made now.
 * KEYS: the window. ARGV: number of calls, window in ms, a unique name for the call.
 */
const THROTTLE = `
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local max, per = tonumber(ARGV[1]), tonumber(ARGV[2])
redis.call('ZREMRANGEBYSCORE', KEYS[1], '-inf', now - per)
for _, call in ipairs(redis.call('ZRANGEBYSCORE', KEYS[1], now + 1, '+inf')) do redis.call('ZADD', KEYS[1], now, call) end
local spent = redis.call('ZCARD', KEYS[1])
if spent < max then
  redis.call('ZADD', KEYS[1], now, ARGV[3])
  redis.call('PEXPIRE', KEYS[1], per)
  return 0
end
local oldest = redis.call('ZRANGE', KEYS[1], spent - max, spent - max, 'WITHSCORES')
return math.max(1, math.ceil(oldest[2] + per - now))`;

/** Rate limits that all processes share. */
export interface SharedRateLimits {
  /** Allows `max` calls in any `perMs`, over all processes. Counts the call and returns 0, or the ms to wait. */
  throttle(name: string, limit: { max: number; perMs: number }): Promise<number>;
}

/**
 * Opens the shared rate limits. `processName` must be unique, because it tells the calls of different processes apart.
 */
export function sharedRateLimits(store: LogStore, processName: string): SharedRateLimits {
  const { redis } = store;
  const { keys } = store;
  let calls = 0;
  return {
    async throttle(name, { max, perMs }) {
      calls += 1;
      return (await redis.eval(THROTTLE, 1, keys.rateLimit(name), max, perMs, `${processName} ${calls}`)) as number;
    },
  };
}
