import { isChange, isRolling, stageOfStep, stepsOfStage, isAlways } from '../../modules/contract/plan.ts';
import type { ChangeFreeze } from '../approvals/change-freeze.ts';
import { end, hasTouched, pauseRun, type NextAction } from '../run/next-action.ts';
import type { RunState } from '../run/state.ts';

/**
 * Decides what a change freeze means for a run that is about to change something. A run that has changed nothing yet is refused.
 * Any other run is paused where a cancel would stop it, but it continues if the freeze is a window. A stage with clean-up steps is
 * never paused halfway. Returns undefined if the run continues.
 */
export function decideFreeze(state: RunState, stepId: string, changeFreeze: ChangeFreeze): NextAction | undefined {
  const { by, reason, fix } = changeFreeze;
  const step = state.plan.steps.find(({ id }) => id === stepId);
  if (state.breakGlass !== undefined || step === undefined || !isChange(step) || isAlways(step)) return undefined;
  if (!hasTouched(state)) return end(state, 'refused', reason, `${fix} Then start it again: \`${state.command}\`.`);
  // A rolling run is not paused here, because it checks for a freeze before each turn.
  if (by === 'window' || isRolling(state.plan)) return undefined;
  const stage = stageOfStep(state.plan, stepId);
  const hasCleanUp = stage !== undefined && stepsOfStage(state.plan, stage).some(isAlways);
  if (hasCleanUp && hasTouched(state, stage)) return undefined;
  return pauseRun(state, reason, `${fix} Then type \`resume ${state.runId}\`.`, stage);
}
