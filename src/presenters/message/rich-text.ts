import type { Person } from '../../jobs/run/events.ts';

/** A symbol that shows a state at a glance. The words beside a mark always name the state, too. */
export type Mark =
  | 'healthy'
  | 'degraded'
  | 'down'
  | 'failed'
  | 'unknown'
  | 'not-deployed'
  | 'needs-answer'
  | 'working'
  | 'waiting'
  | 'stopped'
  | 'seen'
  | 'silent';

/** A part of a line, which Slack and a terminal each show in their own way. A plain string is never read as markup. */
export type Part =
  | string
  | { kind: 'bold'; text: Text }
  | { kind: 'code'; text: string }
  /** A symbol such as a green tick. */
  | { kind: 'mark'; mark: Mark }
  | { kind: 'person'; person: Person }
  /** A Slack user group, by its id. */
  | { kind: 'group'; id: string }
  /** A Slack channel, by its id. */
  | { kind: 'channel'; id: string }
  /** ISO 8601. */
  | { kind: 'time'; iso: string }
  | { kind: 'link'; url: string; text: string }
  /** A command without its program: `resume gomaz-zihos`. */
  | { kind: 'command'; text: string };

/** One line that people read. */
export type Text = readonly Part[];

/** What a template may contain. */
type Value = Part | Text | number;

const isText = (value: Value): value is Text => Array.isArray(value);

/** Builds a line from a template, as in say`Deployed ${bold('redis')} at ${time(iso)}`. */
export function say(strings: TemplateStringsArray, ...values: Value[]): Text {
  return strings.flatMap((string, index): Part[] => {
    const value = values[index];
    const text = string === '' ? [] : [string];
    if (value === undefined || value === '') return text;
    if (isText(value)) return [...text, ...value];
    return [...text, typeof value === 'number' ? String(value) : value];
  });
}

export const bold = (text: string | Text): Part => ({ kind: 'bold', text: typeof text === 'string' ? [text] : text });
export const mark = (which: Mark): Part => ({ kind: 'mark', mark: which });
export const code = (text: string): Part => ({ kind: 'code', text });
export const person = (whom: Person): Part => ({ kind: 'person', person: whom });
/** Mentions the requester of a run. If an assistant has proposed the run, its owner is mentioned. */
export const addressee = (whom: Person): Text => [person({ ...whom, isAssistant: false })];
export const time = (iso: string): Part => ({ kind: 'time', iso });
/** A link, or only its text when there is no address. */
export const link = (url: string, text: string): Part => (url === '' ? text : { kind: 'link', url, text });

export const command = (text: string): Part => ({ kind: 'command', text });

/** Converts a plain sentence into a line. The parts between backquotes are shown as code. */
export function quoted(sentence: string): Text {
  return sentence.split('`').flatMap((part, index) => (part === '' ? [] : [index % 2 === 1 ? code(part) : part]));
}

/** Joins texts with a separator. Empty texts are left out. */
export function join(texts: readonly Text[], separator: string): Text {
  return texts.filter((text) => text.length > 0).flatMap((text, index) => (index === 0 ? text : [separator, ...text]));
}

/** Converts a line into a string without markup, for notifications and logs. Times are written in ISO 8601. */
export function plainText(text: Text): string {
  return text
    .map((part) => {
      if (typeof part === 'string') return part;
      switch (part.kind) {
        case 'bold':
          return plainText(part.text);
        case 'person':
          return part.person.name;
        case 'time':
          return part.iso;
        case 'mark':
        case 'group':
        case 'channel':
          return '';
        case 'code':
        case 'command':
        case 'link':
          return part.text;
      }
    })
    .join('');
}
