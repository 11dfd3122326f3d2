import { configError } from '../core/errors.ts';
import { listNames } from '../core/text.ts';
import type { Row } from './rows.ts';

/** The columns of servers.tsv, in their usual order. */
export const COLUMNS = [
  { title: 'ENV', field: 'env' },
  { title: 'IP_PUBLIQUE', field: 'publicIp' },
  { title: 'HOSTNAME', field: 'name' },
  { title: 'IP_PRIVEE', field: 'privateIp' },
  { title: 'FQDN', field: 'fqdn' },
  { title: 'USER_SSH', field: 'user' },
  { title: 'POOL', field: 'pool' },
  { title: 'ROLE', field: 'role' },
  { title: 'SUBROLE', field: 'subrole' },
  { title: 'DOCKER_STACK', field: 'stack' },
  { title: 'CORE', field: 'core' },
  { title: 'NOTES', field: 'notes' },
] as const;

export type Title = (typeof COLUMNS)[number]['title'];

/** The titles of all columns of a file, also of unknown ones, in upper case. */
export type Header = readonly string[];

const TITLES: readonly string[] = COLUMNS.map(({ title }) => title);

/** Reads the first row. Throws ConfigError unless it has each of our titles once. */
export function readHeader(row: Row | undefined, file: string): Header {
  const invalid = (what: string, fix: string) =>
    configError(file, 'KEYBUZZ_INVENTORY_INVALID', [{ where: `line ${row?.line ?? 1}`, what, fix }]);
  const header = (row?.cells ?? []).map((cell) => cell.trim().toUpperCase());
  while (header.at(-1) === '') header.pop();
  const missing = TITLES.filter((title) => !header.includes(title));
  const repeated = TITLES.find((title) => header.indexOf(title) !== header.lastIndexOf(title));
  const expected = `Start with these titles, separated by TABs: ${TITLES.join(' ')}`;
  if (missing.length === TITLES.length) throw invalid('has no header', expected);
  if (missing.length > 0) throw invalid(`the header lacks ${listNames(missing)}`, expected);
  if (repeated !== undefined) throw invalid(`the header has ${repeated} twice`, 'Rename or remove one of the two.');
  return header;
}

const isYesOrNo = (cell = '') => /^ *(?:oui|non|yes|no) *$/i.test(cell);

/** The trimmed cells of a row, each on one line. A valid row then has as many as the header. */
export function readCells(row: Row, header: Header, delimiter: string): string[] {
  const cells = [...row.cells];
  const core = header.indexOf('CORE');
  // Fitting such a row to the header would hide that a cell is missing or extra, and give the host another role.
  const isShifted = !isYesOrNo(cells[core]) && (isYesOrNo(cells[core - 1]) || isYesOrNo(cells[core + 1]));
  if (isShifted && cells.length !== header.length) return cells;
  while (cells.length > header.length && cells.at(-1)?.trim() === '') cells.pop();
  // Editors strip a line's trailing tabs, and free text is often empty.
  const stripped = header.slice(cells.length);
  if (stripped.every((title) => title === 'NOTES' || !TITLES.includes(title))) cells.push(...stripped.map(() => ''));
  // NOTES may contain an unquoted `;` or `,`. CORE shows that no cell before it has shifted.
  const notes = header.length - 1;
  const endsInNotes = header[notes] === 'NOTES' && header[notes - 1] === 'CORE';
  if (delimiter !== '\t' && endsInNotes && isYesOrNo(cells[notes - 1])) {
    cells.push(cells.splice(notes).join(delimiter));
  }
  return cells.map((cell) => cell.replaceAll('\n', ' ').trim());
}

/** "line 7, FQDN (column 5)". */
export function describeCell(line: number, title: Title, header: Header): string {
  return `line ${line}, ${title} (column ${header.indexOf(title) + 1})`;
}
