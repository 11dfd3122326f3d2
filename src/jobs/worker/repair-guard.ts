import { RefusedError } from '../../core/errors.ts';
import { withAdopted } from '../../modules/contract/adopted.ts';
import { isPassing, type CheckResult, type NamedRepair } from '../../modules/contract/checks.ts';
import type { Module } from '../../modules/contract/module.ts';
import { isChange, type Step } from '../../modules/contract/plan.ts';
import { findRemedy } from '../../modules/contract/remedy.ts';
import { readManagement } from '../store/managed-modules.ts';
import { hasTouched } from '../run/next-action.ts';
import type { RunState } from '../run/state.ts';
import { askProbes, sentenceOfChecks } from '../steps/checks.ts';
import { getModule, type WorkerContext } from '../steps/worker-context.ts';

const code = 'KEYBUZZ_REPAIR_UNSAFE';

/** Whether a step's work on this host is needed for the repair. Steps of no repair always are. */
export function isPartOf(repair: NamedRepair | undefined, step: Step, host: string): boolean {
  if (step.kind !== 'script' || step.repair === undefined) return true;
  return step.repair.name === repair?.name && (!step.repair.isOnTarget || host === repair.target);
}

/** True until a step that is planned again has begun: the rule must also hold for what the steps before it have found. */
function awaitsSecondPlan({ plan, steps }: RunState, { name }: NamedRepair): boolean {
  const at = plan.steps.findIndex(
    (step) => step.kind === 'script' && step.isPlannedAgain && step.repair?.name === name,
  );
  return steps[at]?.hosts.every(({ attempt }) => attempt === 0) ?? false;
}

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
 * The repair that a run carries out: the one for the typed target, or else the first that a check names. A run that has
 * begun stays with its repair. Throws RefusedError when there is none, or its safety rule forbids it.
 */
export async function guardRepair(context: WorkerContext, state: RunState, signal: AbortSignal): Promise<NamedRepair> {
  const { plan } = state;
  const begun = hasTouched(state) ? state.preview?.repair : undefined;
  const first = plan.steps.findIndex(
    (step) => step.kind === 'script' && isChange(step) && step.repair?.name === begun?.name,
  );
  // From here on, the rule would take the repair's own work for an obstacle.
  if (begun !== undefined && state.steps[first]?.status === 'ok' && !awaitsSecondPlan(state, begun)) return begun;

  const deployed = getModule(context, plan.module);
  const management = await readManagement(context.store, deployed.name);
  if (management === 'unmanaged') {
    const fix = `Type \`status ${deployed.name}\` to see what you can do.`;
    throw new RefusedError(`KeyBuzz has neither deployed nor adopted ${deployed.title}.`, { code, fix });
  }
  const [module = deployed] = withAdopted([deployed], management === 'adopted' ? [deployed.name] : []);
  const { answers, reports } = await askProbes(context, { module }, signal);
  const choice = module.chooseRepair?.(context.inventory, reports, begun ?? plan.repairTarget ?? '');
  if (choice === undefined) throw nothingToRepair(module, answers.results);
  const { refusal, ...repair } = choice;
  if (refusal !== undefined) throw new RefusedError(refusal.reason, { code, fix: refusal.fix });
  return repair;
}
