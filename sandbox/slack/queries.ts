import type { Call } from './journal.ts';
import { SandboxError, type Channel, type Message, type SlackFile, type User, type View } from './model.ts';
import { userNamed, lookUpChannel, listMessages, listThread } from './store.ts';
import type { World } from './world.ts';

/** Read access to the workspace. */
export interface Queries {
  /** The messages in a channel, oldest first, with only those thread replies that were broadcast. `#ops` or an ID. */
  messages: (channel: string) => Message[];
  /** A thread: the parent message, then its replies. */
  thread: (channel: string, ts: string) => Message[];
  /** The ephemeral messages for this person, oldest first. */
  ephemerals: (person: string) => Message[];
  /** This person's open modals; the last is on top. */
  modals: (person: string) => View[];
  home: (person: string) => View | undefined;
  /** Files that were shared. */
  files: () => SlackFile[];
  users: () => User[];
  channels: () => Channel[];
  /** All traffic, in order; only these names if given. */
  calls: (...names: string[]) => Call[];
  /** All traffic as one text, including answers, to search for leaked secrets. */
  wire: () => string;
}

export function createQueries(world: World): Queries {
  const channel = (name: string): Channel => {
    const found = lookUpChannel(world, name);
    if (found) return found;
    const there = [...world.channels.values()].map((each) => `#${each.name}`).join(', ');
    throw new SandboxError('no_channel', `There is no channel ${name}; there are: ${there}.`);
  };
  const userId = (name: string): string => {
    const user = userNamed(world, name);
    if (!user) throw new SandboxError('no_person', `There is nobody called ${name}.`);
    return user.id;
  };
  return {
    messages: (name) =>
      listMessages(world, channel(name).id).filter(
        (each) => each.thread_ts === undefined || each.thread_ts === each.ts || each.reply_broadcast === true,
      ),
    thread: (name, ts) => listThread(world, channel(name).id, ts),
    ephemerals: (name) => {
      const id = userId(name);
      return world.ephemerals.filter((each) => each.visibleTo === id);
    },
    modals: (name) => world.modals.get(userId(name)) ?? [],
    home: (name) => world.homes.get(userId(name)),
    users: () => [...world.users.values()],
    channels: () => [...world.channels.values()],
    files: () => [...world.files.values()].filter((file) => file.state === 'shared'),
    calls: (...names) => world.journal.entries().filter((each) => names.length === 0 || names.includes(each.name)),
    wire: () =>
      world.journal
        .entries()
        .map((each) => `${each.raw}\n${each.answer}`)
        .join('\n'),
  };
}
