import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { ExternalError, isMissing } from '../core/errors.ts';

/** Nothing is inherited: a RESTIC_PASSWORD_FILE would override the recovery sheet, for example. */
const ENVIRONMENT = { PATH: '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/root' };

/** How to run a program. */
export interface ProgramOptions {
  variables?: Record<string, string | undefined>;
  input?: string;
  /** Gets the program's output, which is then not returned. */
  outputFile?: string;
  timeoutMs?: number;
  /** The user who runs the program. Defaults to the user of this process. */
  user?: { uid: number; gid: number } | undefined;
}

/**
 * Shortens a program's error output to one line, and removes the logins from its URLs. Some programs name the cause
 * first and end with a stack trace or a summary, and others name it last. So both ends are kept.
 */
function quoteFailure(stderr: string): string {
  const lines = stderr.trim().split('\n');
  const ends = lines.length === 1 ? lines : [lines[0], lines.at(-1)?.trim()];
  const words = /Fatal: (.*)/.exec(stderr)?.[1] ?? ends.join(' … ');
  return words.replace(/\/\/\S*@/g, '//');
}

/** Runs a program on this machine, and returns its output. Throws ExternalError with its own words. */
export async function runProgram(program: string, args: string[], options: ProgramOptions = {}): Promise<string> {
  const { variables, input, outputFile, timeoutMs: timeout, user } = options;
  const fail = (what: string, fix = 'Fix the cause, then try again.') =>
    new ExternalError(`${program} ${what}.`, { code: 'KEYBUZZ_PROGRAM_FAILED', fix });
  // Another user may have no access to our working directory.
  const asUser = user && { uid: user.uid, gid: user.gid, cwd: '/' };
  const child = spawn(program, args, { env: { ...ENVIRONMENT, ...variables }, timeout, ...asUser });
  await once(child, 'spawn').catch((error: unknown) => {
    if (isMissing(error)) throw fail('is not installed', `Run apt install ${program}, then try again.`);
    throw fail(`failed: “${String(error)}”`);
  });
  // A program that ends without reading its input says why in its exit status.
  child.stdin.on('error', () => undefined).end(input);
  const save = (file: string) =>
    pipeline(child.stdout, createWriteStream(file)).catch((error: unknown) => {
      throw fail(`failed: “${String(error)}”`);
    });
  const output = outputFile === undefined ? text(child.stdout) : save(outputFile);
  const [stdout, stderr] = await Promise.all([output, text(child.stderr), once(child, 'close')]);
  if (child.exitCode === 0) return stdout ?? '';
  throw fail(child.killed ? 'timed out' : `failed: “${quoteFailure(stderr)}”`);
}
