import type { Clock } from '../../core/clock.ts';
import { KeybuzzError } from '../../core/errors.ts';
import { hashJson } from '../../core/hash.ts';
import { wellFormed } from '../../core/text.ts';
import { findPosted, type Posted, type PostState } from '../../jobs/index.ts';
import type { Message } from '../../presenters/message/message.ts';
import { TIMEOUT_MS } from '../connection/clients.ts';
import type { Call, RateLimits } from '../connection/rate-limits.ts';
import { classifySlackError, GONE, refusalCode, slackError } from '../connection/slack-errors.ts';
import { slackMessage } from '../views/slack-message.ts';
import { setPost, type Journal } from './journal.ts';
import { find, send, update, type CallParts, type Outgoing, type Sent } from './slack-calls.ts';

/** What a delivery needs. */
export interface DeliveryParts extends CallParts {
  clock: Clock;
  /** Without rate limits, a delivery never waits, and a 429 counts as an outage. */
  rateLimits: RateLimits | undefined;
  /** Aborts when the bot stops. */
  signal: AbortSignal;
}

/** One post of a thread, and how to treat it. */
export interface Task extends Outgoing {
  /** The post's key in the stored state. */
  slot: string;
  /** Whether a new post goes before other posts to the channel. */
  isUrgent: boolean;
  /** Decides whether an edit is urgent, and how long it must wait. */
  planEdit: (posted: Posted) => { isUrgent: boolean; waitMs: number };
  news?: string | undefined;
}

/** Each step of a delivery returns the milliseconds until the next step is due. This value means that none is due. */
export const UP_TO_DATE = Infinity;

/** After Slack's answer to a call was lost, the bot waits this long for the message or file to appear before it sends it again. */
const MESSAGE_SETTLE_MS = 3000;
const FILE_SETTLE_MS = 15_000;
/** Uploads go to another host than all other calls, and a proxy may block that host for good. */
const UPLOADS_MAX = 4;
/** How long the next reply waits for an uploaded file to appear, and how often the thread is polled for the file. */
const FILE_WAIT_MS = 10_000;
const FILE_POLL_MS = 1000;

const hashMessage = (message: Message): string => hashJson(wellFormed(slackMessage(message))).slice(0, 16);

/**
 * Makes a call to Slack if the rate limits allow it now. Returns 0 after the call, or else the milliseconds to wait.
 * Throws ExternalError if the outcome is unknown, and passes on the SDK's error for a refusal.
 */
async function throttled(limits: RateLimits | undefined, call: Call, isUrgent: boolean, request: () => Promise<void>) {
  const waitMs = await (call.kind === 'edit'
    ? limits?.edit(call.message, isUrgent)
    : limits?.post(call.channel, isUrgent));
  if (waitMs) return waitMs;
  try {
    await request();
    return 0;
  } catch (error) {
    const failure = classifySlackError(error);
    if (error instanceof KeybuzzError || failure.kind === 'refused') throw error;
    const what = call.kind === 'edit' ? 'edit a message' : 'confirm a message';
    if (failure.kind === 'unknown' || limits === undefined) throw slackError(what, error);
    limits.pause(call.kind, failure.retryAfterMs);
    return failure.retryAfterMs;
  } finally {
    limits?.answered(call);
  }
}

/** Waits until the thread shows an uploaded file, because the next reply may ask people about that file. */
async function waitForFile(parts: DeliveryParts, outgoing: Outgoing): Promise<void> {
  const { clock, signal } = parts;
  const sinceMs = clock.nowMs();
  while (!signal.aborted && clock.nowMs() < sinceMs + FILE_WAIT_MS && !(await find(parts, outgoing, sinceMs))) {
    await clock.sleep(FILE_POLL_MS, signal);
  }
}

/** Sends a post. It is stored as pending first, so that no bot sends it again without searching for it. */
async function create(parts: DeliveryParts, journal: Journal, task: Task, attempts: number): Promise<number> {
  const { clock } = parts;
  const { slot, place, news } = task;
  const { message } = task.post;
  const post = message !== undefined && attempts > UPLOADS_MAX ? { ...task.post, message, file: undefined } : task.post;
  const fingerprint = message && hashMessage(message);
  const pending = (isCallOver: boolean): PostState => ({
    status: 'pending',
    sinceMs: clock.nowMs(),
    isCallOver,
    attempts,
  });
  let sent: Sent | undefined;
  // Slack limits ephemeral messages separately, and far less than posts.
  const limits = place.kind === 'shared' ? parts.rateLimits : undefined;
  const waitMs = await throttled(limits, { kind: 'post', channel: place.channel }, task.isUrgent, async () => {
    await journal.claim((state) => ({
      ...setPost(slot, pending(false))(state),
      ...(slot === 'root' && { place: place.channel }),
    }));
    sent = await send(parts, { ...task, post }).catch(async (error: unknown) => {
      await journal.claim(setPost(slot, classifySlackError(error).kind === 'unknown' ? pending(true) : undefined));
      throw error;
    });
  });
  if (sent === undefined) return waitMs;
  await journal.record(setPost(slot, { status: 'posted', ...sent, postedAtMs: clock.nowMs(), fingerprint, news }));
  if (message !== undefined && post.file !== undefined && sent.ts === '') {
    await waitForFile(parts, { ...task, place: { ...place, threadTs: sent.threadTs } });
  }
  return 0;
}

/** Searches for a post whose outcome is unknown, and sends it again only after it has had time to appear. */
async function resolve(parts: DeliveryParts, journal: Journal, task: Task, pending: PostState & { status: 'pending' }) {
  const { post, place, slot } = task;
  const nowMs = parts.clock.nowMs();
  const settleMs = (pending.isCallOver ? 0 : TIMEOUT_MS) + (post.file ? FILE_SETTLE_MS : MESSAGE_SETTLE_MS);
  // The absolute value keeps a clock that was set back by a day from holding up the post for a day.
  const waitMs = settleMs - Math.abs(nowMs - pending.sinceMs);
  if (place.kind === 'shared') {
    // A reply may have gone into the channel itself, so the last search looks there, too.
    for (const threadTs of new Set(waitMs > 0 ? [place.threadTs] : [place.threadTs, undefined])) {
      const found = await find(parts, { ...task, place: { ...place, threadTs } }, Math.min(pending.sinceMs, nowMs));
      if (found === undefined) continue;
      // The message may show an older state. Without a fingerprint, the next step edits it.
      await journal.record(setPost(slot, { status: 'posted', ...found, postedAtMs: nowMs }));
      return 0;
    }
    if (waitMs > 0) return waitMs;
  }
  return create(parts, journal, task, pending.attempts + 1);
}

/** Edits a message if its content has changed. A message that is gone is forgotten, so the next step posts it again. */
async function edit(parts: DeliveryParts, journal: Journal, task: Task, posted: Posted): Promise<number> {
  const { post, slot, news } = task;
  if (post.message === undefined || post.file !== undefined) return UP_TO_DATE;
  const { message } = post;
  const fingerprint = hashMessage(message);
  if (fingerprint === posted.fingerprint) return UP_TO_DATE;
  const { isUrgent, waitMs } = task.planEdit(posted);
  if (waitMs > 0) return waitMs;
  return throttled(
    parts.rateLimits,
    { kind: 'edit', message: `${posted.channel} ${posted.ts}` },
    isUrgent,
    async () => {
      // If Slack's answer to the edit is lost, the message's content is unknown. The next step must then edit the message, even
      // if the thread has returned to its previous content.
      await journal.claim(setPost(slot, { ...posted, fingerprint: undefined }));
      await update(parts, posted, message);
      await journal.record((state) => {
        if (findPosted(state, slot)?.ts !== posted.ts) return {};
        // A bot that was paused may have overwritten a newer edit, so no version of the thread counts as shown.
        return { ...setPost(slot, { ...posted, fingerprint, news })(state), version: 0 };
      });
    },
  ).catch(async (error: unknown) => {
    if (slot === 'root' || !GONE.has(refusalCode(error) ?? '')) throw error;
    await journal.claim(setPost(slot, undefined));
    return 0;
  });
}

/**
 * Takes the next step that brings one post up to date. Returns the milliseconds until the step after it is due, or
 * UP_TO_DATE. Throws ExternalError for an outage, and passes on the SDK's error for a refusal.
 */
export async function syncPost(parts: DeliveryParts, journal: Journal, task: Task): Promise<number> {
  const state = journal.state.posts[task.slot];
  if (state === undefined) return create(parts, journal, task, 1);
  return state.status === 'pending' ? resolve(parts, journal, task, state) : edit(parts, journal, task, state);
}
