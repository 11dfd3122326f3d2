import { setTimeout as delay } from 'node:timers/promises';
import type { ScriptStep } from '../../modules/contract/plan.ts';
import { type StartRequest, type ProtocolLine, startDetached, type ScriptResult } from '../../ssh/index.ts';
import { isConclusive } from '../run/any-host.ts';
import type { EventBody, Change, Diff } from '../run/events.ts';
import { nameHost } from '../run/preview.ts';
import { findHostState, type HostState, type RunState } from '../run/state.ts';
import type { RunLog } from '../store/run-log.ts';
import { type WorkerContext, getSshTarget } from './worker-context.ts';

const TEXT_CHARACTERS_MAX = 300;

/** Pause between two progress events of a host, ms: each of them stays in the log. */
const PROGRESS_MS = 3_000;

/** One host's share of a script step, in one run. */
export interface HostTask {
  log: RunLog;
  step: ScriptStep;
  host: string;
  signal: AbortSignal;
}

/** The host's state in the task's step. */
export function hostState(state: RunState, task: HostTask): HostState | undefined {
  return findHostState(state, task.step.id, task.host);
}

/** Logs progress, but at most every PROGRESS_MS. */
export function progressWriter(context: WorkerContext, task: HostTask, attempt: number): (line: ProtocolLine) => void {
  let lastMs = 0;
  return (line) => {
    if (line.kind !== 'progress' || context.store.clock.nowMs() - lastMs < PROGRESS_MS) return;
    lastMs = context.store.clock.nowMs();
    const { done, total, text } = line;
    const body: EventBody = {
      type: 'host.progress',
      step: task.step.id,
      host: task.host,
      attempt,
      done,
      total,
      text: text.slice(0, TEXT_CHARACTERS_MAX),
    };
    task.log
      .append((state) => (hostState(state, task)?.status === 'running' ? body : undefined))
      .catch((error: unknown) => context.warn('could not save progress', error));
  };
}

const DIFF_CHARACTERS_MAX = 4_000;

/** The result of work that printed nothing and whose outcome is unknown. */
export function unknownResult(reason: string, fix: string, code: string): ScriptResult {
  return {
    outcome: 'unknown',
    exitCode: null,
    code,
    reason,
    fix,
    lines: [],
    output: '',
    outputBytes: 0,
    malformed: [],
  };
}

/** Why a step failed on a host, as a sentence that names the host, and what to do. Both are empty when it succeeded. */
export function problemOfResult(
  { unreachableFix, order }: ScriptStep,
  host: string,
  { outcome, exitCode, reason, fix, malformed: [line] }: ScriptResult,
): { reason: string; fix: string } {
  if (outcome === 'unknown') return { reason: nameHost(host, reason), fix: unreachableFix ?? fix };
  // Any other host would have found the same.
  if (outcome === 'failed' && order === 'any' && isConclusive({ exitCode })) return { reason, fix };
  if (outcome !== 'ok' || line === undefined) return { reason: nameHost(host, reason), fix };
  return { reason: `The script on ${host} printed an invalid line: ${line}`, fix: 'Report this bug in the module.' };
}

/** Pause before asking again when the host's answer was lost, ms. */
const START_AGAIN_MS = 500;

/**
 * Starts work on a host; returns the problem if that fails. Asking twice is harmless, since the host starts the work
 * once: a lost answer is asked for again until the deadline, and once after it in case this worker was paused. A refusal
 * only means that nothing was started if it answers the first request of the worker that logged the start (`isOurs`).
 */
export async function startUntilAnswered(
  context: WorkerContext,
  task: HostTask & { isOurs: boolean },
  request: StartRequest,
  withinMs: number,
): Promise<ScriptResult | undefined> {
  const deadlineMs = context.store.clock.nowMs() + withinMs;
  for (let isFirst = task.isOurs; ; isFirst = false) {
    const isLast = context.store.clock.nowMs() >= deadlineMs;
    const started = await startDetached(context.pool, getSshTarget(context, task.host), request);
    task.signal.throwIfAborted();
    if (started.kind === 'started' || started.kind === 'attached') return undefined;
    if (started.kind === 'fenced') {
      return {
        ...unknownResult('', '', 'KEYBUZZ_FENCED'),
        outcome: 'failed',
        reason: `${task.host} refused the step: a newer run has the lock ${started.lock} (fence ${started.newest}).`,
        fix: `Type \`lock\` to see who has it now. If no other run does, delete /var/lib/keybuzz/fences/${started.lock} on ${task.host}, then resume.`,
      };
    }
    const answer = unknownResult(started.reason, started.fix, started.code);
    if (started.kind === 'failed' && isFirst) return { ...answer, outcome: 'failed' };
    if (isLast) return answer;
    await delay(START_AGAIN_MS, undefined, { signal: task.signal });
  }
}

/** How a script marks a detail that it can't know yet: see `change` in lib.sh. */
const PREDICTED = /(^|, )predicted$/;

/** The changes and diffs that a script reported on a host. */
export function collectChanges(step: string, host: string, result: ScriptResult): { changes: Change[]; diffs: Diff[] } {
  const lines = result.lines.flatMap((line) => (line.kind === 'change' ? [line] : []));
  return {
    changes: lines.map(({ changeKind: kind, target, detail }) => {
      const change = { host, step, kind, target, detail };
      return PREDICTED.test(detail) ? { ...change, isPredicted: true } : change;
    }),
    diffs: lines
      .filter((line) => line.diff.length > 0)
      .map((line) => ({ host, target: line.target, text: line.diff.join('\n').slice(0, DIFF_CHARACTERS_MAX) })),
  };
}
