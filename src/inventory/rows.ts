import { CsvError, parse } from 'csv-parse/sync';
import { configError } from '../core/errors.ts';

/** The cells of a row, unquoted but not trimmed, and the line on which it starts. */
export interface Row {
  cells: string[];
  line: number;
}

/** What separates the titles: a TAB, or the `;` or `,` of a spreadsheet's CSV. */
export function detectDelimiter(text: string): string {
  const header = text.split('\n').find((line) => /HOSTNAME|IP_PRIVEE/i.test(line) && !/^[\s";,]*#/.test(line)) ?? '';
  const countCells = (delimiter: string) => header.split(delimiter).length;
  return ['\t', ';', ','].reduce((best, other) => (countCells(other) > countCells(best) ? other : best));
}

/** Whether a value in the first column of this header could start with `#`, as the name of a Slack channel does. */
function startsWithFreeText(header: Row | undefined): boolean {
  return header !== undefined && !/^\s*(?:ENV|HOSTNAME|FQDN|IP_\w+)\s*$/i.test(header.cells[0] ?? '');
}

/**
 * The rows of servers.tsv, without empty ones, `#` comments and Excel's `sep=` line. Throws ConfigError for a quote that
 * is not closed, and for a comment that may be a host.
 */
export function readRows(text: string, table: { file: string; delimiter: string; columns: number }): Row[] {
  const { file, delimiter, columns } = table;
  const rows: Row[] = [];
  let line = 1;

  const unclosedQuote = () =>
    configError(file, 'KEYBUZZ_INVENTORY_INVALID', [
      { where: `line ${line}`, what: 'has a quote that is not closed', fix: 'Close or remove it.' },
    ]);

  function add(cells: string[]): null {
    const furtherLines = cells.flatMap((cell) => cell.split('\n').slice(1));
    // A stray quote further down would close the cell, and hide the hosts in between.
    if (furtherLines.some((further) => further.split(delimiter).length >= columns - 1)) throw unclosedQuote();
    const joined = cells.join('').trim();
    if (joined.startsWith('#') && cells.length >= columns && startsWithFreeText(rows[0])) {
      const fix = 'For a host, remove the #. For a comment, make ENV the first column.';
      throw configError(file, 'KEYBUZZ_INVENTORY_INVALID', [
        { where: `line ${line}`, what: 'starts with #, and may be a host or a comment', fix },
      ]);
    }
    if (!/^(?:#|sep=|$)/.test(joined)) rows.push({ cells, line });
    line += 1 + furtherLines.length;
    return null;
  }

  try {
    parse(text, { delimiter, relax_column_count: true, relax_quotes: true, on_record: add });
  } catch (error) {
    throw error instanceof CsvError ? unclosedQuote() : error;
  }
  return rows;
}
