import { DAY_MS, localTime } from '../core/clock.ts';
import { repeat } from '../core/repeat.ts';
import type { EngineOptions } from '../jobs/engine.ts';
import type { Module } from '../modules/contract/module.ts';
import { readProofs } from '../jobs/audit/failover-history.ts';
import { openMessageRefs } from '../jobs/outbox/message-refs.ts';
import { consume } from '../jobs/store/queues.ts';
import type { LogStore } from '../jobs/store/run-log.ts';
import type { Closer } from '../jobs/store/types.ts';
import { msUntil, syncSchedules, type Schedule } from './schedules.ts';

/** For this long, the bots remember that they have posted a day's digest. */
const KEPT_SECONDS = 30 * 24 * 3600;
/** BullMQ goes by the clocks of the machines. If one of them is ahead, a digest may start this much too early. */
const EARLY_MS = 2 * 3_600_000;
/** The pauses start at 1 s and double, so this many attempts take more than two hours. */
const ATTEMPTS = 14;
/** If the next digest is further away than this, it was scheduled before the clock was set back. */
const AHEAD_MS_MAX = 2 * DAY_MS;

/**
 * Returns the day of the newest digest that is due, such as `2026-11-28`, in the digest's time zone. A job that starts
 * up to two hours too early still gets the day for which it was scheduled.
 */
export function dueDay(nowMs: number, { at, zone }: DigestTime): string {
  const { time, stamp } = localTime(nowMs + EARLY_MS, zone);
  const day = stamp.slice(0, 10);
  if (time >= at) return day;
  return new Date(Date.parse(`${day}T00:00:00Z`) - DAY_MS).toISOString().slice(0, 10);
}

function toSchedule({ at, zone }: DigestTime): Schedule {
  const [hour, minute] = at.split(':').map(Number);
  const opts = { attempts: ATTEMPTS, backoff: { type: 'exponential', delay: 1000 }, removeOnFail: { count: 50 } };
  return ['daily', { pattern: `${minute} ${hour} * * *`, tz: zone }, { name: 'digest', opts }];
}

/**
 * Returns a function that writes this bot's schedule to Redis, or removes the schedule if there is no time. After its first
 * success, the function only restores a lost schedule, so that the last bot to start decides.
 */
function createScheduling(store: LogStore, time: DigestTime | undefined): () => Promise<void> {
  const wanted = time === undefined ? [] : [toSchedule(time)];
  let isWritten = false;
  return async () => {
    if (isWritten && time === undefined) return;
    await syncSchedules(store, 'digest', wanted, ({ pattern, tz, next = Infinity }) => {
      const isOurs = wanted.some(([, own]) => own.pattern === pattern && own.tz === tz);
      return (isOurs || isWritten) && msUntil(next) <= AHEAD_MS_MAX;
    });
    isWritten = true;
  };
}

/** The daily digest's data in KeyBuzz's Redis. */
export type Digests = ReturnType<typeof openDigests>;

/**
 * Opens the schedule and the message references of the daily digest. Every method throws ExternalError if Redis doesn't
 * answer.
 */
export function openDigests(store: LogStore, { endpoint, prefix, sweepMs, warn }: EngineOptions) {
  const { clock } = store;
  return {
    /** The check `failover-<module>` of each module that can fail over. It says when the last failover succeeded. */
    proofs: (modules: readonly Module[]) => readProofs(store, modules),
    /**
     * Calls the handler in one of the bots when the digest of a day, `2026-11-28`, is due. A handler that fails is called
     * again, so it must be idempotent by the day. Without a time, the schedule is removed.
     */
    consume(time: DigestTime | undefined, handle: (day: string) => Promise<void>): Closer {
      const stopScheduling = repeat(sweepMs, createScheduling(store, time), (error) =>
        warn('could not schedule the digest', error),
      );
      if (time === undefined) return stopScheduling;
      const close = consume(endpoint, prefix, {
        name: 'digest',
        concurrency: 1,
        async handle() {
          await clock.sync();
          await handle(dueDay(clock.nowMs(), time));
        },
        failed: (error) => warn('could not post the digest', error),
      });
      return async () => {
        await Promise.all([stopScheduling(), close()]);
      };
    },
    /** References to the Slack messages of each digest. */
    messageRefs: openMessageRefs({
      ...store,
      toKey: (day) => store.keys.digestMessageRefs(day),
      expiry: { seconds: KEPT_SECONDS },
    }),
  };
}

/** When the digest is due every day: `08:00` in an IANA time zone. */
export interface DigestTime {
  at: string;
  zone: string;
}
