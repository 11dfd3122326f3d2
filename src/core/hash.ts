import { createHash } from 'node:crypto';
import canonicalize from 'canonicalize';
import { DefectError } from './errors.ts';

/** SHA-256 of a text or of bytes, in hex. */
export function sha256(content: string | Buffer): string {
  return createHash('sha256').update(content).digest('hex');
}

/**
 * RFC 8785 JSON: the same text for the same value, whatever the order of its keys. Throws DefectError for values that
 * JSON can't represent: NaN, lone surrogates.
 */
function canonicalJson(value: unknown): string {
  let text: string | undefined;
  try {
    text = canonicalize(value);
  } catch (cause) {
    throw notJson(cause);
  }
  if (text === undefined) throw notJson();
  return text;
}

function notJson(cause?: unknown): DefectError {
  return new DefectError("A value can't be converted to JSON.", {
    code: 'KEYBUZZ_NOT_JSON',
    fix: 'Something went wrong in KeyBuzz. Its log has the details.',
    cause,
  });
}

/** SHA-256 (hex) of the canonical JSON. Used for plans, previews and events. */
export function hashJson(value: unknown): string {
  return sha256(canonicalJson(value));
}
