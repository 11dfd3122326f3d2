import { CommandError, RefusedError } from '../../core/errors.ts';
import { hashOf as hashOfValue } from '../../core/hash.ts';
import type { Module } from '../../modules/contract/module.ts';
import { isChange, type OfferedVerb, type Plan, type Step } from '../../modules/contract/plan.ts';
import { whatWorksOn } from '../../modules/contract/adopted.ts';
import { adoptSteps, stepsOf } from '../../modules/shared/steps.ts';
import { ALL } from '../grammar/spec.ts';
import type { AccessRequest } from '../policy/rules.ts';
import { planEmergency } from './emergency-failover.ts';
import { KNOWN_HOSTS_LOCK, requestOnLock } from './lock-names.ts';
import { deploySteps, planAll, planChecklist, targetsOf, type PlanSources } from './stages.ts';

/** A plan, and what it would touch. */
export interface PlannedRun {
  plan: Plan;
  /** Show what would change and end there. */
  previewOnly?: true;
  /** What the policy must allow: all of it. */
  requests: AccessRequest[];
}

/** A command for one module or for all of them. */
export interface ModuleRequest {
  verb: OfferedVerb;
  /** `all` for `deploy` and `plan`; empty for `validate`: the whole checklist. */
  module: string;
  /** Also remove what isn't ours. */
  prune?: true | undefined;
  /** Forget an adoption. */
  undo?: true | undefined;
  /** Why to go ahead although required checks may fail. */
  override?: string | undefined;
  /** Host of the lost primary; it is turned off first. */
  emergency?: string | undefined;
}

function findModule(name: string, modules: readonly Module[]): Module {
  const module = modules.find((one) => one.name === name);
  if (module !== undefined) return module;
  throw new CommandError(`Unknown module \`${name}\`.`, {
    code: 'KEYBUZZ_MODULE_UNKNOWN',
    fix: `Choose from ${modules.map((one) => one.name).join(', ')}.`,
  });
}

/** The same for every module: all its checks, once; none has to pass. */
function statusSteps(module: Module): Step[] {
  const title = `Check ${module.name}`;
  return [{ kind: 'checks', id: 'checks', title, risk: 'none', must: [], deadlineSeconds: 0 }];
}

/** Throws CommandError when `--prune` doesn't apply. */
function refusePrune({ verb, module: name, prune }: ModuleRequest, module: Module | undefined): void {
  if (prune === undefined || (module?.prunes === true && (verb === 'deploy' || verb === 'plan'))) return;
  throw new CommandError(`\`${verb} ${name}\` doesn't support \`--prune\`.`, {
    code: 'KEYBUZZ_NOT_PRUNABLE',
    fix: 'Leave the flag out.',
  });
}

const NOT_OURS = "it was adopted, so KeyBuzz doesn't manage its installation.";

/** Throws CommandError when the module lacks the verb, RefusedError when that is because it was adopted. */
function refuseUnlessOffered(module: Module, verb: OfferedVerb): void {
  const { name, verbs, isAdopted } = module;
  if (verb === 'status' || verbs.includes(verb)) return;
  const code = 'KEYBUZZ_VERB_NOT_OFFERED';
  if (isAdopted !== true) {
    throw new CommandError(`${name} doesn't support \`${verb}\`.`, { code, fix: `Choose from ${verbs.join(', ')}.` });
  }
  const reason = ['validate', 'failover', 'drill'].includes(verb)
    ? `\`${verb}\` is not tested on an adopted ${module.title}.`
    : `Can't ${verb} ${name}: ${NOT_OURS}`;
  throw new RefusedError(reason, { code, fix: whatWorksOn(module) });
}

function stepsFor({ verb, override, prune, undo }: ModuleRequest, module: Module, sources: PlanSources): Step[] {
  if (verb === 'status') return statusSteps(module);
  if (undo === true) return adoptSteps(module, sources.inventory, sources.hashOf, true);
  if (verb !== 'deploy') return stepsOf(module, verb, sources.inventory, sources.hashOf);
  const { requirements, steps } = deploySteps(module, sources, { override, prune: prune === true });
  return [...requirements, ...steps];
}

/**
 * The plan for a request. Pure: the same request, modules and inventory give the same plan, and `plan redis` gives
 * exactly the plan of `deploy redis`. Throws CommandError when the module lacks the verb, ConfigError when the
 * inventory lacks hosts.
 */
export function planOf(request: ModuleRequest, sources: PlanSources): PlannedRun {
  const { verb: requested, override, emergency } = request;
  const preview = requested === 'plan' ? { previewOnly: true as const } : {};
  if (request.module === ALL) {
    refusePrune(request, undefined);
    return { ...planAll(requested === 'plan' ? 'plan' : 'deploy', sources, override), ...preview };
  }
  if (requested === 'validate' && request.module === '') return planChecklist(sources);
  const { inventory, modules } = sources;
  const module = findModule(request.module, modules);
  const verb = requested === 'plan' ? 'deploy' : requested;
  refuseUnlessOffered(module, verb);
  if (emergency !== undefined) return planEmergency(module, emergency, sources);
  refusePrune(request, module);
  const steps = stepsFor({ ...request, verb }, module, sources);
  const flag = request.prune === true ? ' --prune' : request.undo === true ? ' --undo' : '';
  const plan: Plan = {
    title: `${verb} ${module.name}${flag}`,
    verb,
    module: module.name,
    steps,
    locks: steps.some(isChange) ? [...new Set(module.locks)].sort() : [],
    ...(verb === 'deploy' && module.isAdopted === true
      ? { ifUnchanged: { reason: NOT_OURS, fix: whatWorksOn(module) } }
      : {}),
  };
  const isRead = requested === 'plan' || requested === 'status' ? { isRead: true as const } : {};
  return {
    plan: override === undefined ? plan : { ...plan, override: { reason: override } },
    ...preview,
    requests: [{ verb: requested, ...isRead, module: module.name, targets: targetsOf(module, steps, inventory) }],
  };
}

/** The plan that pins a host's SSH key; for `all`, that of every host that has none, which only the worker knows. */
export function planEnroll(host: string, { inventory }: Pick<PlanSources, 'inventory'>): PlannedRun {
  const onlyNew = host === ALL;
  const hosts = onlyNew ? inventory.hosts.map(({ name }) => name) : [host];
  const title = onlyNew ? 'Trust the SSH keys of new hosts' : `Trust the SSH key of ${host}`;
  const steps: Step[] = [{ kind: 'enroll', id: 'enroll', title, risk: 'disruptive', hosts, onlyNew }];
  const plan: Plan = { title: `enroll ${host}`, verb: 'enroll', module: '', steps, locks: [KNOWN_HOSTS_LOCK] };
  return { plan, requests: [{ verb: 'enroll', module: '', targets: hosts }] };
}

/**
 * The plan that takes a lock from its holder; `verb` is the policy's name for that. It takes no lock itself, since the
 * holder may never release this one.
 */
export function planForceUnlock(verb: string, lock: string, sources: PlanSources): PlannedRun {
  const request = requestOnLock(verb, lock, sources);
  const title = `Unlock ${lock} by force`;
  const steps: Step[] = [{ kind: 'force-unlock', id: 'force-unlock', title, risk: 'disruptive', lock }];
  const plan: Plan = { title: `unlock ${lock} --force`, verb, module: request.module, steps, locks: [] };
  return { plan, requests: [request] };
}

/** SHA-256 (hex) of a plan including its script hashes. An approval applies to this hash only. */
export function hashPlan(plan: Plan): string {
  return hashOfValue(plan);
}

export type { PlanSources };
