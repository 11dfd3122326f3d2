import type { Logger } from 'pino';
import * as z from 'zod';
import type { Clock } from '../../core/clock.ts';
import { RedisReplyError, explainError } from '../../core/errors.ts';
import { type Engine, Interaction } from '../../jobs/index.ts';
import type { SlackClients } from '../connection/clients.ts';
import type { ResponseUrls } from '../connection/response-urls.ts';

/** How long an ack waits for the Redis write before it. */
const PERSIST_DEADLINE_MS = 1000;

/** What to tell the person when the write did not succeed; undefined: it is durable. */
export type PersistFailure = { text: string; isRedisReply?: true } | undefined;

export interface PersistContext {
  engine: Pick<Engine, 'persistInteraction'>;
  clock: Clock;
  logger: Logger;
}

/**
 * Stores the interaction in Redis before the bot acknowledges it to Slack. `typedAtMs` defaults to now. After a timeout,
 * the person gets a different error message, because the write may still succeed.
 */
export async function persistInteraction(
  { engine, clock, logger }: PersistContext,
  interaction: Interaction,
): Promise<PersistFailure> {
  const parsed = Interaction.safeParse({ typedAtMs: clock.nowMs(), ...interaction });
  if (!parsed.success) {
    logger.warn({ failure: z.prettifyError(parsed.error) }, "can't read an interaction");
    return { text: "Slack sent something that KeyBuzz can't read. Nothing was done." };
  }
  const deadline = new AbortController();
  const late = clock
    .sleep(PERSIST_DEADLINE_MS, deadline.signal)
    .then((): PersistFailure => ({ text: 'Not sure this was saved. Check `runs` before you try again.' }));
  const written = engine.persistInteraction(parsed.data).then(
    (): PersistFailure => undefined,
    (error: unknown): PersistFailure => {
      logger.error({ err: error, user: interaction.userId }, 'interaction not recorded');
      if (error instanceof RedisReplyError) return { text: explainError(error), isRedisReply: true };
      return { text: "Nothing was done: KeyBuzz can't reach its database. Try again in a minute." };
    },
  );
  try {
    return await Promise.race([written, late]);
  } finally {
    deadline.abort();
  }
}

/** What every listener needs. */
export interface ListenerContext extends PersistContext {
  clients: SlackClients;
  responseUrls: ResponseUrls;
}
