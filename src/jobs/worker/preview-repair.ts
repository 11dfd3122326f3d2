import { RefusedError } from '../../core/errors.ts';
import { withAdopted } from '../../modules/contract/adopted.ts';
import { isPassing, type CheckResult, type NamedRepair } from '../../modules/contract/checks.ts';
import { sentenceOfChecks } from '../../modules/contract/findings.ts';
import type { ChosenRepair, Module } from '../../modules/contract/module.ts';
import { isChange } from '../../modules/contract/plan.ts';
import { findRemedy } from '../../modules/contract/remedy.ts';
import { readManagement } from '../store/managed-modules.ts';
import { hasTouched } from '../run/next-action.ts';
import type { RunState, StepState } from '../run/state.ts';
import { runChecks } from '../steps/checks.ts';
import { getModule, type ReadJob } from '../steps/worker-context.ts';

const code = 'KEYBUZZ_REPAIR_UNSAFE';

/**
 * Returns the state of the repair's step that has `isPlannedAgain`, or undefined if that step has succeeded. Until that step
 * succeeds, the worker repeats the repair's choice for each preview.
 */
function findSecondPlan({ plan, steps }: RunState, repair: NamedRepair | undefined): StepState | undefined {
  const at = plan.steps.findIndex(
    (step) => step.kind === 'script' && step.isPlannedAgain && step.repair?.name === repair?.name,
  );
  return steps[at]?.status === 'ok' ? undefined : steps[at];
}

/** A repair with its choice. `skippedStep` is the ID of a step that must no longer run on any host. */
type RepairToPreview = Omit<ChosenRepair, 'refusal'> & { skippedStep?: string };

function nothingToRepair(module: Module, results: readonly CheckResult[]): RefusedError {
  const failing = results.filter(({ answer }) => !isPassing(answer));
  const { command, fix } = findRemedy(module, results);
  const causes = failing.flatMap(({ cause }) => cause ?? []);
  const faults = causes.length > 0 ? `${causes[0]}.` : sentenceOfChecks(failing.slice(0, 1));
  const reason = failing.length === 0 ? `${module.title} is healthy.` : `No repair helps with this: ${faults}`;
  const next = command === undefined ? `Type \`status ${module.name}\` to see all checks.` : `Type \`${command}\`.`;
  return new RefusedError(reason, { code, fix: fix ?? next });
}

/**
 * Returns the repair for the target that was typed, or else the first repair that a check names. A run that has begun stays with
 * its repair. Throws RefusedError if there is no repair, or if its safety rule forbids it.
 */
export async function chooseRepair({ context, state, signal }: ReadJob): Promise<RepairToPreview> {
  const { plan } = state;
  const begun = hasTouched(state) ? state.preview?.repair : undefined;
  const first = plan.steps.findIndex(
    (step) => step.kind === 'script' && isChange(step) && step.repair?.name === begun?.name,
  );
  // Once the repair has made its first change, its `refuse` function is no longer called. That function would mistake
  // the repair's own work for a reason to refuse. For the same reason, the repair keeps its choice.
  const firstStep = state.steps[first];
  const choice = state.preview?.chosen?.[firstStep?.id ?? ''] ?? {};
  const secondPlan = findSecondPlan(state, begun);
  if (begun !== undefined && firstStep?.status === 'ok' && secondPlan === undefined) return { ...begun, choice };

  const deployed = getModule(context, plan.module);
  const management = await readManagement(context.store, deployed.name);
  if (management === 'unmanaged') {
    const fix = `Type \`status ${deployed.name}\` to see what you can do.`;
    throw new RefusedError(`KeyBuzz has neither deployed nor adopted ${deployed.title}.`, { code, fix });
  }
  const [module = deployed] = withAdopted([deployed], management === 'adopted' ? [deployed.name] : []);
  const { results, reports } = await runChecks(context, { module }, signal);
  const found = module.chooseRepair?.(context.inventory, reports, begun ?? plan.repairTarget ?? '');
  if (found === undefined) throw nothingToRepair(module, results);
  const { refusal, ...repair } = found;
  if (refusal === undefined) return repair;
  // An earlier attempt of the step was interrupted, and the repair may only be refused because of what that attempt changed.
  // So we skip the step, and let the later steps finish the repair.
  if (secondPlan?.hosts.some(({ attempt }) => attempt > 0)) return { ...repair, choice, skippedStep: secondPlan.id };
  throw new RefusedError(refusal.reason, { code, fix: refusal.fix });
}
