import { KEY_BEGIN, KEY_END, PLACEHOLDER, redactBase64End, redactText } from '../../core/secret-shapes.ts';
import type { Redact } from '../../core/secret.ts';
import { safeText } from '../../core/text.ts';
import { createHeadTailBuffer } from './head-tail-buffer.ts';
import { createLineReader, parseLine, type ProtocolLine } from './lines.ts';

/** Default limit of the output kept of one script. */
export const OUTPUT_BYTES_MAX = 256 * 1024;

/** Longer lines are truncated and marked. */
const LINE_LENGTH_MAX = 16 * 1024;

/** Limits the sum of skipped bytes, which the host reports and which may be wrong. */
const OUTPUT_COUNTED_MAX = 1e15;

/** Read beyond the limit, so that a secret across it is complete when the line is redacted. */
const LINE_SLACK = 8 * 1024;

/** What precedes the text for people in a protocol line. Changes and other facts are data, which must stay intact. */
const BEFORE_TEXT = /^::(?:check \S+ \S+ \S+|progress \S+|fact (?:reason|fix|left|log\.\d+\.\d+|\S+\.error)) /;

export interface OutputOptions {
  redact: Redact;
  /** Called for each complete line. */
  onLine?: ((line: ProtocolLine) => void) | undefined;
  outputBytesMax?: number | undefined;
}

/** What a script printed. */
export interface ReadOutput {
  lines: ProtocolLine[];
  /** Lines that violate the protocol: a bug in the script. */
  malformed: string[];
  /** Redacted, with escaped control characters, shortened to head and tail. */
  output: string;
  /** Everything it printed, including what was left out of `output`. */
  outputBytes: number;
}

/** Turns a script's raw output into lines, with limited memory. */
export interface OutputReader {
  push(chunk: Uint8Array): void;
  /** Call this when bytes were left out. Drops the incomplete lines before and after the gap. */
  skip(bytes: number): void;
  /** Also processes a last line without a newline. Nothing may be pushed afterwards. */
  end(): ReadOutput;
}

/** Creates a reader for the output of one script. */
export function createOutputReader(options: OutputOptions): OutputReader {
  let decoder = new TextDecoder();
  const reader = createLineReader();
  const buffer = createHeadTailBuffer(options.outputBytesMax ?? OUTPUT_BYTES_MAX);
  const sanitize = createSanitizer(options.redact);
  let pending = '';
  let isSkippingLine = false;
  let outputBytes = 0;

  const finishLine = (): void => {
    const shown = isSkippingLine ? undefined : sanitize(pending);
    pending = '';
    isSkippingLine = false;
    if (shown === undefined) return;
    buffer.add(shown);
    const line = reader.read(shown);
    if (line) options.onLine?.(line);
  };
  const processText = (text: string): void => {
    let from = 0;
    for (let end = text.indexOf('\n', from); end !== -1; end = text.indexOf('\n', from)) {
      append(text.slice(from, end));
      finishLine();
      from = end + 1;
    }
    append(text.slice(from));
  };
  const append = (piece: string): void => {
    const room = LINE_LENGTH_MAX + LINE_SLACK - pending.length;
    if (room > 0) pending += piece.slice(0, room);
  };
  return {
    push(chunk) {
      outputBytes += chunk.byteLength;
      processText(decoder.decode(chunk, { stream: true }));
    },
    skip(bytes) {
      outputBytes = Math.min(outputBytes + bytes, OUTPUT_COUNTED_MAX);
      decoder = new TextDecoder();
      pending = '';
      isSkippingLine = true;
      buffer.add(`[... ${bytes} bytes omitted ...]`);
    },
    end() {
      processText(decoder.decode());
      if (pending !== '') finishLine();
      const output = options.redact(buffer.text());
      return { lines: [...reader.lines], malformed: [...reader.malformed], output, outputBytes };
    },
  };
}

/** Redacts the part of a line that people read. */
function redactLine(line: string, previous: string): string {
  const head = BEFORE_TEXT.exec(line)?.[0] ?? '';
  const isData = head === '' && !['log', 'malformed'].includes(parseLine(line).kind);
  if (isData) return line;
  const redacted = head + redactBase64End(redactText(line.slice(head.length)), previous);
  // Log text must not become a protocol line by losing its colours.
  return redacted.startsWith('::') && !line.startsWith('::') ? ` ${redacted}` : redacted;
}

/** Makes a line safe to show: redacts secrets and private keys, truncates it and escapes control characters. */
function createSanitizer(redact: Redact): (line: string) => string {
  let isInKey = false;
  let previous = '';
  return (raw) => {
    // Fast path for a flood of empty lines.
    if (raw === '' && !isInKey) return raw;
    const line = raw.endsWith('\r') ? raw.slice(0, -1) : raw;
    // A key that never ends must not hide the changes after it.
    if (isInKey && !line.startsWith('::')) {
      isInKey = !KEY_END.test(line);
      return PLACEHOLDER;
    }
    isInKey = KEY_BEGIN.test(line) && !KEY_END.test(line);
    const redacted = redactLine(redact(line), previous);
    previous = line;
    if (redacted.length <= LINE_LENGTH_MAX) return safeText(redacted);
    return `${safeText(redacted.slice(0, LINE_LENGTH_MAX))} [line truncated]`;
  };
}
