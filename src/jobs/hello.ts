import { once } from 'node:events';
import type { Redis } from 'ioredis';
import * as z from 'zod';
import type { RedisEndpoint } from '../config/index.ts';
import { sha256 } from '../core/hash.ts';
import { createKeys } from './store/keys.ts';
import { openRedis, withRedisErrors } from './store/redis.ts';

/** Who typed `hello` in Slack, and where. */
const Hello = z.object({ userId: z.string(), channel: z.string() });
export type Hello = z.infer<typeof Hello>;

const nameChannel = (prefix: string, code: string) => createKeys(prefix).hello(sha256(code.replaceAll('-', '')));

/** Tells the terminal that waits for this code; false if none does. Throws ExternalError. */
export async function sendHello(store: { redis: Redis; prefix: string }, code: string, hello: Hello): Promise<boolean> {
  return (await store.redis.publish(nameChannel(store.prefix, code), JSON.stringify(hello))) > 0;
}

interface Waiting {
  endpoint: RedisEndpoint;
  prefix: string;
  code: string;
  /** Called once the code works. */
  onListening: () => void;
  signal: AbortSignal;
}

/**
 * The first `hello` with this code; undefined if the signal aborts first. Nothing is stored, so the code works only
 * while this waits. Throws ExternalError.
 */
export async function awaitHello({ endpoint, prefix, code, onListening, signal }: Waiting): Promise<Hello | undefined> {
  const redis = openRedis(endpoint);
  try {
    await redis.subscribe(nameChannel(prefix, code));
    onListening();
    const [, json] = (await withRedisErrors(once(redis, 'message', { signal }))) as [string, string];
    return Hello.parse(JSON.parse(json));
  } catch (error) {
    if (signal.aborted) return undefined;
    throw error;
  } finally {
    redis.disconnect();
  }
}
