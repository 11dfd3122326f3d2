import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { ExternalError } from '../core/errors.ts';

/** Nothing is inherited: a RESTIC_PASSWORD_FILE would override the recovery sheet, for example. */
const ENVIRONMENT = { PATH: '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/root' };

interface ProgramOptions {
  variables?: Record<string, string | undefined>;
  input?: string;
  timeoutMs?: number;
  /** The user who runs the program. Defaults to the user of this process. */
  user?: { uid: number; gid: number };
}

/** Runs a program on this machine, and returns its output. Throws ExternalError with its own words. */
export async function runProgram(program: string, args: string[], options: ProgramOptions = {}): Promise<string> {
  const { variables, input, timeoutMs: timeout, user } = options;
  try {
    const env = { ...ENVIRONMENT, ...variables };
    // Another user may have no access to our working directory.
    const asUser = user && { uid: user.uid, gid: user.gid, cwd: '/' };
    const running = promisify(execFile)(program, args, { env, maxBuffer: Infinity, timeout, ...asUser });
    // A program that ends without reading its input says why in its exit status.
    running.child.stdin?.on('error', () => undefined).end(input);
    return (await running).stdout;
  } catch (error) {
    const { code, killed, stderr = '' } = error as { code: unknown; killed?: boolean; stderr?: string };
    const words = /Fatal: (.*)/.exec(stderr)?.[1] ?? stderr.trim().split('\n').at(-1);
    const failure = killed ? 'timed out' : `failed: “${words?.replace(/\/\/\S*@/g, '//')}”`;
    throw new ExternalError(`${program} ${code === 'ENOENT' ? 'is not installed' : failure}.`, {
      code: 'KEYBUZZ_PROGRAM_FAILED',
      fix: code === 'ENOENT' ? `Run apt install ${program}, then try again.` : 'Fix the cause, then try again.',
    });
  }
}
