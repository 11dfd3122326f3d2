import { viewRun } from '../../commands/index.ts';
import type { RunState } from '../../jobs/index.ts';
import { answerMessage } from '../../presenters/answer-message.ts';
import { messageFor } from '../../presenters/message/message.ts';
import { classifySlackError, slackError } from '../connection/slack-errors.ts';
import { slackMessage } from '../views/slack-message.ts';
import { claim, type MessageRefFields, type PostingParts } from './messages.ts';

/** Whether the policy lets a Slack user use a command. */
export type MayUse = (userId: string, command: string) => boolean;

/**
 * Answers a command that only reads, where it was typed, visible only to the person. Slack doesn't show us such messages
 * again: when it is unknown whether one arrived, it is sent once more.
 */
export async function replyPrivately(
  parts: PostingParts & { mayUse: MayUse },
  state: RunState,
  messageRefs: MessageRefFields,
): Promise<void> {
  const { clients } = parts;
  const { runId, status, origin, person } = state;
  if (status !== 'ended' || messageRefs.root === 'answered') return;
  const user = person.slack ?? '';
  const message = slackMessage(messageFor(answerMessage(viewRun(state)), (command) => parts.mayUse(user, command)));
  try {
    await clients.interactive.chat.postEphemeral({ channel: origin.channel, user, ...message });
  } catch (error) {
    if (classifySlackError(error).kind !== 'refused') throw slackError('deliver the reply', error);
    // The bot isn't in that channel.
    await clients.posting.chat.postMessage({ channel: user, ...message });
  }
  await claim(parts, messageRefs, { runId, slot: 'root', value: 'answered' });
}
