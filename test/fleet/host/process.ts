import { spawn } from 'node:child_process';

/** The result of a process; `exitCode` is 255 if a signal killed it. */
export interface Outcome {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** `input`: text for stdin. `timeoutMs`: time until SIGKILL (default 600 s). */
export interface RunOptions {
  readonly input?: string;
  readonly timeoutMs?: number;
}

/** Runs argv and resolves when it has ended; rejects if it can't be started. */
export function run(argv: readonly string[], options: RunOptions = {}): Promise<Outcome> {
  const [program = '', ...args] = argv;
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { stdio: 'pipe', timeout: options.timeoutMs ?? 600_000, killSignal: 'SIGKILL' });
    const stdout: Buffer[] = [];
    const stderr: Buffer[] = [];
    child.stdout.on('data', (chunk: Buffer) => stdout.push(chunk));
    child.stderr.on('data', (chunk: Buffer) => stderr.push(chunk));
    child.stdin.on('error', () => undefined); // the program may end without reading its input
    child.on('error', reject);
    child.on('close', (code) => {
      const text = (chunks: Buffer[]) => Buffer.concat(chunks).toString('utf8');
      resolve({ exitCode: code ?? 255, stdout: text(stdout), stderr: text(stderr) });
    });
    child.stdin.end(options.input);
  });
}

/** Like {@link run}, but resolves to stdout, and rejects with the program's output if the exit status isn't 0. */
export async function must(argv: readonly string[], options: RunOptions = {}): Promise<string> {
  const outcome = await run(argv, options);
  if (outcome.exitCode !== 0) {
    const output = (outcome.stderr.trim() || outcome.stdout.trim()).slice(-2000);
    throw new Error(`${argv.join(' ')} ended with ${outcome.exitCode}: ${output}`);
  }
  return outcome.stdout;
}

/**
 * The argv that runs a program in a session of its own, with a niceness from -20 to 19. Linux may share the CPU among
 * sessions first (sched(7), "The autogroup feature"), and every service on a test host is one. `nice` alone would then
 * only take time from the caller's session.
 */
export function withNiceness(niceness: number, argv: readonly string[]): string[] {
  const script = `{ echo ${niceness} >/proc/self/autogroup; } 2>/dev/null; exec nice -n ${niceness} "$@"`;
  return ['setsid', 'sh', '-c', script, 'sh', ...argv];
}

/**
 * Polls `condition` until it returns something other than undefined; rejects after `timeoutMs`. It pauses for `everyMs`
 * between two attempts. After a slow attempt, such as a round of checks, it pauses as long as that attempt took, but at
 * most four times `everyMs`. That leaves CPU time to the hosts that it waits for.
 */
export async function until<T>(
  what: string,
  timeoutMs: number,
  condition: () => T | undefined | Promise<T | undefined>,
  everyMs = 50,
): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const start = performance.now();
    const value = await condition();
    if (value !== undefined) return value;
    if (performance.now() > deadline) throw new Error(`${what}: not within ${timeoutMs / 1000} s.`);
    const tookMs = Math.min(performance.now() - start, 4 * everyMs);
    await new Promise((resolve) => setTimeout(resolve, Math.max(everyMs, tookMs)));
  }
}
