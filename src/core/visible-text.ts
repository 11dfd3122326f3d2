import { isUtf8 } from 'node:buffer';

/** By the byte order mark; without one, a first character from ASCII gives UTF-16 away. */
function detectEncoding(bytes: Buffer): string {
  const start = bytes.toString('hex', 0, 3);
  if (start.startsWith('fffe') || bytes[1] === 0) return 'utf-16le';
  if (start.startsWith('feff') || bytes[0] === 0) return 'utf-16be';
  return start === 'efbbbf' || isUtf8(bytes) ? 'utf-8' : 'windows-1252';
}

/**
 * The text that an editor shows, from a string or from a file in UTF-8, UTF-16 or Windows-1252: without invisible
 * characters, with ordinary spaces, and with LF as line end. For everything that people write by hand.
 */
export function visibleText(content: Buffer | string): string {
  // Without `stream`, Node 20 decodes Windows-1252 as Latin-1, which lacks ’, œ and €.
  const text =
    typeof content === 'string' ? content : new TextDecoder(detectEncoding(content)).decode(content, { stream: true });
  return text
    .replace(/\p{Default_Ignorable_Code_Point}/gu, '')
    .replace(/\p{Space_Separator}/gu, ' ')
    .replace(/\r\n?/g, '\n');
}

/** A value of an environment file without its quotes, as systemd reads it. Undefined if they don't match. */
export function unquote(value: string): string | undefined {
  if (/^'[^']*'$/.test(value)) return value.slice(1, -1);
  if (/^"(?:[^"\\]|\\.)*"$/.test(value)) return value.slice(1, -1).replace(/\\(["\\$`])/g, '$1');
  return /^["']|["']$/.test(value) ? undefined : value;
}
