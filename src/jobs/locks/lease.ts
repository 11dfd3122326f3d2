import { randomUUID } from 'node:crypto';
import type { Redis } from 'ioredis';
import { BusyError } from '../../core/errors.ts';

/**
 * Renews a lease, and returns 0 if another worker has it. An expired lease that nobody has taken is renewed, too. On an
 * overloaded machine every renewal is late, so the workers would otherwise abort in turn, and the run would never end.
 * KEYS: lease. ARGV: worker, duration in ms.
 */
const EXTEND = `
local holder = redis.call('GET', KEYS[1])
if holder and holder ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
return 1`;

/** Deletes a lease if this worker still has it. KEYS: lease. ARGV: worker. */
const RELEASE = `
if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end
return 0`;

/** The highest value of KEYBUZZ_LEASE_MS and KEYBUZZ_SWEEP_MS. A claim that lasts longer shows that the clock was set back. */
const CLAIM_MS_MAX = 600_000;

/** KEYS: the claim. ARGV: worker, ms. */
const CLAIM = `
if redis.call('PTTL', KEYS[1]) > ${CLAIM_MS_MAX} then redis.call('DEL', KEYS[1]) end
return redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2], 'NX')`;

/** Claims a key for `forMs`. Returns false if another worker has claimed it, unless the clock was set back since. */
export async function tryClaim(redis: Redis, key: string, worker: string, forMs: number): Promise<boolean> {
  return (await redis.eval(CLAIM, 1, key, worker, forMs)) === 'OK';
}

/** A lease only avoids duplicate work. If two workers do the same thing, the log and the hosts accept it only once. */
interface Lease {
  /** Aborts when another worker has taken the lease. */
  signal: AbortSignal;
  release(): Promise<void>;
}

/** Acquires the lease on a key and renews it until it is released. Returns undefined if another worker has it. */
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
