import { SandboxError, type Message } from './model.ts';
import { lookUpChannel, removeMessage } from './store.ts';
import type { World } from './world.ts';

/** Changes that a workspace admin makes without telling the app. */
export interface Admin {
  removeBot: (channel: string) => void;
  archive: (channel: string) => void;
  /** Deletes any message. The app only finds out when it next uses the message. */
  deleteMessage: (message: Message) => void;
}

function changeMembers(world: World, channel: string, members: (members: string[]) => string[]): void {
  const found = lookUpChannel(world, channel);
  if (!found) throw new SandboxError('no_channel', `There is no channel ${channel}.`);
  world.channels.set(found.id, { ...found, members: members(found.members) });
  world.events.emit('change');
}

export function createAdmin(world: World): Admin {
  const { botUserId } = world.app;
  return {
    removeBot: (channel) => changeMembers(world, channel, (members) => members.filter((id) => id !== botUserId)),
    deleteMessage: (message) => removeMessage(world, message),
    archive: (channel) => {
      const found = lookUpChannel(world, channel);
      if (!found) throw new SandboxError('no_channel', `There is no channel ${channel}.`);
      world.channels.set(found.id, { ...found, is_archived: true });
    },
  };
}
