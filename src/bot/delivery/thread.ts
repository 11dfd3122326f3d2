import type { Message } from '../../presenters/message/message.ts';

interface Conversation {
  /** The ID of a channel, or the ID of a user for a direct message. */
  channel: string;
  /** The existing thread to post in. By default, the post goes into the channel itself. */
  threadTs?: string | undefined;
}

/** Everybody in the conversation sees the posts. */
export interface SharedPlace extends Conversation {
  kind: 'shared';
  /** If the channel allows no threads, replies go into the channel itself. Otherwise the next place is tried. */
  isThreadOptional?: boolean;
}

/** Only one user sees the post. Slack can't edit or find such a post, so it is sent again if its outcome is unknown. */
export interface EphemeralPlace extends Conversation {
  kind: 'ephemeral';
  user: string;
  /** The `response_url` of a command or click. It is tried first, because it also works where the bot is no member. */
  responseUrl?: string | undefined;
}

export type Place = SharedPlace | EphemeralPlace;

/** A file to upload. */
export interface TextFile {
  /** Must be unique, because an upload whose outcome is unknown is found by its name. */
  name: string;
  /** Defaults to the name. */
  title?: string;
  read: () => Promise<string>;
}

/**
 * A message, a file, or a message with a file. If the file of a message can't be uploaded, the message is posted
 * without it. A post with a file is never edited.
 */
export type Post = {
  /** Identifies the post within its thread, and must never change. */
  key: string;
  /** Shows a reply in the channel as well. */
  isBroadcast?: boolean;
} & ({ message: Message; file?: TextFile | undefined } | { message?: never; file: TextFile });

export type ThreadReply = Post & { message: Message };

interface SharedThread {
  /** Where the thread may be posted, best first. If Slack refuses a place, the whole thread moves to the next place. */
  places: readonly SharedPlace[];
  root: Post;
  /** Oldest first. A reply that has been posted stays in Slack, even if it is later left out of this list. */
  replies: readonly Post[];
}

/** A thread that may be ephemeral is a single message, because everybody would see its replies and files. */
interface SingleMessage {
  places: readonly Place[];
  root: { key: string; message: Message; file?: never };
  replies: readonly [];
}

/** What Slack should show now about one run, alert, digest, export or command. */
export type Thread = (SharedThread | SingleMessage) & {
  /** Names a state that people wait for, such as the end of a run. The first edit of the root with new `news` is urgent. */
  news?: string | undefined;
  /** For this long after the root was posted, only urgent edits are made, and the thread is rebuilt more often. */
  quietMs?: number;
  /** If true, the thread's posts wait until all other posts to the channel have been sent. */
  isLowPriority?: boolean;
  /** Replaces the root message when the thread moves, so that the old place doesn't show an outdated state forever. */
  leftBehind?: Message;
  /** The version of the thread. It is stored as the delivery's `version` once Slack shows the whole thread. */
  version?: number;
};

/** The place of a direct message to a Slack user. */
export const directMessage = (user: string): SharedPlace => ({ kind: 'shared', channel: user });
