import type { CheckResult } from '../../modules/contract/checks.ts';
import { adviseOn, needsDeploy } from '../../modules/contract/remedy.ts';
import type { Module } from '../../modules/contract/module.ts';
import { isChange, moduleOfStep, type ChecksStep } from '../../modules/contract/plan.ts';
import { withAdopted } from '../../modules/contract/adopted.ts';
import type { EventBody } from '../run/events.ts';
import type { RunState } from '../run/state.ts';
import { askUntilPassing, isAbsent, notPassing, listPassing, sentenceOfChecks } from '../steps/checks.ts';
import { type WorkerContext, getModule } from '../steps/worker-context.ts';
import { readAdopted } from '../store/adopted.ts';
import { readManagement } from '../store/managed-modules.ts';
import { findLateObstacle } from './restart-guard.ts';

/** How long a reboot waits for a node that it may have brought back. */
const START_SECONDS = 60;

/** What to do about failed checks. */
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

/** Puts what is known to explain failed checks before them, such as a missing volume. */
function withCauses(failing: readonly CheckResult[], results: readonly CheckResult[]): CheckResult[] {
  if (failing.length === 0) return [];
  return [...new Set([...results.filter(({ cause }) => cause !== undefined), ...failing])];
}

/** The checks that passed before a reboot don't wait for a node that was down then, and is now starting. */
function wasNodeDown({ service }: Module, before: readonly CheckResult[], host: string): boolean {
  return service !== undefined && before.some(({ stopped }) => stopped?.some((one) => one.host === host));
}

/** Runs a step of checks and returns its events. Throws when the worker must stop, or Redis does not answer. */
export async function runChecks(
  context: WorkerContext,
  state: RunState,
  step: ChecksStep,
  signal: AbortSignal,
): Promise<EventBody[]> {
  const module = getModule(context, step.of ?? moduleOfStep(state.plan, step.id));
  if (step.without !== undefined) {
    const reason = await findLateObstacle(context, { ...step, module, host: step.without }, signal);
    const finished = { type: 'step.finished', step: step.id, outcome: 'ok', reason: '', fix: '' } as const;
    const fix = `${step.without} was not stopped. Type \`status ${module.name}\` to see what is wrong.`;
    return [reason === undefined ? finished : { ...finished, outcome: 'failed', reason, fix }];
  }
  const before = state.steps.find(({ id }) => id === step.asBefore)?.checks ?? [];
  const must = [...new Set([...step.must, ...listPassing(before)])];
  const current = await withAdoption(context, module);
  // The settings of an adopted module must not stop a change or spoil its result, unless a step asks for them.
  const isStrict = !state.plan.steps.some(isChange) || step.isStrict === true;
  const request = { ...step, must, module: isStrict ? module : current };
  const all = module.checks.map(({ id }) => id);
  if (wasNodeDown(module, before, state.plan.subject)) {
    await askUntilPassing(context, { ...request, must: all, deadlineSeconds: START_SECONDS }, signal);
  }
  const found = await askUntilPassing(context, step.awaitsAll === true ? { ...request, must: all } : request, signal);
  const { answers } = found;
  const failing = notPassing(answers.results, must);
  const isUnreachable = failing.every(({ answer }) => answer === 'unknown');
  const loginFix = found.unreachable.find(({ fix }) => fix !== undefined)?.fix;
  const mayBeMissing = state.plan.hasIndependentStages === true || !state.plan.steps.some(isChange);
  const isMissing = mayBeMissing && (await isAbsent(context, module, found, signal));
  const isUnenrolled = found.unenrolled.length > 0 && found.unenrolled.length === answers.hosts.length;
  // Hosts, like adoptable services, are there before KeyBuzz is.
  const mayBeUnmanaged = module.adoption !== undefined || module.name === 'base';
  const care = mayBeUnmanaged ? { management: await readManagement(context.store, module.name) } : {};
  return [
    {
      type: 'checks.answered',
      step: step.id,
      ...answers,
      ...care,
      ...(isMissing ? { isAbsent: true } : {}),
      ...(isUnenrolled && { isUnenrolled }),
    },
    {
      type: 'step.finished',
      step: step.id,
      outcome: failing.length === 0 ? 'ok' : isUnreachable ? 'unknown' : 'failed',
      reason: sentenceOfChecks(withCauses(failing, answers.results)),
      fix: failing.length === 0 ? '' : (loginFix ?? suggestFix(step, current, withCauses(failing, answers.results))),
    },
  ];
}
