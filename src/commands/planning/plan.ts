import { CommandError, RefusedError, type KeybuzzError } from '../../core/errors.ts';
import { hashJson } from '../../core/hash.ts';
import { KNOWN_HOSTS_LOCK } from '../../jobs/locks/names.ts';
import { listVerbs, type Module } from '../../modules/contract/module.ts';
import { isChange, type Plan, type Scope, type Step, BOT_ITSELF } from '../../modules/contract/plan.ts';
import { whatWorksOn } from '../../modules/contract/adopted.ts';
import { checksStep } from '../../modules/shared/steps.ts';
import { ALL } from '../grammar/spec.ts';
import { planEmergency } from './emergency-failover.ts';
import { requestOnLock } from './lock-names.ts';
import { planAll, planChecklist, requirementSteps, type PlanSources } from './stages.ts';

/** A plan, and whether to apply it. */
export interface PlannedRun {
  plan: Plan;
  /** Set if the run only shows what would change. */
  previewOnly?: true;
  /** What the run does, as in "You can't check redis". Default: the command as it was typed. */
  what?: string;
  /** Why the plan's changes need no lock. Without a reason they always get locks: see `withLocks`. */
  unlockedBecause?: string;
}

/** The command that a plan is made for: its name, and its text without flags. */
export type Command = Pick<Plan, 'title' | 'verb'>;

/** What a command says about its plans for one module. */
export type Traits = Pick<Plan, 'isInstallation' | 'isRefusable'>;

/** A command for one module or for all of them. */
export interface ModuleRequest {
  /** `status`, `plan`, or one of the module's operations. */
  verb: string;
  /**
   * The module's name. `deploy` and `plan` also take `all`. For `validate`, an empty name means the whole checklist.
   */
  module: string;
  /** Set by `--prune`, which also removes what KeyBuzz doesn't manage. */
  prune?: true | undefined;
  /** Set by `--undo`, which forgets an adoption. */
  undo?: true | undefined;
  /** The person's reason to go ahead even if preflight checks fail. */
  override?: string | undefined;
  /** The host of the lost primary in an emergency failover. The run powers this host off first. */
  emergency?: string | undefined;
  /** The host or slot to repair. If it is empty, the run repairs what a failed check names. */
  target?: string;
}

function findModule(name: string, modules: readonly Module[]): Module {
  const module = modules.find((one) => one.name === name);
  if (module !== undefined) return module;
  throw new CommandError(`Unknown module \`${name}\`.`, {
    code: 'KEYBUZZ_MODULE_UNKNOWN',
    fix: `Choose from ${modules.map((one) => one.name).join(', ')}.`,
  });
}

/**
 * Returns the flag that selects another operation of the same verb, with a leading space. It is empty if there is no
 * such flag.
 */
function flagIn({ prune, undo, emergency }: ModuleRequest): string {
  if (emergency !== undefined) return ' --emergency';
  return prune === true ? ' --prune' : undo === true ? ' --undo' : '';
}

function unsupportedFlag(request: ModuleRequest): CommandError {
  return new CommandError(`\`${request.verb} ${request.module}\` doesn't support \`${flagIn(request).trim()}\`.`, {
    code: 'KEYBUZZ_FLAG_NOT_OFFERED',
    fix: 'Leave the flag out.',
  });
}

const NOT_OURS = "it was adopted, so KeyBuzz doesn't manage its installation.";

/**
 * The error for a verb that the module doesn't support. It is a RefusedError if the reason is that the module was
 * adopted.
 */
function unsupportedVerb(module: Module, verb: string): KeybuzzError {
  const { name, isAdopted } = module;
  const code = 'KEYBUZZ_VERB_NOT_OFFERED';
  if (verb === 'repair') {
    return new CommandError(`${name} has no repairs.`, {
      code,
      fix: `Type \`status ${name}\` to see what would help.`,
    });
  }
  if (isAdopted !== true) {
    const fix = `Choose from ${listVerbs(module).join(', ')}.`;
    return new CommandError(`${name} doesn't support \`${verb}\`.`, { code, fix });
  }
  const reason = ['validate', 'failover', 'drill'].includes(verb)
    ? `\`${verb}\` is not tested on an adopted ${module.title}.`
    : `Can't ${verb} ${name}: ${NOT_OURS}`;
  return new RefusedError(reason, { code, fix: whatWorksOn(module) });
}

/** The steps of the module's operation. Throws when it has none for this verb and flag. */
function stepsFor(verb: string, request: ModuleRequest, module: Module, sources: PlanSources): Step[] {
  if (verb === 'status') return [checksStep('checks', `Check ${module.name}`, [], 0)];
  if (!(verb in module.operations)) throw unsupportedVerb(module, verb);
  const steps = module.operations[verb + flagIn(request)]?.(sources.inventory, request.emergency ?? request.target);
  if (steps === undefined) throw unsupportedFlag(request);
  return verb === 'deploy' ? [...requirementSteps(module, steps, sources.modules, request.override), ...steps] : steps;
}

/**
 * Builds the plan for a request. The function is pure, so the same request, modules and inventory give the same plan.
 * `plan redis` gives exactly the plan of `deploy redis`. Throws CommandError if the module lacks the verb, and
 * ConfigError if the inventory lacks hosts.
 */
export function planRequest(request: ModuleRequest, sources: PlanSources, traits: Traits = {}): PlannedRun {
  const { verb: requested, override, emergency, target = '' } = request;
  const preview = requested === 'plan' ? { previewOnly: true as const } : {};
  if (request.module === ALL) {
    if (flagIn(request) !== '') throw unsupportedFlag(request);
    return { ...planAll(sources, override), ...preview };
  }
  if (requested === 'validate' && request.module === '') return planChecklist(sources);
  const { inventory, modules } = sources;
  const module = findModule(request.module, modules);
  const verb = requested === 'plan' ? 'deploy' : requested;
  const steps = stepsFor(verb, request, module, sources);
  // This call throws if the inventory lacks the module's hosts. The steps of `status` would not notice that.
  module.hosts(inventory);
  if (emergency !== undefined) return planEmergency(module, emergency, steps, sources);
  const isRepair = verb === 'deploy' && module.isAdopted === true;
  const plan: Plan = {
    title: `${verb} ${module.name} ${target}`.trim() + flagIn(request),
    verb,
    subject: module.name,
    module: module.name,
    steps,
    locks: steps.some(isChange) ? [...new Set(module.locks)].sort() : [],
    ...traits,
    ...(verb === 'repair' ? { repairTarget: target } : {}),
    ...(isRepair && { isRefusable: true, ifUnchanged: { reason: NOT_OURS, fix: whatWorksOn(module) } }),
    ...(override !== undefined && { override: { reason: override } }),
  };
  return { plan, ...preview };
}

/**
 * Plans to trust a host's SSH key. For `all`, the plan lists every host, because only the worker knows which hosts are
 * new.
 */
export function planEnroll(host: string, { inventory }: Pick<PlanSources, 'inventory'>): PlannedRun {
  const onlyNew = host === ALL;
  const hosts = onlyNew ? inventory.hosts.map(({ name }) => name) : [host];
  const title = onlyNew ? 'Trust the SSH keys of new hosts' : `Trust the SSH key of ${host}`;
  const steps: Step[] = [
    {
      kind: 'enroll',
      id: 'enroll',
      title,
      risk: 'disruptive',
      places: hosts,
      targets: hosts,
      onlyChanged: true,
      onlyNew,
    },
  ];
  const subject = onlyNew ? 'all new hosts' : host;
  const plan: Plan = { title: `enroll ${host}`, verb: 'enroll', subject, module: '', steps, locks: [KNOWN_HOSTS_LOCK] };
  return { plan };
}

/** A run that holds a lock, and what it touches. */
export interface Holding {
  runId: string;
  scopes: readonly Scope[];
}

/**
 * Plans to take a lock away from its holder. `verb` is the policy's name for that action. If the holder is a run, the
 * plan needs the rights for everything that this run touches.
 */
export function planForceUnlock(verb: string, lock: string, sources: PlanSources, holder?: Holding): PlannedRun {
  const request = requestOnLock(verb, lock, sources);
  const title = `Unlock ${lock} by force`;
  const risk = 'disruptive';
  const steps: Step[] = [
    {
      kind: 'force-unlock',
      id: 'force-unlock',
      title,
      risk,
      places: [BOT_ITSELF],
      targets: [],
      onlyChanged: false,
      lock,
      ...(holder && { run: holder.runId }),
    },
  ];
  const scopes = (holder?.scopes ?? []).map((scope): Scope => ({ ...scope, verb, risk }));
  return {
    plan: { title: `unlock ${lock} --force`, verb, subject: lock, module: request.module, steps, locks: [], scopes },
    unlockedBecause: 'The holder may never release the lock.',
  };
}

/** SHA-256 (hex) of a plan including its script hashes. An approval applies to this hash only. */
export function hashPlan(plan: Plan): string {
  return hashJson(plan);
}

export type { PlanSources };
