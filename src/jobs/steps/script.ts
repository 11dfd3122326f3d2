import { setTimeout as delay } from 'node:timers/promises';
import { sha256 } from '../../core/hash.ts';
import { isExcerpt } from '../../modules/contract/apps.ts';
import { moduleOfStep } from '../../modules/contract/plan.ts';
import {
  followDetached,
  inspectDetached,
  runRead,
  type RunKey,
  type ScriptResult,
  type WorkState,
} from '../../ssh/index.ts';
import type { EventBody } from '../run/events.ts';
import { removedPackages } from '../run/preview.ts';
import { hasSameLocks, type HostState, type RunState } from '../run/state.ts';
import { getInputs } from '../run/turns.ts';
import { getTail, saveOutput } from '../store/output.ts';
import { awaitEarlierWork } from './await-earlier-steps.ts';
import { collectFacts } from './checks.ts';
import { confirmOnHost } from './confirm-new-connection.ts';
import {
  collectChanges,
  hostState,
  problemOfResult,
  progressWriter,
  startUntilAnswered,
  unknownResult,
  type HostTask,
} from './host-task.ts';
import { loadReleaseInputs } from './release.ts';
import { loadScriptCall, getSshTarget, type ScriptCall, type WorkerContext } from './worker-context.ts';

/** Timeout of each try of a repeated read: a host that is shutting down may keep connections open without answering. */
const REPEATED_SECONDS = 10;
const REPEAT_MS = 500;

const EARLIER_WORK_FIX = 'An earlier step may still be running there. Resume the run when the host is reachable.';

function toRunKey(runId: string, step: string, attempt: number): RunKey {
  return { run: runId, step, attempt };
}

/** States of work that left no result and will never leave one. */
const OVER: readonly WorkState[] = ['absent', 'prepared', 'lost', 'rebooted', 'refused'];

/**
 * The attempt whose directory on the host holds the work. Before a new attempt, asks the host about the previous one:
 * if that is still running or has finished since, it is continued, not started again. If it has not started, it is
 * forbidden to: a worker that was paused could otherwise start it beside the new attempt.
 */
async function chooseAttempt(context: WorkerContext, task: HostTask, state: RunState): Promise<number> {
  const before = hostState(state, task);
  if (before === undefined || before.work === 0 || task.step.mode === 'read') return state.attempt;
  const key = toRunKey(state.runId, task.step.id, before.work);
  const found = await inspectDetached(context.pool, getSshTarget(context, task.host), { key, how: 'forbid' });
  if (before.status === 'unknown') return OVER.includes(found.state) ? state.attempt : before.work;
  return found.state === 'running' ? before.work : state.attempt;
}

/** A host whose work has begun; `isOurs` when this worker logged its start. */
interface StartedHost {
  host: HostState;
  isOurs: boolean;
}

/** True unless the run was cancelled, resumed or deprived of its locks since `state`: its work may begin. */
function isStillValid(now: RunState, state: RunState): boolean {
  const isStopped = now.cancel !== undefined && state.cancel === undefined;
  return now.attempt === state.attempt && hasSameLocks(now, state) && !isStopped;
}

/**
 * Logs the start of the host's work, unless another worker already has: then returns the work to attach to. Undefined:
 * it must not start, since the run has changed since the decision.
 */
async function begin(context: WorkerContext, task: HostTask, state: RunState): Promise<StartedHost | undefined> {
  const running = hostState(state, task);
  if (running?.status === 'running') return { host: running, isOurs: false };
  const work = await chooseAttempt(context, task, state);
  let isOurs = false;
  const after = await task.log.append((now) => {
    const host = hostState(now, task);
    const isTaken = host === undefined || host.status === 'running' || host.attempt >= now.attempt;
    isOurs = !isTaken && isStillValid(now, state);
    if (!isOurs) return undefined;
    return { type: 'host.started', step: task.step.id, host: task.host, attempt: now.attempt, work };
  });
  const host = hostState(after, task);
  return host?.status === 'running' ? { host, isOurs } : undefined;
}

async function runChange(
  context: WorkerContext,
  task: HostTask,
  at: { state: RunState; started: StartedHost; call: ScriptCall },
): Promise<ScriptResult> {
  const target = getSshTarget(context, task.host);
  const { host, isOurs } = at.started;
  if (task.step.always === true) {
    const reason = await awaitEarlierWork(context, task, at.state);
    if (reason !== undefined) return unknownResult(reason, EARLIER_WORK_FIX, 'KEYBUZZ_EARLIER_WORK_UNKNOWN');
  }
  const key = toRunKey(at.state.runId, task.step.id, host.work);
  if (host.work === host.attempt) {
    const problem = await startUntilAnswered(
      context,
      { ...task, isOurs },
      {
        key,
        ...at.call,
        removals: removedPackages(at.state.preview?.changes ?? [], task.host),
        timeoutSeconds: task.step.timeoutSeconds,
        fences: at.state.fences,
      },
      context.unreachableMs,
    );
    if (problem !== undefined) return problem;
  }
  const result = await followDetached(context.pool, target, {
    key,
    redact: at.call.redact,
    onLine: progressWriter(context, task, host.attempt),
    deadlineMs: context.unreachableMs,
    signal: task.signal,
  });
  if (result.outcome !== 'ok' || task.step.confirm === undefined) return result;
  return confirmOnHost(context, task, { state: at.state, host, confirm: task.step.confirm, result });
}

function runOnce(
  context: WorkerContext,
  task: HostTask,
  call: ScriptCall,
  timeoutSeconds: number,
): Promise<ScriptResult> {
  return runRead(context.pool, getSshTarget(context, task.host), {
    ...call,
    mode: 'read',
    timeoutSeconds,
    signal: task.signal,
  });
}

/** Runs a read. One that is repeated also ends when its host has been unreachable for too long. */
async function read(context: WorkerContext, task: HostTask, call: ScriptCall): Promise<ScriptResult> {
  const { isRepeated, timeoutSeconds } = task.step;
  if (isRepeated !== true) return runOnce(context, task, call, timeoutSeconds);
  const deadlineMs = performance.now() + timeoutSeconds * 1000;
  let contactMs = performance.now();
  for (;;) {
    // Decided before asking: if this process was paused, the host gets one more try.
    const askedMs = performance.now();
    context.pool.renew(getSshTarget(context, task.host));
    const result = await runOnce(context, task, call, REPEATED_SECONDS);
    if (result.exitCode !== null) contactMs = performance.now();
    if (result.outcome === 'ok' || askedMs > deadlineMs) return result;
    if (askedMs - contactMs > context.unreachableMs) return { ...result, outcome: 'unknown' };
    await delay(REPEAT_MS, undefined, { signal: task.signal });
  }
}

async function finish(context: WorkerContext, task: HostTask, attempt: number, result: ScriptResult): Promise<void> {
  // Sent before the event with its hash, on the same connection, and awaited together with it.
  const saved = saveOutput(context.store, { ...task, runId: task.log.runId }, result.output);
  // Any script that fails may show the log of its service.
  const mayHaveLogs = task.step.redactsAll === true || result.outcome !== 'ok';
  const isDefect = result.outcome === 'ok' && result.malformed.length > 0;
  const body: EventBody = {
    type: 'host.finished',
    step: task.step.id,
    host: task.host,
    attempt,
    outcome: isDefect ? 'failed' : result.outcome,
    exitCode: result.exitCode,
    changes: collectChanges(task.step.id, task.host, result).changes,
    checks: result.lines.flatMap((line) =>
      line.kind === 'check' ? [{ check: line.id, answer: line.answer, value: line.value, text: line.text }] : [],
    ),
    facts: collectFacts(result.lines.filter((line) => line.kind === 'fact' && !isExcerpt(line.key))),
    tail: mayHaveLogs ? [] : getTail(result.output),
    outputBytes: result.outputBytes,
    outputHash: sha256(result.output),
    ...problemOfResult(task.step, task.host, result),
  };
  const appended = task.log.append((state) => {
    const host = hostState(state, task);
    return host?.status === 'running' && host.attempt === attempt ? body : undefined;
  });
  await Promise.all([saved, appended]);
}

/**
 * Starts or continues a script step on one host, until its result is in the log. Throws when the worker must stop
 * (signal) or Redis does not answer: the work on the host continues, and another worker attaches to it.
 */
export async function workOnHost(context: WorkerContext, task: HostTask): Promise<void> {
  const state = await task.log.newest();
  const inputs = { ...getInputs(state, task.step, task.host), ...(await loadReleaseInputs(context, state, task.step)) };
  const call = await loadScriptCall(context, moduleOfStep(state.plan, task.step.id), { ...task.step, inputs });
  const started = await begin(context, task, state);
  if (started === undefined) return;
  const result =
    task.step.mode === 'read'
      ? await read(context, task, call)
      : await runChange(context, task, { state, started, call });
  task.signal.throwIfAborted();
  await finish(context, task, started.host.attempt, result);
}
