import * as z from 'zod';
import { wellFormedText } from '../../core/text.ts';

/** More than the parser accepts, so that a text that was cut here is still refused as too long. */
const TEXT_CHARACTERS_MAX = 5000;

const slackId = z.string().regex(/^[A-Z0-9]{0,40}$/);

/**
 * Something a person did in Slack, as one command text: a click on Cancel is `cancel <run>`. Its values become part of
 * keys, logs and messages.
 */
export const Interaction = z.object({
  /** The trigger id, the event id, or view id and hash: the same key is stored once. */
  key: z.string().regex(/^[!-~]{1,300}$/),
  userId: slackId.min(2),
  teamId: slackId,
  channel: slackId,
  /** The ts of the thread it came from, where replies and reports belong; left out: not in a thread. */
  thread: z
    .string()
    .regex(/^\d{1,20}\.\d{1,10}$/)
    .exactOptional(),
  text: z.string().transform((text) => wellFormedText(text.slice(0, TEXT_CHARACTERS_MAX))),
  /** A click on a button that everyone sees; left out: typed, or a form. */
  isClick: z.boolean().exactOptional(),
  /** When the person typed or clicked, in epoch ms. Version 1.0 stored no time, and its interactions count as old. */
  typedAtMs: z.number().exactOptional(),
});
export type Interaction = z.infer<typeof Interaction>;

/** Closes what was opened; calling it twice is harmless. */
export type Closer = () => Promise<void>;

export interface ConsumeOptions {
  /** How many at once in this process. */
  concurrency: number;
}

export interface ReportOptions extends ConsumeOptions {
  /** Called when this process stops retrying a report that was refused again and again. */
  gaveUp?: (id: string, error: unknown) => void;
}
