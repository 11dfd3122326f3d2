import type { Message, SlackFile, SlackSandbox, User, View } from '../slack/index.ts';
import {
  readText,
  type Seen,
  type SeenFault,
  type SeenFile,
  type SeenMessage,
  type SeenUser,
  type SeenView,
} from './protocol.ts';

/** Limit of a file's inline text; the page says if there is more. */
const FILE_CHARS_MAX = 20_000;

/** State of the page that isn't part of the workspace. */
export interface SeenParts {
  label: string;
  commands: Seen['commands'];
  faults: readonly SeenFault[];
}

function toSeenUser({ id, name, real_name, is_bot }: User): SeenUser {
  return { id, name, realName: real_name, isBot: is_bot };
}

function toSeenFile({ id, name, length, content }: SlackFile): SeenFile {
  return { id, name, bytes: length, text: content.toString('utf8').slice(0, FILE_CHARS_MAX) };
}

function toSeenMessage(message: Message): SeenMessage {
  const { ts, channel, user = '', text, blocks = [], thread_ts, files = [] } = message;
  return {
    ts,
    channel,
    user,
    text,
    blocks,
    ...(thread_ts === undefined || thread_ts === ts ? {} : { threadTs: thread_ts }),
    isBroadcast: message.reply_broadcast === true,
    isEdited: message.edited !== undefined,
    isEphemeral: message.visibleTo !== undefined,
    files: files.map(toSeenFile),
  };
}

function toSeenView(view: View): SeenView {
  const { id, type, title, submit, close, blocks } = view;
  return { id, type, title: readText(title), submit: readText(submit), close: readText(close), blocks };
}

/** All messages of a channel that this person sees, with replies and ephemeral messages, by time. */
function messagesIn(slack: SlackSandbox, channel: string, person: string): SeenMessage[] {
  const roots = slack.messages(channel);
  const replies = roots.flatMap(({ ts }) => slack.thread(channel, ts).filter((message) => message.ts !== ts));
  const own = slack.ephemerals(person).filter((message) => message.channel === channel);
  const all = new Map([...roots, ...replies, ...own].map((message) => [message.ts, message]));
  return [...all.values()].sort((a, b) => Number(a.ts) - Number(b.ts)).map(toSeenMessage);
}

export function seenBy(slack: SlackSandbox, person: string, parts: SeenParts): Seen {
  const me = slack.person(person);
  const users = slack.users();
  const bot = users.find(({ id }) => id === slack.botUserId);
  const channels = slack.channels().filter(({ members, is_archived }) => members.includes(me.id) && !is_archived);
  const home = slack.home(me.id);
  return {
    team: 'KeyBuzz',
    me: me.id,
    bot: slack.botUserId,
    users: users.map(toSeenUser),
    channels: channels.map(({ id, name, is_im }) => ({
      id,
      isDirect: is_im,
      name: is_im ? (bot?.real_name ?? '') : name,
    })),
    messages: Object.fromEntries(channels.map(({ id }) => [id, messagesIn(slack, id, me.id)])),
    modals: slack.modals(me.id).map(toSeenView),
    home: home === undefined ? null : toSeenView(home),
    connections: slack.connections(),
    ...parts,
    faults: [...parts.faults],
  };
}
