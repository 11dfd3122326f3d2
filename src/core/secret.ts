import { createHmac } from 'node:crypto';
import { inspect } from 'node:util';
import { PLACEHOLDER, redactTokens } from './secret-shapes.ts';

/** Redacting shorter values would remove ordinary words from the log. */
const REDACTABLE_LENGTH_MIN = 6;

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
    return redactTokens(clean);
  };
}

/** The secret for one scope, from which those of others can't be told. backup/scripts/lib/passwords.py does the same. */
export function deriveSecret(secret: Secret, scope: string): Secret {
  return new Secret(secret.name, `scoped${createHmac('sha256', secret.reveal()).update(scope).digest('hex')}`);
}
