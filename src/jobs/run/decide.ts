import { isDeepStrictEqual } from 'node:util';
import {
  hasSeveralStages,
  isChange,
  isCoveredByCleanUp,
  isRolling,
  listStages,
  type Stage,
  stageOfStep,
  stepsOfStage,
  isAlways,
  type Step,
} from '../../modules/contract/plan.ts';
import { changesOfStage, currentStage, decidePreconditions, decideProposal, holdsStageLocks } from './preconditions.ts';
import { decideStep } from './decide-step.ts';
import { mainSteps, plannedSteps } from './results.ts';
import { decideRolling, listNeededLocks } from './rolling.ts';
import { listTurns } from './turns.ts';
import {
  end,
  hasChangedSince,
  hasTouched,
  holdsOrAwaitsLocks,
  pauseRun,
  isFailedOrUnknown,
  isOnlyReported,
  isPassed,
  isRequirement,
  WAIT,
  type NextAction,
} from './next-action.ts';
import type { RunState, StepState } from './state.ts';

function isWorking(state: RunState): boolean {
  return state.steps.some((step) => step.hosts.some((host) => step.status === 'running' && host.status === 'running'));
}

function decideCancel(state: RunState, who: { name: string }): NextAction {
  const cleanUp = decideCleanUp(state);
  if (cleanUp !== undefined) return cleanUp;
  const isDone = ({ status, hosts }: StepState) =>
    status === 'ok' || (hosts.length > 0 && hosts.every((host) => host.status === 'ok'));
  const left = state.steps.filter((step, index) => !isDone(step) && !isAlways(state.plan.steps[index]));
  const names = left.map((step) => step.title);
  const rest = names.length === 0 ? '' : ` Not done: ${names.join(', ')}.`;
  return end(state, 'cancelled', `Cancelled by ${who.name}.${rest}`);
}

/** Returns the next action of a clean-up step (`always`). Returns undefined if no clean-up is needed, or if it has been tried. */
function decideCleanUp(state: RunState): NextAction | undefined {
  for (const [index, step] of state.plan.steps.entries()) {
    const progress = state.steps[index];
    if (progress === undefined || !isAlways(step) || !hasTouched(state, stageOfStep(state.plan, step.id))) continue;
    if (progress.status === 'pending' || progress.status === 'running') return decideStep(state, step, progress);
  }
  return undefined;
}

/**
 * Returns what to do after a step has failed, or undefined if no step has failed. A run that has changed something ends if its
 * clean-up has succeeded. The run is paused if the clean-up has failed, or if the plan has no clean-up.
 */
function decideFailure(state: RunState): NextAction | undefined {
  const bad = state.plan.steps.filter(
    (step, index) => isFailedOrUnknown(state.steps[index] ?? { status: 'ok' }) && !isOnlyReported(state, step),
  );
  const [first] = bad.filter((step) => !isAlways(step)).concat(bad);
  if (first === undefined) return undefined;
  const cleanUp = decideCleanUp(state);
  if (cleanUp !== undefined) return cleanUp;
  const { reason = '', fix = '', status } = state.steps.find((step) => step.id === first.id) ?? {};
  const hasChanges = state.plan.steps.some(isChange);
  if (!hasTouched(state)) {
    // True for checks that ran under the locks, before the first change. `fences` can't show this, because the run releases its
    // locks before it ends.
    const isUnderLocks = first.kind === 'checks' && (state.preview?.changes.length ?? 0) > 0;
    // An unknown result is no reason to refuse the run for good. The run is paused, and a resume runs the checks again.
    const isUnanswered = isRequirement(first) && status === 'unknown';
    if (isUnanswered) return pauseRun(state, reason, fix);
    if (isUnderLocks || isRequirement(first)) return end(state, 'refused', reason, fix);
    if (!hasChanges || state.fences.length === 0) return end(state, 'failed', reason, fix);
    return pauseRun(state, reason, fix);
  }
  const isCleanedUp = isCoveredByCleanUp(state.plan, first) && !bad.some(isAlways);
  return isCleanedUp ? end(state, 'failed', reason, fix) : pauseRun(state, reason, fix);
}

/** True if the step has `isPlannedAgain`, and the preview still lists changes of steps that are already done. */
function needsNewPreview({ preview, steps }: RunState, step: Step): boolean {
  if (step.kind !== 'script' || step.isPlannedAgain !== true) return false;
  return steps.some(({ id, status }) => status === 'ok' && preview?.changes.some((change) => change.step === id));
}

/** Returns the next action of a stage, or undefined if the rest of the stage would change nothing. */
function decideStage(state: RunState, stage: Stage, nowMs: number): NextAction | undefined {
  const open = stepsOfStage(state.plan, stage).flatMap((step) => {
    const progress = state.steps.find(({ id }) => id === step.id);
    return progress === undefined || isPassed(state, step, progress) ? [] : [{ step, progress }];
  });
  const [due] = open;
  if (due !== undefined && isRequirement(due.step)) return decideStep(state, due.step, due.progress);
  const hasChanges = stepsOfStage(state.plan, stage).some(isChange);
  const preconditions = hasChanges ? decidePreconditions(state, stage, nowMs) : undefined;
  const first = preconditions ?? decideProposal(state, stage, nowMs);
  if (first !== undefined) return first;
  if (due !== undefined && needsNewPreview(state, due.step)) return { do: 'preview', locked: true };
  const isNoop = hasChanges && !holdsStageLocks(state, stage) && changesOfStage(state, stage).length === 0;
  for (const { step, progress } of open) {
    if (!isNoop || !isChange(step)) return decideStep(state, step, progress);
    // The step is marked as done, so that a resume doesn't return to this step when a later stage is half done.
    const passed = {
      type: 'step.finished',
      step: step.id,
      outcome: 'ok',
      reason: 'Nothing to change.',
      fix: '',
    } as const;
    if (hasSeveralStages(state.plan)) return { do: 'append', body: passed };
  }
  return undefined;
}

/** Runs the opening checks of all independent stages at once. Otherwise each stage might wait for the same dead host in turn. */
function decideOpeningChecks(state: RunState): NextAction | undefined {
  if (state.plan.hasIndependentStages !== true) return undefined;
  const opening = listStages(state.plan).map(({ steps }) => steps[0]);
  const actions = plannedSteps(state)
    .filter(({ step, progress }) => step.kind === 'checks' && opening.includes(step.id) && progress.status !== 'ok')
    .map(({ step, progress }) => decideStep(state, step, progress));
  if (actions.length === 0) return undefined;
  return actions.find((action) => action.do === 'append') ?? { do: 'together', actions };
}

/**
 * Pauses a half-done run again if its last resume or approval is older than an approval is valid, and the run has changed nothing
 * since. Such a run has waited for a worker or a lock. Returns undefined if the run may go on.
 */
function decideOldResume(state: RunState, nowMs: number): NextAction | undefined {
  const { approval, resumedAt = '' } = state;
  const agreedAt = [resumedAt, ...(approval?.given ?? []).map(({ at }) => at)].sort().at(-1) ?? '';
  const mayGoOn = state.status !== 'paused' && (approval === undefined || approval.decision === 'approved');
  if (agreedAt === '' || !mayGoOn || state.cancel !== undefined || isWorking(state)) return undefined;
  if (nowMs < Date.parse(agreedAt) + state.gate.expiresAfterSeconds * 1000) return undefined;
  if (!hasTouched(state) || hasChangedSince(state, agreedAt)) return undefined;
  // A rolling run holds no locks while it is paused.
  if (isRolling(state.plan) && holdsOrAwaitsLocks(state)) return { do: 'release-locks' };
  const reason = 'The run waited too long for a worker or a lock after it was resumed or approved.';
  return pauseRun(state, reason, `To continue it, type \`resume ${state.runId}\`.`, currentStage(state));
}

/**
 * Decides a run's next action from its state and the time alone. The caller performs the action, appends the result to the run
 * log, and calls `decide` again. If two workers perform one action at once, the run log and the hosts accept it only once.
 */
export function decide(state: RunState, nowMs: number): NextAction {
  if (state.status === 'ended') return WAIT;
  if (state.abandon !== undefined && (state.status === 'paused' || !isWorking(state))) {
    return end(state, 'abandoned', `Abandoned by ${state.abandon.person.name}.`);
  }
  const expired = decideOldResume(state, nowMs);
  if (expired !== undefined) return expired;
  if (isRolling(state.plan)) return decideRolling(state, nowMs);
  if (state.cancel !== undefined && !isWorking(state)) return decideCancel(state, state.cancel.person);
  if (state.status === 'paused') return WAIT;
  const first = decideFailure(state) ?? decideOpeningChecks(state);
  if (first !== undefined) return first;
  const stage = currentStage(state);
  if (stage !== undefined) {
    // The run still holds the locks of a finished stage. It releases them, so that other runs can use them while this stage waits
    // for its own locks.
    if (state.fences.length > 0 && !holdsStageLocks(state, stage)) return { do: 'release-locks' };
    const next = decideStage(state, stage, nowMs);
    if (next !== undefined) return next;
  }
  const isAllLeftOut = state.plan.hasIndependentStages === true && mainSteps(state).length === 0;
  if (isAllLeftOut) return end(state, 'refused', 'Every module was left out.');
  const isSkipped = hasSeveralStages(state.plan) || state.steps.some(({ status }) => status !== 'ok');
  const isUntouched = isSkipped && state.plan.steps.some(isChange) && !hasTouched(state);
  return end(state, 'ok', isUntouched ? 'Nothing to change.' : '');
}

export type { NextAction };

/** True while `action` is the run's next action, or one of several next actions. */
export function isNext(state: RunState, action: NextAction, nowMs: number): boolean {
  const next = decide(state, nowMs);
  return (next.do === 'together' ? next.actions : [next]).some((one) => isDeepStrictEqual(one, action));
}

/** The locks to take when the next action is `acquire-locks`. */
export function listDueLocks(state: RunState): string[] {
  return isRolling(state.plan) ? listNeededLocks(listTurns(state)) : (currentStage(state)?.locks ?? []);
}
