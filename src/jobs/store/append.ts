import type { Redis } from 'ioredis';
import { DAY_MS } from '../../core/clock.ts';
import { isChange } from '../../modules/contract/plan.ts';
import type { RunEvent } from '../run/events.ts';
import { findExpiry } from '../run/expiry.ts';
import { remindAtMs } from '../run/preconditions.ts';
import type { RunState } from '../run/state.ts';
import { createKeys, type Keys } from './keys.ts';
import { type SharedClock, openSharedClock } from './redis-clock.ts';
import { requireReplicas } from './redis.ts';

/** Where the logs are stored, and what else an append does. */
export interface LogStore {
  redis: Redis;
  prefix: string;
  keys: Keys;
  /** True if Redis runs with Sentinel. An append then only counts once the replicas have it. */
  replicated: boolean;
  /** Timestamps the events, and tells when their deadlines have passed. */
  clock: SharedClock;
  /** Called after an append, unless the run already had unreported events. It must not throw. */
  appended(runId: string): void;
}

/** Returns a store for a tool that works beside the bot and the workers. Its appends wake nobody, and wait for no replica. */
export function openQuietStore(redis: Redis, prefix: string): LogStore {
  const clock = openSharedClock(redis);
  return { redis, prefix, keys: createKeys(prefix), replicated: false, clock, appended: () => undefined };
}

/**
 * Compare-and-set append of one or more events, all or none. It succeeds only if the newest entry has the hash that the
 * writer expects; an outdated worker gets 0. As a second safeguard Redis refuses an id that is already taken. That
 * error is thrown, like any other (full, read-only): only a defect combines the right hash with a taken number. Redis
 * fails before the first entry or not at all, since it checks its memory when a script starts, and the numbers rise.
 * KEYS: log, runs, open, outbox, runs of this verb and module, unreviewed, ends, retention, and changes if it is one.
 * ARGV: previous hash, run id, requested-at ms, due ms or '' (ended), whether it needs a review (1, 0 or ''), for an
 * ended run its member of `ends` and when to compress it, then seq, event JSON and hash of each event. Returns 2 when the
 * run had no unreported events before, otherwise 1.
 */
const APPEND = `
local newest = redis.call('XREVRANGE', KEYS[1], '+', '-', 'COUNT', 1)[1]
local head = newest and newest[2][4] or ''
if head ~= ARGV[1] then return 0 end
for i = 8, #ARGV, 3 do
  redis.call('XADD', KEYS[1], ARGV[i] .. '-0', 'event', ARGV[i + 1], 'hash', ARGV[i + 2])
end
if ARGV[8] == '1' then
  redis.call('ZADD', KEYS[2], ARGV[3], ARGV[2])
  redis.call('ZADD', KEYS[5], ARGV[3], ARGV[2])
end
if KEYS[9] then redis.call('ZADD', KEYS[9], ARGV[3], ARGV[2]) end
if ARGV[4] == '' then
  redis.call('ZREM', KEYS[3], ARGV[2])
  redis.call('SADD', KEYS[7], ARGV[6])
  redis.call('ZADD', KEYS[8], ARGV[7], ARGV[2])
else
  redis.call('ZADD', KEYS[3], ARGV[4], ARGV[2])
end
if ARGV[5] == '1' then redis.call('ZADD', KEYS[6], ARGV[3], ARGV[2]) end
if ARGV[5] == '0' then redis.call('ZREM', KEYS[6], ARGV[2]) end
return 1 + redis.call('HSET', KEYS[4], ARGV[2], ARGV[#ARGV - 2])`;

/**
 * Returns the earliest time at which the sweep should wake a worker for the run, in epoch ms. Returns undefined for a
 * run that has ended.
 */
function dueMs(state: RunState): number | undefined {
  if (state.status === 'ended') return undefined;
  if (state.cancel !== undefined || state.abandon !== undefined) return 0;
  if (state.status === 'waiting-approval' && state.approval?.decision === 'pending') {
    return remindAtMs(state.approval, state.gate);
  }
  return state.status === 'paused' ? Number.MAX_SAFE_INTEGER : 0;
}

/** Returns '1' if the run needs a review, '0' if it has been reviewed, and '' if it never needed a review. */
function toReview({ breakGlass, review }: RunState): '1' | '0' | '' {
  if (breakGlass === undefined || breakGlass.isAlone === true) return '';
  return review === undefined ? '1' : '0';
}

/**
 * True if the run belongs in the list of changes. An assistant's proposal only does so once people were asked to
 * approve it.
 */
function isListedAsChange({ plan, previewOnly, proposal, approval }: RunState): boolean {
  return !previewOnly && plan.steps.some(isChange) && (proposal === undefined || approval !== undefined);
}

/** The run's member of the set `ends`, which is empty until the run has ended. */
function formatEnd(state: RunState): string {
  const { runId, seq, head, endedAt } = state;
  return endedAt === undefined ? '' : `${runId} ${seq} ${head} ${findExpiry(state, Date.parse(endedAt)) ?? ''}`.trim();
}

/**
 * Appends consecutive events, and returns false if another writer was first. `after` is the resulting state. Only the
 * first unreported event wakes the reporter, because the reporter looks for newer events before it finishes.
 */
export async function tryAppend(
  store: LogStore,
  runId: string,
  events: readonly RunEvent[],
  after: RunState,
): Promise<boolean> {
  const { keys } = store;
  const changes = isListedAsChange(after) ? [keys.changes] : [];
  const taken = await store.redis.eval(
    APPEND,
    8 + changes.length,
    keys.log(runId),
    keys.runs,
    keys.open,
    keys.outbox,
    keys.runsByCommand(after.plan.verb, after.plan.module),
    keys.unreviewed,
    keys.ends,
    keys.retention,
    ...changes,
    events[0]?.previous ?? '',
    runId,
    Date.parse(after.requestedAt),
    dueMs(after) ?? '',
    toReview(after),
    formatEnd(after),
    store.clock.nowMs() + DAY_MS,
    ...events.flatMap((event) => [event.seq, JSON.stringify(event), event.hash]),
  );
  if (taken === 0) return false;
  if (store.replicated) await requireReplicas(store.redis);
  if (taken === 2) store.appended(runId);
  return true;
}
