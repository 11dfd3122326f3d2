import type { Block, Channel, Element, Json, Message, User, View } from '../model.ts';
import { readState, readValue, type Choice, type Choices } from '../people/state.ts';
import { wireMessage } from '../store.ts';
import { isInteractive, without } from '../validation/blocks.ts';
import { newResponseUrl, type World } from '../world.ts';

/** Who triggered a payload. */
export interface Actor {
  user: User;
  triggerId: string;
}

function common(world: World, { user, triggerId }: Actor): Json {
  return {
    token: 'verification',
    team: { id: world.team.id, domain: world.team.domain, enterprise_id: world.team.enterprise_id },
    user: { id: user.id, username: user.name, name: user.name, team_id: user.team_id },
    api_app_id: world.app.appId,
    is_enterprise_install: false,
    enterprise: null,
    trigger_id: triggerId,
  };
}

/** A slash command. */
export function commandPayload(
  world: World,
  actor: Actor,
  typed: { channel: Channel; command: string; text: string },
): Json {
  const { user, triggerId } = actor;
  return {
    token: 'verification',
    team_id: world.team.id,
    team_domain: world.team.domain,
    channel_id: typed.channel.id,
    channel_name: typed.channel.is_im ? 'directmessage' : typed.channel.name,
    user_id: user.id,
    user_name: user.name,
    command: typed.command,
    text: typed.text,
    api_app_id: world.app.appId,
    is_enterprise_install: 'false',
    response_url: newResponseUrl(world, { userId: user.id, channel: typed.channel.id }),
    trigger_id: triggerId,
  };
}

/** `actions[0]` for the element that was used. */
function action(world: World, target: { block: Block; element: Element }, choice?: Choice): Json {
  const { block, element } = target;
  const { text, value, style } = element;
  return {
    type: element.type,
    action_id: element.action_id,
    block_id: block.block_id,
    ...(element.type === 'button'
      ? { text, ...(value === undefined ? {} : { value }), ...(style ? { style } : {}) }
      : {}),
    ...(isInteractive(element.type) ? readValue(element, choice) : {}),
    action_ts: world.nextTs(),
  };
}

/** An interaction with a message. */
export interface MessageInteraction {
  message: Message;
  target: { block: Block; element: Element };
  choice?: Choice | undefined;
  state?: Choices | undefined;
}

/** `block_actions` from a message. As in Slack, an ephemeral message's content isn't included. */
export function messageActionPayload(world: World, actor: Actor, interaction: MessageInteraction): Json {
  const { message, target } = interaction;
  const ephemeral = message.visibleTo !== undefined;
  const channel = world.channels.get(message.channel);
  const original = { ts: message.ts, ephemeral };
  const thread = message.thread_ts === undefined ? {} : { thread_ts: message.thread_ts };
  return {
    type: 'block_actions',
    ...common(world, actor),
    container: {
      type: 'message',
      message_ts: message.ts,
      channel_id: message.channel,
      is_ephemeral: ephemeral,
      ...thread,
    },
    channel: { id: message.channel, name: channel?.is_im === true ? 'directmessage' : channel?.name },
    ...(ephemeral ? {} : { message: wireMessage(world, message) }),
    state: readState(message.blocks ?? [], interaction.state),
    response_url: newResponseUrl(world, { userId: actor.user.id, channel: message.channel, original, ...thread }),
    actions: [action(world, target, interaction.choice)],
  };
}

/** `block_actions` from a modal or the home tab. */
export function viewActionPayload(
  world: World,
  actor: Actor,
  interaction: { view: View; target: { block: Block; element: Element }; choice?: Choice | undefined },
): Json {
  const { view, target } = interaction;
  return {
    type: 'block_actions',
    ...common(world, actor),
    container: { type: 'view', view_id: view.id },
    view,
    actions: [action(world, target, interaction.choice)],
  };
}

/** `view_submission`. */
export function submissionPayload(world: World, actor: Actor, view: View): Json {
  return { type: 'view_submission', ...common(world, actor), view, response_urls: [] };
}

/** `view_closed`; it has no trigger. */
export function closedPayload(world: World, user: User, view: View): Json {
  const rest = without(common(world, { user, triggerId: '' }), 'trigger_id');
  return { type: 'view_closed', ...rest, view, is_cleared: false };
}
