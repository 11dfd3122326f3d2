import { viewRun } from '../../commands/index.ts';
import type { ExecuteRemotely } from '../../commands/remote.ts';
import type { Clock } from '../../core/clock.ts';
import { CommandError, ExternalError, KeybuzzError, RefusedError } from '../../core/errors.ts';
import { findPosted, type Interaction } from '../../jobs/index.ts';
import type { MonitoredEngine } from '../../monitoring/index.ts';
import { messageFor, type Message } from '../../presenters/message/message.ts';
import { bold, code, quoted, say, time } from '../../presenters/message/rich-text.ts';
import { errorMessage, replyMessage } from '../../presenters/reply-messages.ts';
import type { Reply } from '../../presenters/reply.ts';
import type { ResponseUrls } from '../connection/response-urls.ts';
import { resolveTeam, type Workspace } from '../connection/self-check.ts';
import { deliverNow, type DeliveryParts } from '../delivery/deliver.ts';
import { directMessage, type Place } from '../delivery/thread.ts';
import { deliverExport } from '../reporters/audit-export.ts';
import type { MayUse } from '../reporters/run.ts';

export interface InteractionParts extends DeliveryParts {
  engine: Pick<MonitoredEngine, 'run' | 'messageRefs' | 'alerts'>;
  execute: ExecuteRemotely;
  workspace: Workspace;
  mayUse: MayUse;
  responseUrls: ResponseUrls;
}

/** A command is tried this many times, so that the person gets an answer despite a short outage of Redis. */
const ATTEMPTS = 3;
const PAUSE_MS = 1000;
/** Matches `--code` with its value. It also matches a long dash, because phones turn `--` into one. */
const CODE_FLAG = /\s[`*_]*\p{Dash}{1,2}code[\s=]+\S+/giu;

/**
 * A command may reach a worker for this long after it was typed. That is long enough for a restart of the bot or the
 * worker, and too short for a forgotten command to surprise anyone.
 */
const VALID_MINUTES = 2;

/** True for a command that is too old to run. If its time is in the future, the clock was set back and its age is unknown. */
function isExpired({ typedAtMs = 0 }: Interaction, clock: Clock): boolean {
  return Math.abs(clock.nowMs() - typedAtMs) > VALID_MINUTES * 60_000;
}

/** An earlier bot may have passed the command on before it stopped, so the message can't promise that nothing was done. */
function expiredMessage({ text, typedAtMs }: Interaction): Message {
  const when = typedAtMs === undefined ? '' : say` from ${time(new Date(typedAtMs).toISOString())}`;
  return {
    mark: 'stopped',
    title: [bold('Your command is too old to run now')],
    lines: [
      say`KeyBuzz has given up on ${code(text.replace(CODE_FLAG, ''))}${when}, because it is more than ${VALID_MINUTES} min old.`,
      quoted(
        'The command may have run before an outage of KeyBuzz or Slack. Look for it in `audit` before you type it again.',
      ),
    ],
  };
}

/** Returns the channel in which a run is reported, or `fallback` if the run has not been posted. */
async function findRunChannel({ messageRefs }: InteractionParts['engine'], runId: string, fallback: string) {
  const delivery = await messageRefs.load(runId);
  return [findPosted(delivery)?.channel, delivery.place].find(Boolean) ?? fallback;
}

/** Throws RefusedError for a forged click: one on a run's button in a channel where the run isn't reported. */
async function assertOwnButton({ engine, logger }: InteractionParts, { isClick, channel, text, userId }: Interaction) {
  // `logs <host> <service>` and `logs <namespace>/<app>` name no run.
  const [, runId] = /^(?:approve|cancel|resume|abandon|logs(?= [^\s/]+$)) (\S+)/.exec(text) ?? [];
  if (isClick !== true || channel === '' || runId === undefined) return;
  const reported = await findRunChannel(engine, runId, (await engine.run(runId)).origin.channel);
  if (reported === '' || reported === channel) return;
  // The refusal is only logged, because the bot may not write to the audit log.
  logger.warn({ user: userId, run: runId, channel }, 'forged click refused');
  throw new RefusedError(`Run ${runId} isn't reported in this channel.`, {
    code: 'KEYBUZZ_CLICK_FOREIGN',
    fix: `Type \`runs ${runId}\`.`,
  });
}

/** True when the person sees the result anyway, in the messages of the run or alert. */
async function isShown(
  engine: InteractionParts['engine'],
  { channel, isClick }: Interaction,
  reply: Reply,
): Promise<boolean> {
  switch (reply.kind) {
    case 'alert':
      return isClick === true;
    case 'started':
      // Runs without approval are reported in the ops channel.
      return reply.warnings === undefined && reply.state.breakGlass === undefined;
    case 'decided':
      if (reply.decision === 'reviewed') return false;
      return (
        channel === '' || channel === (await findRunChannel(engine, reply.state.runId, reply.state.origin.channel))
      );
    default:
      return false;
  }
}

function reportWait(parts: InteractionParts, interaction: Interaction): void {
  const message: Message = {
    mark: 'waiting',
    title: ['No worker is responding'],
    lines: [
      quoted(
        `Your command waits for up to ${VALID_MINUTES} min. Check \`systemctl status keybuzz-worker\` on its host.`,
      ),
    ],
  };
  respond(parts, interaction, message).catch((err: unknown) => parts.logger.warn({ err }, "can't reply to the person"));
}

/**
 * Sends the command to a worker, and returns the answer, or undefined if no answer is needed. It throws only two
 * errors: ExternalError, and the signal's reason when the bot stops. It is safe to repeat, because the interaction's
 * key makes it idempotent.
 */
async function answerOnce(parts: InteractionParts, interaction: Interaction): Promise<Message | undefined> {
  const { engine, execute, logger, workspace, clock, signal } = parts;
  const { key, userId, teamId, channel, thread, text } = interaction;
  const where = thread === undefined ? { channel } : { channel, thread };
  try {
    await assertOwnButton(parts, interaction);
    const identity = {
      via: 'slack' as const,
      userId,
      teamId: resolveTeam(workspace, teamId),
      homeTeam: workspace.team,
    };
    const waiting = {
      isExpired: () => isExpired(interaction, clock),
      onWait: () => reportWait(parts, interaction),
      signal,
    };
    const reply = await execute(text, { identity, ...where, interaction: key }, waiting);
    if (reply.kind === 'audit-export') await deliverExport(parts, interaction, reply);
    return (await isShown(engine, interaction, reply)) ? undefined : replyMessage(reply, viewRun);
  } catch (error) {
    if (error instanceof ExternalError || error === signal.reason) throw error;
    const command = text.replace(CODE_FLAG, '');
    if (!(error instanceof KeybuzzError)) logger.error({ err: error, command }, 'command crashed');
    // A button can't carry a command that begins with formatting.
    return errorMessage(error, /^[a-z]/i.test(command) ? command : '');
  }
}

async function answer(parts: InteractionParts, interaction: Interaction): Promise<Message | undefined> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await answerOnce(parts, interaction);
    } catch (error) {
      if (!(error instanceof ExternalError)) throw error;
      parts.logger.warn({ err: error, attempt }, 'command not executed yet');
      if (attempt === ATTEMPTS || parts.signal.aborted) return errorMessage(error);
      await parts.clock.sleep(PAUSE_MS * attempt, parts.signal);
    }
  }
}

/**
 * Finds the channel to answer in. A form has no channel, so its answer goes to the channel in which its run is
 * reported.
 */
async function channelFor({ engine }: InteractionParts, { channel, text }: Interaction): Promise<string> {
  if (channel !== '') return channel;
  const [, runId = ''] = text.split(' ');
  try {
    return await findRunChannel(engine, runId, '');
  } catch (error) {
    if (error instanceof CommandError) return '';
    throw error;
  }
}

/**
 * Shows a message to one person. A refusal is only logged, because executing the command again would not help. Throws
 * ExternalError if Slack is unavailable, so that the interaction is consumed again.
 */
async function tell(parts: InteractionParts, places: Place[], message: Message): Promise<void> {
  await deliverNow(parts, places, message).catch((error: unknown) => {
    if (!(error instanceof RefusedError)) throw error;
    parts.logger.warn({ err: error }, "can't reply to the person");
  });
}

/**
 * Answers where the command was typed, or else in a direct message. Where the bot is not a member, only the response_url
 * works, and only the bot that received the command has that URL.
 */
async function respond(parts: InteractionParts, interaction: Interaction, message: Message): Promise<void> {
  const { key, userId: user, thread: threadTs } = interaction;
  const channel = await channelFor(parts, interaction);
  const responseUrl = parts.responseUrls.take(key);
  const inChannel: Place[] = channel === '' ? [] : [{ kind: 'ephemeral', channel, user, threadTs, responseUrl }];
  await tell(parts, [...inChannel, directMessage(user)], message);
}

/**
 * Creates the handler for `engine.consumeInteractions`. The handler has a worker execute a command, and shows the
 * answer only to the person who typed it.
 */
export function createInteractionHandler(parts: InteractionParts): (interaction: Interaction) => Promise<void> {
  return async (interaction) => {
    if (isExpired(interaction, parts.clock)) {
      parts.logger.warn({ user: interaction.userId, typedAtMs: interaction.typedAtMs }, 'old command dropped');
      // The person may have left long ago, and Slack shows an ephemeral message only to someone who is online.
      await tell(parts, [directMessage(interaction.userId)], expiredMessage(interaction));
      return;
    }
    const message = await answer(parts, interaction);
    if (message === undefined) return;
    const own = messageFor(message, (command) => parts.mayUse(interaction.userId, command));
    await respond(parts, interaction, own);
  };
}
