import { createContext, use } from 'react';
import type { Seen, SeenUser } from '../protocol.ts';
import type { Do } from './live.ts';

export type Theme = 'light' | 'dark';

export interface Workspace {
  seen: Seen;
  act: Do;
  theme: Theme;
  /** Shows a message that only this person sees, like Slackbot. */
  notify: (text: string) => void;
}

export const WorkspaceContext = createContext<Workspace | undefined>(undefined);

export function useWorkspace(): Workspace {
  const workspace = use(WorkspaceContext);
  if (workspace === undefined) throw new Error('Only inside of WorkspaceContext.');
  return workspace;
}

/** Finds a user; an unknown one is shown by ID. */
export function findUser(seen: Seen, id: string): SeenUser {
  return seen.users.find((user) => user.id === id) ?? { id, name: id, realName: id, isBot: false };
}

/** `14:05` in the reader's time zone, from a message's ts (seconds). */
export function formatTime(ts: string): string {
  return new Date(Number(ts) * 1000).toLocaleTimeString([], { timeStyle: 'short' });
}
