import { text } from 'node:stream/consumers';
import { readPastTime } from '../commands/grammar/durations.ts';
import { findLogin } from '../config/index.ts';
import { RefusedError, usageError } from '../core/errors.ts';
import { confirmSheet, parseSheet, printSheet, type Sheet } from './recovery-sheet.ts';
import { restoreSelf } from './restore-self.ts';

/**
 * `backup key` and `restore keybuzz`, which work without KeyBuzz's state, and so without its policy. Returns the lines
 * of the result. Throws KeybuzzError.
 */
export async function runRecovery(args: readonly string[], showProgress: (line: string) => void): Promise<string[]> {
  const command = args.slice(0, 2).join(' ');
  // People who may only run `sudo keybuzz` must not get all credentials.
  if (findLogin() !== 'root') {
    const fix = 'Log in as root, or run `sudo su -` first.';
    throw new RefusedError(`Only root can use \`${command}\`, and not through sudo.`, {
      code: 'KEYBUZZ_NOT_ROOT',
      fix,
    });
  }
  async function askForSheet(): Promise<Sheet> {
    if (process.stdin.isTTY) showProgress('Enter your recovery sheet, then press Enter and Ctrl-D.');
    return parseSheet(await text(process.stdin));
  }
  const typed = args.join(' ');
  if (typed === 'backup key') return printSheet();
  if (typed === 'backup key --confirm') return confirmSheet(await askForSheet());
  const [restore, time] = /^restore keybuzz(?: --at[ =](\S+))?$/.exec(typed) ?? [];
  if (restore === undefined) {
    const fix = `Usage: keybuzz ${command} ${args[0] === 'backup' ? '[--confirm]' : '[--at <time>]'}`;
    throw usageError(`Unexpected \`${args.slice(2).join(' ')}\`.`, fix);
  }
  const at = time === undefined ? Infinity : readPastTime(time, Date.now());
  return restoreSelf({ at, askForSheet, showProgress });
}
