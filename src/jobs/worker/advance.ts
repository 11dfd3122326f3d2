import { setMaxListeners } from 'node:events';
import PQueue from 'p-queue';
import { ConfigError, ExternalError, KeybuzzError, explainError } from '../../core/errors.ts';
import { notPassing, listPassing, sentenceOfChecks } from '../../modules/contract/findings.ts';
import {
  hostsOfStep,
  isChange,
  listStages,
  type Step,
  moduleOfStep,
  stepsOfStage,
  isScript,
} from '../../modules/contract/plan.ts';
import { decideRights } from '../run/lost-rights.ts';
import { decide, isNext, listDueLocks, type NextAction } from '../run/decide.ts';
import type { EventBody } from '../run/events.ts';
import { decideFormat } from '../run/format.ts';
import { currentStage } from '../run/preconditions.ts';
import { type RunState, findHostState } from '../run/state.ts';
import { runChecks, pollChecks } from '../steps/checks.ts';
import { HOSTS_AT_ONCE, getModule, type WorkerContext, type RunJob, type ReadJob } from '../steps/worker-context.ts';
import { openLog } from '../store/run-log.ts';
import { applyLocally } from './apply-step.ts';
import { decideFreeze } from './freeze.ts';
import { getKind, openReadJob } from './preview-step.ts';
import { decideTurn } from './preview-turns.ts';
import { takePreview } from './preview.ts';

type ActionOf<T extends NextAction['do']> = Extract<NextAction, { do: T }>;

/** Actions that change nothing on any host. */
type ReadAction = ActionOf<'preview' | 'decide-turn' | 'run-checks'>;

function getStep(state: RunState, id: string): Step {
  const step = state.plan.steps.find((candidate) => candidate.id === id);
  if (step === undefined) throw new Error(`The plan of run ${state.runId} has no step ${id}`);
  return step;
}

function decideNext({ store, findLostRights }: WorkerContext, state: RunState): NextAction {
  return (
    decideFormat(state) ?? (findLostRights && decideRights(state, findLostRights)) ?? decide(state, store.clock.nowMs())
  );
}

/** Appends `bodies`, unless the next action of the run is no longer `action`. */
function appendIf(job: RunJob, action: NextAction['do'], ...bodies: EventBody[]): Promise<RunState> {
  return job.log.append((state) => (decideNext(job.context, state).do === action ? bodies : undefined));
}

/** Returns the event that follows from a state alone. It is written together with the events that led to that state. */
function findFollowUp(context: WorkerContext, state: RunState): EventBody | undefined {
  const next = decideNext(context, state);
  return next.do === 'append' ? next.body : undefined;
}

/** Takes the locks that are due. Returns false if the run has to wait for them in a queue. */
async function acquireLocks(job: RunJob, state: RunState): Promise<boolean> {
  const { locks } = job.context;
  const why = { owner: state.person.name, reason: state.command };
  const acquired = await locks.acquire(state.runId, listDueLocks(state), why);
  if (acquired.taken) {
    const after = await appendIf(job, 'acquire-locks', { type: 'locks.taken', fences: acquired.fences });
    // The locks are given back if another worker has finished the run or this stage since the decision.
    const isOurs = acquired.fences.every(({ number }) => after.fences.some((fence) => fence.number === number));
    if (!isOurs) {
      const taken = acquired.fences.map(({ lock }) => lock);
      for (const runId of await locks.release(state.runId, taken, acquired.fences))
        await job.context.queues.enqueue(runId);
    }
    return true;
  }
  const { lock, holder, since } = acquired;
  if (state.waitingFor?.lock !== lock || state.waitingFor.holder !== holder) {
    const after = await appendIf(job, 'acquire-locks', { type: 'locks.waiting', lock, holder, since });
    if (after.waitingFor !== undefined) return false;
    // The run was cancelled or has lost its rights meanwhile. It gives up its place in the locks' queues, because a place that
    // the run log doesn't record would block other runs.
    for (const runId of await locks.release(state.runId, state.plan.locks, [])) await job.context.queues.enqueue(runId);
    return true;
  }
  return false;
}

/** Frees the run's locks and its places in their queues, and wakes the runs that wait for them. */
async function releaseLocks({ context, log }: RunJob, state: RunState, isStillDue: (now: RunState) => boolean) {
  const waiting = await context.locks.release(state.runId, state.plan.locks, state.fences);
  await log.append((now) => (isStillDue(now) ? { type: 'locks.released' } : undefined));
  for (const runId of waiting) await context.queues.enqueue(runId);
}

/**
 * Applies a change freeze before a run changes these hosts. Returns the hosts that may be worked on. During a freeze, these are
 * only the hosts where work has begun. Returns undefined if the freeze has refused or paused the run.
 */
async function applyFreeze(job: RunJob, state: RunState, step: string, hosts: string[]): Promise<string[] | undefined> {
  const freeze = await job.context.changeFreeze();
  const next = freeze && decideFreeze(state, step, freeze);
  if (next === undefined) return hosts;
  const running = hosts.filter((host) => findHostState(state, step, host)?.status === 'running');
  if (running.length > 0) return running;
  const isStillDue = (now: RunState) => now.seq === state.seq;
  if (next.do === 'release-locks') await releaseLocks(job, state, isStillDue);
  if (next.do === 'append') await job.log.append((now) => (isStillDue(now) ? next.body : undefined));
  return undefined;
}

async function finishStep(job: RunJob, step: string, problem: { reason: string; fix: string }): Promise<void> {
  await job.log.append((state) => {
    const isRunning = state.steps.some(({ id, status }) => id === step && status === 'running');
    return isRunning ? { type: 'step.finished', step, outcome: 'failed', ...problem } : undefined;
  });
}

async function takeBaseline(job: RunJob, state: RunState, step: string): Promise<void> {
  const module = getModule(job.context, moduleOfStep(state.plan, step));
  const { results } = await runChecks(job.context, { module }, job.signal);
  await appendIf(job, 'baseline', { type: 'step.baseline', step, passing: listPassing(results) });
}

/** Waits until every check that passed before the step passes again. If one doesn't, it fails the step and returns false. */
async function passGate(job: RunJob, state: RunState, step: Step): Promise<boolean> {
  if (!isScript(step)) return true;
  const must = state.steps.find(({ id }) => id === step.id)?.baseline ?? [];
  const module = getModule(job.context, moduleOfStep(state.plan, step.id));
  const request = { module, must, deadlineSeconds: step.gateSeconds };
  const { results } = await pollChecks(job.context, request, job.signal);
  const failing = notPassing(results, must);
  if (failing.length === 0) return true;
  const reason = `Still unhealthy after ${step.gateSeconds} s: ${sentenceOfChecks(failing)}`;
  await finishStep(job, step.id, { reason, fix: `Type \`status ${module.name}\` to see all checks.` });
  return false;
}

/** Leaves a record outside Redis of what is about to run, where, and for whom. */
function trace({ context }: RunJob, state: RunState, what: string, { step, host }: { step: Step; host: string }): void {
  const { runId: run, person, command } = state;
  const script = isScript(step) && { script: step.script, scriptHash: step.scriptHash };
  context.trace?.(what, { run, person: person.id, command, step: step.id, host, ...script });
}

/** Traces checks and previews, because they run scripts on hosts, too. */
function traceRead(job: RunJob, state: RunState, next: ReadAction): void {
  if (next.do === 'run-checks') {
    const step = getStep(state, next.step);
    const hosts = 'hosts' in step ? step.hosts : undefined;
    trace(job, state, 'step started', { step, host: hosts?.join(' ') ?? 'all' });
    return;
  }
  const stage = listStages(state.plan).find(({ id }) => id === (next.do === 'preview' ? next.stage : next.host));
  for (const step of stage === undefined ? state.plan.steps : stepsOfStage(state.plan, stage)) {
    if (isScript(step)) trace(job, state, 'planning step', { step, host: hostsOfStep(step).join(' ') });
  }
}

async function work(job: RunJob, state: RunState, next: ActionOf<'work'>): Promise<void> {
  const step = getStep(state, next.step);
  if (next.gate && !(await passGate(job, state, step))) return;
  const queue = new PQueue({ concurrency: HOSTS_AT_ONCE });
  const kind = getKind(job.context, step, 'preview');
  const results = await Promise.allSettled(
    next.hosts.map((host) =>
      queue.add(async () => {
        job.signal.throwIfAborted();
        trace(job, state, 'step started', { step, host });
        await ('follow' in kind ? kind.follow(job, step, host) : applyLocally(job, kind, step, host));
      }),
    ),
  );
  const errors = results.flatMap((result) => (result.status === 'rejected' ? [result.reason as unknown] : []));
  const misconfigured = errors.find((error) => error instanceof ConfigError);
  if (misconfigured !== undefined) {
    await finishStep(job, step.id, { reason: misconfigured.message, fix: misconfigured.fix });
  } else if (errors.length > 0) throw errors[0];
}

/** Runs a step that only checks something, and returns its events. */
async function checkStep(job: ReadJob, step: Step): Promise<EventBody[]> {
  const { report, failure } = await getKind(job.context, step, 'check').check(job, step);
  const finished: EventBody = { type: 'step.finished', step: step.id, outcome: 'ok', reason: '', fix: '', ...failure };
  return report === undefined ? [finished] : [{ type: 'checks.answered', step: step.id, ...report }, finished];
}

async function performRead(job: ReadJob, next: ReadAction): Promise<EventBody[]> {
  if (next.do === 'preview') return [await takePreview(job, next)];
  return next.do === 'decide-turn' ? decideTurn(job, next.host) : checkStep(job, getStep(job.state, next.step));
}

/** Performs an action that changes nothing, and logs its result unless the run has moved on meanwhile. */
async function performAndLog({ context, log, signal }: RunJob, state: RunState, next: ReadAction): Promise<void> {
  const bodies = await performRead(await openReadJob(context, state, signal), next);
  await log.append((newest) => (isNext(newest, next, context.store.clock.nowMs()) ? bodies : undefined));
}

/** Returns the ID of the current stage's first change step, or an empty text if it has none. */
function firstChange(state: RunState): string {
  const ids = currentStage(state)?.steps ?? [];
  return state.plan.steps.find((step) => ids.includes(step.id) && isChange(step))?.id ?? '';
}

/** Performs the actions of several hosts at once. Each new action starts as soon as it is due, until none is left. */
async function doTogether(job: RunJob, first: RunState): Promise<void> {
  const running = new Map<string, Promise<string>>();
  const stop = new AbortController();
  const shared = { ...job, signal: AbortSignal.any([job.signal, stop.signal]) };
  setMaxListeners(0, shared.signal);
  try {
    for (let state = first; ; state = await job.log.refresh()) {
      const next = decideNext(job.context, state);
      if (next.do === 'append') {
        await doNext(job, state, next);
        continue;
      }
      if (next.do !== 'together') return;
      for (const action of next.actions) {
        const key = 'step' in action ? action.step : JSON.stringify(action);
        if (!running.has(key))
          running.set(
            key,
            doNext(shared, state, action).then(() => key),
          );
      }
      running.delete(await Promise.race(running.values()));
    }
  } finally {
    stop.abort();
    await Promise.allSettled(running.values());
  }
}

/** Performs one action. Returns false if there is nothing more to do now. */
async function doNext(job: RunJob, state: RunState, next: NextAction): Promise<boolean> {
  switch (next.do) {
    case 'wait':
      return false;
    case 'append':
      await job.log.append((newest) => findFollowUp(job.context, newest));
      return true;
    case 'together':
      await doTogether(job, state);
      return true;
    case 'preview':
    case 'decide-turn':
    case 'run-checks':
      traceRead(job, state, next);
      await performAndLog(job, state, next);
      return true;
    case 'acquire-locks': {
      const allowed = await applyFreeze(job, state, firstChange(state), []);
      return allowed === undefined || acquireLocks(job, state);
    }
    case 'release-locks':
      await releaseLocks(job, state, (now) => decideNext(job.context, now).do === 'release-locks');
      return true;
    case 'baseline':
      await takeBaseline(job, state, next.step);
      return true;
    case 'work': {
      const hosts = await applyFreeze(job, state, next.step, next.hosts);
      if (hosts === undefined) return true;
      const isWhole = hosts.length === next.hosts.length;
      await work(job, state, { ...next, hosts, gate: next.gate && isWhole });
      return true;
    }
  }
}

/** Pauses a run after a defect, or ends the run if it only reads. Otherwise the run would be tried again and again. */
async function stopOnDefect(job: RunJob, error: unknown): Promise<void> {
  const { message: reason, fix } =
    error instanceof KeybuzzError
      ? error
      : { message: explainError(error), fix: "Check the worker's log, then try again." };
  await job.log.append((state) => {
    if (state.status === 'ended' || state.status === 'paused') return undefined;
    return !state.previewOnly && state.plan.steps.some(isChange)
      ? { type: 'run.paused', reason, fix }
      : { type: 'run.ended', ending: 'failed', reason, fix };
  });
}

/**
 * Advances a run until it ends or has to wait. Returns the newest sequence number it saw. Throws ExternalError when
 * Redis does not answer and the signal's reason when it must stop; either way the run can be continued.
 */
export async function advance(context: WorkerContext, runId: string, signal: AbortSignal): Promise<number> {
  const log = openLog(context.store, runId, (after) => findFollowUp(context, after));
  const job: RunJob = { context, log, signal };
  let state = await log.refresh();
  try {
    for (;;) {
      const hasActed = await doNext(job, state, decideNext(context, state));
      signal.throwIfAborted();
      // An append also reads what others wrote before it. Only without one does the log have to be read again.
      const known = await log.newest();
      const newest = known.seq === state.seq ? await log.refresh() : known;
      if (!hasActed && newest.seq === state.seq) return state.seq;
      state = newest;
    }
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof ExternalError) throw error;
    context.warn(`could not continue run ${runId}`, error);
    await stopOnDefect(job, error);
  }
  return (await log.refresh()).seq;
}
