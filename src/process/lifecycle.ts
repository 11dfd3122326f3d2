import { pino, type Logger as Log } from 'pino';
import { redactText } from '../core/secret-shapes.ts';
import { Secret, type Redact } from '../core/secret.ts';
import { printableJson } from '../core/text.ts';

export type { Logger as Log } from 'pino';

/** Closes what a process has opened. Called once, on shutdown. */
export type Stop = () => Promise<void>;

export interface ProcessOptions {
  log: Log;
  /** Resolves when the process is ready, with the function that closes everything again. */
  open: () => Promise<Stop>;
  /** Turns an unhandled rejection into an error, which ends the process. Undefined: ignore it. Default: ignore none. */
  assessRejection?: (reason: unknown) => Error | undefined;
}

/** Longer than any normal shutdown, and shorter than a supervisor waits before SIGKILL. */
const STOP_TIMEOUT_MS = 30_000;

/** All secrets in a configuration, for `createRedact`. */
export function secretsIn(config: unknown): Secret[] {
  if (config instanceof Secret) return [config];
  return typeof config === 'object' && config !== null ? Object.values(config).flatMap(secretsIn) : [];
}

/** Errors quote other programs. Each string is redacted on its own, so that the line stays JSON. */
function redactStrings(line: string, redact: Redact): string {
  const redactValue = (_key: string, value: unknown) => (typeof value === 'string' ? redactText(redact(value)) : value);
  return `${JSON.stringify(JSON.parse(line), redactValue)}\n`;
}

/** Logs JSON lines to stdout. Secrets are redacted last, from the complete line. */
export function openLog(options: { role: string; level: string; redact: Redact }): Log {
  const write = (line: string) => void process.stdout.write(printableJson(redactStrings(line, options.redact)));
  return pino({ level: options.level, base: { role: options.role, pid: process.pid } }, { write });
}

/** Opens in order and closes in reverse. If one step fails, closes those before it. */
export async function openAll(steps: readonly (() => Promise<Stop>)[]): Promise<Stop> {
  const stops: Stop[] = [];
  const stopAll = async () => {
    for (const stop of stops.splice(0).reverse()) await stop();
  };
  try {
    for (const step of steps) stops.push(await step());
  } catch (error) {
    await stopAll();
    throw error;
  }
  return stopAll;
}

/** Resolves with the exit code after a signal to stop or an uncaught error. */
function untilStopped({ log, assessRejection = asError }: ProcessOptions): Promise<number> {
  return new Promise((resolve) => {
    const stop = (reason: string) => {
      log.info({ reason }, 'stopping');
      resolve(0);
    };
    process.on('SIGTERM', () => stop('SIGTERM'));
    process.on('SIGINT', () => stop('SIGINT'));
    // A supervisor killed by SIGKILL can't send us a signal, but its IPC channel closes.
    if (process.connected) process.on('disconnect', () => stop('supervisor gone'));
    // Not logged: writing to the closed stdout would fail again, in an endless loop.
    process.stdout.on('error', () => resolve(1));
    process.on('uncaughtException', (err) => {
      log.fatal({ err }, 'uncaught exception');
      resolve(1);
    });
    process.on('unhandledRejection', (reason) => {
      const err = assessRejection(reason);
      if (err === undefined) return;
      log.fatal({ err }, 'unhandled rejection');
      resolve(1);
    });
  });
}

function asError(reason: unknown): Error {
  return reason instanceof Error ? reason : new Error(String(reason));
}

async function isStoppedInTime(stop: Stop, log: Log): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<boolean>((resolve) => {
    timer = setTimeout(() => resolve(false), STOP_TIMEOUT_MS);
  });
  const stopping = stop().then(
    () => true,
    (error: unknown) => {
      log.error({ err: error }, 'stop failed');
      return false;
    },
  );
  const isStopped = await Promise.race([stopping, timeout]);
  clearTimeout(timer);
  return isStopped;
}

/**
 * Runs a process until it is told to stop. Returns the exit code: 0 after SIGTERM or SIGINT; 1 after an uncaught error,
 * a closed stdout or a failed shutdown. Logs `ready` and tells its supervisor so after `open`, whose errors are thrown.
 * The caller must then exit: after an early signal, `open` may still be waiting.
 */
export async function runProcess(options: ProcessOptions): Promise<number> {
  const { log, open } = options;
  const stopped = untilStopped(options);
  const stop = await Promise.race([open(), stopped.then(() => undefined)]);
  if (stop === undefined) return stopped;
  log.info('ready');
  if (process.connected) process.send?.('ready');
  const exitCode = await stopped;
  const isStopped = await isStoppedInTime(stop, log);
  log.info('stopped');
  return isStopped ? exitCode : 1;
}
