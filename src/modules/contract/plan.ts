import * as z from 'zod';
import { LeftOutModule, Membership } from './coverage.ts';
import { upgradeStep } from './steps-of-1.0.ts';

/** What a step may break, from nothing to data. The order matters: see `riskAtLeast`. */
export const RISKS = ['none', 'safe', 'disruptive', 'destructive'] as const;
export const Risk = z.enum(RISKS);
export type Risk = z.infer<typeof Risk>;

/** A script's shell variables by name. Each is a text or an array. Secrets are never inputs: a script names them in its header. */
export const Inputs = z.record(z.string(), z.union([z.string(), z.array(z.string()).readonly()]));
export type Inputs = z.infer<typeof Inputs>;

/**
 * What the worker has decided for a step after it has compared the hosts, such as which node is the primary. A script must name
 * the choice in its changes, so that the approval covers it, and must check that the choice still holds before it acts.
 */
export const Choice = z.object({
  /** The step's script gets these inputs, in addition to those of the plan. */
  inputs: Inputs.optional(),
  /** The step is only previewed on these hosts, so it needs `onlyChanged`. Defaults to all hosts of the step. */
  hosts: z.array(z.string()).optional(),
});
export type Choice = z.infer<typeof Choice>;

/** One host's share of a step. */
export const HostWork = z.object({ host: z.string(), inputs: Inputs });
export type HostWork = z.infer<typeof HostWork>;

/** The fields that every step has. A kind of step that only checks something extends this schema. */
export const StepBase = z.object({
  /** The ID is unique in its plan and stable over versions. It names the step's directory on the host. */
  id: z.string().regex(/^[a-z0-9-]{1,40}$/),
  /** A command that people see, such as "Install Redis and Sentinel". It has at most 45 characters and no full stop. */
  title: z.string(),
  risk: Risk,
  /** What users of the service notice during a disruptive or destructive step: "HAProxy reloads". */
  effect: z.string().optional(),
  /**
   * In a rolling run, the step is skipped unless its host has this need: `packages`, a `restart` of services, a `reboot`, or
   * the name of a module that the host must leave.
   */
  onlyFor: z.string().optional(),
});

/** The fields of every step that works host by host. The engine schedules a step by these fields, never by its kind. */
const WorkBase = StepBase.extend({
  /**
   * Marks a clean-up step. It also runs after an earlier step has failed, had an unknown outcome or was cancelled, before the
   * run releases its locks. It must be harmless when there is nothing to clean up.
   */
  always: z.boolean().optional(),
  /** Makes the step the rollback of the step with this ID. A rollback is a clean-up step that only runs if the run misses its goal. */
  undoes: z.string().optional(),
  /** If the step fails, the run reports the failure and goes on. */
  mayFail: z.boolean().optional(),
  /** The step only runs on hosts for which the approved plan shows a change. So it can't move to another host after the approval. */
  onlyChanged: z.boolean().optional(),
});

/** A kind of step with which the worker itself changes something, without a script, extends this schema. */
export const LocalStepBase = WorkBase.extend({
  /** Where the step works. A place is a host, a load balancer, a DNS zone, `BOT_ITSELF` or `GIT`. */
  places: z.array(z.string()),
  /** The places for which a person needs permission in policy.yaml. */
  targets: z.array(z.string()),
  /** Set it to false only if the step must also run where its preview shows no change, for example to wait for something. */
  onlyChanged: z.boolean(),
});

/** A script on some hosts. A `change` runs detached on the host and survives the worker. A `read` runs on an SSH channel. */
export const ScriptStep = WorkBase.extend({
  kind: z.literal('script'),
  mode: z.enum(['read', 'change']),
  /** The script's path below src/modules, such as `redis/deploy-server.sh`. */
  script: z.string(),
  /** The SHA-256 (hex) of the assembled script, so that the plan's hash covers what will run. The planner adds it. */
  scriptHash: z.string(),
  /**
   * `first-then-rest` uses the first host as a trial, and then runs on the others together. `one-by-one` is for the nodes of a
   * quorum. `any` runs only on the first host that is reachable and doesn't exit with 75.
   */
  order: z.enum(['together', 'one-by-one', 'first-then-rest', 'any']),
  work: z.array(HostWork),
  /** The module whose credentials the script gets, if the step is in another module's plan. Missing credentials are empty. */
  of: z.string().optional(),
  /** The script gets secrets that are derived for this name, and that are of no use elsewhere: see `deriveSecret`. */
  secretScope: z.string().optional(),
  timeoutSeconds: z.number().int().positive(),
  /** Marks a `read` that waits for something. It is repeated over new connections until it succeeds, for up to `timeoutSeconds`. */
  isRepeated: z.boolean().optional(),
  /** What to do when the host is unreachable, if there is better advice than the usual. */
  unreachableFix: z.string().optional(),
  /** The script prints logs of services or apps. All known credentials are redacted, and the output is only kept for a day. */
  redactsAll: z.boolean().optional(),
  /** In a rolling run, the script gets the input APPROVED, which lists `<kind> <target> <detail>` of each change that it may make. */
  getsApproved: z.boolean().optional(),
  /** Earlier steps find out what this step has to do. So the run is previewed again before it, and new changes need a new approval. */
  isPlannedAgain: z.boolean().optional(),
  /** The step is only previewed if the worker chooses this repair. The step then follows the repair's `Choice`. */
  repair: z.object({ name: z.string() }).optional(),
  /** The name of one of the module's `choices`. The worker makes this choice for each preview, and the step follows it. */
  choice: z.string().optional(),
  /**
   * The ID of a step that takes a node out, and whose outage this step helps to measure. A measurement only runs if the preview
   * of that step reports the fact `leaves`. The run goes on if a measurement fails, because it must not hold up a repair.
   */
  measures: z.string().optional(),
  /**
   * Before the next host starts, every check that passed before this step must pass again within this many seconds. An unknown
   * result doesn't pass. With 0, the step has no such gate.
   */
  gateSeconds: z.number().int().nonnegative(),
  /**
   * A second script for changes that could lock us out. It gets no inputs, and must succeed over a new connection after the
   * step's own script. Otherwise the host reverts the changes.
   */
  confirm: z
    .object({
      script: z.string(),
      scriptHash: z.string(),
      /** How long the worker tries to reach the host. This is longer than the host waits before it reverts the changes. */
      timeoutSeconds: z.number().int().positive(),
    })
    .optional(),
});
export type ScriptStep = z.infer<typeof ScriptStep>;

/** Runs a module's checks until those in `must` pass, or until the deadline is over. With a deadline of 0, they run once. */
export const ChecksStep = StepBase.extend({
  kind: z.literal('checks'),
  /** The IDs of the checks that must pass. It is empty for `status`, where the results themselves are the answer. */
  must: z.array(z.string()),
  deadlineSeconds: z.number().int().nonnegative(),
  /** The step also waits for the other checks, but passes without them. A paused run would block the repair of the next fault. */
  awaitsAll: z.boolean().optional(),
  /** The module whose checks run. Defaults to the module of the step's stage. */
  of: z.string().optional(),
  /** The names of the hosts to check. Defaults to all hosts of the module. */
  hosts: z.array(z.string()).optional(),
  /** The ID of an earlier step with the same checks. The checks that passed in that step must pass again. */
  asBefore: z.string().optional(),
  /** Marks preflight checks, which run before their stage is previewed. If they fail before any change, the run is refused. */
  isRequirement: z.boolean().optional(),
  /** The settings of an adopted module must pass, too. Otherwise they only warn in a plan that changes something. */
  isStrict: z.boolean().optional(),
});
export type ChecksStep = z.infer<typeof ChecksStep>;

/**
 * The type of each kind of step. The engine knows only these two kinds. The file of every other kind adds its own line by
 * declaration merging, and the compiler then demands the kind's line in modules/step-kinds.ts.
 */
export interface StepsByKind {
  script: ScriptStep;
  checks: ChecksStep;
}

export type Step = StepsByKind[keyof StepsByKind];

/** Any other kind of step. The worker checks the step against the schema of its kind before it does anything with it. */
const OtherStep = StepBase.extend({ kind: z.string().regex(/^(?!script$|checks$)/) })
  .loose()
  .transform((step) => step as Step);

const StoredStep = z.preprocess(upgradeStep, z.union([ScriptStep, ChecksStep, OtherStep]));

/** Says when a host has its turn in a rolling plan. jobs/run/rolling.ts schedules the turns. */
const Turn = z.object({
  host: z.string(),
  /** The turn starts once all turns of lower phases are over. */
  phase: z.number().int(),
  /**
   * The clusters to which the host belongs. Two hosts of one cluster never have their turn at the same time. Each entry
   * is a module's name, such as `redis`, or a `role/subrole`.
   */
  clusters: z.array(z.string()),
  /** The ID of the step whose preview shows all that the host needs. */
  survey: z.string(),
  /** The ID of a harmless step that doesn't wait for the turn, such as a download. */
  preparation: z.string().optional(),
});

/** A part of a plan that belongs to one module. Its steps are consecutive, and the run holds its locks only for these steps. */
export const Stage = z.object({
  /** The ID is unique in its plan. A module may have several stages. */
  id: z.string(),
  /** The module's name. It is empty if the stage belongs to no module. */
  module: z.string(),
  title: z.string(),
  /** The modules that must be valid before this stage's module. */
  requires: z.array(z.string()),
  /** The IDs of the checks that must pass before a module that requires this stage's module. */
  requiredChecks: z.array(z.string()),
  /** The IDs of the stage's steps. */
  steps: z.array(z.string()),
  locks: z.array(z.string()),
  /** Every stage of a rolling plan has a turn, and no other stage has one. */
  turn: Turn.optional(),
});
export type Stage = z.infer<typeof Stage>;

/** What a plan does to one module, in the policy's terms. `module` is empty for work that belongs to no module. */
const Scope = z.object({ verb: z.string(), module: z.string(), hosts: z.array(z.string()), risk: Risk });
export type Scope = z.infer<typeof Scope>;

/** The steps that a command would take, in order. A plan is pure data, made from the command, the modules and the inventory. */
export const Plan = z.object({
  /** The command as a person types it: `deploy redis`. */
  title: z.string(),
  verb: z.string(),
  /** What the plan is about, as people say it: "redis", "nginx on redis-02", "all modules". */
  subject: z.string(),
  /** The module's name. It is empty for a command that belongs to no module, such as `enroll`. */
  module: z.string(),
  steps: z.array(StoredStep),
  /** The sorted names of the locks that the run takes before its first change. */
  locks: z.array(z.string()),
  /** The stages in order. Every step belongs to one of them. Without stages, the whole plan is one stage: see `listStages`. */
  stages: z.array(Stage).optional(),
  /**
   * No stage needs another. The checks that they begin with all run first, at the same time, and a stage whose preview has
   * a problem is left out.
   */
  hasIndependentStages: z.boolean().optional(),
  /** The modules that got no stage. */
  leftOut: z.array(LeftOutModule).optional(),
  /** The modules that the host of `status <host>` belongs to. */
  membership: Membership.optional(),
  /** The one host that the plan disturbs. Without it, the plan disturbs all hosts of its modules. */
  host: z.object({ name: z.string(), goesDown: z.boolean() }).optional(),
  /** The one app that the plan is about. The namespace is missing if only the cluster can tell it. */
  app: z.object({ name: z.string(), namespace: z.string().optional() }).optional(),
  /** Commands to offer with the answer, such as the commands for the logs of the other nodes. */
  alternatives: z.array(z.object({ command: z.string(), summary: z.string() })).optional(),
  /** A problem in the preview refuses the run instead of pausing it, because the next try must start with new checks. */
  isRefusable: z.boolean().optional(),
  /** The plan installs software, so the worker may generate missing credentials. It never does so for an adopted module. */
  isInstallation: z.boolean().optional(),
  /** All rights to a run follow from its scopes: see commands/planning/scopes.ts. Defaults to one scope for each stage. */
  scopes: z.array(Scope).optional(),
  /** The host or slot that the plan repairs. If it is empty, the plan repairs whatever a check names. */
  repairTarget: z.string().optional(),
  /** If the run would change nothing, it is refused with this reason and fix. */
  ifUnchanged: z.object({ reason: z.string(), fix: z.string() }).optional(),
  /** The run goes ahead even if required modules are not valid. Their checks are still shown, and the run always needs approval. */
  override: z.object({ reason: z.string() }).optional(),
});
export type Plan = z.infer<typeof Plan>;

/** Takes the place of a host's name for changes in the bot's own Redis. */
export const BOT_ITSELF = 'keybuzz';

/** Takes the place of a host's name for the repository `apps.git` of platform.yaml. */
export const GIT = 'git';

/** Returns the stages of a plan in order. A plan for one module has one stage. */
export function listStages(plan: Plan): readonly Stage[] {
  const { title, module, locks, steps } = plan;
  return (
    plan.stages ?? [
      { id: 'main', module, title, requires: [], requiredChecks: [], steps: steps.map(({ id }) => id), locks },
    ]
  );
}

/** True when the run goes through more than one stage. */
export function hasSeveralStages(plan: Plan): boolean {
  return listStages(plan).length > 1;
}

/** True for a plan with a stage for each host. Several of its stages run at the same time. */
export function isRolling(plan: Plan): boolean {
  return plan.stages?.[0]?.turn !== undefined;
}

/** Returns the stage that a step belongs to, or undefined if the plan has no such step. */
export function stageOfStep(plan: Plan, stepId: string): Stage | undefined {
  return listStages(plan).find(({ steps }) => steps.includes(stepId));
}

/** Returns the module whose scripts and credentials a step uses. The name is empty if the step belongs to no module. */
export function moduleOfStep(plan: Plan, stepId: string): string {
  return stageOfStep(plan, stepId)?.module ?? plan.module;
}

/** Returns the names of the plan's modules, in order. */
export function listModules(plan: Plan): string[] {
  const names = listStages(plan).map(({ module }) => module);
  return [...new Set(names)].filter((name) => name !== '');
}

/** Returns the steps of a stage, in the order of the plan. */
export function stepsOfStage(plan: Plan, stage: Stage): Step[] {
  return plan.steps.filter(({ id }) => stage.steps.includes(id));
}

/** True for clean-up steps, which run even after a failure or a cancel. */
export function isAlways(step: Step | undefined): boolean {
  return isRollback(step) || (step !== undefined && 'always' in step && step.always === true);
}

/** True for a step that runs a script on hosts, also if its kind adds something to the kind `script`. */
export function isScript(step: Step): step is Extract<Step, { script: string }> {
  return 'script' in step;
}

/** True for a clean-up step that rolls another step back. */
export function isRollback(step: Step | undefined): step is Step & { undoes: string } {
  return step !== undefined && 'undoes' in step && step.undoes !== undefined;
}

/** True for a step that only measures the outage of another step. */
export function isMeasurement(step: Step): step is ScriptStep & { measures: string } {
  return step.kind === 'script' && step.measures !== undefined;
}

/**
 * True if the clean-up of a stage deals with the failure of this step, so that the step is never tried again. People must look at
 * two failures instead: checks that are worse than before the run, and work that comes after all clean-up steps.
 */
export function isCoveredByCleanUp(plan: Plan, step: Step): boolean {
  const stage = stageOfStep(plan, step.id);
  const isComparison = step.kind === 'checks' && step.asBefore !== undefined;
  if (stage === undefined || isAlways(step) || isComparison) return false;
  const steps = stepsOfStage(plan, stage);
  // A step without risk only measures, so trying it again would give the same verdict.
  const from = step.risk === 'none' ? 0 : steps.findIndex(({ id }) => id === step.id);
  return steps.slice(from).some(isAlways);
}

/** Compares two risks by their order in `RISKS`. */
export function riskAtLeast(risk: Risk, minimum: Risk): boolean {
  return RISKS.indexOf(risk) >= RISKS.indexOf(minimum);
}

/** Returns the highest risk of the steps, or `none` if there are no steps. */
export function highestRisk(steps: readonly Pick<Step, 'risk'>[]): Risk {
  return steps.reduce<Risk>((worst, step) => (riskAtLeast(step.risk, worst) ? step.risk : worst), 'none');
}

/** True for a step that changes something. Only a plan with such a step has a preview, an approval and locks. */
export function isChange(step: Step): boolean {
  return isScript(step) ? step.mode === 'change' : 'places' in step;
}

/** True for a run whose plan has a change, unless the run only shows that plan. */
export function appliesChanges({ plan, previewOnly }: { plan: Plan; previewOnly: boolean }): boolean {
  return !previewOnly && plan.steps.some(isChange);
}

/** True for a change, and also for a step that has no preview but does more than read, such as a test write. */
export function hasEffect(step: Step): boolean {
  return isChange(step) || step.risk !== 'none';
}

/** Returns the places where a step works. A step that only checks has none: it learns its hosts from the results. */
export function hostsOfStep(step: Step): string[] {
  if (isScript(step)) return step.work.map(({ host }) => host);
  return 'places' in step ? step.places : [];
}

/** Returns the places for which a person needs permission to run a step. */
export function targetsOfStep(step: Step): string[] {
  return 'targets' in step ? step.targets : hostsOfStep(step);
}

/** Returns what a stage does to its own module, on the hosts that its steps name. */
export function scopeOfStage(plan: Plan, stage: Stage): Scope {
  const steps = stepsOfStage(plan, stage);
  const hosts = [...new Set(steps.flatMap(targetsOfStep))];
  return { verb: plan.verb, module: stage.module, hosts, risk: highestRisk(steps) };
}

/** Returns the scopes of a plan, which say all that the plan touches. */
export function listScopes(plan: Plan): Scope[] {
  return plan.scopes ?? listStages(plan).map((stage) => scopeOfStage(plan, stage));
}
