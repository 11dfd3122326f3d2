import { toCommand, type Action } from './actions.ts';
import type { Mark, Text } from './rich-text.ts';

/** A fact with its label: "Primary" and "redis-02". */
export interface Fact {
  label: string;
  value: Text;
}

/** A list with the same columns in each row. Slack shows a row as one line. */
export interface Table {
  kind: 'table';
  columns: readonly string[];
  rows: readonly (readonly Text[])[];
}

export type Part =
  | { kind: 'lines'; lines: readonly Text[] }
  /** A line with its own button. */
  | { kind: 'row'; text: Text; action: Action }
  | { kind: 'facts'; facts: readonly Fact[] }
  | Table
  /** The output of a program. If the output is too long, `keep` says which end of it is shown. */
  | { kind: 'output'; text: string; keep: 'start' | 'end' }
  /** Small print. */
  | { kind: 'note'; text: Text };

/**
 * A message that people read in Slack or in a terminal. It begins with the state, the cause and one next action. Slack
 * and the terminal cut long lists themselves, and say how many items are missing.
 */
export interface Message {
  mark?: Mark;
  title: Text;
  /** The people whom the message addresses. Slack mentions them after the title, and a terminal doesn't show them. */
  to?: Text;
  /** The text for notifications and screen readers. It defaults to the title. */
  notification?: Text;
  /** More lines of the first paragraph. */
  lines?: readonly Text[];
  parts?: readonly Part[];
  /** The buttons, with the most useful button first. */
  actions?: readonly Action[];
}

/** Makes a paragraph of the lines that are not empty. Returns no part if all lines are empty. */
export function paragraph(...lines: readonly Text[]): Part[] {
  const filled = lines.filter((line) => line.length > 0);
  return filled.length === 0 ? [] : [{ kind: 'lines', lines: filled }];
}

/** A line of small print. */
export function smallPrint(text: Text): Part {
  return { kind: 'note', text };
}

/** The message for one person, without the buttons that they may not use. */
export function messageFor(message: Message, mayUse: (command: string) => boolean): Message {
  const { actions = [], parts = [] } = message;
  return {
    ...message,
    actions: actions.filter((action) => mayUse(toCommand(action))),
    parts: parts.map((part) =>
      part.kind === 'row' && !mayUse(toCommand(part.action)) ? { kind: 'lines', lines: [part.text] } : part,
    ),
  };
}
