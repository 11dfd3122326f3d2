import type { CheckStatus, CheckResult } from '../../modules/contract/checks.ts';
import { type Step, isAlways, isMeasurement } from '../../modules/contract/plan.ts';
import { findLeftOut } from './next-action.ts';
import type { RunState, RunSteps, StepState } from './state.ts';

/** True when the step ran the module's checks; false when it has no results or its own scripts reported them. */
function ranModuleChecks(step: StepState): boolean {
  return step.checks.length > 0 && step.hosts.every((host) => host.checks.length === 0);
}

/** What the run's own scripts measured, with the host in the text where several report the same check. */
export function measured(steps: readonly StepState[]): CheckResult[] {
  const found = steps.flatMap((step) =>
    step.hosts.flatMap(({ host, checks }) => checks.map((check) => ({ host, check }))),
  );
  const names = found.map(({ check }) => check.check);
  const repeated = new Set(names.filter((name, index) => names.indexOf(name) !== index));
  return found.map(({ host, check }) =>
    repeated.has(check.check) ? { ...check, text: `${host}: ${check.text}` } : check,
  );
}

/** The newest results of the module's checks. */
export function newestChecks(steps: readonly StepState[]): readonly CheckResult[] {
  return steps.findLast(ranModuleChecks)?.checks ?? [];
}

/** The statuses of checks, with the worst status first. */
const BY_WEIGHT: readonly CheckStatus[] = ['fail', 'unknown', 'warn', 'pass'];

/** Returns the worst of these statuses, or `pass` if there are none. */
export function worstStatus(statuses: readonly CheckStatus[]): CheckStatus {
  return BY_WEIGHT.find((status) => statuses.includes(status)) ?? 'pass';
}

/** Checks with the same answer and the same reason. */
export interface CheckGroup {
  answer: CheckStatus;
  text: string;
  checks: CheckResult[];
}

/** Groups checks with the same answer and reason, in the order in which they first appear. */
export function groupChecks(results: readonly CheckResult[]): CheckGroup[] {
  const groups: CheckGroup[] = [];
  for (const result of results) {
    const { answer, text } = result;
    const same = groups.find((group) => group.answer === answer && group.text === text && text !== '');
    if (same === undefined) groups.push({ answer, text, checks: [result] });
    else same.checks.push(result);
  }
  return groups;
}

/** A planned step and its progress. */
export interface PlannedStep {
  step: Step;
  progress: StepState;
}

/** Each step of the plan with its progress. */
export function plannedSteps({ plan, steps }: Pick<RunState, 'plan' | 'steps'>): PlannedStep[] {
  return plan.steps.flatMap((step, index) => {
    const progress = steps[index];
    return progress === undefined ? [] : [{ step, progress }];
  });
}

/** The steps that measure the one with this ID. */
export function stepsOfMeasurement(state: Pick<RunState, 'plan' | 'steps'>, id: string): PlannedStep[] {
  return plannedSteps(state).filter(({ step }) => isMeasurement(step) && step.measures === id);
}

/**
 * Returns the steps that tell how far a run has come, and why it stopped. Measurements and steps that were left out are
 * omitted.
 */
export function mainSteps(state: RunSteps): PlannedStep[] {
  return plannedSteps(state).filter(({ step }) => !isMeasurement(step) && findLeftOut(state, step.id) === undefined);
}

/** True while clean-up steps are left: a resume then only repeats those. */
export function needsCleanUp(state: Pick<RunState, 'plan' | 'steps'>): boolean {
  return mainSteps(state).some(({ step, progress }) => isAlways(step) && progress.status !== 'ok');
}

/** Clean-up steps that ran because an earlier step was not done, not those that ran in their normal turn. */
export function listEarlyCleanUps(state: Pick<RunState, 'plan' | 'steps'>): StepState[] {
  const all = mainSteps(state);
  return all
    .filter(({ step, progress }, index) => {
      const before = all.slice(0, index).filter((earlier) => !isAlways(earlier.step));
      const isOutOfTurn = before.some((earlier) => earlier.progress.status !== 'ok');
      return isAlways(step) && progress.startedAt !== undefined && isOutOfTurn;
    })
    .map(({ progress }) => progress);
}

/**
 * Returns the failed preflight checks of a refused run, and the required module that they belong to. Returns undefined
 * if the run was refused for another reason.
 */
export function unmet(state: RunState): { required: string | undefined; results: CheckResult[] } | undefined {
  if (state.ending?.ending !== 'refused') return undefined;
  for (const { step, progress } of plannedSteps(state)) {
    if (step.kind !== 'checks' || (progress.status !== 'failed' && progress.status !== 'unknown')) continue;
    const results = progress.checks.filter(
      ({ check, answer }) => step.must.includes(check) && (answer === 'fail' || answer === 'unknown'),
    );
    if (results.length > 0) return { required: step.of, results };
  }
  return undefined;
}
