import type { Person } from '../../jobs/run/events.ts';

/** What a message is about at a glance. The words always say the same. */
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

/** A part of a text that Slack and a terminal show in their own way. In a string nothing is markup. */
export type Part =
  | string
  | { kind: 'bold'; text: Text }
  | { kind: 'code'; text: string }
  /** A sign such as a green tick; the words beside it say the same. */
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

/** A line with values of any kind: say`Deployed ${bold('redis')} at ${time(iso)}`. */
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
/** Whom a message for a requester mentions: the person, never their assistant. */
export const addressee = (whom: Person): Text => [person({ ...whom, isAssistant: false })];
export const time = (iso: string): Part => ({ kind: 'time', iso });
/** A link, or only its text when there is no address. */
export const link = (url: string, text: string): Part => (url === '' ? text : { kind: 'link', url, text });

export const command = (text: string): Part => ({ kind: 'command', text });

/** A sentence from elsewhere, in which backquotes mark names and commands. */
export function quoted(sentence: string): Text {
  return sentence.split('`').flatMap((part, index) => (part === '' ? [] : [index % 2 === 1 ? code(part) : part]));
}

/** Texts with a separator between them; empty ones are left out. */
export function join(texts: readonly Text[], separator: string): Text {
  return texts.filter((text) => text.length > 0).flatMap((text, index) => (index === 0 ? text : [separator, ...text]));
}

/** The same without markup, for notifications and logs; a time becomes its ISO form. */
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
