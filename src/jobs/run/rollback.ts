import { isSuperseded } from '../../modules/contract/facts.ts';
import { isAlways } from '../../modules/contract/plan.ts';
import { readFacts } from './any-host.ts';
import { findStep, type RunState, type StepState } from './state.ts';

/** The goal of a run that can roll back is its last step before the clean-up. */
function findGoal({ plan, steps }: RunState): StepState | undefined {
  return steps[plan.steps.findLastIndex((step) => !isAlways(step))];
}

/** True once the run's goal has succeeded on a host. The step's own status can't tell, because a cancel leaves it unfinished. */
export function hasReachedGoal(state: RunState): boolean {
  return findGoal(state)?.hosts.some(({ status }) => status === 'ok') === true;
}

/** True if the rollback of the step with this ID has anything to do. */
export function needsRollback(state: RunState, id: string): boolean {
  const isNoop = state.preview?.changes.length === 0;
  if (isNoop || hasReachedGoal(state) || isSuperseded(readFacts(findGoal(state)))) return false;
  // A step that has begun may have had its effect although it failed, like a push whose reply was lost.
  const hasBegun = findStep(state, id)?.status !== 'pending';
  return hasBegun || state.steps.some(({ hosts }) => hosts.some(({ changes }) => changes.length > 0));
}
