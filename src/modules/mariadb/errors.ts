import type { Host } from '../../inventory/index.ts';
import { quote } from '../shared/facts.ts';
import { cause, fail, type Finding } from '../shared/findings.ts';

/** What InnoDB and Aria log about files that they can't use. */
const DAMAGE =
  /corrupt|checksum|consists of zero bytes|no valid checkpoint|missing file_checkpoint|ib_logfile0 (?:was not found|is too small)|unsupported redo log|aria recovery failed/i;

/** Whether MariaDB's error is "Too many connections". */
export const isFull = (error = ''): boolean => /^ERROR 1040\b/.test(error);

/** The finding for a node without a free connection. `holders` is a list such as `erpnext from 10.0.0.173 (200)`. */
export function noFreeConnection({ name }: Host, holders?: string): Finding {
  const who = holders === undefined ? '' : `Most are held by ${holders}. `;
  return cause(`MariaDB on ${name} has no free connection`, {
    fix: `${who}Restart the application that holds them, or raise max_connections.`,
  });
}

/** The finding for a known reason why MariaDB can't start. */
export function explainStartError(error: string, { name }: Host): Finding | undefined {
  // It gave up waiting for the others. Another start helps once they are back.
  if (/failed to (?:reach primary view|open gcomm backend connection: 110)/i.test(error)) {
    return fail(`MariaDB is not running on ${name}: it found no cluster to join`);
  }
  if (error.includes('not be safe to bootstrap')) {
    return cause(`MariaDB on ${name} can't start: it is set to bootstrap a new cluster`, {
      fix: 'Remove that setting: see "Adopted" in the README of mariadb.',
    });
  }
  if (error.startsWith('ERROR ') || !DAMAGE.test(error)) return undefined;
  return cause(`MariaDB on ${name} can't start: its data is damaged (${quote(error)})`, {
    repair: { name: 'rebuild', target: name },
  });
}
