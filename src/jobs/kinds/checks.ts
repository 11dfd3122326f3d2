import type { CheckResult } from '../../modules/contract/checks.ts';
import { notPassing, listPassing, sentenceOfChecks } from '../../modules/contract/findings.ts';
import { adviseOn, needsDeploy } from '../../modules/contract/remedy.ts';
import type { Module } from '../../modules/contract/module.ts';
import { isChange, moduleOfStep, ChecksStep } from '../../modules/contract/plan.ts';
import { withAdopted } from '../../modules/contract/adopted.ts';
import { findStep } from '../run/state.ts';
import { pollChecks, isAbsent } from '../steps/checks.ts';
import { type WorkerContext, getModule, type Checked, type CheckKind, type ReadJob } from '../steps/worker-context.ts';
import { readAdopted } from '../store/adopted.ts';
import { readManagement } from '../store/managed-modules.ts';

/** How long a reboot waits for a node that it may have brought back. */
const START_SECONDS = 60;

/** Returns what a person should do about failed checks. */
function suggestFix(step: ChecksStep, module: Module, failing: readonly CheckResult[]): string {
  const { name, operations, checks, adoption, isAdopted } = module;
  const fix = adviseOn(module, failing);
  if (fix !== undefined) return fix;
  if (isAdopted === true) {
    const needsRepair = failing.some(({ check, answer }) => check === adoption?.repair?.check && answer === 'fail');
    return needsRepair
      ? `Type \`deploy ${name}\` to repair this first.`
      : `Type \`status ${name}\` to see what is wrong.`;
  }
  if (step.isRequirement !== true) return `Type \`status ${name}\` to see all checks.`;
  if ('deploy' in operations && needsDeploy(checks, failing)) return `Deploy ${name} first.`;
  const isUnreachable = failing.every(({ answer }) => answer === 'unknown');
  return isUnreachable ? 'Check power and network of the host.' : 'Fix the cause, then try again.';
}

async function withAdoption({ store }: WorkerContext, module: Module): Promise<Module> {
  if (module.adoption === undefined) return module;
  return withAdopted([module], await readAdopted(store))[0] ?? module;
}

/** Puts the results that name a cause, such as a missing volume, before the failed checks. */
function withCauses(failing: readonly CheckResult[], results: readonly CheckResult[]): CheckResult[] {
  return [...new Set([...results.filter(({ cause }) => cause !== undefined), ...failing])];
}

/**
 * True if the host's node was down before a reboot. The reboot starts that node. The step needs an extra wait for the node,
 * because the checks that passed before the reboot don't depend on it.
 */
function wasNodeDown({ service }: Module, before: readonly CheckResult[], host: string): boolean {
  return service !== undefined && before.some(({ stopped }) => stopped?.some((one) => one.host === host));
}

async function check({ context, state, signal }: ReadJob, step: ChecksStep): Promise<Checked> {
  const module = getModule(context, step.of ?? moduleOfStep(state.plan, step.id));
  const before = findStep(state, step.asBefore ?? '')?.checks ?? [];
  const must = [...new Set([...step.must, ...listPassing(before)])];
  const current = await withAdoption(context, module);
  const isRead = !state.plan.steps.some(isChange);
  // The settings of an adopted module must not stop a change or spoil its result, unless a step asks for them.
  const request = { ...step, must, module: isRead || step.isStrict === true ? module : current };
  const all = module.checks.map(({ id }) => id);
  if (wasNodeDown(module, before, state.plan.subject)) {
    await pollChecks(context, { ...request, must: all, deadlineSeconds: START_SECONDS }, signal);
  }
  const found = await pollChecks(context, step.awaitsAll === true ? { ...request, must: all } : request, signal);
  const { results, hosts } = found;
  const mayBeMissing = isRead || state.plan.hasIndependentStages === true;
  // A module can exist without KeyBuzz if it can be adopted, or if it checks what every host runs anyway, as `base` does.
  const mayBeUnmanaged = module.adoption !== undefined || (module.isPerHost === true && 'deploy' in module.operations);
  const report = {
    results,
    hosts,
    ...(mayBeUnmanaged && { management: await readManagement(context.store, module.name) }),
    ...(mayBeMissing && (await isAbsent(context, module, found, signal)) && { isAbsent: true }),
    ...(found.unenrolled.length > 0 && found.unenrolled.length === hosts.length && { isUnenrolled: true }),
  };
  const failing = notPassing(results, must);
  if (failing.length === 0) return { report, failure: undefined };
  const explained = withCauses(failing, results);
  const outcome = failing.every(({ answer }) => answer === 'unknown') ? 'unknown' : 'failed';
  const loginFix = found.unreachable.find(({ fix }) => fix !== undefined)?.fix;
  const fix = loginFix ?? suggestFix(step, current, explained);
  return { report, failure: { outcome, reason: sentenceOfChecks(explained), fix } };
}

/** Runs the checks of a module. */
export const checks: CheckKind<ChecksStep> = { schema: ChecksStep, check };
