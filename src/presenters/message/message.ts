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
  /** A line with something to do about it. */
  | { kind: 'row'; text: Text; action: Action }
  | { kind: 'facts'; facts: readonly Fact[] }
  | Table
  /** Output of a program; of long output the end is shown, or the start. */
  | { kind: 'output'; text: string; keep: 'start' | 'end' }
  /** Small print. */
  | { kind: 'note'; text: Text };

/**
 * What people read, in Slack or a terminal. The first line is the verdict: state, cause, one next action. Long lists are
 * cut where it is shown, with the number that is missing.
 */
export interface Message {
  mark?: Mark;
  title: Text;
  /** Whom it addresses: Slack mentions them behind the title, a terminal leaves it out. */
  to?: Text;
  /** For notifications and screen readers; left out: the title. */
  notification?: Text;
  /** More lines of the first paragraph. */
  lines?: readonly Text[];
  parts?: readonly Part[];
  /** The most useful first. */
  actions?: readonly Action[];
}

/** A paragraph; nothing without lines. */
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
