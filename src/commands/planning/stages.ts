import { RefusedError } from '../../core/errors.ts';
import type { Inventory } from '../../inventory/index.ts';
import { type Module, listRequiredChecks } from '../../modules/contract/module.ts';
import { sortByRequirements } from '../../modules/contract/order.ts';
import {
  isChange,
  type ChecksStep,
  type Plan,
  type Stage,
  type Step,
  targetsOfStep,
} from '../../modules/contract/plan.ts';
import { isUnused } from '../../modules/shared/roles.ts';
import { checksStep } from '../../modules/shared/steps.ts';

/** What plans are made from. */
export interface PlanSources {
  inventory: Inventory;
  modules: readonly Module[];
}

/** How long the checks of a freshly deployed module may take to pass. */
const SETTLING_SECONDS = 60;

/** Id of the step that reports what only the worker knows. */
const FAILOVER_HISTORY = 'failover-history';

/** The checks of a required module. Modules that are checked per host are only checked on the hosts of these steps. */
function requirement(required: Module, steps: readonly Step[], override: string | undefined): ChecksStep {
  const { name } = required;
  const hosts = required.isPerHost === true ? [...new Set(steps.flatMap(targetsOfStep))].sort() : undefined;
  const where = hosts === undefined ? '' : ` on ${hosts.length === 1 ? (hosts[0] ?? '') : `${hosts.length} hosts`}`;
  const must = override === undefined ? listRequiredChecks(required) : [];
  const title = `Check ${name}${where}${override === undefined ? '' : ', ignoring failures'}`;
  return {
    ...checksStep(`requires-${name}`, title, must, 0),
    of: name,
    isRequirement: true,
    ...(hosts === undefined ? {} : { hosts }),
  };
}

/** Throws RefusedError when the module would log in to an adopted one with an account that only a deploy creates. */
function refuseAdoptedAccounts({ name, credentials }: Module, modules: readonly Module[]): void {
  const owners = credentials.filter(({ importedFrom }) => importedFrom === undefined).map(({ of }) => of);
  const owner = modules.find((module) => module.isAdopted === true && owners.includes(module.name));
  if (owner === undefined) return;
  throw new RefusedError(`Can't deploy ${name}: KeyBuzz has no account for it in the adopted ${owner.title}.`, {
    code: 'KEYBUZZ_VERB_NOT_OFFERED',
    fix: `Install ${name} as you did before. You can still deploy other modules, one by one.`,
  });
}

/** The checks of the modules that one requires, which come before these steps of its deploy. Throws RefusedError. */
export function requirementSteps(
  module: Module,
  steps: readonly Step[],
  modules: readonly Module[],
  override: string | undefined,
): ChecksStep[] {
  refuseAdoptedAccounts(module, modules);
  const required = modules.filter(({ name }) => module.requires.includes(name));
  return required.map((one) => requirement(one, steps, override));
}

/** A module's steps as one stage of a longer plan; their ids and titles start with the module's name. */
export function buildStage(module: Module, steps: readonly Step[]): { stage: Stage; steps: Step[] } {
  const { name, title, requires } = module;
  const named = steps.map((step) => ({ ...step, id: `${name}-${step.id}`, title: `${name}: ${step.title}` }));
  const locks = steps.some(isChange) ? [...new Set(module.locks)].sort() : [];
  const required = { requires: [...requires], requiredChecks: listRequiredChecks(module) };
  return {
    stage: { id: name, module: name, title, ...required, steps: named.map(({ id }) => id), locks },
    steps: named,
  };
}

type Staged = ReturnType<typeof buildStage>;

/** The plan of a command that goes through these stages. */
export function planOfStages(
  { title, verb, subject }: Pick<Plan, 'title' | 'verb' | 'subject'>,
  staged: readonly Staged[],
): Plan {
  return {
    title,
    verb,
    subject,
    module: '',
    steps: staged.flatMap(({ steps }) => steps),
    locks: [...new Set(staged.flatMap(({ stage }) => stage.locks))].sort(),
    stages: staged.map(({ stage }) => stage),
  };
}

const hasStage = ({ partOf }: Module): boolean => partOf === undefined;

const canDeploy = ({ operations, isAdopted }: Module): boolean => 'deploy' in operations && isAdopted !== true;

/** The stage of a module that can't be deployed, only checked. Others require it. */
function checkStage(module: Module, override: string | undefined): Staged {
  const must = override === undefined ? listRequiredChecks(module) : [];
  return buildStage(module, [{ ...checksStep('checks', 'Check health', must, 0), isRequirement: true }]);
}

/**
 * The stage that deploys a module. It starts with the checks of the modules it requires, now that those are deployed;
 * modules that can only be checked had their own stage.
 */
function deployStage(module: Module, sources: PlanSources, override: string | undefined): Staged {
  const steps = module.operations.deploy?.(sources.inventory) ?? [];
  const requirements = requirementSteps(module, steps, sources.modules, override);
  const isDeployed = ({ of }: ChecksStep) => sources.modules.some((one) => one.name === of && canDeploy(one));
  const checks = requirements.filter(isDeployed).map((step) => ({ ...step, deadlineSeconds: SETTLING_SECONDS }));
  return buildStage(module, [...checks, ...steps]);
}

/**
 * `deploy all`: each module after those it requires. Throws DefectError for a circle, ConfigError for lacking hosts.
 */
export function planAll(sources: PlanSources, override: string | undefined): { plan: Plan } {
  const ordered = sortByRequirements(sources.modules.filter((module) => hasStage(module) && !module.isDeployedAlone));
  const staged = ordered.map((module) =>
    canDeploy(module) ? deployStage(module, sources, override) : checkStage(module, override),
  );
  const command = { title: 'deploy all', verb: 'deploy', subject: 'all modules' };
  const plan: Plan = { ...planOfStages(command, staged), isInstallation: true };
  return { plan: override === undefined ? plan : { ...plan, override: { reason: override } } };
}

/** `validate`: every module's checks, and what only the worker knows. */
export function planChecklist({ modules, inventory }: PlanSources): { plan: Plan } {
  // What `deploy all` can do without must not make the whole checklist fail for lack of hosts.
  const isLeftOut = ({ isDeployedAlone, roles = {} }: Module) => isDeployedAlone && isUnused(roles, inventory);
  const staged = sortByRequirements(modules.filter((module) => hasStage(module) && !isLeftOut(module))).map((module) =>
    buildStage(module, [checksStep('checks', 'Check health', [], 0)]),
  );
  const failoverHistory: Staged = {
    stage: {
      id: FAILOVER_HISTORY,
      module: '',
      title: 'KeyBuzz',
      requires: [],
      requiredChecks: [],
      steps: [FAILOVER_HISTORY],
      locks: [],
    },
    steps: [
      {
        kind: 'failover-history',
        id: FAILOVER_HISTORY,
        title: 'Check credentials and failover history',
        risk: 'none',
      },
    ],
  };
  const command = { title: 'validate', verb: 'validate', subject: 'the platform' };
  return { plan: planOfStages(command, [...staged, failoverHistory]) };
}
