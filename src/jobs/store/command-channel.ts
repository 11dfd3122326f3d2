import { setTimeout as delay } from 'node:timers/promises';
import type { RedisEndpoint } from '../../config/index.ts';
import { sha256 } from '../../core/hash.ts';
import { createKeys } from './keys.ts';
import { openBlockingRedis, openRedis } from './redis.ts';
import type { Closer } from './types.ts';

// Requests go through a plain list, and replies through Pub/Sub. Not through BullMQ: its scripts take the names of
// other keys from a job, which the bot could forge, and would run with the worker's rights.

/** How often a worker reports that it is still working on a request. */
const WORKING_EVERY_MS = 1000;
/** The next request waits this long for the one before it, so that those that have piled up keep their order. */
const HEAD_START_MS = 250;
/** A request that its bot no longer repeats is dropped after this time. */
const REQUEST_SECONDS = 15;

/**
 * Queues a request unless it is queued. KEYS: the list, the mark that it is wanted. ARGV: request, TTL in seconds.
 * Returns 1 if it wasn't queued.
 */
const SEND = `
local isNew = not redis.call('LPOS', KEYS[1], ARGV[1])
if isNew then redis.call('RPUSH', KEYS[1], ARGV[1]) end
redis.call('EXPIRE', KEYS[1], ARGV[2])
redis.call('SET', KEYS[2], '1', 'EX', ARGV[2])
return isNew and 1 or 0`;

interface ChannelOptions {
  endpoint: RedisEndpoint;
  prefix: string;
}

/** The bot's end of the channel. Every method throws ExternalError when Redis does not answer. */
export interface CommandClient {
  /** Queues a request for a worker. Returns false if the request was already queued. */
  send(request: string): Promise<boolean>;
  /** Takes a request out of the queue. Returns false if a worker has already taken the request. */
  withdraw(request: string): Promise<boolean>;
  /**
   * Calls the listener with the reply. While a worker is still handling the request, the listener is called without a
   * reply. Returns a function that stops listening.
   */
  listen(request: string, listener: (reply?: string) => void): () => void;
  close(): void;
}

/** Opens the bot's end of the channel. `name` is the connection's name in `CLIENT LIST`. */
export function openCommandClient({ endpoint, prefix }: ChannelOptions, name?: string): CommandClient {
  const keys = createKeys(prefix);
  const { commands, replies } = keys;
  const [redis, subscriber] = [openRedis(endpoint, name), openRedis(endpoint)];
  const listeners = new Set<{ hash: string; listener: (reply?: string) => void }>();
  subscriber.on('message', (_, message: string) => {
    for (const { hash, listener } of listeners) {
      if (message.startsWith(hash)) listener(message.slice(hash.length) || undefined);
    }
  });
  return {
    async send(request) {
      await subscriber.subscribe(replies);
      const wanted = keys.commandWanted(sha256(request));
      return (await redis.eval(SEND, 2, commands, wanted, request, REQUEST_SECONDS)) === 1;
    },
    async withdraw(request) {
      await redis.del(keys.commandWanted(sha256(request)));
      return (await redis.lrem(commands, 0, request)) > 0;
    },
    listen(request, listener) {
      const entry = { hash: sha256(request), listener };
      listeners.add(entry);
      return () => void listeners.delete(entry);
    },
    close() {
      redis.disconnect();
      subscriber.disconnect();
    },
  };
}

/**
 * The worker's end: hands each request to `handle`, and publishes its reply. A request is hostile text, and may come
 * more than once.
 */
export function serveRequests(
  { endpoint, prefix, warn }: ChannelOptions & { warn: (what: string, error: unknown) => void },
  handle: (request: string) => Promise<string>,
): Closer {
  const keys = createKeys(prefix);
  const { commands, replies } = keys;
  const [redis, blocking] = [openRedis(endpoint), openBlockingRedis(endpoint)];
  const active = new Map<string, Promise<unknown>>();
  const stop = new AbortController();
  const pause = (ms: number) => delay(ms, undefined, { ref: false });
  const publish = (message: string) =>
    redis.publish(replies, message).catch((error: unknown) => warn('could not reply to the bot', error));

  async function takeNext(): Promise<void> {
    const [, request] = (await blocking.blpop(commands, 0)) ?? [];
    if (request === undefined) return;
    const hash = sha256(request);
    // A worker that was paused may have received the request long ago, so it checks that the bot still wants the reply.
    if (active.has(hash) || (await blocking.exists(keys.commandWanted(hash))) === 0) return;
    const answering = handle(request)
      .then((reply) => publish(hash + reply))
      .catch((error: unknown) => warn('could not answer a command', error))
      .finally(() => active.delete(hash));
    active.set(hash, answering);
    await Promise.race([answering, pause(HEAD_START_MS)]);
  }

  async function takeAll(): Promise<void> {
    while (!stop.signal.aborted) {
      await takeNext().catch(async (error: unknown) => {
        if (!stop.signal.aborted) warn('could not take a command', error);
        await pause(WORKING_EVERY_MS);
      });
    }
  }

  void takeAll();
  const timer = setInterval(() => [...active.keys()].forEach((hash) => void publish(hash)), WORKING_EVERY_MS);
  return async () => {
    stop.abort();
    blocking.disconnect();
    await Promise.all(active.values());
    clearInterval(timer);
    redis.disconnect();
  };
}
