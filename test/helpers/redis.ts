import { randomBytes } from 'node:crypto';
import { startPrivateRedis } from '../../sandbox/redis.ts';
import type { PrivateRedis } from '../../sandbox/redis.ts';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { openBase, type Base, type EngineOptions } from '../../src/jobs/engine.ts';
import { type MonitoredEngine, openMonitoredEngine } from '../../src/monitoring/index.ts';

export type { PrivateRedis } from '../../sandbox/redis.ts';

/** Starts a real redis-server for a test file, in beforeAll. Call `stop()` in afterAll. */
export function startRedis(): Promise<PrivateRedis> {
  return startPrivateRedis();
}

/** An unused prefix, so that tests with the same server don't see each other's keys. */
export function freshPrefix(): string {
  return `test-${randomBytes(6).toString('hex')}`;
}

/** Opens an engine for a bot, and a worker's connection to write with, under their own prefix. Close both. */
export function openBaseAndEngine({ url }: PrivateRedis, prefix = freshPrefix()): [Base, MonitoredEngine] {
  const endpoint = parseRedisUrl(url);
  const options: EngineOptions = { endpoint, prefix, sweepMs: 200, warn: () => undefined };
  return [openBase(options), openMonitoredEngine(options)];
}
