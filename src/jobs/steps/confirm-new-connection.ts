import { type ScriptStep, moduleOfStep } from '../../modules/contract/plan.ts';
import { followDetached, type RunKey, type ScriptResult } from '../../ssh/index.ts';
import type { HostState, RunState } from '../run/state.ts';
import { startUntilAnswered, type HostTask } from './host-task.ts';
import { loadScriptCall } from './script-call.ts';
import { getSshTarget, type WorkerContext } from './worker-context.ts';

/** A script that has succeeded on a host, and what confirms it. */
interface Confirming {
  state: RunState;
  host: HostState;
  confirm: NonNullable<ScriptStep['confirm']>;
  result: ScriptResult;
}

/** One result of both: everything they printed, and the confirmation's outcome. */
function merged(script: ScriptResult, confirmation: ScriptResult): ScriptResult {
  const { outcome, exitCode, code, reason, fix } = confirmation;
  const output = `${script.output}${confirmation.output}`;
  return {
    ...script,
    outcome,
    exitCode,
    code,
    reason,
    fix,
    output,
    lines: [...script.lines, ...confirmation.lines],
    outputBytes: script.outputBytes + confirmation.outputBytes,
    malformed: [...script.malformed, ...confirmation.malformed],
  };
}

function unconfirmed(host: string, problem: ScriptResult): ScriptResult {
  const reason = `Could not confirm the change on ${host} over a new connection: ${problem.reason}`;
  return { ...problem, reason, fix: `The host undoes the change by itself. ${problem.fix}` };
}

/**
 * Runs the step's confirmation over a new connection: an existing one may keep working when new ones are refused. A
 * worker that takes over attaches to it. A host that stays unreachable is `unknown`.
 */
export async function confirmOnHost(context: WorkerContext, task: HostTask, at: Confirming): Promise<ScriptResult> {
  const { confirm, host, state, result } = at;
  const target = getSshTarget(context, task.host);
  const module = moduleOfStep(state.plan, task.step.id);
  const call = await loadScriptCall(context, module, { ...confirm, inputs: {} });
  const key: RunKey = { run: state.runId, step: `${task.step.id}-confirm`, attempt: host.work };
  const withinMs = Math.max(context.unreachableMs, confirm.timeoutSeconds * 1000);
  context.pool.renew(target);
  const request = { key, ...call, timeoutSeconds: confirm.timeoutSeconds, fences: state.fences };
  const problem = await startUntilAnswered(context, { ...task, isOurs: true }, request, withinMs);
  if (problem !== undefined) return merged(result, unconfirmed(task.host, problem));
  const confirmation = await followDetached(context.pool, target, {
    key,
    redact: call.redact,
    deadlineMs: withinMs,
    signal: task.signal,
  });
  return merged(result, confirmation);
}
