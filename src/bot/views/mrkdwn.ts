import type { KnownBlock, MrkdwnElement, PlainTextElement, SectionBlock } from '@slack/types';
import { wellFormedText } from '../../core/text.ts';
import type { Person } from '../../jobs/index.ts';

/** Slack takes 3000 characters in a section; the rest is room for what a caller puts around a list. */
const SECTION_CHARS_MAX = 2900;

/** chat.update refuses a `text` above 4000 characters. */
const FALLBACK_CHARS_MAX = 3000;

const ENTITIES: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' };

function toEntity(character: string): string {
  return ENTITIES[character] ?? character;
}

/** Control characters but line break and tab, and the marks that turn the direction of text: `safe` must not read `efas`. */
const CONTROLS = /[^\P{Cc}\n\t]|[\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/gu;

/** Text of visible characters, lines and tabs alone. */
function stripControls(text: string): string {
  return wellFormedText(text.replace(/\r\n?/g, '\n').replace(CONTROLS, ''));
}

/** A line that can't end the code block around it. */
function fenced(text: string): string {
  return clip(stripControls(text).replaceAll('```', "'''").replaceAll('\n', ' '), 400);
}

/**
 * Untrusted text as mrkdwn that mentions nobody and links nothing, at most `charsMax` long after escaping: it is cut
 * between characters, never inside an entity, and ends in `…` then. Control
 * characters but line breaks are dropped, and so is what turns the direction of text.
 */
function clip(text: string, charsMax: number): string {
  const shown = stripControls(text);
  const whole = shown.replace(/[&<>]/g, toEntity);
  if (whole.length <= charsMax) return whole;
  let cut = '';
  for (const character of shown) {
    const piece = toEntity(character);
    if (cut.length + piece.length > charsMax - 1) break;
    cut += piece;
  }
  return `${cut}…`;
}

/** Like `clip`, on one line, which opens no code block: that would swallow what stands below. */
export function line(text: string, charsMax = 300): string {
  return clip(text.replace(/\s+/g, ' ').replaceAll('```', "'''").trim(), charsMax);
}

/** A name in code font, on one line. */
export function code(text: string, charsMax = 100): string {
  return `\`${line(text.replaceAll('`', "'"), charsMax) || ' '}\``;
}

/** The last lines that fit, in a code block; says how many are left out above. */
export function tailBlock(lines: readonly string[], charsMax: number): string {
  const clean = lines.map(fenced);
  let length = 0;
  let from = clean.length;
  while (from > 0 && length + (clean[from - 1]?.length ?? 0) + 1 <= charsMax - 60) {
    from -= 1;
    length += (clean[from]?.length ?? 0) + 1;
  }
  const above = from === 0 ? [] : [`… ${from} more lines above`];
  return `\`\`\`\n${[...above, ...clean.slice(from)].join('\n')}\n\`\`\``;
}

/** The first lines that fit, in a code block; says how many are left out below. */
export function headBlock(lines: readonly string[], charsMax: number): string {
  const clean = lines.map(fenced);
  return `\`\`\`\n${fitLines(clean, charsMax - 10).join('\n')}\n\`\`\``;
}

/** As many whole lines as fit into `charsMax`, the last one saying how many more there are. */
export function fitLines(lines: readonly string[], charsMax: number): string[] {
  const total = lines.reduce((sum, each) => sum + each.length + 1, 0);
  if (total <= charsMax) return [...lines];
  const fitting: string[] = [];
  let length = 40;
  for (const each of lines) {
    length += each.length + 1;
    if (length > charsMax) break;
    fitting.push(each);
  }
  return [...fitting, `… ${lines.length - fitting.length} more`];
}

/** Lines as at most `blocksMax` sections; the last line says how many are left out. A line has at most 2900 characters. */
export function lineSections(lines: readonly string[], blocksMax: number): SectionBlock[] {
  const sections: SectionBlock[] = [];
  let left = [...lines];
  while (left.length > 0) {
    if (sections.length === blocksMax - 1) {
      sections.push(section(fitLines(left, SECTION_CHARS_MAX).join('\n')));
      break;
    }
    let length = 0;
    const taken = left.findIndex((each) => (length += each.length + 1) > SECTION_CHARS_MAX);
    const here = taken === -1 ? left.length : Math.max(taken, 1);
    sections.push(section(left.slice(0, here).join('\n')));
    left = left.slice(here);
  }
  return sections;
}

/** Slack refuses blank text. */
function nonBlank(text: string): string {
  return text.trim() === '' ? '…' : text;
}

/** Verbatim: or Slack itself makes links and mentions of what stands in it without any markup. */
function verbatim(mrkdwn: string): MrkdwnElement {
  return { type: 'mrkdwn', text: nonBlank(mrkdwn), verbatim: true };
}

/** A section of mrkdwn that is safe already. */
export function section(mrkdwn: string): SectionBlock {
  return { type: 'section', text: verbatim(mrkdwn) };
}

/** Small grey text; safe mrkdwn. */
export function context(mrkdwn: string): KnownBlock {
  return { type: 'context', elements: [verbatim(mrkdwn)] };
}

/** Plain text, cut. */
export function plain(text: string, charsMax: number): PlainTextElement {
  return { type: 'plain_text', text: nonBlank(line(text, charsMax)), emoji: true };
}

/** `text` of a message from lines that are safe already; emoji codes stay, they are read out as words. */
export function fallback(lines: readonly string[]): string {
  const shown = fitLines(
    lines.filter((each) => each !== ''),
    FALLBACK_CHARS_MAX,
  );
  return nonBlank(shown.join('\n'));
}

/** A mention when the Slack user is known, else the name. */
export function mention({ name, slack = '', isAssistant }: Person): string {
  if (!/^[UW][A-Z0-9]{2,20}$/.test(slack)) return line(name, 80);
  return isAssistant ? `<@${slack}>'s assistant` : `<@${slack}>`;
}

/** An ISO time as the reader's own; outside Slack's apps it reads as UTC. Anything unparsable is shown as it is. */
export function time(iso: string): string {
  const epochMs = Date.parse(iso);
  if (Number.isNaN(epochMs)) return line(iso, 40);
  const utc = new Date(epochMs).toISOString().slice(11, 16);
  return `<!date^${Math.floor(epochMs / 1000)}^{date_short_pretty} {time}|${utc} UTC>`;
}
