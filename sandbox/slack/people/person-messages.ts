import * as payloads from '../delivery/payloads.ts';
import { respond } from '../delivery/response-url.ts';
import { SandboxError, type Block, type Element, type Json, type Message } from '../model.ts';
import { addMessage, findMessage } from '../store.ts';
import { actionIds, asJson, findElement } from '../validation/blocks.ts';
import type { World } from '../world.ts';
import {
  channelFor,
  toDelivery,
  send,
  carryOut,
  type ClickOptions,
  type DeliverOptions,
  type Delivery,
  type PersonContext,
} from './person-hands.ts';

/** Sends a slash command, and shows the message in its ack as Slack does. */
export async function command(
  context: PersonContext,
  typed: { channel: string; command: string; text: string },
  options: DeliverOptions = {},
): Promise<Delivery> {
  const { world, user } = context;
  const channel = channelFor(context, typed.channel);
  if (!world.app.commands.includes(typed.command)) {
    throw new SandboxError(
      'no_command',
      `${typed.command} is not a command here; there are: ${world.app.commands.join(', ')}.`,
    );
  }
  const label = `${typed.command} ${typed.text}`.trim();
  const make = (triggerId: string): Json =>
    payloads.commandPayload(world, { user, triggerId }, { channel, command: typed.command, text: typed.text });
  const delivery = await send(context, label, make, { ...options, type: 'slash_commands' });
  if (delivery.payload.response_type === 'in_channel') {
    addMessage(world, { type: 'message', channel: channel.id, ts: world.nextTs(), user: user.id, text: label });
  }
  if (!delivery.payload.text && !delivery.payload.blocks) return delivery;
  const about = { userId: user.id, channel: channel.id };
  const shown = carryOut(context, label, () => respond(world, about, delivery.payload));
  return { ...delivery, ...(shown ? { shown } : {}) };
}

/** The version of a message that the person sees. */
function onScreen(context: PersonContext, message: Message, stale: boolean): Message {
  const { world, user } = context;
  if (message.visibleTo !== undefined && message.visibleTo !== user.id) {
    throw new SandboxError('not_visible', `${user.name} can't see a message that only ${message.visibleTo} sees.`);
  }
  if (stale) return message;
  const ephemeral = world.ephemerals.find((each) => each.ts === message.ts);
  const now = message.visibleTo === undefined ? findMessage(world, message.channel, message.ts) : ephemeral;
  if (!now)
    throw new SandboxError('message_gone', `The message ${message.ts} is not there any more: "${message.text}".`);
  return now;
}

/** All blocks of a message, including its attachments. */
function listBlocks(message: Message): Block[] {
  const attached = (message.attachments ?? []).flatMap((each) => (each.blocks ?? []) as Block[]);
  return [...(message.blocks ?? []), ...attached];
}

function elementIn(message: Message, actionId: string, blockId?: string): { block: Block; element: Element } {
  const found = findElement(listBlocks(message), actionId, blockId);
  if (found) return found;
  const there = actionIds(listBlocks(message)).join(', ') || 'nothing to click';
  throw new SandboxError('no_element', `The message "${message.text}" has no ${actionId}; it has: ${there}.`);
}

/** Clicks an element of a message. A confirmation dialog is accepted and returned. */
export async function click(
  context: PersonContext,
  message: Message,
  actionId: string,
  options: ClickOptions = {},
): Promise<Delivery> {
  const { world, user } = context;
  const seen = onScreen(context, message, options.stale === true);
  const target = elementIn(seen, actionId, options.blockId);
  const interaction = { message: seen, target, choice: options.choice, state: options.state };
  const make = (triggerId: string): Json => payloads.messageActionPayload(world, { user, triggerId }, interaction);
  const delivery = await send(context, `click ${actionId}`, make, options);
  const confirm = asJson(target.element.confirm);
  return { ...delivery, ...(confirm ? { confirm } : {}) };
}

/** Posts a message as the person. */
export function say(
  context: PersonContext,
  where: { channel: string; thread_ts?: string | undefined },
  text: string,
): Message {
  const { world, user } = context;
  const channel = channelFor(context, where.channel);
  const thread = where.thread_ts === undefined ? {} : { thread_ts: where.thread_ts };
  const message: Message = {
    type: 'message',
    channel: channel.id,
    ts: world.nextTs(),
    user: user.id,
    team: world.team.id,
    text,
    ...thread,
  };
  addMessage(world, message);
  const subscription = channel.is_im ? 'message.im' : 'message.channels';
  if (world.app.botEvents.includes(subscription)) {
    const kind = channel.is_im ? 'im' : 'channel';
    void context.dispatcher.sendEvent({ ...message, channel_type: kind, event_ts: message.ts });
  }
  return message;
}

export interface MentionOptions extends DeliverOptions {
  /** Changes the event, to differ from a person's new message: `edited`, `bot_id`, `user_team`, … */
  change?: Json;
}

/** Slack only sends events that the manifest subscribes to. */
function requireSubscription(world: World, event: string): void {
  if (world.app.botEvents.includes(event)) return;
  throw new SandboxError('not_subscribed', `The app's manifest does not subscribe to ${event}.`);
}

/** Posts `@bot …`; the app receives an `app_mention` event. */
export async function mention(
  context: PersonContext,
  where: { channel: string; thread_ts?: string | undefined },
  text: string,
  options: MentionOptions = {},
): Promise<Delivery & { message: Message }> {
  const { world } = context;
  requireSubscription(world, 'app_mention');
  const message = say(context, where, `<@${world.app.botUserId}> ${text}`);
  const event = { ...message, type: 'app_mention', event_ts: message.ts, ...options.change };
  const outcome = await context.dispatcher.sendEvent(event, options.duplicate === true ? 2 : 1);
  return { ...toDelivery(context, `mention "${text}"`, outcome, ''), message };
}
