import { safeText } from '../core/text.ts';

/** The properties of the output terminal, as data so that rendering stays pure. */
export interface Style {
  /** Width in cells; lines are cut to it. `Infinity` when the output isn't a screen. */
  columns: number;
  isColour: boolean;
  /** IANA name: `Europe/Paris`. */
  timeZone: string;
}

const COLOURS = { bold: 1, dim: 2, red: 31, green: 32, yellow: 33, cyan: 36 } as const;
export type Colour = keyof typeof COLOURS;

const ESCAPE = '\u001B';

const WIDE = /\p{Emoji_Presentation}|[\u1100-\u115F\u2E80-\uA4CF\uAC00-\uD7A3\uF900-\uFAFF\uFE30-\uFE6F\uFF00-\uFF60]/u;
const ZERO_WIDTH = /^\p{Mark}$|^\u200D$/u;

/** One line of untrusted text with each control character shown as `\xNN` (tabs as two spaces). */
export function escapeControl(text: string): string {
  return safeText(text).replaceAll('\t', '  ').replaceAll('\n', '\\x0a');
}

/** Untrusted text of several lines, each escaped; a last empty line is dropped. */
export function escapeLines(text: string): string[] {
  const lines = text.split(/\r?\n/).map(escapeControl);
  return lines.at(-1) === '' ? lines.slice(0, -1) : lines;
}

/** Cells that the text takes on a screen; it must hold no escape sequences. */
export function measureWidth(text: string): number {
  let width = 0;
  for (const character of text) width += ZERO_WIDTH.test(character) ? 0 : WIDE.test(character) ? 2 : 1;
  return width;
}

/** The text cut to a width, the cut shown by `…`. */
export function clip(text: string, columns: number): string {
  if (measureWidth(text) <= columns) return text;
  let kept = '';
  let width = 0;
  for (const character of text) {
    width += measureWidth(character);
    if (width > columns - 1) break;
    kept += character;
  }
  return `${kept}…`;
}

/** The text in lines of at most this width, broken between words; a longer word stays whole. */
export function wrap(text: string, columns: number): string[] {
  return text.split(' ').reduce<string[]>((lines, word) => {
    const last = lines.at(-1);
    if (last === undefined || measureWidth(last) + 1 + measureWidth(word) > columns) return [...lines, word];
    return [...lines.slice(0, -1), `${last} ${word}`];
  }, []);
}

/** The text filled up with spaces to a width. */
export function pad(text: string, columns: number): string {
  return text + ' '.repeat(Math.max(0, columns - measureWidth(text)));
}

/** The text in a colour, if the style has colours; call it last, after clipping and padding. */
export function paint(text: string, colour: Colour, style: Style): string {
  return style.isColour ? `${ESCAPE}[${COLOURS[colour]}m${text}${ESCAPE}[0m` : text;
}

/** An ISO time in the reader's zone: `11:37 CET` today, `28 Nov 11:37 CET` on other days; other text stays as it is. */
export function formatTime(iso: string, timeZone: string, nowMs = Date.now()): string {
  const time = new Date(iso);
  if (Number.isNaN(time.getTime())) return escapeControl(iso);
  const day = new Intl.DateTimeFormat('en-GB', { timeZone, day: 'numeric', month: 'short' });
  const clock = time.toLocaleTimeString('en-GB', {
    timeZone,
    hour: '2-digit',
    minute: '2-digit',
    timeZoneName: 'short',
  });
  return day.format(time) === day.format(nowMs) ? clock : `${day.format(time)} ${clock}`;
}

/** Rows in columns, two spaces apart, each column as wide as its widest cell; lines are cut to the style's width. */
export function formatTable(rows: readonly (readonly string[])[], style: Style): string[] {
  const widths: number[] = [];
  for (const row of rows) row.forEach((cell, at) => (widths[at] = Math.max(widths[at] ?? 0, measureWidth(cell))));
  return rows.map((row) => {
    const cells = row.map((cell, at) => (at === row.length - 1 ? cell : pad(cell, widths[at] ?? 0)));
    return clip(cells.join('  ').trimEnd(), style.columns);
  });
}

/** The style for an output stream. */
export function detectStyle(output: NodeJS.WriteStream): Style {
  return {
    // If apt has no terminal itself, it gives the package's scripts one with 0 columns.
    columns: output.isTTY && output.columns > 0 ? output.columns : Infinity,
    isColour: output.isTTY && output.hasColors(),
    timeZone: Intl.DateTimeFormat().resolvedOptions().timeZone,
  };
}
