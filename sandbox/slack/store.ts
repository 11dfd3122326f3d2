import { SlackError, type Channel, type Message, type User } from './model.ts';
import { without } from './validation/blocks.ts';
import { announce, newId, type World } from './world.ts';

/** Finds a conversation by ID, `#name` or name. */
export function lookUpChannel(world: World, nameOrId: string): Channel | undefined {
  const byId = world.channels.get(nameOrId);
  if (byId) return byId;
  const name = nameOrId.replace(/^#/, '');
  return [...world.channels.values()].find((channel) => !channel.is_im && channel.name === name);
}

/** Finds a user by ID, `@name` or name. */
export function userNamed(world: World, wanted: string): User | undefined {
  const name = wanted.replace(/^@/, '');
  return [...world.users.values()].find((each) => each.id === wanted || each.name === name);
}

/** The direct messages between the bot and a person; created if needed. */
export function directChannel(world: World, userId: string): Channel {
  const known = [...world.channels.values()].find((channel) => channel.is_im && channel.members.includes(userId));
  if (known) return known;
  const members = [userId, world.app.botUserId];
  const channel: Channel = { id: newId('D'), name: '', members, is_private: true, is_archived: false, is_im: true };
  world.channels.set(channel.id, channel);
  return channel;
}

/** Finds a conversation for the bot. Throws `channel_not_found` for private ones that the bot isn't in, too. */
export function visibleChannel(world: World, nameOrId: string): Channel {
  const channel = lookUpChannel(world, nameOrId);
  if (!channel || (channel.is_private && !channel.members.includes(world.app.botUserId))) {
    throw new SlackError('channel_not_found');
  }
  return channel;
}

/** Like visibleChannel, but the bot must be a member. */
export function joinedChannel(world: World, nameOrId: string): Channel {
  const channel = visibleChannel(world, nameOrId);
  if (!channel.members.includes(world.app.botUserId)) throw new SlackError('not_in_channel');
  return channel;
}

/** All messages of a conversation, including thread replies, oldest first. */
export function listMessages(world: World, channelId: string): Message[] {
  return world.messages.get(channelId) ?? [];
}

export function findMessage(world: World, channelId: string, ts: string): Message | undefined {
  return listMessages(world, channelId).find((message) => message.ts === ts);
}

/** A thread: the parent message, then its replies. */
export function listThread(world: World, channelId: string, ts: string): Message[] {
  return listMessages(world, channelId).filter((message) => message.ts === ts || message.thread_ts === ts);
}

/** Appends a message to its conversation and notifies listeners. */
export function addMessage(world: World, message: Message): Message {
  world.messages.set(message.channel, [...listMessages(world, message.channel), message]);
  announce(world, 'message', message);
  return message;
}

/** Replaces the message that has the same ts. */
export function replaceMessage(world: World, message: Message): Message {
  const others = listMessages(world, message.channel);
  world.messages.set(
    message.channel,
    others.map((each) => (each.ts === message.ts ? message : each)),
  );
  announce(world, 'update', message);
  return message;
}

export function removeMessage(world: World, message: Message): void {
  const rest = listMessages(world, message.channel).filter((each) => each.ts !== message.ts);
  world.messages.set(message.channel, rest);
  announce(world, 'delete', message);
}

/** Shows a message to one person only. */
export function addEphemeral(world: World, message: Message & { visibleTo: string }): Message {
  world.ephemerals.push(message);
  announce(world, 'ephemeral', message);
  return message;
}

/** The fields that all the app's messages have in common. */
export function appMessage(world: World, channelId: string, text: string): Message {
  const { app, team } = world;
  return {
    type: 'message',
    channel: channelId,
    ts: world.nextTs(),
    text,
    user: app.botUserId,
    bot_id: app.botId,
    app_id: app.appId,
    team: team.id,
  };
}

/** A message in the API's format, without the sandbox's own fields. */
export function wireMessage(world: World, message: Message, withMetadata = true): Record<string, unknown> {
  const replies = listThread(world, message.channel, message.ts).filter((each) => each.thread_ts === message.ts);
  const last = replies.at(-1);
  const { metadata, files } = message;
  return {
    ...without(message, 'channel', 'visibleTo', 'metadata', 'files', 'unfurl_links', 'unfurl_media'),
    ...(metadata && withMetadata ? { metadata } : {}),
    ...(files ? { files: files.map(({ id, name, title, length }) => ({ id, name, title, size: length })) } : {}),
    ...(last ? { thread_ts: message.ts, reply_count: replies.length, latest_reply: last.ts } : {}),
  };
}
