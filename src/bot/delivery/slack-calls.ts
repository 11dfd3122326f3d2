import type { Logger } from 'pino';
import * as z from 'zod';
import type { Posted } from '../../jobs/index.ts';
import type { Message } from '../../presenters/message/message.ts';
import { INTERACTIVE_TIMEOUT_MS, type SlackClients } from '../connection/clients.ts';
import { INVALID_BLOCKS, isPlaceRefused, refusalCode, slackError } from '../connection/slack-errors.ts';
import { section } from '../views/mrkdwn.ts';
import { slackMessage, type SlackMessage } from '../views/slack-message.ts';
import type { EphemeralPlace, Place, Post, TextFile } from './thread.ts';

/** What a call to Slack needs. */
export interface CallParts {
  clients: SlackClients;
  logger: Logger;
}

/** A post and its destination. */
export interface Outgoing {
  post: Post;
  place: Place;
  /** The message's metadata, by which it is found again. `run` is the ID of the run, alert, digest or export. */
  tag: { run: string; key: string };
}

/** Where a post has arrived. The ts of an upload and of an ephemeral message is empty. */
export type Sent = Pick<Posted, 'channel' | 'ts' | 'threadTs'>;

const EVENT_TYPE = 'keybuzz_run';
const SEARCH_PAGES_MAX = 5;
/** How much Slack's clock and our clock may differ. This allows an hour for a wrong time zone, and some minutes for drift. */
const CLOCK_SKEW_MS = 2 * 3_600_000;

const Metadata = z.object({
  event_type: z.literal(EVENT_TYPE),
  event_payload: z.object({ run: z.string(), key: z.string() }),
});

/** Sends a message, and only its text if Slack rejects the blocks. A bug in a view must not hide what happened. */
async function withTextFallback<T>(
  { logger }: CallParts,
  message: Message,
  call: (message: SlackMessage) => Promise<T>,
): Promise<T> {
  const { text, blocks } = slackMessage(message);
  return call({ text, blocks }).catch((error: unknown) => {
    if (!INVALID_BLOCKS.has(refusalCode(error) ?? '')) throw error;
    logger.error({ err: error }, 'Slack rejects the blocks');
    return call({ text, blocks: [section(text)] });
  });
}

/** Sends to a place's thread. If Slack refuses the thread and the thread is optional, sends to the channel itself. */
async function withChannelFallback(place: Place, call: (place: Place) => Promise<Sent>): Promise<Sent> {
  return call(place).catch((error: unknown) => {
    const code = refusalCode(error);
    const mayLeaveThread = place.kind === 'shared' && place.isThreadOptional && place.threadTs !== undefined;
    if (!mayLeaveThread || code === undefined || !isPlaceRefused(code)) throw error;
    return call({ ...place, threadTs: undefined });
  });
}

/** Returns false if the URL has expired, is used up or is unreachable. */
async function postToResponseUrl(responseUrl: string, message: SlackMessage): Promise<boolean> {
  try {
    const response = await fetch(responseUrl, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ ...message, response_type: 'ephemeral', replace_original: false }),
      signal: AbortSignal.timeout(INTERACTIVE_TIMEOUT_MS),
      redirect: 'error',
    });
    await response.arrayBuffer();
    return response.ok;
  } catch {
    return false;
  }
}

async function postEphemeral({ clients }: CallParts, place: EphemeralPlace, message: SlackMessage): Promise<Sent> {
  const { channel, user, threadTs, responseUrl = '' } = place;
  const threaded = threadTs === undefined ? message : { ...message, thread_ts: threadTs };
  const isSent = responseUrl !== '' && (await postToResponseUrl(responseUrl, threaded));
  if (!isSent) await clients.interactive.chat.postEphemeral({ channel, user, ...threaded });
  return { channel, ts: '' };
}

async function postMessage(parts: CallParts, { post, place, tag }: Outgoing, message: SlackMessage): Promise<Sent> {
  if (place.kind === 'ephemeral') return postEphemeral(parts, place, message);
  return withChannelFallback(place, async ({ channel, threadTs }) => {
    const metadata = { event_type: EVENT_TYPE, event_payload: tag };
    const content = { channel, ...message, metadata, unfurl_links: false, unfurl_media: false };
    const answer = await parts.clients.posting.chat.postMessage(
      threadTs === undefined
        ? content
        : { ...content, thread_ts: threadTs, reply_broadcast: post.isBroadcast ?? false },
    );
    return { channel: answer.channel ?? channel, ts: answer.ts ?? '', threadTs: answer.message?.thread_ts };
  });
}

/** Uploads a file, with the post's message as its comment. Slack shares the file only later, so the ts is unknown. */
async function upload({ clients }: CallParts, { post, place }: Outgoing, file: TextFile): Promise<Sent> {
  return withChannelFallback(place, async ({ channel, threadTs }) => {
    await clients.posting.filesUploadV2({
      ...(threadTs === undefined ? { channel_id: channel } : { channel_id: channel, thread_ts: threadTs }),
      ...(post.message === undefined ? {} : { blocks: slackMessage(post.message).blocks }),
      filename: file.name,
      title: file.title ?? file.name,
      file: Buffer.from(await file.read(), 'utf8'),
    });
    return { channel, ts: '', threadTs };
  });
}

/** Sends a post. If Slack refuses the file of a message, sends the message alone. Throws the error of Slack's SDK. */
export async function send(parts: CallParts, outgoing: Outgoing): Promise<Sent> {
  const { message, file } = outgoing.post;
  if (message === undefined) return upload(parts, outgoing, file);
  const sendMessage = () => withTextFallback(parts, message, (shown) => postMessage(parts, outgoing, shown));
  if (file === undefined) return sendMessage();
  return upload(parts, outgoing, file).catch((error: unknown) => {
    if (refusalCode(error) === undefined) throw error;
    parts.logger.warn({ err: error, file: file.name }, 'Slack refuses a file, so its message is posted without it');
    return sendMessage();
  });
}

/** Edits a message, and shows only its text if Slack rejects the blocks. Throws the error of Slack's SDK. */
export async function update(parts: CallParts, { channel, ts }: Sent, message: Message): Promise<void> {
  await withTextFallback(parts, message, (shown) => parts.clients.background.chat.update({ channel, ts, ...shown }));
}

/**
 * Searches a post's place for the post, which was sent no earlier than `sinceMs` (epoch ms). Returns undefined if it is
 * not there, or if the bot may not read there. Throws ExternalError if Slack is unavailable.
 */
export async function find(
  { clients }: CallParts,
  { post, place, tag }: Outgoing,
  sinceMs: number,
): Promise<Sent | undefined> {
  const { channel, threadTs } = place;
  const isThePost = ({ metadata, files = [] }: { metadata?: unknown; files?: { name?: string }[] }) => {
    const found = Metadata.safeParse(metadata).data?.event_payload;
    return (
      (found?.run === tag.run && found.key === tag.key) ||
      files.some(({ name }) => post.file && name === post.file.name)
    );
  };
  const query = { channel, include_all_metadata: true, oldest: String((sinceMs - CLOCK_SKEW_MS) / 1000), limit: 200 };
  const { conversations } = clients.background;
  try {
    let cursor: string | undefined;
    for (let page = 0; page < SEARCH_PAGES_MAX; page += 1) {
      const paged = cursor === undefined ? query : { ...query, cursor };
      const answer = await (threadTs === undefined
        ? conversations.history(paged)
        : conversations.replies({ ...paged, ts: threadTs }));
      const ts = answer.messages?.find(isThePost)?.ts;
      if (ts !== undefined) return { channel, ts, threadTs };
      cursor = answer.response_metadata?.next_cursor;
      if (!cursor) break;
    }
  } catch (error) {
    // If the bot may not read the channel, a second message is better than none.
    if (refusalCode(error) === undefined) throw slackError('return the messages of the channel', error);
  }
  return undefined;
}
