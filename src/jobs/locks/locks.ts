import type { Redis } from 'ioredis';
import * as z from 'zod';
import { BusyError } from '../../core/errors.ts';
import type { Fence } from '../run/events.ts';
import { IDEMPOTENCY_SECONDS } from '../store/idempotency-keys.ts';
import { createKeys } from '../store/keys.ts';

/** Who holds a lock. */
export interface Holder {
  lock: string;
  /** The run that holds it; empty for a person's maintenance lock. */
  run: string;
  /** Key in policy.yaml of the person who locked it; empty when a run holds it. */
  ownerId: string;
  /** Name of the run's requester, or of the person who locked it. */
  owner: string;
  reason: string;
  /** ISO 8601, UTC. */
  since: string;
  /** The fencing token, which rises each time the lock is taken. Hosts refuse work with an older token. */
  fence: number;
}

/** A lock as people see it. */
export interface LockInfo extends Holder {
  /** Waiting runs, in order. */
  queue: string[];
}

/** All users of Redis share the settings of cjson, so the bot could make it round a fence up by years. */
const ENCODE_HOLDER = `
local function encodeHolder(names, fence, since)
  return string.format('{"fence":%d,"since":%d,', fence, since) .. cjson.encode(names):sub(2)
end`;

/**
 * Acquires all locks or none. A run that has to wait keeps its place: the same timestamp in every queue, so that two
 * runs can never wait for each other. The fencing token is the last one plus 1 or Redis's clock in ms, whichever is
 * larger: it keeps rising even after Redis has lost its data.
 * KEYS: locks, fences, queue of each lock. ARGV: run, owner, reason, lock names.
 * Returns {1, fence, ...} in the order of the names, or {0, holder JSON or '', lock, first run in the queue}.
 */
const ACQUIRE = `${ENCODE_HOLDER}
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local blocked = nil
for i = 4, #ARGV do
  local holder = redis.call('HGET', KEYS[1], ARGV[i])
  local ahead = redis.call('ZRANGE', KEYS[i - 1], 0, 0)[1]
  if holder and cjson.decode(holder).run ~= ARGV[1] then
    blocked = {0, holder, ARGV[i]}
    break
  elseif not holder and ahead and ahead ~= ARGV[1] then
    blocked = {0, '', ARGV[i], ahead}
    break
  end
end
if blocked then
  for i = 4, #ARGV do redis.call('ZADD', KEYS[i - 1], 'NX', now, ARGV[1]) end
  return blocked
end
local taken = {1}
for i = 4, #ARGV do
  redis.call('ZREM', KEYS[i - 1], ARGV[1])
  local holder = redis.call('HGET', KEYS[1], ARGV[i])
  if holder then
    table.insert(taken, cjson.decode(holder).fence)
  else
    local fence = math.max(tonumber(redis.call('HGET', KEYS[2], ARGV[i]) or '0') + 1, now)
    redis.call('HSET', KEYS[2], ARGV[i], string.format('%d', fence))
    redis.call('HSET', KEYS[1], ARGV[i], encodeHolder({run = ARGV[1], owner = ARGV[2], reason = ARGV[3]}, fence, now))
    table.insert(taken, fence)
  end
end
return taken`;

/**
 * Releases the locks with these fences and the run's places in the queues, but no later acquisition.
 * KEYS: locks, queue of each lock. ARGV: run, then lock and fence (0: only the place in the queue) of each.
 * Returns the runs now first in the queues.
 */
const RELEASE = `
local woken = {}
for i = 2, #KEYS do
  local lock, fence = ARGV[2 * i - 2], tonumber(ARGV[2 * i - 1])
  local holder = redis.call('HGET', KEYS[1], lock)
  if holder and cjson.decode(holder).run == ARGV[1] and cjson.decode(holder).fence == fence then
    redis.call('HDEL', KEYS[1], lock)
  end
  redis.call('ZREM', KEYS[i], ARGV[1])
  local first = redis.call('ZRANGE', KEYS[i], 0, 0)[1]
  if first then table.insert(woken, first) end
end
return woken`;

/**
 * Acquires a free lock for a person, ahead of waiting runs. KEYS: locks, fences, idempotency key. ARGV: lock, owner id,
 * owner, reason, TTL of the idempotency key in seconds. Returns the holder's JSON, also when it is somebody else; nil
 * when the lock is free but the interaction was already handled: it must have been released since.
 */
const ACQUIRE_FOR_PERSON = `${ENCODE_HOLDER}
local isAgain = not redis.call('SET', KEYS[3], '1', 'NX', 'EX', ARGV[5])
local holder = redis.call('HGET', KEYS[1], ARGV[1])
if holder then return holder end
if isAgain then return false end
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local fence = math.max(tonumber(redis.call('HGET', KEYS[2], ARGV[1]) or '0') + 1, now)
redis.call('HSET', KEYS[2], ARGV[1], string.format('%d', fence))
local taken = encodeHolder({run = '', ownerId = ARGV[2], owner = ARGV[3], reason = ARGV[4]}, fence, now)
redis.call('HSET', KEYS[1], ARGV[1], taken)
return taken`;

/**
 * Releases a lock if it still has this fence and the interaction, if any, is new. KEYS: locks, queue, idempotency key
 * (optional). ARGV: lock, fence, TTL of the idempotency key in seconds. Returns the run to wake or '', nil when nothing
 * was released.
 */
const RELEASE_HOLDER = `
if KEYS[3] and not redis.call('SET', KEYS[3], '1', 'NX', 'EX', ARGV[3]) then return false end
local holder = redis.call('HGET', KEYS[1], ARGV[1])
if not holder or cjson.decode(holder).fence ~= tonumber(ARGV[2]) then return false end
redis.call('HDEL', KEYS[1], ARGV[1])
return redis.call('ZRANGE', KEYS[2], 0, 0)[1] or ''`;

const StoredHolder = z.object({
  run: z.string(),
  ownerId: z.string().default(''),
  owner: z.string(),
  reason: z.string(),
  fence: z.number(),
  since: z.number(),
});

type Acquired = { taken: true; fences: Fence[] } | { taken: false; lock: string; holder: string; since: string };

interface MaintenanceRequest {
  ownerId: string;
  owner: string;
  reason: string;
  interaction: string;
}

export interface Locks {
  /** The fences are in the order of `names`. A run that asks again gets the same ones. */
  acquire(run: string, names: readonly string[], why: { owner: string; reason: string }): Promise<Acquired>;
  /** Releases the locks with these fences, and the places in the queues of `names`. Returns the runs to wake. */
  release(run: string, names: readonly string[], fences: readonly Fence[]): Promise<string[]>;
  /**
   * Acquires a free lock for a person. Returns the current holder, them or somebody else; undefined when the lock is
   * free but this interaction was already handled.
   */
  acquireForPerson(lock: string, why: MaintenanceRequest): Promise<Holder | undefined>;
  /**
   * Releases a lock if this holder still has it. Returns the runs to wake; undefined when somebody else has it, or when
   * this interaction was already handled.
   */
  releaseHolder(holder: Pick<Holder, 'lock' | 'fence'>, interaction?: string): Promise<string[] | undefined>;
  list(): Promise<Holder[]>;
  /** Waiting runs, in order. */
  queue(lock: string): Promise<string[]>;
}

function parseHolder(lock: string, text: string): Holder {
  const stored = StoredHolder.parse(JSON.parse(text));
  return { lock, ...stored, since: new Date(stored.since).toISOString() };
}

/**
 * Returns the methods that take and release locks. They only send short commands over `redis`. Every method throws
 * ExternalError if Redis doesn't answer.
 */
export function openLocks(redis: Redis, prefix: string): Locks {
  const keys = createKeys(prefix);
  return {
    async acquire(run, names, { owner, reason }) {
      const queues = names.map((name) => keys.lockQueue(name));
      const all = [keys.locks, keys.fences, ...queues];
      const answer = (await redis.eval(ACQUIRE, all.length, ...all, run, owner, reason, ...names)) as [
        number,
        ...unknown[],
      ];
      if (answer[0] === 1) {
        return { taken: true, fences: names.map((lock, index) => ({ lock, number: Number(answer[index + 1]) })) };
      }
      const [, holder, lock, ahead] = answer as [number, string, string, string?];
      if (holder === '') return { taken: false, lock, holder: `run ${ahead ?? '?'} (next in the queue)`, since: '' };
      const held = parseHolder(lock, holder);
      return { taken: false, lock, holder: describeHolder(held), since: held.since };
    },
    async release(run, names, fences) {
      const all = [keys.locks, ...names.map((name) => keys.lockQueue(name))];
      const findFence = (lock: string) => fences.find((fence) => fence.lock === lock)?.number ?? 0;
      const held = names.flatMap((name) => [name, findFence(name)]);
      return (await redis.eval(RELEASE, all.length, ...all, run, ...held)) as string[];
    },
    async acquireForPerson(lock, { ownerId, owner, reason, interaction }) {
      const all = [keys.locks, keys.fences, keys.idempotency(interaction)];
      const holder = await redis.eval(
        ACQUIRE_FOR_PERSON,
        all.length,
        ...all,
        lock,
        ownerId,
        owner,
        reason,
        IDEMPOTENCY_SECONDS,
      );
      return typeof holder === 'string' ? parseHolder(lock, holder) : undefined;
    },
    async releaseHolder({ lock, fence }, interaction) {
      const idempotencyKeys = interaction === undefined ? [] : [keys.idempotency(interaction)];
      const all = [keys.locks, keys.lockQueue(lock), ...idempotencyKeys];
      const first = await redis.eval(RELEASE_HOLDER, all.length, ...all, lock, fence, IDEMPOTENCY_SECONDS);
      if (typeof first !== 'string') return undefined;
      return first === '' ? [] : [first];
    },
    queue: (lock) => redis.zrange(keys.lockQueue(lock), 0, '-1'),
    async list() {
      const all = await redis.hgetall(keys.locks);
      return Object.entries(all).map(([lock, text]) => parseHolder(lock, text));
    },
  };
}

/**
 * Names the holder of a lock, such as "Olga's `deploy redis` (lusab-babad)". A maintenance lock reads "Olga (new
 * disks)".
 */
export function describeHolder({ run, owner, reason }: Pick<Holder, 'run' | 'owner' | 'reason'>): string {
  return run === '' ? `${owner} (${reason})` : `${owner}'s \`${reason}\` (${run})`;
}

/** The error for a lock that a run or somebody else holds. */
export function heldBySomeoneElse(holder: Omit<Holder, 'fence'>): BusyError {
  const { lock, run, owner } = holder;
  return new BusyError(`${lock} is locked by ${describeHolder(holder)}.`, {
    code: 'KEYBUZZ_LOCK_HELD',
    fix:
      run === ''
        ? `Ask ${owner} to unlock it, or type \`unlock ${lock} --force <reason>\`.`
        : `Wait for it to finish. Type \`runs ${run}\` to see its status.`,
  });
}
