import { HostError } from '../../core/errors.ts';
import { redactText } from '../../core/secret-shapes.ts';
import type { Redact } from '../../core/secret.ts';
import { safeText } from '../../core/text.ts';
import { createFrameReader, FRAMED } from '../protocol/frames.ts';
import type { SshTarget } from '../protocol/target.ts';
import type { Transport } from '../protocol/transport.ts';
import type { ExecEnd, ExecRequest } from './channel.ts';
import type { SshPool } from './pool.ts';

export type ScriptEnd = ExecEnd | { kind: 'not-started'; error: HostError };

export interface ScriptRequest extends Transport, ExecRequest {
  isPoll?: boolean;
  /** For what the login shell prints, which may repeat our stdin. */
  redact: Redact;
}

/** Kept of the end of the login shell's output. */
const TAIL_BYTES = 16 * 1024;

/** Shown of its last line. */
const SHOWN_CHARACTERS_MAX = 200;

/** sshd has no code for this, only the words (session.c). They choose the advice and nothing else. */
const PASSWORD_EXPIRED = 'Password change required';

/**
 * Runs a script and passes on what it prints, but nothing from before its start marker. A session that ends without the
 * marker is `not-started`, whatever its exit code. Throws like `SshPool.exec`.
 */
export async function execScript(pool: SshPool, target: SshTarget, request: ScriptRequest): Promise<ScriptEnd> {
  const { marker, nonce, onData, redact } = request;
  const login = { stdout: Buffer.alloc(0), stderr: Buffer.alloc(0), isOver: false, isFramed: false };
  const frames = createFrameReader(nonce, onData);
  const receive = (chunk: Buffer): void => (login.isFramed ? frames.push(chunk) : onData(chunk));
  const findMarker = (chunk: Buffer): void => {
    login.stdout = Buffer.concat([login.stdout.subarray(-TAIL_BYTES), chunk]);
    const at = login.stdout.indexOf(marker);
    if (at === -1) return;
    login.isOver = true;
    login.isFramed = login.stdout.includes(FRAMED + marker);
    const output = login.stdout.subarray(at + marker.length);
    if (output.length > 0) receive(output);
  };
  const end = await pool.exec(target, {
    ...request,
    onData: (chunk) => (login.isOver ? receive(chunk) : findMarker(chunk)),
    onStderr: (chunk) => {
      login.stderr = Buffer.concat([login.stderr.subarray(-TAIL_BYTES), chunk]);
      request.onStderr?.(chunk);
    },
  });
  // Output that got lost must not read as "nothing to change".
  if (login.isFramed && !frames.isComplete() && end.kind === 'exited' && end.code === 0) return { kind: 'cut' };
  if (login.isOver || (end.kind !== 'exited' && end.kind !== 'signalled')) return end;
  // sshd decides on shell, forced command and password once per connection, so this one would never see the repair.
  pool.renew(target);
  const lastLine = getLastLine(login.stderr, redact) || getLastLine(login.stdout, redact);
  return { kind: 'not-started', error: notStarted(target, lastLine) };
}

/**
 * True if a script that is safe to repeat should be retried once: the connection broke before it printed anything, so
 * it may have been stale, or this process was paused, so the host may be fine.
 */
export function isWorthRetrying(end: ScriptEnd, hasOutput: boolean): boolean {
  if (end.kind !== 'cut' && end.kind !== 'timeout') return false;
  return end.wasPaused === true || (end.kind === 'cut' && !hasOutput);
}

function getLastLine(output: Buffer, redact: Redact): string {
  const text = redactText(redact(output.toString())).trim();
  return safeText(text.slice(text.lastIndexOf('\n') + 1).slice(-SHOWN_CHARACTERS_MAX));
}

function notStarted({ host, user }: SshTarget, lastLine: string): HostError {
  const evidence = lastLine === '' ? '' : ` Its last line was "${lastLine}".`;
  return new HostError(`The script did not start on ${host}: the login shell ended first.${evidence}`, {
    code: 'KEYBUZZ_SCRIPT_NOT_STARTED',
    fix: lastLine.includes(PASSWORD_EXPIRED)
      ? `Set a new password for ${user} on ${host}.`
      : `Check ${user}'s login shell, .bashrc and authorized_keys on ${host}.`,
  });
}
