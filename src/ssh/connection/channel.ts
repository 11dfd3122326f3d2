import type { Readable } from 'node:stream';
import type { Client, ClientChannel } from 'ssh2';
import { readField } from '../../core/errors.ts';
import { watchProcessPause } from '../../core/process-pause.ts';

/**
 * How an exec ended. Only `exited` has the program's exit code. `wasPaused`: this process was, so the host may have
 * replied in time.
 */
export type ExecEnd =
  | { kind: 'exited'; code: number }
  | { kind: 'signalled'; signal: string }
  /** The channel closed without an exit status because the connection broke: the outcome is unknown. */
  | { kind: 'cut'; wasPaused?: true }
  /** We closed the channel after `timeoutMs`; the program may still be running. */
  | { kind: 'timeout'; wasPaused?: true }
  | { kind: 'aborted' }
  /** sshd refused to open a channel: nothing was started. */
  | { kind: 'refused'; cause: unknown };

export interface ExecRequest {
  command: string;
  stdin: string;
  /** Keeps stdin open after the text, so that the program notices when we disconnect. */
  isStdinOpen?: boolean;
  /** More for stdin, if it is kept open. */
  input?: Readable;
  /** Receives standard output. */
  onData: (chunk: Buffer) => void;
  onStderr?: (chunk: Buffer) => void;
  /** Includes opening the channel. */
  timeoutMs: number;
  signal?: AbortSignal | undefined;
}

/** How long we wait for the host to confirm that a channel is closed. */
const CLOSE_GRACE_MS = 1_000;

/** Runs one command on its own channel. Rejects only if `onData` throws, and terminates the program then. */
export function runOnChannel(client: Client, request: ExecRequest): Promise<ExecEnd> {
  return new Promise((resolve, reject) => {
    const state: { channel?: ClientChannel; end?: ExecEnd; grace?: NodeJS.Timeout; isFinished?: true } = {};
    const wasPaused = watchProcessPause();
    const finish = (end: ExecEnd): void => {
      state.isFinished = true;
      clearTimeout(timer);
      clearTimeout(state.grace);
      request.signal?.removeEventListener('abort', abort);
      client.removeListener('close', onClose);
      resolve(withProcessPause(state.end ?? end, wasPaused()));
    };
    // The first reason counts: closing the channel also triggers `finish`.
    const giveUp = (end: ExecEnd): void => {
      state.end ??= end;
      state.channel?.signal('TERM');
      state.channel?.close();
      state.grace ??= setTimeout(() => finish(end), CLOSE_GRACE_MS);
    };
    const receive = (chunk: Buffer): void => {
      if (state.isFinished || state.end) return;
      try {
        request.onData(chunk);
      } catch (error) {
        reject(error instanceof Error ? error : new Error(String(error)));
        giveUp({ kind: 'aborted' });
      }
    };
    const abort = (): void => giveUp({ kind: 'aborted' });
    const onClose = (): void => finish({ kind: 'cut' });
    const timer = setTimeout(() => giveUp({ kind: 'timeout' }), request.timeoutMs);
    request.signal?.addEventListener('abort', abort, { once: true });
    client.once('close', onClose);
    openChannel(client, request, (error, channel) => {
      if (!channel) {
        // A refused channel has a numeric reason (RFC 4254 section 5.1), a broken connection does not.
        const isRefused = typeof readField(error, 'reason') === 'number';
        finish(isRefused ? { kind: 'refused', cause: error } : { kind: 'cut' });
        return;
      }
      state.channel = channel;
      channel.on('data', receive);
      attach(channel, request, finish);
      if (state.end) giveUp(state.end);
    });
    if (request.signal?.aborted) abort();
  });
}

function withProcessPause(end: ExecEnd, wasPaused: boolean): ExecEnd {
  const isOpen = end.kind === 'cut' || end.kind === 'timeout';
  return isOpen && wasPaused ? { ...end, wasPaused } : end;
}

function openChannel(
  client: Client,
  request: ExecRequest,
  done: (error: unknown, channel: ClientChannel | undefined) => void,
): void {
  try {
    client.exec(request.command, (error, channel) => done(error, error ? undefined : channel));
  } catch (error) {
    // ssh2 throws if the socket is closed already.
    done(error, undefined);
  }
}

function attach(channel: ClientChannel, request: ExecRequest, finish: (end: ExecEnd) => void): void {
  let end: ExecEnd = { kind: 'cut' };
  channel.on('exit', (code: number | null, signal?: string) => {
    if (code !== null) end = { kind: 'exited', code };
    else if (signal !== undefined) end = { kind: 'signalled', signal };
  });
  // If nobody read it, the channel's window would fill up and block the program.
  channel.stderr.on('data', (chunk: Buffer) => request.onStderr?.(chunk));
  // Writing fails if the program exits before it has read all of its stdin.
  channel.on('error', () => undefined);
  channel.on('close', () => finish(end));
  if (request.isStdinOpen) channel.write(request.stdin);
  else channel.end(request.stdin);
  request.input?.pipe(channel);
}
