import type { KnownBlock, SectionBlock } from '@slack/types';
import { context, fitLines, section } from './mrkdwn.ts';

/** Slack refuses a message of more than about 13,000 characters in all its blocks with `msg_blocks_too_long`. */
const MESSAGE_CHARS_MAX = 12_500;
const BLOCKS_MAX = 50;

function countChars(blocks: readonly KnownBlock[]): number {
  let chars = 0;
  JSON.stringify(blocks, (key, value: unknown) => {
    if (key === 'text' && typeof value === 'string') chars += value.length;
    return value;
  });
  return chars;
}

/** The lines of a list; a code block is none, as it would lose its end. */
function splitList(block: KnownBlock | undefined): string[] {
  const text = block?.type === 'section' ? (block.text?.text ?? '') : '';
  return text === '' || text.includes('```') ? [] : text.split('\n');
}

function shortened(lines: readonly string[], excess: number): SectionBlock {
  const charsMax = Math.max(lines.join('\n').length - excess, 0);
  return section(fitLines(lines, charsMax).join('\n'));
}

/** The same blocks, with lists shortened from the bottom up: several that fit alone may be too long together. */
function withShortLists(blocks: readonly KnownBlock[]): KnownBlock[] {
  const fitting = [...blocks];
  for (let index = blocks.length - 1; index >= 0; index -= 1) {
    const excess = countChars(fitting) - MESSAGE_CHARS_MAX;
    if (excess <= 0) break;
    const lines = splitList(blocks[index]);
    if (lines.length > 1) fitting[index] = shortened(lines, excess);
  }
  return fitting;
}

/**
 * The same blocks, cut until Slack takes the message: first its lists, then whole blocks above the last, which has the
 * buttons. What is decided and why stands at the top and stays.
 */
export function fitMessage(blocks: readonly KnownBlock[]): KnownBlock[] {
  const all = withShortLists(blocks);
  let fitting = all;
  for (let cut = 2; fitting.length > BLOCKS_MAX || countChars(fitting) > MESSAGE_CHARS_MAX; cut += 1) {
    if (cut > all.length - 2) break;
    fitting = [...all.slice(0, -cut - 1), context(`… ${cut} more`), ...all.slice(-1)];
  }
  return fitting;
}
