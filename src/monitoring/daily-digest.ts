import type { RedisEndpoint } from '../config/index.ts';
import { localTime, systemClock } from '../core/clock.ts';
import type { CheckResult } from '../modules/contract/checks.ts';
import type { Module } from '../modules/contract/module.ts';
import { readProofs } from '../jobs/audit/failover-history.ts';
import { createKeys } from '../jobs/store/keys.ts';
import { openMessageRefs, type MessageRefs } from '../jobs/outbox/message-refs.ts';
import { consume } from '../jobs/store/queues.ts';
import { withRedisErrors, openRedis } from '../jobs/store/redis.ts';
import type { LogStore } from '../jobs/store/run-log.ts';
import type { Closer } from '../jobs/store/types.ts';

/** Days for which posts are remembered. */
const DAYS_KEPT = 30;
const KEPT_SECONDS = DAYS_KEPT * 24 * 3600;
/** BullMQ goes by the machines' clocks, which may be ahead unnoticed: then a digest starts early. */
const EARLY_MS = 2 * 3_600_000;
/** With pauses from 1 s, doubling each time: retries go on for more than two hours. */
const ATTEMPTS = 14;
const SCHEDULER = 'daily';
/** A next digest that is further away was scheduled before the clock was set back. */
const AHEAD_MS_MAX = 2 * 24 * 3_600_000;
/** The schedule is checked once in this many sweeps. */
const SWEEPS_TO_CHECK = 12;

/** The day whose digest is due now or was due last, `2026-11-28` in its zone. Two hours early counts as due. */
export function dueDay(nowMs: number, { at, zone }: DigestTime): string {
  const { time, stamp } = localTime(nowMs + EARLY_MS, zone);
  const day = stamp.slice(0, 10);
  if (time >= at) return day;
  return new Date(Date.parse(`${day}T00:00:00Z`) - 24 * 3_600_000).toISOString().slice(0, 10);
}

/** Writes the schedule to Redis, with `ifLost` only if none works. All bots share it: each job goes to one of them. */
async function schedule(
  endpoint: RedisEndpoint,
  prefix: string,
  time: DigestTime | undefined,
  ifLost: boolean,
): Promise<void> {
  const { Queue } = await import('../jobs/store/bullmq.ts');
  const connection = openRedis(endpoint);
  const queue = new Queue('digest', { connection, prefix: `{${prefix}}` });
  queue.on('error', () => undefined);
  try {
    if (time === undefined) {
      await withRedisErrors(queue.removeJobScheduler(SCHEDULER));
      return;
    }
    const [hour, minute] = time.at.split(':').map(Number);
    const pattern = `${minute} ${hour} * * *`;
    const known = await withRedisErrors(queue.getJobScheduler(SCHEDULER));
    // An unchanged schedule is left alone: a restarting bot must not postpone a digest that is overdue.
    const isSame = known?.pattern === pattern && known.tz === time.zone;
    const isLost = known?.next === undefined || known.next - Date.now() > AHEAD_MS_MAX;
    if (!isLost && (isSame || ifLost)) return;
    const opts = { attempts: ATTEMPTS, backoff: { type: 'exponential', delay: 1000 }, removeOnFail: { count: 50 } };
    await withRedisErrors(queue.upsertJobScheduler(SCHEDULER, { pattern, tz: time.zone }, { name: 'digest', opts }));
  } finally {
    await queue.close();
    connection.disconnect();
  }
}

/** The engine's part for the daily digest. */
export function openDigests(
  endpoint: RedisEndpoint,
  store: LogStore,
  warn: (what: string, error: unknown) => void,
  sweepMs: number,
): Digests {
  const { redis, prefix, replicated, clock } = store;
  const keys = createKeys(prefix);

  /** Redis may be unreachable when the bot starts, and may lose the schedule later. */
  async function keepSchedule(time: DigestTime | undefined, stop: AbortSignal): Promise<void> {
    let isWritten = false;
    while (!stop.aborted) {
      try {
        // BullMQ would wait for its first connection forever, and hold up the bot's shutdown.
        await withRedisErrors(redis.ping());
        await schedule(endpoint, prefix, time, isWritten);
        if (time === undefined) return;
        isWritten = true;
      } catch (error) {
        warn('could not schedule the digest', error);
      }
      await systemClock.sleep(isWritten ? SWEEPS_TO_CHECK * sweepMs : sweepMs, stop);
    }
  }

  return {
    proofs: (modules) => readProofs(store, modules),
    consume(time, handle) {
      const stop = new AbortController();
      const scheduled = keepSchedule(time, stop.signal);
      const close =
        time === undefined
          ? () => Promise.resolve()
          : consume(endpoint, prefix, {
              name: 'digest',
              concurrency: 1,
              async handle() {
                await clock.sync();
                await handle(dueDay(clock.nowMs(), time));
              },
              failed: (error) => warn('could not post the digest', error),
            });
      return async () => {
        stop.abort();
        await Promise.all([scheduled, close()]);
      };
    },
    messageRefs: openMessageRefs({
      redis,
      replicated,
      toKey: (day) => keys.digestMessageRefs(day),
      expiry: { seconds: KEPT_SECONDS },
    }),
  };
}

/** When the digest is due every day: `08:00` in an IANA time zone. */
export interface DigestTime {
  at: string;
  zone: string;
}

/** The daily digest's data in KeyBuzz's Redis. Every method throws ExternalError when it does not answer. */
export interface Digests {
  /** The check `failover-<module>` of each module that can fail over: when it last did so successfully. */
  proofs(modules: readonly Module[]): Promise<CheckResult[]>;
  /**
   * Calls the handler in one of the bots when the digest of a day, `2026-11-28`, is due, and again if it fails: it must
   * be idempotent by the day. Without a time it removes the schedule. All bots should have the same time: the last one
   * to start decides.
   */
  consume(time: DigestTime | undefined, handle: (day: string) => Promise<void>): Closer;
  /** References to the Slack messages of each digest. */
  messageRefs: MessageRefs;
}
