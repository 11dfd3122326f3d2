import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { type Engine, openBase, openEngine, type Base, type EngineOptions } from '../../src/jobs/engine.ts';
import { freshPrefix, type PrivateRedis } from './redis.ts';

/** Opens an engine for a bot, and a worker's connection to write with, under their own prefix. Close both. */
export function openBaseAndEngine({ url }: PrivateRedis, prefix = freshPrefix()): [Base, Engine] {
  const endpoint = parseRedisUrl(url);
  const options: EngineOptions = { endpoint, prefix, sweepMs: 200, warn: () => undefined };
  return [openBase(options), openEngine(options)];
}
