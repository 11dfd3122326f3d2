import { setTimeout as delay } from 'node:timers/promises';
import { sha256 } from '../../core/hash.ts';
import { isExcerpt, PreviewFacts } from '../../modules/contract/facts.ts';
import { moduleOfStep, ScriptStep, isAlways } from '../../modules/contract/plan.ts';
import { followDetached, inspectDetached, runRead, type ScriptResult, type WorkState } from '../../ssh/index.ts';
import { isConclusive } from '../run/any-host.ts';
import type { EventBody } from '../run/events.ts';
import { removedPackages, isHandover } from '../run/preview.ts';
import { hasSameLocks, type HostState, type RunState } from '../run/state.ts';
import { getInputs } from '../run/turns.ts';
import { loadScriptCall, type ScriptCall } from '../steps/script-call.ts';
import { getTail, saveOutput } from '../store/output.ts';
import { awaitEarlierWork } from '../steps/await-earlier-steps.ts';
import { collectFacts } from '../steps/checks.ts';
import { confirmOnHost } from '../steps/confirm-new-connection.ts';
import {
  collectChanges,
  hostState,
  problemOfResult,
  progressWriter,
  startUntilAnswered,
  unknownResult,
  type HostTask,
} from '../steps/host-task.ts';
import {
  getSshTarget,
  type WorkerContext,
  type Found,
  type ReadJob,
  type RunJob,
  type ScriptKind,
} from '../steps/worker-context.ts';

/** A script whose check mode takes longer than this is faulty. */
const CHECK_MODE_SECONDS_MAX = 120;

/** The timeout for each try of a repeated read. A host that is shutting down may keep connections open without answering. */
const REPEATED_SECONDS = 10;
const REPEAT_MS = 500;

const EARLIER_WORK_FIX = 'An earlier step may still be running there. Resume the run when the host is reachable.';

/** The states of work that has left no result, and never will. */
const OVER: readonly WorkState[] = ['absent', 'prepared', 'lost', 'rebooted', 'refused'];

/**
 * Returns the attempt whose directory on the host holds the work. Before a new attempt, the host is asked about the previous
 * attempt. If that one is still running or has finished since, it is continued and not started again. If it has not started, the
 * host forbids its start. Otherwise a worker that was paused could start it beside the new attempt.
 */
async function chooseAttempt(context: WorkerContext, task: HostTask, state: RunState): Promise<number> {
  const before = hostState(state, task);
  if (before === undefined || before.work === 0 || task.step.mode === 'read') return state.attempt;
  const key = { run: state.runId, step: task.step.id, attempt: before.work };
  const found = await inspectDetached(context.pool, getSshTarget(context, task.host), { key, how: 'forbid' });
  if (before.status === 'unknown') return OVER.includes(found.state) ? state.attempt : before.work;
  return found.state === 'running' ? before.work : state.attempt;
}

/** A host whose work has begun. `isOurs` is true if this worker has logged the start. */
interface StartedHost {
  host: HostState;
  isOurs: boolean;
}

/** True if work may still begin, because the run was not cancelled, resumed or deprived of its locks since `state`. */
function isStillValid(now: RunState, state: RunState): boolean {
  const isStopped = now.cancel !== undefined && state.cancel === undefined;
  return now.attempt === state.attempt && hasSameLocks(now, state) && !isStopped;
}

/**
 * Logs the start of the host's work. If another worker has done that already, this worker attaches to the work. Returns
 * undefined if the work must not start, because the run has changed since the decision.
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
  if (isAlways(task.step)) {
    const reason = await awaitEarlierWork(context, task, at.state);
    if (reason !== undefined) return unknownResult(reason, EARLIER_WORK_FIX, 'KEYBUZZ_EARLIER_WORK_UNKNOWN');
  }
  const key = { run: at.state.runId, step: task.step.id, attempt: host.work };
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

/** Runs a script that only reads. A repeated read also ends when its host has been unreachable for too long. */
async function read(context: WorkerContext, task: HostTask, call: ScriptCall): Promise<ScriptResult> {
  const { isRepeated, timeoutSeconds } = task.step;
  if (isRepeated !== true) return runOnce(context, task, call, timeoutSeconds);
  const deadlineMs = performance.now() + timeoutSeconds * 1000;
  let contactMs = performance.now();
  for (;;) {
    // The time is taken before the try. So if this process was paused, the host gets one more try.
    const triedMs = performance.now();
    context.pool.renew(getSshTarget(context, task.host));
    const result = await runOnce(context, task, call, REPEATED_SECONDS);
    if (result.exitCode !== null) contactMs = performance.now();
    if (result.outcome === 'ok' || triedMs > deadlineMs) return result;
    if (triedMs - contactMs > context.unreachableMs) return { ...result, outcome: 'unknown' };
    await delay(REPEAT_MS, undefined, { signal: task.signal });
  }
}

async function finish(context: WorkerContext, task: HostTask, attempt: number, result: ScriptResult): Promise<void> {
  // The output is sent first, on the same connection. So it is always stored before the event that has its hash.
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
 * Starts or continues the script on one host, until its result is in the run log. Throws when the worker must stop or Redis
 * doesn't answer. The script then goes on, and another worker attaches to it.
 */
async function follow({ context, log, signal }: RunJob, step: ScriptStep, host: string): Promise<void> {
  const task = { log, step, host, signal };
  const state = await log.newest();
  const inputs = getInputs(state, step, host);
  const call = await loadScriptCall(context, moduleOfStep(state.plan, step.id), { ...step, inputs });
  const started = await begin(context, task, state);
  if (started === undefined) return;
  const result =
    step.mode === 'read' ? await read(context, task, call) : await runChange(context, task, { state, started, call });
  signal.throwIfAborted();
  await finish(context, task, started.host.attempt, result);
}

/** Runs the script in check mode, and shows its report to the guard of every module. */
async function preview(job: ReadJob, step: ScriptStep, host: string): Promise<Found> {
  const { context, state, inspector, installs, signal } = job;
  const module = moduleOfStep(state.plan, step.id);
  const inputs = getInputs(state, step, host, job.chosen);
  const fallback = installs.includes(module) ? 'generated' : undefined;
  const result = await runRead(context.pool, getSshTarget(context, host), {
    ...(await loadScriptCall(context, module, { ...step, inputs }, fallback)),
    mode: 'check',
    timeoutSeconds: CHECK_MODE_SECONDS_MAX,
    signal,
  });
  const facts = collectFacts(result.lines);
  const { changes, diffs } = collectChanges(step.id, host, result);
  const handsOver = changes.some(isHandover) ? step.of : undefined;
  const shown = { host, inputs, facts, module, handsOver, isReboot: state.plan.host?.goesDown === true };
  for (const one of context.modules) await one.guard(one, shown, inspector);
  const isOk = result.outcome === 'ok' && result.malformed.length === 0;
  const isFinal = PreviewFacts.parse(facts).final;
  return {
    changes,
    diffs,
    facts,
    remarks: result.lines.flatMap((line) => (line.kind === 'check' ? line.text : [])),
    problems: isOk
      ? []
      : [{ host, step: step.id, ...problemOfResult(step, host, result), ...(isFinal && { isFinal }) }],
    isUnreachable: result.outcome === 'unknown',
    isConclusive: isConclusive(result),
  };
}

/** Runs a script on hosts over SSH. */
export const script: ScriptKind<ScriptStep> = { schema: ScriptStep, preview, follow };
