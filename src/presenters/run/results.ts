import { count } from '../../core/text.ts';
import { findLeftOut } from '../../jobs/run/next-action.ts';
import { worstStatus, measured, newestChecks, plannedSteps } from '../../jobs/run/results.ts';
import type { RunSteps } from '../../jobs/run/state.ts';
import { isPassing, type CheckStatus, type CheckResult } from '../../modules/contract/checks.ts';
import { listStages } from '../../modules/contract/plan.ts';
import type { RunView } from './view.ts';

/** Groups the run's steps by stage. Steps that were left out are omitted. */
function stepsByStage(state: RunSteps): RunSteps['steps'][] {
  const steps = state.steps.filter(({ id }) => findLeftOut(state, id) === undefined);
  return listStages(state.plan).map((stage) => steps.filter(({ id }) => stage.steps.includes(id)));
}

/** Counts the passed checks in the words that all messages use: "16 of 17 checks passed". */
export function describePassed(results: readonly CheckResult[]): string {
  const passed = results.filter(({ answer, isTolerated }) => isPassing(answer) && isTolerated !== true);
  return `${passed.length} of ${count(results.length, 'check')} passed`;
}

/** The run's verdict: the worst status in its checklist, or else among its results. */
export function worstOfRun(state: RunView): CheckStatus {
  const checklist = state.presenter.checklist?.(state);
  if (checklist !== undefined) return worstStatus(checklist.lines.map(({ answer }) => answer));
  return worstStatus([...measured(state.steps), ...newestOfRun(state)].map(({ answer }) => answer));
}

/** The results of the checks that ran again after a restart or reboot, for the modules that KeyBuzz manages. */
function listRecovered(state: RunSteps): CheckResult[] {
  return plannedSteps(state).flatMap(({ step, progress: { checks, management } }) =>
    step.kind === 'checks' && step.asBefore !== undefined && management !== 'unmanaged' ? checks : [],
  );
}

/**
 * The check results that the run's own scripts have printed. A command passes this as `results` if the health of
 * modules must not count.
 */
export function scriptResults({ steps }: RunSteps): CheckResult[] {
  return measured(steps);
}

/** The results that decide the run's verdict: those that its command chooses, or the newest of each module. */
export function newestOfRun(state: RunView): readonly CheckResult[] {
  const chosen = state.presenter.results?.(state);
  if (chosen !== undefined) return chosen;
  const recovered = listRecovered(state);
  return recovered.length > 0 ? recovered : stepsByStage(state).flatMap(newestChecks);
}
