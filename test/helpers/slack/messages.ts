import type { Message, SlackSandbox } from '../../../sandbox/slack/index.ts';
import type { RunReply } from '../../../src/bot/reporters/run-thread.ts';
import type { ActionId } from '../../../src/presenters/message/actions.ts';

type Channels = Pick<SlackSandbox, 'messages' | 'thread'>;

/** Everything that a person can read in a message, and the ids of its buttons. */
export function readable(message: Message | undefined): string {
  return message === undefined ? '' : `${message.text}\n${JSON.stringify(message.blocks ?? [])}`;
}

/** From a message's metadata: the run or alert it belongs to, and its key there. */
export function keyIn(message: Message): { run: string; key: string } {
  const { run = '', key = '' } = (message.metadata?.event_payload ?? {}) as { run?: string; key?: string };
  return { run, key };
}

/** True for a message that only tells how something ended: it has no buttons and no small print. */
export function isCollapsed(message: Message | undefined): boolean {
  return message?.blocks?.every(({ type }) => type === 'section') === true;
}

/** The own messages of a run or alert in #ops, without their threads. There should be one. */
export function findRootMessages(slack: Channels, id: string): Message[] {
  return slack.messages('#ops').filter((message) => {
    const { run, key } = keyIn(message);
    return run === id && !key.startsWith('note-');
  });
}

/** The own message of a run or alert in #ops, then its thread, as they are now. */
export function findMessages(slack: Channels, id: string): Message[] {
  return findRootMessages(slack, id).flatMap((root) => slack.thread('#ops', root.ts));
}

/** The newest message of a run with this button. */
export function messageWith(slack: Channels, runId: string, action: ActionId): Message | undefined {
  return findMessages(slack, runId).findLast((message) => readable(message).includes(`"keybuzz_${action}"`));
}

/** The keys of the replies in a run's thread, in order. A file has no metadata: its name says which of `replies` it is. */
export function replyKeys(slack: Channels, runId: string, replies: readonly RunReply[]): string[] {
  return findMessages(slack, runId).flatMap((message) => {
    const [file] = message.files ?? [];
    if (file !== undefined) return [replies.find((reply) => reply.file?.name === file.name)?.key ?? file.name];
    const { key } = keyIn(message);
    return key.startsWith('note-') ? [key.slice('note-'.length)] : [];
  });
}
