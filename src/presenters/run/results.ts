import { count } from '../../core/text.ts';
import { findLeftOut } from '../../jobs/run/next-action.ts';
import { gravestAnswer, measured, newestChecks, plannedSteps } from '../../jobs/run/results.ts';
import type { RunState, RunSteps } from '../../jobs/run/state.ts';
import { isPassing, type Answer, type CheckResult } from '../../modules/contract/checks.ts';
import { listStages } from '../../modules/contract/plan.ts';
import { buildChecklist } from './checklist.ts';
import { listHostResults } from './host-checks.ts';

/** The run's steps, stage by stage. */
function stepsByStage(state: RunSteps): RunSteps['steps'][] {
  const steps = state.steps.filter(({ id }) => findLeftOut(state, id) === undefined);
  return listStages(state.plan).map((stage) => steps.filter(({ id }) => stage.steps.includes(id)));
}

/** "16 of 17 checks passed", the same in every message about these results. */
export function describePassed(results: readonly CheckResult[]): string {
  const passed = results.filter(({ answer, isTolerated }) => isPassing(answer) && isTolerated !== true);
  return `${passed.length} of ${count(results.length, 'check')} passed`;
}

/** The overall result: the worst of each module's newest answers, or of the checklist for `validate`. */
export function worstOfRun(state: RunState): Answer {
  const checklist = buildChecklist(state);
  if (checklist !== undefined) return gravestAnswer(checklist.lines.map(({ answer }) => answer));
  return gravestAnswer([...measured(state.steps), ...newestOfRun(state)].map(({ answer }) => answer));
}

/** After a reboot, the results of all the host's modules that KeyBuzz manages. */
function listRecovered(state: RunSteps): CheckResult[] {
  return plannedSteps(state).flatMap(({ step, progress: { checks, management } }) =>
    step.kind === 'checks' && step.asBefore !== undefined && management !== 'unmanaged' ? checks : [],
  );
}

/** The newest results of each module's checks. */
export function newestOfRun(state: RunSteps): readonly CheckResult[] {
  if (state.plan.isJudgedByScripts === true) return measured(state.steps);
  const ofHosts = listHostResults(state);
  if (ofHosts !== undefined) return ofHosts;
  const recovered = listRecovered(state);
  return recovered.length > 0 ? recovered : stepsByStage(state).flatMap(newestChecks);
}
