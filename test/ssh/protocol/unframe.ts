import { createFrameReader, FRAMED } from '../../../src/ssh/protocol/frames.ts';

/** What a wrapped script has printed, without its start marker and frames. */
export function unframe(stdout: Buffer): string {
  const [start = '', nonce = ''] = /^(?:FRAMED )?KEYBUZZ ([0-9a-f-]{36})\n/.exec(stdout.toString()) ?? [];
  const rest = stdout.subarray(start.length);
  if (!start.startsWith(FRAMED)) return rest.toString();
  const chunks: Buffer[] = [];
  createFrameReader(nonce, (chunk) => chunks.push(chunk)).push(rest);
  return Buffer.concat(chunks).toString();
}
