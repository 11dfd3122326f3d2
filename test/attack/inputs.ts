import fc from 'fast-check';
import { isLong } from '../long/options.ts';

/** Each property's share of all inputs; the fast ones get more. The sum is 1. */
const SHARES = {
  typed: 0.2,
  'terminal words': 0.1,
  'free text': 0.05,
  'inventory cells': 0.1,
  'script arguments': 0.2,
  'detached arguments': 0.02,
  'host lines': 0.2,
  'host reports': 0.02,
  'host answers': 0.06,
  'slack payloads': 0.05,
} as const;

export type Share = keyof typeof SHARES;

/** fast-check draws new inputs in every run, and prints its seed when a property fails. */
const INPUTS = isLong ? 100_000 : 8000;

/** Long enough for a long run on a slow machine. */
export const TIMEOUT_MS = isLong ? 1_200_000 : 120_000;

/** Parameters for fast-check. No shrinking in long runs: the first counterexample says enough. */
export function chooseParameters(share: Share): { numRuns: number; endOnFailure: boolean } {
  return { numRuns: Math.ceil(INPUTS * SHARES[share]), endOnFailure: isLong };
}

/** A test checks that this is 1. */
export const SHARES_SUM = Object.values(SHARES).reduce((sum, share) => sum + share, 0);

/** Text with a meaning in a shell, Slack, a terminal, JSON or JavaScript, or in none of them. */
const PIECES = [
  "'",
  '"',
  '`',
  '$(touch pwned)',
  '`id`',
  '${IFS}',
  '; touch pwned;',
  '&& touch pwned',
  '|',
  '>',
  '\\',
  "'\\''",
  '!!',
  '*',
  '~',
  '<!channel>',
  '<!here>',
  '<!everyone>',
  '<@U0VICTIM>',
  '<!subteam^S0OPS>',
  '<#C0OPS>',
  '<https://evil|click>',
  'https://evil.example/x',
  '@channel',
  '@here',
  '&lt;',
  '&amp;lt;!channel&gt;',
  '<',
  '>',
  '&',
  '```',
  '*',
  '_',
  '~',
  '\u001b[2J',
  '\u001b]0;pwned\u0007',
  '\u001b]52;c;cHduZWQ=\u0007',
  '\u009b31m',
  '\u0090q',
  '\b\b\b',
  '\r',
  '\n',
  '\t',
  '\u007f',
  '\u0000',
  '\u202e',
  '\u2066',
  '\u200f',
  '\u061c',
  '\u2028',
  '\ufeff',
  '\u200b',
  '🙂',
  '\ud83d',
  '\udc00',
  '__proto__',
  'constructor',
  'toString',
  'hasOwnProperty',
  '%s%n',
  '%00',
  '../../etc/passwd',
  '-rf',
  '--',
  '-',
  '::check a pass 1 x',
  '::fact reason ',
  '::change file /etc/x ',
  '| +',
  'KEYBUZZ ',
  '"}',
  ',"x":',
  'é',
  'ﷺ',
] as const;

export const piece = fc.constantFrom<string>(...PIECES);

/** Hostile text: any sequence of such pieces, or arbitrary text, including lone surrogates. */
export const hostile: fc.Arbitrary<string> = fc.oneof(
  { weight: 4, arbitrary: fc.array(piece, { maxLength: 6 }).map((pieces) => pieces.join('')) },
  { weight: 1, arbitrary: fc.string({ unit: 'binary', maxLength: 30 }) },
  { weight: 1, arbitrary: fc.string({ unit: fc.nat(0xffff).map((unit) => String.fromCharCode(unit)), maxLength: 20 }) },
  { weight: 1, arbitrary: fc.tuple(piece, fc.nat(4100)).map(([text, times]) => text.repeat(Math.ceil(times / 9))) },
);

/** One of these words, or hostile text. */
export function mixed(words: readonly string[]): fc.Arbitrary<string> {
  return fc.oneof(fc.constantFrom(...words), hostile);
}
