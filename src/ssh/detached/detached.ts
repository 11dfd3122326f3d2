import { KeybuzzError } from '../../core/errors.ts';
import { redactText } from '../../core/secret-shapes.ts';
import type { Redact, Secret } from '../../core/secret.ts';
import { safeText } from '../../core/text.ts';
import { isWorthRetrying } from '../connection/exec-script.ts';
import type { SshPool } from '../connection/pool.ts';
import { quote } from '../../core/quote.ts';
import {
  assertAssembled,
  Fence,
  type AssembledScript,
  type Inputs,
  type RunKey,
  type SshTarget,
} from '../protocol/target.ts';
import { assertSeconds, buildAssignments, buildSecretAssignments } from '../protocol/transport.ts';
import { runControlScript, type ControlRequest, type ControlReply } from './control-script.ts';
import { errorOfEnd, reasonOfState } from './exit-status.ts';
import { buildFenceArguments, buildWork } from './unit.ts';

export interface StartRequest {
  key: RunKey;
  script: AssembledScript;
  inputs: Inputs;
  secrets: readonly Secret[];
  /** The packages that the script may remove; it gets them as KEYBUZZ_REMOVALS. */
  removals?: readonly string[];
  /** Enforced on the host. */
  timeoutSeconds: number;
  /** Fencing tokens of all locks the run holds; the host rejects outdated ones. */
  fences: readonly Fence[];
  redact: Redact;
}

/**
 * `started`: by this call. `attached`: by an earlier one; it may have finished already. `fenced`: not started, and
 * never will be. `failed`: not started by this call. `unknown`: call again with the same key, which is always safe.
 */
export type StartResult =
  | { kind: 'started' }
  | { kind: 'attached' }
  | { kind: 'fenced'; lock: string; newest: number }
  | { kind: 'unknown' | 'failed'; code: string; reason: string; fix: string };

/** start.sh waits up to 20 s for another start on the host, then for systemd to start the unit. */
const START_TIMEOUT_MS = 60_000;

/** inspect.sh waits up to 20 s for another start on the host. */
const INSPECT_TIMEOUT_MS = 40_000;

/**
 * Starts a script that keeps running without our connection. It runs at most once per key, however often this is
 * called. One round trip. Throws DefectError for an incomplete script or a forbidden variable name.
 */
export async function startDetached(pool: SshPool, target: SshTarget, request: StartRequest): Promise<StartResult> {
  assertAssembled(request.script);
  const fences = request.fences.map((fence) => Fence.parse(fence));
  const variables = [
    `SCRIPT=${quote(request.script.text)}`,
    `ASKED=${quote(buildAssignments(request.inputs))}`,
    `WORK=${quote(buildWork(request.key, request.inputs, request.secrets.length > 0, request.removals))}`,
    `SECRETS=${quote(buildSecretAssignments(request.secrets))}`,
  ];
  const controlRequest = {
    key: request.key,
    script: 'start.sh',
    args: [request.script.hash, String(assertSeconds(request.timeoutSeconds)), ...buildFenceArguments(fences)],
    variables: `${variables.join('\n')}\n`,
    redact: request.redact,
    timeoutMs: START_TIMEOUT_MS,
  };
  const reply = await runWithRetry(pool, target, controlRequest);
  if (reply instanceof KeybuzzError) return problem('unknown', reply);
  const result = parseStartReply(reply, { target, redact: request.redact });
  // The first try, whose answer was lost, may have started it.
  return result.kind === 'failed' && reply.isRetry ? { ...result, kind: 'unknown' } : result;
}

interface StartContext {
  target: SshTarget;
  redact: Redact;
}

function parseStartReply(reply: ControlReply, context: StartContext): StartResult {
  const [word, ...rest] = reply.words ?? [];
  switch (word) {
    case 'started':
    case 'attached':
      return { kind: word };
    case 'fenced':
      return { kind: 'fenced', lock: rest[0] ?? '', newest: Number(rest[1]) };
    case 'refused':
      return parseRefusal(rest, context);
    default:
      return problem(reply.end.kind === 'not-started' ? 'failed' : 'unknown', errorOfEnd(reply.end, context.target));
  }
}

function parseRefusal([code = '', ...words]: string[], { target, redact }: StartContext): StartResult {
  const text = safeText(redactText(redact(words.join(' '))));
  if (code !== 'KEYBUZZ_HOST_DISK') {
    const reason = `${target.host} can't start the step: ${text}`;
    return { kind: 'failed', code, reason, fix: 'Correct this on the host, then resume.' };
  }
  const [state = '', path = ''] = text.split(' ');
  const action = state === 'full' ? 'Free some space in' : 'Check `dmesg` and repair the file system of';
  return { kind: 'failed', code, reason: reasonOfState(state, target), fix: `${action} ${path}, then resume.` };
}

export type WorkState =
  | 'absent'
  | 'prepared'
  | 'running'
  | 'done'
  /** It started, but its unit is gone without a result and the host has not rebooted: something killed it. */
  | 'lost'
  /** The host rebooted while it was running. */
  | 'rebooted'
  /** It never started and never will. */
  | 'refused'
  | 'unknown';

const WORK_STATES: readonly string[] = ['absent', 'prepared', 'running', 'done', 'lost', 'rebooted', 'refused'];

/**
 * Returns the state of detached work, or `unknown` with the reason if the host can't tell. `look` changes nothing;
 * `forbid` first makes sure that work which has not started never will.
 */
export async function inspectDetached(
  pool: SshPool,
  target: SshTarget,
  { key, how }: { key: RunKey; how: 'look' | 'forbid' },
): Promise<{ state: WorkState; reason: string }> {
  const reply = await runWithRetry(pool, target, {
    key,
    script: 'inspect.sh',
    args: [how],
    timeoutMs: INSPECT_TIMEOUT_MS,
  });
  if (reply instanceof KeybuzzError) return { state: 'unknown', reason: reply.message };
  const [state = ''] = reply.words ?? [];
  if (WORK_STATES.includes(state)) return { state: state as WorkState, reason: '' };
  return {
    state: 'unknown',
    reason: state === '' ? errorOfEnd(reply.end, target).message : reasonOfState(state, target),
  };
}

/** All control scripts are safe to repeat. Returns a KeybuzzError instead of throwing it. */
async function runWithRetry(
  pool: SshPool,
  target: SshTarget,
  request: ControlRequest,
): Promise<(ControlReply & { isRetry?: true }) | KeybuzzError> {
  try {
    const first = await runControlScript(pool, target, request);
    return first.words === undefined && isWorthRetrying(first.end, false)
      ? { ...(await runControlScript(pool, target, request)), isRetry: true }
      : first;
  } catch (error) {
    if (error instanceof KeybuzzError) return error;
    throw error;
  }
}

function problem(kind: 'unknown' | 'failed', error: KeybuzzError): StartResult {
  return { kind, code: error.code, reason: error.message, fix: error.fix };
}
