import { createHmac } from 'node:crypto';
import { inspect } from 'node:util';

const PLACEHOLDER = '[REDACTED]';

/** Redacting shorter values would remove ordinary words from the log. */
const REDACTABLE_LENGTH_MIN = 6;

/** Tokens that are redacted even if we don't know their value. */
const TOKEN_PATTERNS = [
  /\bxox[abeoprs]-[A-Za-z0-9-]{8,}/g,
  /\bxapp-[A-Za-z0-9-]{8,}/g,
  /-----BEGIN [A-Z ]*PRIVATE KEY-----[\s\S]*?(?:-----END [A-Z ]*PRIVATE KEY-----|$)/g,
];

/** A value that prints as `[REDACTED]` everywhere. `reveal()` is the only way to read it, and easy to search for. */
export class Secret {
  readonly name: string;
  readonly #value: string;

  /** `name`, such as `REDIS_PASSWORD`, is shown instead of the value. */
  constructor(name: string, value: string) {
    this.name = name;
    this.#value = value;
  }

  reveal(): string {
    return this.#value;
  }

  toString(): string {
    return PLACEHOLDER;
  }

  toJSON(): string {
    return PLACEHOLDER;
  }

  [inspect.custom](): string {
    return PLACEHOLDER;
  }
}

/** Replaces every known secret, and everything that looks like a token. */
export type Redact = (text: string) => string;

/** Forms in which a value may appear in output: as is, line by line, in base64 or hex, URL-encoded, JSON-escaped. */
function encodings(value: string): string[] {
  const hex = Buffer.from(value).toString('hex');
  return [
    value,
    ...value.split('\n'),
    Buffer.from(value).toString('base64'),
    ...(value.length < REDACTABLE_LENGTH_MIN ? [] : [hex, hex.toUpperCase()]),
    encodeURIComponent(value),
    JSON.stringify(value).slice(1, -1),
  ].filter((encoding) => encoding.length >= REDACTABLE_LENGTH_MIN);
}

/**
 * Replaces each of these secrets by `[REDACTED:<name>]`. Longer ones go first, so that no part of a secret that
 * contains another one is left.
 */
export function createRedact(secrets: Iterable<Secret> = []): Redact {
  const known = [...secrets].flatMap((secret) =>
    encodings(secret.reveal()).map((encoding) => ({ encoding, replacement: `[REDACTED:${secret.name}]` })),
  );
  known.sort((a, b) => b.encoding.length - a.encoding.length);
  return (text) => {
    let clean = text;
    for (const { encoding, replacement } of known) clean = clean.replaceAll(encoding, replacement);
    for (const pattern of TOKEN_PATTERNS) clean = clean.replace(pattern, PLACEHOLDER);
    return clean;
  };
}

const SECRET_WORD =
  '(?:pass(?:word|wd|phrase)?|pwd|secret|token|cookie|_auth|session|(?:api|access|secret|private|encryption|[_-]|unseal )key(?: \\d|_base)?)';

/** What comes before a password: `DB_PASSWORD=`, `"token": `, `--password `, `requirepass `, `IDENTIFIED BY `. */
const PASSWORD_LABELS = [
  String.raw`${SECRET_WORD}\\?["']? ?(?:=>|[=:]) {0,20}(?:bearer )?`,
  String.raw`(?:--[\w-]{0,40}${SECRET_WORD}|requirepass|masterauth|auth-pass \S{1,80}|bearer|authorization\W{1,4}basic)["',]{0,2} `,
  String.raw`(?:password|identified by)[ (](?=["'])`,
];
const LABELLED_PASSWORD = new RegExp(
  String.raw`(${PASSWORD_LABELS.join('|')})(?!\[REDACTED[:\w]*\](?!\w))(?:"(?:\\.|[^"\\\n])*"|'[^'\n]*'|\S+)`,
  'gi',
);
const URL_PASSWORD = /(:\/\/[^\s:/]{0,100}:)\S{1,200}(?=@)/g;

/** Replaces what looks like a password in the log of another program. It can't find one without a label. */
export function redactPasswords(text: string): string {
  return text.replace(LABELLED_PASSWORD, `$1${PLACEHOLDER}`).replace(URL_PASSWORD, `$1${PLACEHOLDER}`);
}

/** The secret for one scope, from which those of others can't be told. backup/scripts/lib/passwords.py does the same. */
export function deriveSecret(secret: Secret, scope: string): Secret {
  return new Secret(secret.name, `scoped${createHmac('sha256', secret.reveal()).update(scope).digest('hex')}`);
}
