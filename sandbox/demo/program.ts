import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { projectFile } from '../../src/core/project-file.ts';

export const CLI = projectFile('dist/cli.js');

const READY_DEADLINE_MS = 60_000;
const STOP_DEADLINE_MS = 35_000;
const LOG_LINES_SHOWN = 15;

/** A running `keybuzz` process. */
export interface Program {
  pid: number;
  /** Sends SIGTERM, then SIGKILL after a deadline; resolves when the process has exited. */
  stop: () => Promise<void>;
  /** Rejects when it ends by itself. */
  failed: Promise<never>;
}

export interface ProgramSpec {
  /** `bot` or `worker`. */
  name: string;
  /** Its whole environment except PATH. */
  environment: Record<string, string>;
  /** Receives its stdout and stderr. */
  logFile: string;
}

function readTail(file: string): string {
  return readFileSync(file, 'utf8').trimEnd().split('\n').slice(-LOG_LINES_SHOWN).join('\n');
}

/** Starts the built `keybuzz <name>` and waits until it is ready. Throws with its last log lines if it never is. */
export async function startProgram({ name, environment, logFile }: ProgramSpec): Promise<Program> {
  const log = openSync(logFile, 'a', 0o600);
  const env = { PATH: process.env.PATH ?? '', ...environment };
  const child = spawn(process.execPath, [CLI, name], { env, stdio: ['ignore', log, log, 'ipc'] });
  closeSync(log);
  const ended = once(child, 'exit');
  const isGone = () => child.exitCode !== null || child.signalCode !== null;

  async function stop(): Promise<void> {
    if (isGone()) return;
    const timer = setTimeout(() => child.kill('SIGKILL'), STOP_DEADLINE_MS);
    child.kill('SIGTERM');
    await ended;
    clearTimeout(timer);
  }

  const failed = ended.then(() => {
    throw new Error(`keybuzz ${name} stopped unexpectedly. Its last log lines:\n${readTail(logFile)}`);
  });
  failed.catch(() => undefined);
  const timeout = AbortSignal.timeout(READY_DEADLINE_MS);
  const ready = once(child, 'message', { signal: timeout }).catch(() => {
    const seconds = READY_DEADLINE_MS / 1000;
    throw new Error(`keybuzz ${name} was not ready after ${seconds} s. Its last log lines:\n${readTail(logFile)}`);
  });
  try {
    await Promise.race([ready, failed]);
  } catch (error) {
    await stop();
    throw error;
  }
  return { pid: child.pid ?? 0, stop, failed };
}

/** A program that can be stopped and started again. */
export interface Restartable {
  stop: () => Promise<void>;
  /** Does nothing while it runs. */
  start: () => Promise<void>;
  /** Rejects when it ends by itself. */
  failed: Promise<never>;
}

export async function startRestartable(spec: ProgramSpec): Promise<Restartable> {
  let running: Program | undefined;
  let fail: (error: unknown) => void = () => undefined;
  const failed = new Promise<never>((_resolve, reject) => (fail = reject));
  failed.catch(() => undefined);
  const start = async () => {
    if (running !== undefined) return;
    const program = await startProgram(spec);
    running = program;
    program.failed.catch((error: unknown) => running === program && fail(error));
  };
  await start();
  return {
    start,
    failed,
    async stop() {
      const program = running;
      running = undefined;
      await program?.stop();
    },
  };
}
