import { setTimeout as delay } from 'node:timers/promises';
import { HostError, KeybuzzError } from '../../core/errors.ts';
import type { Redact } from '../../core/secret.ts';
import type { SshPool } from '../connection/pool.ts';
import type { ProtocolLine } from '../protocol/lines.ts';
import { createOutputReader, OUTPUT_BYTES_MAX, type OutputReader } from '../protocol/output.ts';
import { ABORTED, endingUnknown, toScriptResult, type ScriptEnding, type ScriptResult } from '../protocol/result.ts';
import type { RunKey, SshTarget } from '../protocol/target.ts';
import { runControlScript } from './control-script.ts';
import { errorOfEnd, endingOfReply, parseFollowReply, type FollowReply } from './exit-status.ts';

export interface FollowRequest {
  key: RunKey;
  redact: Redact;
  /**
   * Called for each line as it arrives. The diff of a change is still empty then: the lines after it are added to it.
   * If it throws, following ends with that error.
   */
  onLine?: (line: ProtocolLine) => void;
  /** Longer output is shortened. Default 256 KiB. */
  outputBytesMax?: number;
  /** The outcome is `unknown` if the host has not responded for this long and one more attempt fails. */
  deadlineMs: number;
  signal?: AbortSignal;
}

/** How long the host waits for new output before it responds to a poll. */
const POLL_SECONDS = 10;

/** How much longer a poll may take before the connection counts as dead. */
const POLL_GRACE_MS = 15_000;

const BACKOFF_FIRST_MS = 200;
const BACKOFF_MAX_MS = 5_000;

/** A state without a result must be confirmed after this delay: systemd may be about to change it. */
const RECHECK_MS = 500;

/** Not worth retrying. */
const PERMANENT_ERRORS = new Set(['KEYBUZZ_HOST_KEY_MISMATCH', 'KEYBUZZ_HOST_KEY_UNKNOWN', 'KEYBUZZ_SSH_STOPPING']);

/**
 * Waits until detached work has finished and reads its complete output. Reconnects when necessary. The outcome is
 * `unknown` if the host is unreachable for `deadlineMs`, has rebooted or has lost the unit. Never stops the work.
 */
export async function followDetached(pool: SshPool, target: SshTarget, request: FollowRequest): Promise<ScriptResult> {
  const reader = createOutputReader(request);
  const readOffset = createReadOffset(reader, request.outputBytesMax ?? OUTPUT_BYTES_MAX);
  try {
    return toScriptResult(await followToEnd(pool, target, { request, readOffset }), reader.end());
  } catch (error) {
    if (request.signal?.aborted) return toScriptResult(ABORTED, reader.end());
    throw error;
  }
}

interface FollowContext {
  request: FollowRequest;
  readOffset: ReadOffset;
}

async function followToEnd(pool: SshPool, target: SshTarget, context: FollowContext): Promise<ScriptEnding> {
  const { request, readOffset } = context;
  const options = { signal: request.signal };
  let lastAnswerAt = performance.now();
  let backoffMs = BACKOFF_FIRST_MS;
  let unconfirmedState = '';
  for (;;) {
    // Checked before the poll: if this process is paused during it, the host still gets one more.
    const isLast = performance.now() - lastAnswerAt >= request.deadlineMs;
    const answer = await poll(pool, target, context);
    if (answer instanceof KeybuzzError) {
      if (isPermanent(answer)) return endingUnknown(answer);
      if (isLast) return unreachable(answer);
      await delay(backoffMs, undefined, options);
      backoffMs = Math.min(backoffMs * 2, BACKOFF_MAX_MS);
      continue;
    }
    lastAnswerAt = performance.now();
    backoffMs = BACKOFF_FIRST_MS;
    if (!readOffset.isAtEnd(answer)) continue;
    const ending = endingOfReply(answer, target);
    if (ending === 'running') {
      unconfirmedState = '';
    } else if (answer.state === 'done' || unconfirmedState === answer.state) {
      return ending;
    } else {
      unconfirmedState = answer.state;
      await delay(RECHECK_MS, undefined, options);
    }
  }
}

/** Passes new output to the reader. Returns a KeybuzzError instead of throwing it. */
async function poll(
  pool: SshPool,
  target: SshTarget,
  { request, readOffset }: FollowContext,
): Promise<FollowReply | KeybuzzError> {
  request.signal?.throwIfAborted();
  const args = [readOffset.offset, readOffset.bytesMax, POLL_SECONDS, readOffset.tailBytes].map(String);
  try {
    const timeoutMs = POLL_SECONDS * 1000 + POLL_GRACE_MS;
    const controlRequest = {
      key: request.key,
      script: 'follow.sh',
      args,
      timeoutMs,
      isPoll: true,
      signal: request.signal,
    };
    const reply = await runControlScript(pool, target, controlRequest);
    request.signal?.throwIfAborted();
    const answer = parseFollowReply(reply.words ?? []);
    if (!answer || !readOffset.take(answer, reply.rest)) return errorOfEnd(reply.end, target);
    if (answer.state === 'unknown') return systemdFailed(target);
    return answer;
  } catch (error) {
    if (error instanceof KeybuzzError) return error;
    throw error;
  }
}

function isPermanent(error: KeybuzzError): boolean {
  return !(error instanceof HostError) || PERMANENT_ERRORS.has(error.code);
}

function systemdFailed(target: SshTarget): HostError {
  return new HostError(`systemd on ${target.host} is not responding.`, {
    code: 'KEYBUZZ_HOST_ANSWER_MISSING',
    fix: `Log in to ${target.host} and run \`systemctl is-system-running\`.`,
  });
}

function unreachable({ message, fix }: KeybuzzError): ScriptEnding {
  return endingUnknown({ code: 'KEYBUZZ_HOST_UNREACHABLE', message, fix });
}

const CHUNK_BYTES_MAX = 256 * 1024;

/** Once `outputBytesMax` is reached, only this much of a backlog is fetched, from its end. */
const TAIL_BYTES = 64 * 1024;

/** How far the output has been read; the first three fields are arguments of follow.sh. */
interface ReadOffset {
  readonly offset: number;
  readonly bytesMax: number;
  /** 0: fetch everything. Otherwise skip a backlog except for its end. */
  readonly tailBytes: number;
  /** Passes fetched bytes to the reader. False if some are missing because the connection broke. */
  take(answer: FollowReply, bytes: Buffer): boolean;
  /** True if everything printed before this answer has been read. */
  isAtEnd(answer: FollowReply): boolean;
}

function createReadOffset(reader: OutputReader, outputBytesMax: number): ReadOffset {
  let offset = 0;
  let fetched = 0;
  return {
    get offset() {
      return offset;
    },
    bytesMax: CHUNK_BYTES_MAX,
    get tailBytes() {
      return fetched > outputBytesMax ? TAIL_BYTES : 0;
    },
    take(answer, bytes) {
      if (answer.offset > offset) reader.skip(answer.offset - offset);
      const output = bytes.subarray(0, answer.length);
      offset = answer.offset + output.length;
      fetched += output.length;
      if (output.length > 0) reader.push(output);
      return output.length === answer.length;
    },
    isAtEnd: (answer) => offset >= answer.size,
  };
}
