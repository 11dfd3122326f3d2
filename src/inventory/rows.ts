import { CsvError, parse } from 'csv-parse/sync';
import { configError } from '../core/errors.ts';

/** The cells of a row, unquoted but not trimmed, and the line on which it starts. */
export interface Row {
  cells: string[];
  line: number;
}

/** What follows the first title: a TAB, or the `;` or `,` of a spreadsheet's CSV. */
export function detectDelimiter(text: string): string {
  return /^[ "]*ENV[ "]*([;,])/im.exec(text)?.[1] ?? '\t';
}

/**
 * The rows of servers.tsv, without empty ones, `#` comments and Excel's `sep=` line. Throws ConfigError for a quote that
 * is not closed.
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
    if (!/^(?:#|sep=|$)/.test(cells.join('').trim())) rows.push({ cells, line });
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
