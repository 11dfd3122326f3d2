import * as z from 'zod';

/** A post whose outcome is unknown. Slack may or may not show it, so a bot searches for it before it posts again. */
const Pending = z.object({
  status: z.literal('pending'),
  /** When the call to Slack began, or when it ended if `isCallOver` is set; epoch ms. */
  sinceMs: z.number(),
  /** False while a bot waits for Slack's answer, and after that bot has died. */
  isCallOver: z.boolean(),
  /** How many calls in a row have had no clear answer, including the current call. */
  attempts: z.number(),
});

const Posted = z.object({
  status: z.literal('posted'),
  /** For a direct message, this is the ID of the conversation and not the ID of the user. */
  channel: z.string(),
  ts: z.string(),
  /** The thread that the post is really in. Slack posts into the channel if the requested thread is gone. */
  threadTs: z.string().optional(),
  postedAtMs: z.number(),
  /** A hash of the content that Slack shows. It is missing while that content is unknown. */
  fingerprint: z.string().optional(),
  /** The thread's `news` when the post was last sent. */
  news: z.string().optional(),
});
export type Posted = z.infer<typeof Posted>;

const PostState = z.discriminatedUnion('status', [Pending, Posted]);
export type PostState = z.infer<typeof PostState>;

/** What the bots know about the Slack messages of one run, alert, digest or export. */
export const DeliveryState = z.object({
  /** Counts the writes, for compare-and-set. */
  revision: z.number(),
  /** The channel or user in whose place the thread is. It is missing until the first post begins. */
  place: z.string().optional(),
  /** Slack's error code in the first place that refused the thread, such as `not_in_channel`. */
  movedBecause: z.string().optional(),
  /** How often the root message was replaced by a new one. */
  generation: z.number(),
  /** The newest `version` of the thread that Slack shows completely. */
  version: z.number(),
  /** The root message under the key `root`, and each reply under its own key. */
  posts: z.record(z.string(), PostState.optional()),
});
export type DeliveryState = z.infer<typeof DeliveryState>;

/** The state of a thread of which nothing has been posted. */
export const UNDELIVERED: DeliveryState = { revision: 0, generation: 0, version: 0, posts: {} };

/** Returns the post with this key if Slack has confirmed it. The key defaults to that of the root message. */
export function findPosted({ posts }: DeliveryState, key = 'root'): Posted | undefined {
  const post = posts[key];
  return post?.status === 'posted' ? post : undefined;
}

/**
 * Converts the hash in which KeyBuzz 1.0.0 stored a delivery. There, the field `root` and each field `note-<key>` hold
 * the ts of a message, or `posting:<ms>` or `unsure:<ms>`. An empty field counts as missing.
 */
export function convertVersion1(hash: Record<string, string>): DeliveryState {
  const fields = Object.fromEntries(Object.entries(hash).filter(([, value]) => value !== ''));
  const { channel = '', thread: threadTs, rootMs = 0, generation = 0, noted = 0 } = fields;
  const posts: DeliveryState['posts'] = {};
  for (const [field, ts] of Object.entries(fields)) {
    const key = field === 'root' ? field : /^note-(.+)/.exec(field)?.[1];
    if (key === undefined) continue;
    const [how, sinceMs] = ts.split(':');
    const fingerprint = fields[key === 'root' ? 'shown' : `shown-${key}`];
    posts[key] =
      sinceMs === undefined
        ? { status: 'posted', channel, ts, threadTs, postedAtMs: Number(rootMs), fingerprint }
        : { status: 'pending', sinceMs: Number(sinceMs), isCallOver: how === 'unsure', attempts: 1 };
  }
  const place = fields.place ?? fields.channel;
  return {
    revision: 0,
    place,
    movedBecause: fields.moved,
    generation: Number(generation),
    version: Number(noted),
    posts,
  };
}
