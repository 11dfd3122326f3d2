import type { BlockAction } from '@slack/bolt';
import { slackUrl } from '../connection/response-urls.ts';
import type { Message } from '../../presenters/message/message.ts';
import { deliverNow } from '../delivery/deliver.ts';
import type { ListenerContext } from './persist-interaction.ts';

/** The parts of a click that we use. None of them is trusted: the command behind it is authorised when it runs. */
export interface Click {
  triggerId: string;
  userId: string;
  teamId: string;
  channel: string;
  /**
   * What the button is about, such as `<run>` or `<run> <approval>`. It is empty if the value can't be from one of our
   * buttons.
   */
  value: string;
  /** True if only this person sees the message with the button. */
  isPrivate: boolean;
  responseUrl: string;
}

function readValue({ actions: [action] }: BlockAction): string {
  if (action?.type === 'overflow') return action.selected_option.value;
  return action?.type === 'button' ? (action.value ?? '') : '';
}

/** Reads a click, which anybody could have forged. */
export function readClick(body: BlockAction, { clients }: ListenerContext): Click {
  const value = readValue(body);
  return {
    triggerId: body.trigger_id,
    userId: body.user.id,
    teamId: body.user.team_id ?? body.team?.id ?? '',
    channel: body.channel?.id ?? '',
    value: /^[a-z0-9]\P{Cc}{0,300}$/iu.test(value) ? value : '',
    isPrivate: body.container.is_ephemeral === true,
    responseUrl: slackUrl(body.response_url, clients.interactive.slackApiUrl),
  };
}

/** Replies next to the clicked message, visible only to the person who clicked. */
export async function replyToClick(context: ListenerContext, click: Click, message: Message): Promise<void> {
  const { channel, userId: user, responseUrl } = click;
  await deliverNow(context, [{ kind: 'ephemeral', channel, user, responseUrl }], message).catch((err: unknown) =>
    context.logger.warn({ err, user }, 'could not answer a click'),
  );
}
