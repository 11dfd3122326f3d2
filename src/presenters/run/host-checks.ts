import { listNames } from '../../core/text.ts';
import type { RunSteps, StepState } from '../../jobs/run/state.ts';
import type { CheckResult } from '../../modules/contract/checks.ts';
import type { Module } from '../../modules/contract/module.ts';
import { moduleOfStep } from '../../modules/contract/plan.ts';
import { SERVICES_MODULE } from '../../modules/contract/services.ts';
import { findModule } from '../../modules/index.ts';

/** A module that a host serves, in one of its roles, and the step that has checked it. */
export interface Served {
  module: Module;
  role: string;
  step: StepState;
}

/** The step of `status <host>` or `disk` that has checked this module, if any. */
export function findChecked({ plan, steps }: RunSteps, module: string): StepState | undefined {
  return steps.find(({ id }) => moduleOfStep(plan, id) === module);
}

/** The modules that `status <host>` has checked because the host serves them. */
export function listServed(state: RunSteps): Served[] {
  return Object.entries(state.plan.membership?.roles ?? {}).flatMap(([name, role]) => {
    const [module, step] = [findModule(name), findChecked(state, name)];
    return module === undefined || step === undefined ? [] : { module, role, step };
  });
}

/** A module that the person may not check counts as unknown, so that the host is not called healthy. */
function listHidden({ plan }: RunSteps): CheckResult[] {
  const { hidden = [] } = plan.membership ?? {};
  if (hidden.length === 0) return [];
  return [{ check: 'access', answer: 'unknown', value: '', text: `You can't check ${listNames(hidden)}` }];
}

/**
 * The results of the checks of the host itself. A host that KeyBuzz has never deployed can't have our settings, so the
 * checks of those settings are left out.
 */
export function listOwnResults(state: RunSteps): CheckResult[] {
  const { checks = [], management } = findChecked(state, 'base') ?? {};
  const isAboutHealth = ({ check }: CheckResult) =>
    findModule('base')?.checks.some(({ id, isBeyondDeploy }) => id === check && isBeyondDeploy);
  return [
    ...(management === 'unmanaged' ? checks.filter(isAboutHealth) : checks),
    ...(findChecked(state, SERVICES_MODULE)?.checks ?? []),
    ...listHidden(state),
  ];
}

/** The result of the disk check, which also has the vitals of each host. */
export function findDiskResult(state: RunSteps): CheckResult | undefined {
  return findChecked(state, 'base')?.checks.find(({ vitals }) => vitals !== undefined);
}

/** The results that decide the verdict of `status <host>`. */
export function listHostResults(state: RunSteps): CheckResult[] {
  return [...listOwnResults(state), ...listServed(state).flatMap(({ step }) => (step.isAbsent ? [] : step.checks))];
}
