import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { KeybuzzError } from '../core/errors.ts';

/** Git has failed, or the repository is not as a release needs it. */
export class GitError extends KeybuzzError {}

/** What one program may take of the worker. Whoever can push to the repository decides how much it tries to take. */
export interface Limits {
  seconds: number;
  outputMegabytes: number;
}

/** The limits of Git and of the reader of the manifests. */
export const LIMITS: Limits = { seconds: 30, outputMegabytes: 32 };

/** How a program has ended, and what it has printed until then. */
export interface ProgramExit {
  /** The exit code, or null if a signal has ended the program. */
  code: number | null;
  /** The limit at which the program was killed, if any. */
  exceeded: keyof Limits | undefined;
  stdout: Buffer;
  stderr: string;
}

interface Options {
  input?: string;
  limits?: Limits;
  /** Defaults to the worker's own environment. */
  env?: NodeJS.ProcessEnv;
}

/** Runs a program, and kills it with its children at a limit. Rejects only if the program can't be started. */
export async function runLimited(program: string, args: string[], options: Options): Promise<ProgramExit> {
  const { input = '', limits = LIMITS, env } = options;
  // In a session of their own, git and ssh can't ask for a password, and can be killed together.
  const child = spawn(program, args, { detached: true, env });
  let exceeded: ProgramExit['exceeded'];
  let bytes = 0;

  function stop(limit: keyof Limits): void {
    exceeded ??= limit;
    const isRunning = child.exitCode === null && child.signalCode === null;
    if (isRunning && child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    // A process that has left the session may still hold the pipes open.
    child.stdout.destroy();
    child.stderr.destroy();
  }

  function collect(stream: Readable): Buffer[] {
    const chunks: Buffer[] = [];
    stream.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > limits.outputMegabytes * 1e6) stop('outputMegabytes');
      else chunks.push(chunk);
    });
    return chunks;
  }

  const [stdout, stderr] = [collect(child.stdout), collect(child.stderr)];
  // A program may end before it has read its input. Its exit code then says why.
  child.stdin.on('error', () => undefined).end(input);
  const timer = setTimeout(() => stop('seconds'), limits.seconds * 1000);
  await once(child, 'close').finally(() => clearTimeout(timer));
  return { code: child.exitCode, exceeded, stdout: Buffer.concat(stdout), stderr: Buffer.concat(stderr).toString() };
}

/** The code of the error for a commit that exceeds a limit. */
export const TOO_LARGE = 'KEYBUZZ_GIT_TOO_LARGE';

/** The error for a commit that exceeds a limit. `reason` is a clause such as "it has 30000 YAML files". */
export function tooLarge(reason: string): GitError {
  return new GitError(`Can't read the repository of apps.git: ${reason}.`, {
    code: TOO_LARGE,
    fix: 'Revert the commit that caused this. docs/apps.md lists the limits.',
  });
}
