import { z } from 'zod';
import { BROKEN, flag, method, nested, word, type Method } from '../method.ts';
import { SlackError, type Channel, type Json, type Message } from '../model.ts';
import {
  addEphemeral,
  addMessage,
  appMessage,
  lookUpChannel,
  directChannel,
  findMessage,
  replaceMessage,
  listThread,
  visibleChannel,
  wireMessage,
} from '../store.ts';
import { checkMessageBlocks, checkMetadata } from '../validation/block-limits.ts';
import { withIds, without } from '../validation/blocks.ts';
import type { World } from '../world.ts';

/** Slack truncates new messages to this length. */
const POST_TEXT_MAX = 40_000;
/** Slack rejects longer edits. */
const UPDATE_TEXT_MAX = 4_000;

const content = {
  channel: word,
  text: word.optional(),
  blocks: nested.optional(),
  attachments: nested.optional(),
  metadata: nested.optional(),
};

interface Content {
  text?: string | undefined;
  blocks?: unknown;
  attachments?: unknown;
  metadata?: unknown;
}

/** Validates a message's content; throws Slack's error. Blocks or text may be missing, but not both. */
export function parseContent(given: Content): Pick<Message, 'text' | 'blocks' | 'attachments' | 'metadata'> {
  if (given.blocks === BROKEN) throw new SlackError('invalid_blocks_format');
  if (given.attachments === BROKEN) throw new SlackError('invalid_attachments');
  const hasBlocks = Array.isArray(given.blocks) && given.blocks.length > 0;
  const attachments = z.array(z.record(z.string(), z.unknown())).safeParse(given.attachments).data ?? [];
  if (!hasBlocks && attachments.length === 0 && (given.text ?? '').trim() === '') throw new SlackError('no_text');
  if (attachments.length > 100) throw new SlackError('too_many_attachments');
  if (given.blocks !== undefined) checkMessageBlocks(given.blocks, '/blocks');
  attachments.forEach((each, index) => {
    if (each.blocks !== undefined) checkMessageBlocks(each.blocks, `/attachments/${index}/blocks`);
  });
  const metadata = given.metadata === undefined ? undefined : checkMetadata(given.metadata);
  return {
    text: given.text ?? '',
    ...(hasBlocks ? { blocks: withIds(given.blocks) } : {}),
    ...(attachments.length > 0
      ? { attachments: attachments.map((each, index) => ({ id: index + 1, ...each, ...storedBlocks(each) })) }
      : {}),
    ...(metadata ? { metadata } : {}),
  };
}

function storedBlocks(attachment: Json): Json {
  return attachment.blocks === undefined ? {} : { blocks: withIds(attachment.blocks) };
}

/** A channel that the bot may post to: it is a member, or the channel is public and the bot has the scope for it. */
function postableChannel(world: World, name: string): Channel {
  // Only a post takes a user's ID in place of a channel.
  const channel = world.users.has(name) ? directChannel(world, name) : visibleChannel(world, name);
  const joined = channel.members.includes(world.app.botUserId);
  if (!joined && (channel.is_private || !world.app.scopes.includes('chat:write.public'))) {
    throw new SlackError('not_in_channel');
  }
  if (channel.is_archived) throw new SlackError('is_archived');
  return channel;
}

/** Finds one of the app's own messages; throws `fault` for anybody else's. */
function ownMessage(world: World, channelId: string, ts: string, fault: string): Message {
  const channel = lookUpChannel(world, channelId);
  if (channel?.id !== channelId) throw new SlackError('channel_not_found');
  const message = findMessage(world, channelId, ts);
  if (!message) throw new SlackError('message_not_found');
  if (message.bot_id !== world.app.botId) throw new SlackError(fault);
  return message;
}

/**
 * The thread for a reply. If the parent message and all replies are gone, Slack answers ok but posts to the channel;
 * only the missing `thread_ts` in the answer shows it (slack-go/slack #1571).
 */
function threadFor(world: World, channel: Channel, ts: string | undefined): string | undefined {
  if (ts === undefined) return undefined;
  const root = findMessage(world, channel.id, ts);
  if (root) return root.thread_ts ?? root.ts;
  return listThread(world, channel.id, ts).length > 0 ? ts : undefined;
}

const postMessage = method({
  token: 'bot',
  scope: 'chat:write',
  tier: 'post',
  params: z.object({
    ...content,
    thread_ts: word.optional(),
    reply_broadcast: flag.optional(),
    unfurl_links: flag.optional(),
    unfurl_media: flag.optional(),
  }),
  run: (params, world) => {
    const channel = postableChannel(world, params.channel);
    const checked = parseContent(params);
    const thread = threadFor(world, channel, params.thread_ts);
    const message: Message = {
      ...appMessage(world, channel.id, ''),
      ...checked,
      text: checked.text.slice(0, POST_TEXT_MAX),
      ...(thread === undefined ? {} : { thread_ts: thread }),
      ...(thread !== undefined && params.reply_broadcast === true ? { reply_broadcast: true } : {}),
      ...(params.unfurl_links === undefined ? {} : { unfurl_links: params.unfurl_links }),
      ...(params.unfurl_media === undefined ? {} : { unfurl_media: params.unfurl_media }),
    };
    addMessage(world, message);
    const cut = checked.text.length > POST_TEXT_MAX ? { response_metadata: { warnings: ['message_truncated'] } } : {};
    return { channel: channel.id, ts: message.ts, message: wireMessage(world, message), ...cut };
  },
});

const update = method({
  token: 'bot',
  scope: 'chat:write',
  tier: 3,
  params: z.object({ ...content, ts: word, reply_broadcast: flag.optional() }),
  run: (params, world) => {
    const old = ownMessage(world, params.channel, params.ts, 'cant_update_message');
    if ((params.text ?? '').length > UPDATE_TEXT_MAX) throw new SlackError('msg_too_long');
    const checked = parseContent(params);
    // Omitted fields keep their value, but blocks are removed if there is a text (docs of chat.update).
    const kept = params.text === undefined ? old : without(old, 'blocks');
    const edited = { user: world.app.botUserId, ts: world.nextTs() };
    const message = replaceMessage(world, { ...kept, ...checked, text: params.text ?? old.text, edited });
    return { channel: message.channel, ts: message.ts, text: message.text, message: wireMessage(world, message) };
  },
});

const postEphemeral = method({
  token: 'bot',
  scope: 'chat:write',
  tier: 4,
  params: z.object({ ...content, user: word, thread_ts: word.optional() }),
  run: (params, world) => {
    const channel = postableChannel(world, params.channel);
    if (!channel.members.includes(params.user)) throw new SlackError('user_not_in_channel');
    const message = {
      ...appMessage(world, channel.id, ''),
      ...parseContent(params),
      visibleTo: params.user,
      ...(params.thread_ts === undefined ? {} : { thread_ts: params.thread_ts }),
    };
    addEphemeral(world, message);
    return { message_ts: message.ts };
  },
});

export const chatMethods: Record<string, Method> = {
  'chat.postMessage': postMessage,
  'chat.update': update,
  'chat.postEphemeral': postEphemeral,
};
