import { KeybuzzError } from '../core/errors.ts';
import type { Redact, Secret } from '../core/secret.ts';
import { execScript, isWorthRetrying, type ScriptEnd } from './connection/exec-script.ts';
import { channelRefused, connectionLost, timedOut } from './connection/host-errors.ts';
import type { SshPool } from './connection/pool.ts';
import { createOutputReader } from './protocol/output.ts';
import {
  ABORTED,
  endingOfExit,
  endingOfSignal,
  endingOfTimeout,
  endingUnknown,
  toScriptResult,
  type ScriptEnding,
  type ScriptResult,
} from './protocol/result.ts';
import type { AssembledScript, Inputs, SshTarget } from './protocol/target.ts';
import { buildRead } from './protocol/transport.ts';

export interface ReadRequest {
  script: AssembledScript;
  inputs: Inputs;
  /** `check`: a script that would change the host must only report what it would do. */
  mode: 'read' | 'check';
  secrets: readonly Secret[];
  /** Enforced on the host. */
  timeoutSeconds: number;
  redact: Redact;
  signal?: AbortSignal;
}

/** We wait this much longer than `timeoutSeconds`: the host sends SIGKILL 5 s after it. */
const GRACE_MS = 10_000;

interface EndContext {
  target: SshTarget;
  timeoutSeconds: number;
}

const wasKilled = (end: ScriptEnd): boolean =>
  (end.kind === 'signalled' && end.signal === 'SIGKILL') || (end.kind === 'exited' && end.code === 137);

/**
 * Runs a script that changes nothing, in one round trip. Connection problems give a result with the outcome `unknown`,
 * not an exception. Throws DefectError for an incomplete script or a forbidden variable name.
 */
export async function runRead(pool: SshPool, target: SshTarget, request: ReadRequest): Promise<ScriptResult> {
  const transport = buildRead(request);
  let reader = createOutputReader(request);
  const state = { hasOutput: false };
  const attempt = async (): Promise<ScriptEnd> => {
    const limit = performance.now() + request.timeoutSeconds * 1000;
    const end = await execScript(pool, target, {
      ...transport,
      redact: request.redact,
      onData: (chunk) => {
        state.hasOutput = true;
        reader.push(chunk);
      },
      timeoutMs: request.timeoutSeconds * 1000 + GRACE_MS,
      signal: request.signal,
    });
    // The host kills a script that outlasts its limit and SIGTERM, together with the shell that would exit with 124.
    return wasKilled(end) && performance.now() > limit ? { kind: 'exited', code: 124 } : end;
  };
  try {
    let end = await attempt();
    if (isWorthRetrying(end, state.hasOutput)) {
      reader = createOutputReader(request);
      end = await attempt();
    }
    return toScriptResult(endingOfEnd(end, { target, timeoutSeconds: request.timeoutSeconds }), reader.end());
  } catch (error) {
    return toScriptResult(endingOfError(error, request.signal), reader.end());
  }
}

/** How a script that changes nothing has ended. */
export function endingOfEnd(end: ScriptEnd, { target, timeoutSeconds }: EndContext): ScriptEnding {
  switch (end.kind) {
    case 'exited':
      return end.code === 124 ? endingOfTimeout(timeoutSeconds, target.host) : endingOfExit(end.code, target.host);
    case 'signalled':
      return endingOfSignal(end.signal, target.host);
    case 'not-started':
      return { ...endingUnknown(end.error), outcome: 'failed' };
    case 'cut':
      return endingUnknown(connectionLost(target));
    case 'timeout':
      return endingUnknown(timedOut(target));
    case 'refused':
      return endingUnknown(channelRefused(target, end.cause));
    case 'aborted':
      return ABORTED;
  }
}

/** Rethrows unexpected errors. */
export function endingOfError(error: unknown, signal: AbortSignal | undefined): ScriptEnding {
  if (signal?.aborted) return ABORTED;
  if (error instanceof KeybuzzError) return endingUnknown(error);
  throw error;
}
