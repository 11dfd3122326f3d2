import { randomUUID } from 'node:crypto';
import type { Redis } from 'ioredis';
import { BusyError } from '../../core/errors.ts';
import { withRedisErrors } from '../store/redis.ts';

/**
 * KEYS: lease. ARGV: worker, ms. Returns 1 while the lease is ours. One that expired without being taken is renewed: on
 * an overloaded machine, where every renewal is late, all workers would otherwise abort in turn and the run would never
 * end.
 */
const EXTEND = `
local holder = redis.call('GET', KEYS[1])
if holder and holder ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
return 1`;

/** KEYS: lease. ARGV: worker. */
const RELEASE = `
if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end
return 0`;

/** The most that KEYBUZZ_LEASE_MS and KEYBUZZ_SWEEP_MS allow. */
const CLAIM_MS_MAX = 600_000;

/** KEYS: the claim. ARGV: worker, ms. */
const CLAIM = `
if redis.call('PTTL', KEYS[1]) > ${CLAIM_MS_MAX} then redis.call('DEL', KEYS[1]) end
return redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2], 'NX')`;

/** Takes a key for this long, unless another worker has it. A claim from before the clock was set back doesn't count. */
export async function tryClaim(redis: Redis, key: string, worker: string, forMs: number): Promise<boolean> {
  return (await withRedisErrors(redis.eval(CLAIM, 1, key, worker, forMs))) === 'OK';
}

/** A lease only avoids duplicate work: what two workers do at once, the log and the hosts accept only once. */
interface Lease {
  /** Aborts when the lease is lost: another worker continues the run. */
  signal: AbortSignal;
  release(): Promise<void>;
}

/** Acquires the lease on a key and renews it until released; undefined when another worker has it. */
export async function acquireLease(
  redis: Redis,
  key: string,
  worker: string,
  leaseMs: number,
): Promise<Lease | undefined> {
  if (!(await tryClaim(redis, key, worker, leaseMs))) return undefined;
  const lost = new AbortController();
  const renewal = setInterval(() => {
    redis.eval(EXTEND, 1, key, worker, leaseMs).then(
      (kept) => {
        if (kept !== 1) lost.abort();
      },
      () => undefined,
    );
  }, leaseMs / 3);
  return {
    signal: lost.signal,
    async release() {
      clearInterval(renewal);
      await redis.eval(RELEASE, 1, key, worker).catch(() => undefined);
    },
  };
}

/** How long a process that died during its request blocks the next one. */
const REQUEST_LEASE_MS = 10_000;

/** Does the work under a lease on this key. Throws BusyError if another request has it. */
export async function withLease<T>(redis: Redis, key: string, work: () => Promise<T>): Promise<T> {
  const lease = await acquireLease(redis, key, randomUUID(), REQUEST_LEASE_MS);
  if (lease === undefined) {
    throw new BusyError('Another request is under way.', { code: 'KEYBUZZ_REQUEST_BUSY', fix: 'Try again.' });
  }
  return work().finally(() => lease.release());
}
