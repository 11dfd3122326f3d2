import { isChange, isMeasurement, stageOfStep, type Stage, type Step } from '../../modules/contract/plan.ts';
import type { Ending, EventBody, Problem } from './events.ts';
import type { HostState, RunState, RunSteps, StepState } from './state.ts';

/** What a worker does next with a run. */
export type NextAction =
  /** Do nothing until a person acts, or until the time `untilMs` (epoch ms). */
  | { do: 'wait'; untilMs: number | undefined }
  /** Append an event that follows from the state alone. */
  | { do: 'append'; body: EventBody }
  /** Preview the changes. With `stage`, preview only the changes of the stage with this ID. */
  | { do: 'preview'; locked: boolean; stage?: string }
  | { do: 'acquire-locks' }
  | { do: 'release-locks' }
  | { do: 'baseline'; step: string }
  /** Start or continue the step's work on these hosts. With `gate`, the checks of the baseline must pass again first. */
  | { do: 'work'; step: string; hosts: string[]; gate: boolean }
  /** Decide a host's turn. The decision is outdated once `finishedPeers` has changed. */
  | { do: 'decide-turn'; host: string; finishedPeers: number }
  /** Perform the actions of several hosts or stages at once. Some of them may be under way already. */
  | { do: 'together'; actions: NextAction[] }
  /** Run a step that only checks something. */
  | { do: 'run-checks'; step: string };

export const WAIT: NextAction = { do: 'wait', untilMs: undefined };

/** True while the run holds a lock or a place in a lock's queue. Both keep other runs off the cluster. */
export function holdsOrAwaitsLocks(state: RunState): boolean {
  return state.fences.length > 0 || state.waitingFor !== undefined;
}

/** Ends the run, after releasing its locks and places in queues. */
export function end(state: RunState, ending: Ending, reason: string, fix = ''): NextAction {
  if (holdsOrAwaitsLocks(state)) return { do: 'release-locks' };
  return { do: 'append', body: { type: 'run.ended', ending, reason, fix } };
}

/**
 * True once the run has started a change on any host. With `stage`, only the changes of that stage count. A measurement that
 * failed never counts.
 */
export function hasTouched(state: Pick<RunState, 'plan' | 'steps'>, stage?: Stage): boolean {
  return state.plan.steps.some((step, index) => {
    const progress = state.steps[index];
    if (progress === undefined || !isChange(step) || (isMeasurement(step) && isFailedOrUnknown(progress))) return false;
    return (stage === undefined || stage.steps.includes(step.id)) && progress.hosts.some((host) => host.attempt > 0);
  });
}

/** True once a change has started after this time (ISO 8601). */
export function hasChangedSince({ plan, steps }: RunState, at: string): boolean {
  return plan.steps.some(
    (step, index) => isChange(step) && steps[index]?.hosts.some(({ startedAt = '' }) => startedAt >= at),
  );
}

/** Pauses the run for people to look at. Releases the locks first if nothing was changed (in this stage, if given). */
export function pauseRun(state: RunState, reason: string, fix: string, stage?: Stage): NextAction {
  if (holdsOrAwaitsLocks(state) && !hasTouched(state, stage)) return { do: 'release-locks' };
  return { do: 'append', body: { type: 'run.paused', reason, fix } };
}

/** True for a step or host that has failed, or whose outcome is unknown. */
export function isFailedOrUnknown({ status }: Pick<StepState | HostState, 'status'>): boolean {
  return status === 'failed' || status === 'unknown';
}

/** True for preflight checks, which must pass before their stage is previewed or changed. */
export function isRequirement(step: Step | undefined): boolean {
  return step?.kind === 'checks' && step.isRequirement === true;
}

/** Returns why the run goes on without the stage of this step, or undefined if the stage is not left out. */
export function findLeftOut({ plan, preview }: RunSteps, step: string): Problem | undefined {
  if (plan.hasIndependentStages !== true) return undefined;
  return preview?.leftOut?.find((problem) => stageOfStep(plan, problem.step)?.steps.includes(step));
}

/** True when nothing is left to do for a step. */
export function isPassed(state: RunState, step: Step, progress: StepState): boolean {
  if (findLeftOut(state, step.id) !== undefined) return true;
  return progress.status === 'ok' || (isFailedOrUnknown(progress) && isOnlyReported(state, step));
}

/** True for a step whose failure doesn't stop the run. In a plan-only run, the preflight checks are such a step. */
export function isOnlyReported(state: RunState, step: Step): boolean {
  const mayFail = 'mayFail' in step && step.mayFail === true;
  return mayFail || isMeasurement(step) || (state.previewOnly && isRequirement(step));
}
