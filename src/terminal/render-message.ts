import { toCommand, type Action } from '../presenters/message/actions.ts';
import type { Fact, Message, Part, Table } from '../presenters/message/message.ts';
import type { Mark, Text } from '../presenters/message/rich-text.ts';
import {
  escapeControl,
  escapeLines,
  formatTable,
  formatTime,
  paint,
  measureWidth,
  wrap,
  type Colour,
  type Style,
} from './text.ts';

const MARKS: Readonly<Record<Mark, { sign: string; colour: Colour }>> = {
  healthy: { sign: '✓', colour: 'green' },
  degraded: { sign: '!', colour: 'yellow' },
  down: { sign: '✗', colour: 'red' },
  failed: { sign: '✗', colour: 'red' },
  unknown: { sign: '?', colour: 'yellow' },
  'not-deployed': { sign: '·', colour: 'dim' },
  'needs-answer': { sign: '?', colour: 'cyan' },
  working: { sign: '›', colour: 'cyan' },
  waiting: { sign: '›', colour: 'cyan' },
  stopped: { sign: '■', colour: 'yellow' },
  seen: { sign: '·', colour: 'dim' },
  silent: { sign: '·', colour: 'dim' },
};

/** A text on one line, without control characters; colours come later, since they have no width. */
export function plainLine(text: Text, style: Style): string {
  return text
    .map((part) => {
      if (typeof part === 'string') return escapeControl(part);
      switch (part.kind) {
        case 'bold':
          return plainLine(part.text, style);
        case 'person':
          return escapeControl(part.person.name);
        case 'mark':
          return MARKS[part.mark].sign;
        case 'group':
          return 'an approver';
        case 'channel':
          return '';
        case 'time':
          return formatTime(part.iso, style.timeZone);
        case 'command':
          return `keybuzz ${escapeControl(part.text)}`;
        case 'code':
          // A command in a sentence; a single word stands out by itself.
          return part.text.includes(' ') ? `\`${escapeControl(part.text)}\`` : escapeControl(part.text);
        case 'link':
          return escapeControl(part.text);
      }
    })
    .join('')
    .replace(/ {2,}/g, ' ')
    .trim();
}

/** Facts in two columns if they fit, else one below the other. */
function factLines(facts: readonly Fact[], style: Style): string[] {
  const cells = facts.map(({ label, value }) => [label, plainLine(value, style)]);
  const pairs = cells.flatMap((cell, at) => {
    const [label, value = ''] = cells[at + 1] ?? [];
    return at % 2 === 1 ? [] : [label === undefined ? cell : [...cell, `  ${label}`, value]];
  });
  const wide = formatTable(pairs, { ...style, columns: Infinity }).map((line) => `  ${line}`);
  if (wide.every((line) => measureWidth(line) <= style.columns)) return wide;
  return tableLines({ kind: 'table', columns: [], rows: facts.map(({ label, value }) => [[label], value]) }, style);
}

/** With less room for its last column, a table is shown as paragraphs. */
const LAST_COLUMN_MIN = 24;

/** A table whose last column is wrapped. */
function tableLines({ columns, rows }: Table, style: Style): string[] {
  const cells = rows.map((row) => row.map((cell) => plainLine(cell, style)));
  const isHeaded = columns.some((column) => column !== '');
  const all = isHeaded ? [columns, ...cells] : cells;
  const widths = (all[0] ?? []).map((_, at) => Math.max(...all.map((row) => measureWidth(row[at] ?? ''))));
  const room = style.columns - 2 - widths.slice(0, -1).reduce((sum, width) => sum + width + 2, 0);
  if (room < Math.min(LAST_COLUMN_MIN, widths.at(-1) ?? 0)) {
    const paragraph = (row: readonly string[]) => row.filter((cell) => cell !== '').join(' · ');
    return cells.flatMap((row) => wrap(paragraph(row), style.columns - 6).map(hanging)).map((line) => `  ${line}`);
  }
  const lines = all.flatMap((row) =>
    wrap(row.at(-1) ?? '', room).map((text, at) => [...row.slice(0, -1).map((cell) => (at === 0 ? cell : '')), text]),
  );
  const [first = '', ...rest] = formatTable(lines, style);
  return [isHeaded ? paint(first, 'dim', style) : first, ...rest].map((line) => `  ${line}`);
}

const hanging = (line: string, at: number): string => (at === 0 ? line : `    ${line}`);

/** Further lines of an item, behind a bullet or a sign, are indented. */
function wrapped(text: Text, style: Style): string[] {
  const line = plainLine(text, style);
  const indent = /^[^\w\s`'"(“] /u.test(line) ? '  ' : '';
  return wrap(line, style.columns - indent.length).map((part, at) => (at === 0 ? part : `${indent}${part}`));
}

function partLines(part: Part, style: Style): string[] {
  switch (part.kind) {
    case 'lines':
      return part.lines.flatMap((line) => wrapped(line, style));
    case 'row':
      return [...wrapped(part.text, style), `  ${offer(part.action)}`];
    case 'facts':
      return factLines(part.facts, style);
    case 'table':
      return tableLines(part, style);
    case 'output':
      return escapeLines(part.text).map((line) => `  ${line}`);
    case 'note':
      return wrapped(part.text, style).map((line) => paint(line, 'dim', style));
  }
}

/** "Approve: keybuzz approve gomaz-zihos". */
function offer(action: Action): string {
  return escapeControl(action.typed ?? `${action.label.replace('…', '')}: keybuzz ${toCommand(action)}`);
}

/** A row that starts with the command of its button, as one line that can be pasted into a shell. */
function choiceLine(part: Part, style: Style): string | undefined {
  if (part.kind !== 'row') return undefined;
  const [command, summary] = plainLine(part.text, style).split(' · ');
  if (command !== `keybuzz ${toCommand(part.action)}`) return undefined;
  return summary === undefined ? `  ${command}` : `  ${command}  ${paint(`# ${summary}`, 'dim', style)}`;
}

/** What to type next. */
function nextLines(actions: readonly Action[], style: Style): string[] {
  const offers = actions.filter(({ isMinor }) => isMinor !== true).map(offer);
  const line = offers.join('    ');
  return measureWidth(line) <= style.columns ? [line] : offers;
}

/** A message for a terminal, safe to print, wrapped at the style's width. The last line is the next command. */
export function renderMessage({ mark, title, lines = [], parts = [], actions = [] }: Message, style: Style): string[] {
  const sign = mark === undefined ? '' : `${paint(MARKS[mark].sign, MARKS[mark].colour, style)} `;
  const [first = '', ...more] = wrap(plainLine(title, style), style.columns - (mark === undefined ? 0 : 2));
  const indent = mark === undefined ? '' : '  ';
  const head = [`${sign}${paint(first, 'bold', style)}`, ...more.map((line) => `${indent}${line}`)];
  const below = lines.flatMap((line) => wrapped(line, style)).filter((line) => line !== '');
  const body = parts.filter((part) => choiceLine(part, style) === undefined).map((part) => partLines(part, style));
  const choices = parts.flatMap((part) => choiceLine(part, style) ?? []);
  const blocks = [[...head, ...below], ...body, choices, nextLines(actions, style)];
  return blocks
    .filter((block) => block.some((line) => line !== ''))
    .flatMap((block, at) => (at === 0 ? block : ['', ...block]));
}
