import { DefectError } from './errors.ts';

/**
 * Quotes a text as one word for a POSIX shell. Everything we put into a command line must go through this. Throws
 * DefectError for NUL, which neither arguments nor variables can contain.
 */
export function quote(text: string): string {
  if (text.includes('\0')) {
    throw new DefectError('A script argument or variable contains a NUL character.', {
      code: 'KEYBUZZ_SCRIPT_DEFECT',
      fix: 'Remove it: no shell can pass it on.',
    });
  }
  return `'${text.replaceAll("'", "'\\''")}'`;
}

/** Quotes each text as one word, with spaces between them. */
export function quoteAll(texts: readonly string[]): string {
  return texts.map(quote).join(' ');
}
