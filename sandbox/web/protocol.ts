import { z } from 'zod';
import type { Block, Json } from '../slack/model.ts';

// The protocol between page and server: the page sends actions; the server answers each and pushes the new state.

/** A user that the page can act as or show by name. */
export interface SeenUser {
  id: string;
  name: string;
  realName: string;
  isBot: boolean;
}

export interface SeenChannel {
  id: string;
  /** Without `#`; direct messages with the app have the app's name. */
  name: string;
  isDirect: boolean;
}

export interface SeenFile {
  id: string;
  name: string;
  bytes: number;
  /** The beginning of the content, shown inline. */
  text: string;
}

export interface SeenMessage {
  ts: string;
  channel: string;
  user: string;
  text: string;
  blocks: Block[];
  /** Only for replies. */
  threadTs?: string;
  isBroadcast: boolean;
  isEdited: boolean;
  isEphemeral: boolean;
  files: SeenFile[];
}

export interface SeenView {
  id: string;
  type: 'modal' | 'home';
  title: string;
  submit: string;
  close: string;
  blocks: Block[];
}

/** A failure that can be simulated from the page. */
export interface SeenFault {
  id: string;
  group: string;
  label: string;
  /** What to expect while it is on. */
  hint: string;
  /** `switch` stays on until it is turned off, `push` happens once. */
  kind: 'switch' | 'push';
  isOn: boolean;
}

/** Everything one person sees. Always sent completely: a demo's workspace is small, and no update can be missed. */
export interface Seen {
  team: string;
  me: string;
  bot: string;
  users: SeenUser[];
  channels: SeenChannel[];
  /** By channel ID, oldest first, including replies. */
  messages: Record<string, SeenMessage[]>;
  modals: SeenView[];
  home: SeenView | null;
  /** The app's slash commands, for completion. */
  commands: { command: string; description: string; hint: string }[];
  /** Number of the app's open sockets. */
  connections: number;
  faults: SeenFault[];
  /** Shown at the top of the page: what is simulated. */
  label: string;
}

const Choice = z.union([z.string(), z.number(), z.array(z.string()), z.null()]);
const Choices = z.record(z.string(), Choice);

/** A person's action on the page. */
export const Act = z.discriminatedUnion('do', [
  z.object({ do: z.literal('become'), person: z.string() }),
  z.object({
    do: z.literal('write'),
    channel: z.string(),
    text: z.string().max(10_000),
    thread: z.string().optional(),
  }),
  z.object({
    do: z.literal('click'),
    channel: z.string(),
    ts: z.string(),
    action: z.string(),
    block: z.string(),
    /** The value of the chosen option, for menus. */
    choice: z.string().optional(),
  }),
  z.object({
    do: z.literal('click-view'),
    view: z.string(),
    action: z.string(),
    block: z.string(),
    values: Choices,
  }),
  z.object({ do: z.literal('submit'), view: z.string(), values: Choices }),
  z.object({ do: z.literal('close'), view: z.string() }),
  z.object({ do: z.literal('open-home') }),
  z.object({ do: z.literal('fault'), fault: z.string(), on: z.boolean() }),
]);
export type Act = z.infer<typeof Act>;

/** An action with an ID from the page, to match the answer. */
export const Request = z.object({ id: z.number().int(), act: Act });
export type Request = z.infer<typeof Request>;

/** `error` is shown to people; `fields` are a form's errors by block. */
export type Push =
  { type: 'seen'; seen: Seen } | { type: 'answer'; id: number; error?: string; fields?: Record<string, string> };

/** The text of a text object; empty without one. */
export function readText(part: Json | undefined): string {
  return typeof part?.text === 'string' ? part.text : '';
}
