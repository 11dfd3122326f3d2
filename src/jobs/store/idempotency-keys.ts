import { CommandError, RefusedError } from '../../core/errors.ts';
import type { LogStore } from './append.ts';

/** An interaction is remembered for longer than an outage of all bots could delay it. */
export const IDEMPOTENCY_SECONDS = 30 * 24 * 3600;

/**
 * Interactions that changed something outside the logs of runs, or were refused. One may be processed again, because
 * its reply failed or its bot died or was paused: then it must not affect anything newer. A change sets the
 * interaction's key in the same script.
 */
interface IdempotencyKeys {
  /** Returns the Redis key that marks an interaction as handled. */
  key(interaction: string): string;
  isKnown(interaction: string): Promise<boolean>;
  /** Remembers an interaction that changes nothing. */
  remember(interaction: string): Promise<void>;
  /**
   * Does the work, and remembers the interaction if the work is refused. The reason for the refusal may be gone when
   * the interaction arrives again.
   */
  rememberRefusal<T>(interaction: string, work: () => Promise<T>): Promise<T>;
}

/** Opens the idempotency keys. Every method throws ExternalError if Redis doesn't answer. */
export function openIdempotencyKeys({ redis, keys }: Pick<LogStore, 'redis' | 'keys'>): IdempotencyKeys {
  const key = (interaction: string) => keys.idempotency(interaction);
  const remember = async (interaction: string) => {
    await redis.set(key(interaction), '1', 'EX', IDEMPOTENCY_SECONDS);
  };
  return {
    key,
    remember,
    isKnown: async (interaction) => (await redis.exists(key(interaction))) === 1,
    async rememberRefusal(interaction, work) {
      try {
        return await work();
      } catch (error) {
        if (error instanceof RefusedError || error instanceof CommandError) await remember(interaction);
        throw error;
      }
    },
  };
}

/** Refuses a repeated interaction that would affect something newer than itself. */
export function staleInteraction(): RefusedError {
  return new RefusedError('Nothing was changed: this command arrived again after newer changes.', {
    code: 'KEYBUZZ_OVERTAKEN',
    fix: 'Check the current state, and repeat the command if you still need it.',
  });
}
