import type { Logger } from 'pino';
import * as z from 'zod';
import { systemClock, type Clock } from '../core/clock.ts';
import {
  BusyError,
  CommandError,
  DefectError,
  explainError,
  ExternalError,
  KeybuzzError,
  RefusedError,
} from '../core/errors.ts';
import { parseJson } from '../core/json.ts';
import type { CommandClient } from '../jobs/store/command-channel.ts';
import { Interaction } from '../jobs/store/types.ts';
import type { Reply } from '../presenters/reply.ts';
import type { Execute } from './index.ts';

const { key, userId, teamId, channel, thread, text } = Interaction.shape;

/** All that a bot can ask of a worker. It can name any Slack user, but never a login at the terminal. */
const Request = z.object({
  text,
  caller: z.object({
    identity: z.object({ via: z.literal('slack'), userId, teamId, homeTeam: teamId }),
    channel,
    thread,
    interaction: key,
  }),
});
export type SlackCaller = z.infer<typeof Request>['caller'];

/** The classes that the bot tells apart, the most specific first. */
const ERRORS = { CommandError, RefusedError, BusyError, ExternalError, KeybuzzError };
type ErrorName = keyof typeof ERRORS;

type Response =
  { reply: Reply } | { error: { name: ErrorName; message: string } & ConstructorParameters<typeof KeybuzzError>[1] };

/** Redis disconnects a subscriber that is 32 MB behind. */
const RESPONSE_BYTES_MAX = 24 * 1024 * 1024;

function encodeError(error: KeybuzzError): string {
  const name = Object.entries(ERRORS).find(([, type]) => error instanceof type)?.[0];
  const { message, code, fix, choices, group } = error;
  return JSON.stringify({ error: { name, message, code, fix, choices, group } });
}

function readRequest(request: string): z.infer<typeof Request> {
  const { data } = Request.safeParse(parseJson(request));
  if (data !== undefined) return data;
  throw new DefectError("The worker can't read the bot's request.", {
    code: 'KEYBUZZ_REQUEST_INVALID',
    fix: 'Update the bot and the worker to the same version.',
  });
}

/** The worker's side: executes the command in a bot's request. Returns the reply or the error, as JSON. */
export async function answerRequest(execute: Execute, log: Logger, request: string): Promise<string> {
  let user: string | undefined;
  try {
    const { text, caller } = readRequest(request);
    user = caller.identity.userId;
    const response = JSON.stringify({ reply: await execute(text, caller) } satisfies Response);
    if (Buffer.byteLength(response) <= RESPONSE_BYTES_MAX) return response;
    const fix = 'Narrow it down, or type it in the terminal.';
    throw new CommandError('The reply is too long for Slack.', { code: 'KEYBUZZ_REPLY_TOO_LONG', fix });
  } catch (error) {
    if (error instanceof RefusedError) log.info({ user, code: error.code, reason: error.message }, 'command refused');
    if (error instanceof DefectError || !(error instanceof KeybuzzError))
      log.error({ user, err: error }, 'command crashed');
    if (error instanceof KeybuzzError) return encodeError(error);
    return encodeError(new DefectError(explainError(error), { code: 'KEYBUZZ_COMMAND_CRASHED', fix: '' }));
  }
}

/** Without a sign of a worker for this long, the request is sent again: its worker may have died. */
const PATIENCE_MS = 4000;

interface Waiting {
  /** True once the command is too old to run. The request is then withdrawn. */
  isExpired(): boolean;
  /** Called once, if no worker responds. */
  onWait(): void;
  /** Ends the wait for a worker, with the signal's reason. */
  signal: AbortSignal;
}

/** Has a worker execute a command. Throws what the command throws, or BusyError if it expires before a worker responds. */
export type ExecuteRemotely = (text: string, caller: SlackCaller, waiting: Waiting) => Promise<Reply>;

/** Sends a request once. `response` is undefined if no worker is on it. */
async function exchange(client: CommandClient, clock: Clock, request: string) {
  const answered = new AbortController();
  const received: { response?: string | undefined; signs: number } = { signs: 0 };
  const stopListening = client.listen(request, (response) => {
    received.signs += 1;
    received.response ??= response;
    if (response !== undefined) answered.abort();
  });
  try {
    const isNew = await client.send(request);
    for (let seen = -1; received.response === undefined && seen < received.signs;) {
      seen = received.signs;
      await clock.sleep(PATIENCE_MS, answered.signal);
    }
    return { isNew, response: received.response };
  } finally {
    stopListening();
  }
}

function decode(json: string): Reply {
  const response = JSON.parse(json) as Response;
  if ('reply' in response) return response.reply;
  const { name, message, ...parts } = response.error;
  throw new ERRORS[name](message, parts);
}

/** The bot's side. Repeating a request is harmless, since no interaction does anything twice. */
export function createRemoteExecute(client: CommandClient, clock: Clock = systemClock): ExecuteRemotely {
  return async (text, caller, waiting) => {
    const request = JSON.stringify({ text, caller });
    let queued = 0;
    for (let attempt = 1; !waiting.isExpired(); attempt += 1) {
      const { isNew, response } = await exchange(client, clock, request);
      if (response !== undefined) return decode(response);
      if (isNew) queued += 1;
      waiting.signal.throwIfAborted();
      if (attempt === 1) waiting.onWait();
    }
    const wasNeverTaken = (await client.withdraw(request)) && queued <= 1;
    const message = wasNeverTaken
      ? 'Nothing was done: no worker is running.'
      : 'Not sure this was done: the worker stopped responding.';
    throw new BusyError(message, {
      code: 'KEYBUZZ_NO_WORKER',
      fix: 'Run `systemctl restart keybuzz-worker` on its host.',
    });
  };
}
