import type { Logger } from 'pino';
import type { Clock } from '../../core/clock.ts';
import { ExternalError } from '../../core/errors.ts';
import { hashJson } from '../../core/hash.ts';
import type { RunState } from '../../jobs/index.ts';
import type { MonitoredEngine } from '../../monitoring/index.ts';
import type { Digest } from '../../presenters/digest.ts';
import { TIMEOUT_MS, type SlackClients } from '../connection/clients.ts';
import type { RateLimits } from '../connection/rate-limits.ts';
import { isPlaceRefused, classifySlackError, slackError, INVALID_BLOCKS } from '../connection/slack-errors.ts';
import { section } from '../views/mrkdwn.ts';
import type { SlackMessage } from '../views/slack-message.ts';

/** What is stored about a run's messages, by field; absent and empty mean the same. */
export type MessageRefFields = Record<string, string>;

export interface PostingParts {
  engine: Pick<MonitoredEngine, 'messageRefs'>;
  clients: SlackClients;
  rateLimits: RateLimits;
  clock: Clock;
  /** There, a reply that Slack refuses in its thread goes into the channel itself: everybody has to see it. */
  opsChannel?: string | undefined;
}

/** One message that must be posted exactly once. */
export interface PostRequest {
  /** Of the run, or else of the alert, digest or export that it belongs to. */
  runId: string;
  /** Field of the message refs: empty, `posting:<ms>` or `unsure:<ms>` while the outcome is unknown, or the ts. */
  slot: string;
  /** Unique in the run; stored in the message's metadata, which is how it is found again. */
  key: string;
  channel: string;
  threadTs: string | undefined;
  /** People wait for it: it goes before less urgent messages. */
  isUrgent: boolean;
  message: SlackMessage;
  /** Also shows a reply in the channel. */
  isBroadcast?: boolean;
}

/** Where something was posted. */
export interface Sent {
  /** For a post to a person, the ID of the conversation with them: edits and uploads need that. */
  channel: string;
  ts: string;
  /** The thread it really is in; Slack posts into the channel when the thread's first message is gone. */
  threadTs: string | undefined;
}

export type PostResult =
  ({ kind: 'posted'; isFound: boolean } & Sent) | { kind: 'wait'; waitMs: number } | { kind: 'refused'; code: string };

const EVENT_TYPE = 'keybuzz_run';

/** If the answer to a post was lost, the message has this long to appear before it is posted again. */
const SETTLE_MS = 3000;
const LOOKUP_PAGES_MAX = 5;
/** How much Slack's clock and ours may differ: an hour by a wrong zone, and some minutes. */
const CLOCK_SKEW_MS = 2 * 3_600_000;

/** A hash of the message: an edit that doesn't change it isn't needed. */
export function fingerprint(message: SlackMessage): string {
  return hashJson(message).slice(0, 16);
}

/** The message as text alone, for when Slack rejects its blocks. */
export function textOnly(message: SlackMessage): SlackMessage {
  return { text: message.text, blocks: [section(message.text)] };
}

/**
 * A post with an unknown outcome: when it can have appeared at the earliest, and when its call is over at the latest.
 * Undefined: there is none. `posting`: the bot that began it may have died, or may still be waiting for Slack;
 * `unsure`: the call ended without a clear answer.
 */
function openPost(slot: string | undefined): { sinceMs: number; overMs: number } | undefined {
  const [, how, at] = /^(posting|unsure):(\d+)$/.exec(slot ?? '') ?? [];
  if (at === undefined) return undefined;
  return { sinceMs: Number(at), overMs: Number(at) + (how === 'posting' ? TIMEOUT_MS : 0) };
}

/** True while it is unknown whether a post succeeded: it has to be searched for. */
export function isPostOpen(slot: string | undefined): boolean {
  return openPost(slot) !== undefined;
}

/** The ts in a slot; undefined when nothing was posted, or the outcome is unknown. */
export function postedTs(slot: string | undefined): string | undefined {
  return slot === undefined || slot === '' || isPostOpen(slot) ? undefined : slot;
}

function takenOver(id: string): ExternalError {
  return new ExternalError(`Another bot now posts for ${id}.`, {
    code: 'KEYBUZZ_POST_TAKEN_OVER',
    fix: 'Nothing is lost: KeyBuzz tries again from what that bot saved.',
  });
}

/** A message of the channel's history: the fields by which we recognise ours. */
export interface Found {
  ts?: string;
  metadata?: { event_type?: string; event_payload?: object };
  files?: { name?: string }[];
}

/** Something that must be sent to a channel exactly once. */
export interface Delivery {
  runId: string;
  /** As in `PostRequest`; in the end it holds the ts that `send` returned. */
  slot: string;
  channel: string;
  threadTs: string | undefined;
  isUrgent: boolean;
  /** If the answer was lost, it has this long to appear before it is sent again. */
  settleMs: number;
  /** Recognises it in the channel's history. */
  isIt: (message: Found) => boolean;
  send: (threadTs: string | undefined) => Promise<Sent>;
}

/** Searches for a message of ours, newest first. Throws ExternalError when Slack is unavailable. */
export async function find(
  parts: Pick<PostingParts, 'clients'>,
  delivery: Pick<Delivery, 'channel' | 'threadTs' | 'isIt'>,
  sinceMs: number,
): Promise<string | undefined> {
  const { conversations } = parts.clients.background;
  const { channel, threadTs, isIt } = delivery;
  const query = { channel, include_all_metadata: true, oldest: String((sinceMs - CLOCK_SKEW_MS) / 1000), limit: 200 };
  let cursor: string | undefined;
  try {
    for (let page = 0; page < LOOKUP_PAGES_MAX; page += 1) {
      const paged = cursor === undefined ? query : { ...query, cursor };
      const answer =
        threadTs === undefined
          ? await conversations.history(paged)
          : await conversations.replies({ ...paged, ts: threadTs });
      const found = (answer.messages as Found[] | undefined)?.find(isIt);
      if (found?.ts !== undefined) return found.ts;
      cursor = answer.response_metadata?.next_cursor;
      if (cursor === undefined || cursor === '') return undefined;
    }
    return undefined;
  } catch (error) {
    // The bot can't read this channel: a second message is better than none.
    if (classifySlackError(error).kind === 'refused') return undefined;
    throw slackError('return the messages of the channel', error);
  }
}

async function send(parts: PostingParts, request: PostRequest, message: SlackMessage): Promise<Sent> {
  const { channel, threadTs, runId, key, isBroadcast = false } = request;
  const answer = await parts.clients.posting.chat.postMessage({
    channel,
    ...(threadTs === undefined ? {} : { thread_ts: threadTs }),
    // Slack's type wants a thread with it, which TypeScript can't see here.
    ...(threadTs !== undefined && isBroadcast ? ({ reply_broadcast: true } as object) : {}),
    ...message,
    metadata: { event_type: EVENT_TYPE, event_payload: { run: runId, key } },
    unfurl_links: false,
    unfurl_media: false,
  });
  return {
    channel: answer.channel ?? channel,
    ts: answer.ts ?? '',
    threadTs: threadTs === undefined ? undefined : answer.message?.thread_ts,
  };
}

/** Sends the message, without its blocks if Slack rejects them: a bug in a view must not hide anything. */
async function sendOrSendText(parts: PostingParts, request: PostRequest): Promise<Sent> {
  try {
    return await send(parts, request, request.message);
  } catch (error) {
    const failure = classifySlackError(error);
    if (failure.kind !== 'refused' || !INVALID_BLOCKS.has(failure.code)) throw error;
    return send(parts, request, textOnly(request.message));
  }
}

/**
 * Sets a slot, but only if it still has the value that this bot last saw. Throws ExternalError when another bot was
 * faster: the report then starts again from what that bot stored.
 */
export async function claim(
  { engine }: Pick<PostingParts, 'engine'>,
  messageRefs: MessageRefFields,
  { runId, slot, value }: { runId: string; slot: string; value: string },
): Promise<void> {
  if (!(await engine.messageRefs.claim(runId, slot, { seen: messageRefs[slot] ?? '', value }))) throw takenOver(runId);
  messageRefs[slot] = value;
}

function mayLeaveThread({ opsChannel }: PostingParts, { channel, threadTs }: Delivery): boolean {
  return threadTs !== undefined && channel === opsChannel;
}

async function sendToThreadOrChannel(parts: PostingParts, delivery: Delivery): Promise<Sent> {
  try {
    return await delivery.send(delivery.threadTs);
  } catch (error) {
    const failure = classifySlackError(error);
    if (failure.kind !== 'refused' || !isPlaceRefused(failure.code) || !mayLeaveThread(parts, delivery)) throw error;
    return delivery.send(undefined);
  }
}

/**
 * Sends something exactly once. It stores `posting` before the call. If the outcome is unknown, it searches for the
 * message, and gives it time to appear, before it sends it again. A bot that was paused while another one continued
 * notices that at `claim`, before it sends. Throws ExternalError then, and while the outcome is unknown. `messageRefs`
 * is kept up to date; the caller saves the ts.
 */
export async function deliverOnce(
  parts: PostingParts,
  messageRefs: MessageRefFields,
  delivery: Delivery,
): Promise<PostResult> {
  const { rateLimits, clock } = parts;
  const { runId, slot, channel } = delivery;
  const open = openPost(messageRefs[slot]);
  if (open !== undefined) {
    for (const threadTs of mayLeaveThread(parts, delivery) ? [delivery.threadTs, undefined] : [delivery.threadTs]) {
      const ts = await find(parts, { ...delivery, threadTs }, open.sinceMs);
      if (ts !== undefined) return { kind: 'posted', channel, ts, threadTs, isFound: true };
    }
    const settlesInMs = open.overMs + delivery.settleMs - clock.nowMs();
    if (settlesInMs > 0) return { kind: 'wait', waitMs: settlesInMs };
  }
  const waitMs = await rateLimits.post(channel, delivery.isUrgent);
  if (waitMs > 0) return { kind: 'wait', waitMs };

  const attempt = async (): Promise<PostResult> => {
    await claim(parts, messageRefs, { runId, slot, value: `posting:${clock.nowMs()}` });
    try {
      return { kind: 'posted', ...(await sendToThreadOrChannel(parts, delivery)), isFound: false };
    } catch (error) {
      const failure = classifySlackError(error);
      await claim(parts, messageRefs, {
        runId,
        slot,
        value: failure.kind === 'unknown' ? `unsure:${clock.nowMs()}` : '',
      });
      if (failure.kind === 'unknown') throw slackError('confirm a message', error);
      if (failure.kind === 'refused') return { kind: 'refused', code: failure.code };
      rateLimits.pause('post', failure.retryAfterMs);
      return { kind: 'wait', waitMs: failure.retryAfterMs };
    }
  };
  return attempt().finally(() => rateLimits.answered({ kind: 'post', channel }));
}

/** Posts a message exactly once: it is found again by its metadata. */
export async function postOnce(
  parts: PostingParts,
  messageRefs: MessageRefFields,
  request: PostRequest,
): Promise<PostResult> {
  const { runId, slot, key, channel, threadTs, isUrgent } = request;
  return deliverOnce(parts, messageRefs, {
    runId,
    slot,
    channel,
    threadTs,
    isUrgent,
    settleMs: SETTLE_MS,
    isIt: ({ metadata }) => {
      const payload = metadata?.event_payload as Record<string, unknown> | undefined;
      return metadata?.event_type === EVENT_TYPE && payload?.run === runId && payload.key === key;
    },
    send: (thread) => sendOrSendText(parts, { ...request, threadTs: thread }),
  });
}

export interface EditingParts extends Pick<PostingParts, 'clients' | 'rateLimits'> {
  logger: Logger;
}

/** The new content of one message. */
export interface Edit {
  channel: string;
  ts: string;
  /** People wait for it. */
  isUrgent: boolean;
  message: SlackMessage;
  /** What it reports, for the log. */
  about: string;
}

export type EditResult = { kind: 'edited' } | { kind: 'wait'; waitMs: number } | { kind: 'refused'; code: string };

/** Edits the message, without its blocks if Slack rejects them: a bug in a view must not hide anything. */
async function update({ clients, logger }: EditingParts, { channel, ts, message, about }: Edit): Promise<void> {
  try {
    await clients.background.chat.update({ channel, ts, ...message });
  } catch (error) {
    const failure = classifySlackError(error);
    if (failure.kind !== 'refused' || !INVALID_BLOCKS.has(failure.code)) throw error;
    logger.error({ about, err: error }, 'Slack rejects the blocks');
    await clients.background.chat.update({ channel, ts, ...textOnly(message) });
  }
}

/** Edits a message if the rate limits allow it now. Throws ExternalError when the outcome is unknown. */
export async function editMessage(parts: EditingParts, edit: Edit): Promise<EditResult> {
  const waitMs = await parts.rateLimits.edit(`${edit.channel} ${edit.ts}`, edit.isUrgent);
  if (waitMs > 0) return { kind: 'wait', waitMs };
  try {
    await update(parts, edit);
    return { kind: 'edited' };
  } catch (error) {
    const failure = classifySlackError(error);
    if (failure.kind === 'unknown') throw slackError('edit a message', error);
    if (failure.kind === 'refused') return { kind: 'refused', code: failure.code };
    parts.rateLimits.pause('edit', failure.retryAfterMs);
    return { kind: 'wait', waitMs: failure.retryAfterMs };
  } finally {
    parts.rateLimits.answered({ kind: 'edit' });
  }
}

/** The link to a run's message; empty when there is none or the workspace's URL isn't known. */
export async function linkTo(
  engine: Pick<MonitoredEngine, 'messageRefs'>,
  workspaceUrl: string,
  { runId }: Pick<RunState, 'runId'>,
): Promise<string> {
  const { channel = '', ts = '' } = await engine.messageRefs.load(runId);
  const isPosted = /^https?:\/\/[^\s|<>]+\/$/.test(workspaceUrl) && /^[CGD][A-Z0-9]+$/.test(channel);
  return isPosted && /^\d+\.\d+$/.test(ts) ? `${workspaceUrl}archives/${channel}/p${ts.replace('.', '')}` : '';
}

/** The addresses of the messages that a digest names, by run or alert; empty for others. */
export async function linksTo(
  engine: Pick<MonitoredEngine, 'messageRefs' | 'alerts'>,
  workspaceUrl: string,
  { approvals, paused, unreviewed, changes, alerts }: Digest,
): Promise<(id: string) => string> {
  const runs = [...approvals, ...paused, ...unreviewed, ...changes];
  const opened = alerts.flatMap(({ alert }) => (alert === undefined ? [] : [{ runId: alert.id }]));
  const links = await Promise.all([
    ...runs.map(async (run) => [run.runId, await linkTo(engine, workspaceUrl, run)] as const),
    ...opened.map(async (one) => [one.runId, await linkTo(engine.alerts, workspaceUrl, one)] as const),
  ]);
  const byId = new Map(links);
  return (id) => byId.get(id) ?? '';
}
