import * as planner from '../../src/commands/planning/plan.ts';
import { findVerb } from '../../src/commands/verbs/index.ts';

/** Plans an operation of a module as its command does, with the traits that the command declares. */
export function planRequest(request: planner.ModuleRequest, sources: planner.PlanSources): planner.PlannedRun {
  return planner.planRequest(request, sources, findVerb(request.verb)?.traits);
}
