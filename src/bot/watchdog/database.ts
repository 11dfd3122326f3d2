import { RedisReplyError } from '../../core/errors.ts';
import { formatDuration } from '../../core/text.ts';
import type { Message } from '../../presenters/message/message.ts';
import { bold, quoted, say } from '../../presenters/message/rich-text.ts';

/** A restart or failover of Redis takes less. */
const OUTAGE_MS_MIN = 60_000;

interface DatabaseWatchParts {
  /** Rejects unless Redis accepts writes. */
  probe: () => Promise<void>;
  /** Must not need Redis. */
  post: (message: Message) => Promise<void>;
  /** A clock that never jumps. */
  monotonicMs: () => number;
}

function outageMessage(error: unknown): Message {
  const advice =
    error instanceof RedisReplyError
      ? `${error.message} ${error.fix}`
      : 'On its host, check `df -h` and `systemctl status keybuzz-redis`.';
  return {
    mark: 'down',
    title: [bold("KeyBuzz's database is down")],
    lines: [quoted(`Nothing is monitored, and no command works. ${advice}`)],
  };
}

function resolvedMessage(lastedMs: number): Message {
  return { mark: 'healthy', title: say`${bold(`Resolved after ${formatDuration(lastedMs)}`)}: KeyBuzz's database` };
}

/**
 * Returns a function that probes Redis, and posts when it has been down for a minute and when it is back: alerts can't
 * report that, since they are stored there. It throws when a post fails, and tries that again at its next call.
 */
export function createDatabaseWatch({ probe, post, monotonicMs }: DatabaseWatchParts): () => Promise<void> {
  let outage: { sinceMs: number; isPosted: boolean } | undefined;
  return async () => {
    try {
      await probe();
    } catch (error) {
      outage ??= { sinceMs: monotonicMs(), isPosted: false };
      if (outage.isPosted || monotonicMs() - outage.sinceMs < OUTAGE_MS_MIN) return;
      await post(outageMessage(error));
      outage.isPosted = true;
      return;
    }
    if (outage?.isPosted === true) await post(resolvedMessage(monotonicMs() - outage.sinceMs));
    outage = undefined;
  };
}
