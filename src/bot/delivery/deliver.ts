import { findPosted, UNDELIVERED, type DeliveryState, type MessageRefs, type Posted } from '../../jobs/index.ts';
import type { Message } from '../../presenters/message/message.ts';
import { GONE, isPlaceRefused, refusalCode, slackRefusal } from '../connection/slack-errors.ts';
import { openJournal, setPost, type Journal } from './journal.ts';
import { update } from './slack-calls.ts';
import { syncPost, UP_TO_DATE, type DeliveryParts } from './sync-post.ts';
import type { Place, Thread } from './thread.ts';

export type { DeliveryParts };

/** How often a waiting delivery rebuilds its thread. A shorter interval applies during the thread's `quietMs`. */
const REBUILD_MS = 1000;
const QUIET_REBUILD_MS = 50;

/** The part of a reply's metadata that comes before its key. Messages that are already in Slack have this prefix. */
const REPLY_TAG = 'note-';

/** One round of a delivery: the thread as it should be now, and the place that it is in. */
interface Round {
  parts: DeliveryParts;
  journal: Journal;
  thread: Thread;
  place: Place;
}

/** The milliseconds that are left of the thread's `quietMs`. It is 0 or less once they have passed. */
function quietMsLeft({ parts, thread: { quietMs = 0 } }: Round, root: Posted | undefined): number {
  return root === undefined ? 0 : quietMs - Math.abs(parts.clock.nowMs() - root.postedAtMs);
}

/** Posts or edits the root. If the root is up to date or must wait, works on the first reply that is not up to date. */
async function step(round: Round): Promise<number> {
  const { parts, journal, thread, place } = round;
  const { root, news } = thread;
  const { id: run, state } = journal;
  const common = { isUrgent: !thread.isLowPriority, news };
  const rootWaitMs = await syncPost(parts, journal, {
    ...common,
    slot: 'root',
    post: root,
    place,
    tag: { run, key: `${root.key}-${state.generation}` },
    planEdit(posted) {
      const isUrgent = news !== undefined && news !== posted.news;
      return { isUrgent, waitMs: isUrgent ? 0 : quietMsLeft(round, posted) };
    },
  });
  const posted = findPosted(journal.state);
  if (rootWaitMs === 0 || posted === undefined) return rootWaitMs;
  for (const post of thread.replies) {
    const waitMs = await syncPost(parts, journal, {
      ...common,
      slot: post.key,
      post,
      place: { ...place, channel: posted.channel, threadTs: posted.threadTs ?? posted.ts },
      tag: { run, key: `${REPLY_TAG}${post.key}` },
      planEdit: () => ({ isUrgent: true, waitMs: 0 }),
    });
    if (waitMs !== UP_TO_DATE) return Math.min(waitMs, rootWaitMs);
  }
  return rootWaitMs;
}

/** Replaces a root that is gone, or moves the thread to its next place. Throws RefusedError if neither can help. */
async function handleRefusal({ parts, journal, thread }: Round, code: string): Promise<void> {
  const { id, state } = journal;
  const { places, leftBehind } = thread;
  const root = findPosted(state);
  const generation = state.generation + 1;
  if (GONE.has(code) && root !== undefined) {
    parts.logger.warn({ id, code }, 'the message is gone, posting a new one');
    return journal.claim(() => ({ ...setPost('root', undefined)(state), generation }));
  }
  const refusal = slackRefusal(`post in ${places.map(({ channel }) => channel).join(', ')}`, code);
  if (!isPlaceRefused(code) && !GONE.has(code)) throw refusal;
  const next = places[places.findIndex(({ channel }) => channel === state.place) + 1];
  if (next === undefined) {
    // People may fix any of the places, so the next try starts with the first place again.
    if (root === undefined) await journal.claim(() => ({ place: undefined, movedBecause: undefined }));
    throw refusal;
  }
  parts.logger.warn({ id, channel: state.place, code, next: next.channel }, 'report moves on');
  // The replies move, too, because nobody can answer a question in the old place.
  const movedBecause = state.movedBecause ?? code;
  await journal.claim(() => ({ place: next.channel, movedBecause, generation, version: 0, posts: {} }));
  if (root === undefined || leftBehind === undefined) return;
  await update(parts, root, leftBehind).catch((err: unknown) =>
    parts.logger.warn({ err, id }, 'an outdated message stays'),
  );
}

/**
 * Makes Slack show a thread. This is the only way in which KeyBuzz posts or edits a message.
 *
 * `build` returns the thread as it should be now, or undefined if there is nothing to deliver. It is called before each
 * call to Slack, so that many changes cause one edit. What has been posted is stored in `refs` under `id`, so each post
 * appears once, even if bots die or Slack's answers are lost.
 *
 * Waits for Slack's rate limits. Throws ExternalError for an outage, RefusedError if Slack refuses every place, and the
 * signal's reason when the bot stops. A later call with the same ID continues the delivery.
 */
export async function deliver(
  parts: DeliveryParts,
  { refs, id }: { refs: MessageRefs; id: string },
  build: (state: DeliveryState) => Promise<Thread | undefined> | Thread | undefined,
): Promise<void> {
  const { clock, signal } = parts;
  const journal = await openJournal(refs, id);
  for (;;) {
    signal.throwIfAborted();
    const thread = await build(journal.state);
    const place = thread?.places.find(({ channel }) => channel === journal.state.place) ?? thread?.places[0];
    if (thread === undefined || place === undefined) return;
    const round = { parts, journal, thread, place };
    const waitMs = await step(round).catch(async (error: unknown) => {
      const code = refusalCode(error);
      if (code === undefined) throw error;
      await handleRefusal(round, code);
      return 0;
    });
    if (waitMs === UP_TO_DATE) {
      const { version = 0 } = thread;
      if (version > journal.state.version) await journal.claim(() => ({ version }));
      return;
    }
    const rebuildMs = quietMsLeft(round, findPosted(journal.state)) > 0 ? QUIET_REBUILD_MS : REBUILD_MS;
    if (waitMs > 0) await clock.sleep(Math.min(waitMs, rebuildMs), signal);
  }
}

const NOT_STORED: MessageRefs = { load: () => Promise.resolve(UNDELIVERED), save: () => Promise.resolve(true) };

/**
 * Delivers one message at once to the first place that accepts it. It stores nothing and never waits, so it works while
 * Redis is down and while the bot stops. A second call sends the message again. Throws like `deliver`.
 */
export function deliverNow(
  parts: Omit<DeliveryParts, 'rateLimits' | 'signal'>,
  places: readonly Place[],
  message: Message,
): Promise<void> {
  const immediate = { ...parts, rateLimits: undefined, signal: new AbortController().signal };
  return deliver(immediate, { refs: NOT_STORED, id: '' }, () => ({
    places,
    root: { key: 'message', message },
    replies: [],
  }));
}
