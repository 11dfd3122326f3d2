import { z } from 'zod';
import { count, flag, method, word, type Method } from '../method.ts';
import { SlackError, type Channel, type Json, type Message } from '../model.ts';
import { findMessage, joinedChannel, listMessages, listThread, visibleChannel, wireMessage } from '../store.ts';
import type { World } from '../world.ts';

/** Slack's default page size. */
const PAGE = 100;

function wireChannel(world: World, channel: Channel): Json {
  const kind = { is_channel: !channel.is_im, is_im: channel.is_im, is_private: channel.is_private };
  return {
    id: channel.id,
    name: channel.name,
    ...kind,
    is_archived: channel.is_archived,
    is_member: channel.members.includes(world.app.botUserId),
    num_members: channel.members.length,
  };
}

const page = {
  channel: word,
  limit: count.optional(),
  oldest: word.optional(),
  latest: word.optional(),
  inclusive: flag.optional(),
  cursor: word.optional(),
  include_all_metadata: flag.optional(),
};

interface Page {
  limit?: number | undefined;
  oldest?: string | undefined;
  latest?: string | undefined;
  inclusive?: boolean | undefined;
  cursor?: string | undefined;
  include_all_metadata?: boolean | undefined;
}

/** Returns one page; the cursor is the index of the next message. */
function paginate(world: World, all: readonly Message[], asked: Page): Json {
  const edge = asked.inclusive === true;
  const within = all.filter(({ ts }) => {
    const afterOldest = asked.oldest === undefined || ts > asked.oldest || (edge && ts === asked.oldest);
    const beforeLatest = asked.latest === undefined || ts < asked.latest || (edge && ts === asked.latest);
    return afterOldest && beforeLatest;
  });
  const from = Number(asked.cursor ?? 0);
  const to = from + (asked.limit ?? PAGE);
  const more = to < within.length;
  return {
    messages: within.slice(from, to).map((each) => wireMessage(world, each, asked.include_all_metadata === true)),
    has_more: more,
    response_metadata: { next_cursor: more ? String(to) : '' },
  };
}

const inChannel = (message: Message): boolean =>
  message.thread_ts === undefined || message.thread_ts === message.ts || message.reply_broadcast === true;

export const conversationMethods: Record<string, Method> = {
  'users.conversations': method({
    token: 'bot',
    scope: 'channels:read',
    tier: 3,
    params: z.object({ types: z.literal('public_channel,private_channel'), limit: count }),
    run: (_params, world) => ({
      channels: [...world.channels.values()]
        .filter(({ is_im, members }) => !is_im && members.includes(world.app.botUserId))
        .map((channel) => wireChannel(world, channel)),
    }),
  }),
  'conversations.info': method({
    token: 'bot',
    scope: 'channels:read',
    tier: 3,
    params: z.object({ channel: word }),
    run: (params, world) => ({ channel: wireChannel(world, visibleChannel(world, params.channel)) }),
  }),
  'conversations.history': method({
    token: 'bot',
    scope: 'channels:history',
    tier: 3,
    params: z.object(page),
    run: (params, world) => {
      const channel = joinedChannel(world, params.channel);
      return paginate(world, listMessages(world, channel.id).filter(inChannel).reverse(), params);
    },
  }),
  'conversations.replies': method({
    token: 'bot',
    scope: 'channels:history',
    tier: 3,
    params: z.object({ ...page, ts: word }),
    run: (params, world) => {
      const channel = joinedChannel(world, params.channel);
      const thread = listThread(world, channel.id, findMessage(world, channel.id, params.ts)?.thread_ts ?? params.ts);
      if (thread.length === 0) throw new SlackError('thread_not_found');
      return paginate(world, thread, params);
    },
  }),
};
