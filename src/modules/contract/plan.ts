import * as z from 'zod';
import { GIT } from './apps.ts';
import { CloudWork, getPlace, isLifeCycle } from './cloud.ts';
import { LeftOutModule, Membership } from './coverage.ts';

/** What a step may break, from nothing to data. Order matters, see `riskAtLeast`. */
export const RISKS = ['none', 'safe', 'disruptive', 'destructive'] as const;
export const Risk = z.enum(RISKS);
export type Risk = z.infer<typeof Risk>;

/** A script's shell variables by name: each a text or an array. Never secrets: a script names those in its header. */
export const Inputs = z.record(z.string(), z.union([z.string(), z.array(z.string()).readonly()]));
export type Inputs = z.infer<typeof Inputs>;

/** One host's share of a step. */
export const HostWork = z.object({ host: z.string(), inputs: Inputs });
export type HostWork = z.infer<typeof HostWork>;

const stepBase = {
  /** Unique in its plan, stable over versions: names the directory on the host. `[a-z0-9-]+`. */
  id: z.string().regex(/^[a-z0-9-]{1,40}$/),
  /** A command, shown to people: "Install Redis and Sentinel". At most 45 characters, no full stop. */
  title: z.string(),
  risk: Risk,
  /** What users of the service notice, for disruptive and destructive steps: "HAProxy reloads". */
  effect: z.string().optional(),
  /**
   * In a host's turn it is skipped unless the host needs this: `packages`, a `restart` of services, a `reboot`, or to leave the
   * module of this name.
   */
  onlyFor: z.string().optional(),
};

/** A script on some hosts. `change` runs detached on the host and survives the worker; `read` runs on an SSH channel. */
export const ScriptStep = z.object({
  ...stepBase,
  kind: z.literal('script'),
  mode: z.enum(['read', 'change']),
  /** Path below src/modules: `redis/deploy-server.sh`. */
  script: z.string(),
  /** SHA-256 (hex) of the assembled script text, so that the plan's hash covers what will run. The planner adds it. */
  scriptHash: z.string(),
  /**
   * `first-then-rest`: the first host as a trial, then the others together. `one-by-one`: for members of a quorum. `any`: only
   * the first host that is reachable and doesn't exit with 75.
   */
  order: z.enum(['together', 'one-by-one', 'first-then-rest', 'any']),
  work: z.array(HostWork),
  /** For a step in the plan of another module: whose credentials it gets, ours or imported. They are empty if there are none. */
  of: z.string().optional(),
  /** It gets secrets that are derived for this name, and of no use elsewhere: see `deriveSecret`. */
  secretScope: z.string().optional(),
  timeoutSeconds: z.number().int().positive(),
  /**
   * Clean-up: also runs when an earlier step failed, its outcome is unknown, or the run was cancelled, before the run
   * releases its locks. It must be harmless when there is nothing to clean up.
   */
  always: z.boolean().optional(),
  /** Clean-up that only runs when the release of an app has failed: see jobs/run/release.ts. */
  isRollback: z.boolean().optional(),
  /** A `read` that waits for something: it is repeated over new connections until it succeeds, for up to `timeoutSeconds`. */
  isRepeated: z.boolean().optional(),
  /** What to do when the host is unreachable, if there is better advice than the usual. */
  unreachableFix: z.string().optional(),
  /** It prints logs of services or apps: all known credentials are redacted, and its output is only kept for a day. */
  redactsAll: z.boolean().optional(),
  /**
   * Skip hosts for which the approved preview shows no change, so that no other host can become the target meanwhile. Of
   * hosts that report the fact `rank`, the preview shows only one: see `chooseHosts`.
   */
  onlyChanged: z.boolean().optional(),
  /** In a host's turn it gets the input APPROVED: `<kind> <target> <detail>` of each change that it may make. */
  getsApproved: z.boolean().optional(),
  /** Earlier steps find out what it has to do, so the rest is previewed again before it; new changes need a new approval. */
  isPlannedAgain: z.boolean().optional(),
  /** It is only previewed if the worker chooses this repair; with `isOnTarget`, only on the host that needs it. */
  repair: z.object({ name: z.string(), isOnTarget: z.boolean() }).optional(),
  /**
   * ID of a step that takes a node out, whose outage this one helps to measure. The steps of a measurement only run if that
   * step's preview reports the fact `leaves`, and the run goes on when they fail: they must not hold up a repair.
   */
  measures: z.string().optional(),
  /**
   * Before the next host starts, every check that passed before this step must pass again within this many seconds
   * (0: no such gate). `unknown` does not pass.
   */
  gateSeconds: z.number().int().nonnegative(),
  /**
   * For changes that could lock us out. After the step's script, this one must succeed on the host over a new connection;
   * the host reverts changes that are not confirmed like this. It gets no inputs.
   */
  confirm: z
    .object({
      script: z.string(),
      scriptHash: z.string(),
      /** How long to try to reach the host: longer than the host waits before it reverts the changes. */
      timeoutSeconds: z.number().int().positive(),
    })
    .optional(),
});
export type ScriptStep = z.infer<typeof ScriptStep>;

/** Run the module's checks until those in `must` pass or the deadline is over (0: run them once). */
export const ChecksStep = z.object({
  ...stepBase,
  kind: z.literal('checks'),
  /** Check IDs; empty: nothing has to pass, the answers are the result (status). */
  must: z.array(z.string()),
  deadlineSeconds: z.number().int().nonnegative(),
  /** It also waits for the other checks, but passes without them: a paused run would block the repair of the next fault. */
  awaitsAll: z.boolean().optional(),
  /** The module whose checks run; default: the step's own. */
  of: z.string().optional(),
  /** Names of the only hosts to check; default: all of the module. */
  hosts: z.array(z.string()).optional(),
  /** ID of an earlier step with the same checks: those that passed then must pass again. */
  asBefore: z.string().optional(),
  /** A host that is about to stop. It must not be the primary, and the module's other hosts must be up. */
  without: z.string().optional(),
  /** Runs before its stage is previewed. When it fails and nothing was changed yet, the run is refused. */
  isRequirement: z.boolean().optional(),
  /** The settings of an adopted module count in full. Otherwise they only warn in a plan that changes something. */
  isStrict: z.boolean().optional(),
});
export type ChecksStep = z.infer<typeof ChecksStep>;

/** Fetch the hosts' SSH keys and write them to known_hosts; the preview shows the fingerprints to approve. */
export const EnrollStep = z.object({
  ...stepBase,
  kind: z.literal('enroll'),
  hosts: z.array(z.string()),
  /** Keep every pinned key, and leave out hosts that are unreachable. */
  onlyNew: z.boolean(),
});
export type EnrollStep = z.infer<typeof EnrollStep>;

/** Take a lock away from its holder, whom the preview names; a run must acquire its locks again before it continues. */
export const ForceUnlockStep = z.object({
  ...stepBase,
  kind: z.literal('force-unlock'),
  lock: z.string(),
  /** The only run that may lose it, since the plan has the scopes of that one. Left out: none. */
  run: z.string().optional(),
});
export type ForceUnlockStep = z.infer<typeof ForceUnlockStep>;

/** Import a module's credentials and mark it as adopted; with `isUndo`, remove the mark. */
export const AdoptStep = z.object({ ...stepBase, kind: z.literal('adopt'), module: z.string(), isUndo: z.boolean() });
export type AdoptStep = z.infer<typeof AdoptStep>;

/** Commit the image of a release to Git; as its clean-up, the previous one. */
export const GitStep = ScriptStep.pick({ always: true, isRollback: true }).extend({
  ...stepBase,
  kind: z.literal('git'),
});
export type GitStep = z.infer<typeof GitStep>;

/** Report what only the worker knows: the credentials files, and the last successful failover of each primary. */
const FailoverHistoryStep = z.object({ ...stepBase, kind: z.literal('failover-history') });

/**
 * Changes that the worker makes through Hetzner's API, each to a load balancer, zone or server in the place of a host. It
 * applies the difference between desired and current state, but only what the approved preview showed.
 */
export const HetznerStep = z.object({
  ...stepBase,
  kind: z.literal('hetzner'),
  work: z.array(CloudWork),
  /** How long a load balancer may go without progress towards its desired state. */
  timeoutSeconds: z.number().int().positive(),
  /** Clean-up, as for a script. */
  always: z.boolean().optional(),
});
export type HetznerStep = z.infer<typeof HetznerStep>;

export const Step = z.discriminatedUnion('kind', [
  ScriptStep,
  ChecksStep,
  EnrollStep,
  ForceUnlockStep,
  AdoptStep,
  GitStep,
  FailoverHistoryStep,
  HetznerStep,
]);
export type Step = z.infer<typeof Step>;

/** Where a host's stage stands in a rolling plan: see jobs/run/rolling.ts. */
const Turn = z.object({
  host: z.string(),
  /** It starts once all turns of lower phases are over. */
  phase: z.number().int(),
  /**
   * The clusters to which the host belongs. Two hosts of one cluster never have their turn at the same time. Each entry
   * is a module's name, such as `redis`, or a `role/subrole`.
   */
  clusters: z.array(z.string()),
  /** ID of the step whose preview shows all that the host needs. */
  survey: z.string(),
  /** ID of a harmless step that doesn't wait for the turn. */
  preparation: z.string().optional(),
});

/** A part of a plan that belongs to one module: its steps are consecutive, and its locks are held only for them. */
export const Stage = z.object({
  /** Unique in its plan: a module may have several stages. */
  id: z.string(),
  /** Module name; empty for what belongs to none. */
  module: z.string(),
  title: z.string(),
  /** Modules that must be valid before this one. */
  requires: z.array(z.string()),
  /** IDs of the checks that must pass for modules that require this one. */
  requiredChecks: z.array(z.string()),
  /** IDs of its steps. */
  steps: z.array(z.string()),
  locks: z.array(z.string()),
  /** In a rolling plan, each stage has one. */
  turn: Turn.optional(),
});
export type Stage = z.infer<typeof Stage>;

/** What a plan does to one module, in the policy's terms. The module is empty for what belongs to none. */
const Scope = z.object({ verb: z.string(), module: z.string(), hosts: z.array(z.string()), risk: Risk });
export type Scope = z.infer<typeof Scope>;

/** The ordered steps a command would take: pure data, made from command, module and inventory. */
export const Plan = z.object({
  /** The command as a person types it: `deploy redis`. */
  title: z.string(),
  verb: z.string(),
  /** What it is about, as people say it: "redis", "nginx on redis-02", "all modules". */
  subject: z.string(),
  /** Module name; empty for commands that belong to none (enroll). */
  module: z.string(),
  steps: z.array(Step),
  /** Names of the locks the run takes before its first change: the cluster and shared parts, sorted. */
  locks: z.array(z.string()),
  /** In order; every step belongs to one. Left out: the whole plan is one stage, see `listStages`. */
  stages: z.array(Stage).optional(),
  /**
   * No stage needs another. The checks that they begin with all run first, at the same time, and a stage whose preview has
   * a problem is left out.
   */
  hasIndependentStages: z.boolean().optional(),
  /** The modules that got no stage. */
  leftOut: z.array(LeftOutModule).optional(),
  /** Of `status <host>`. */
  membership: Membership.optional(),
  /** The one host that it disturbs; left out: all hosts of its modules. */
  host: z.object({ name: z.string(), goesDown: z.boolean() }).optional(),
  /** The one app that it is about. Its namespace is left out if only the cluster can tell. */
  app: z.object({ name: z.string(), namespace: z.string().optional() }).optional(),
  /** Commands to offer with its answer, such as those for the logs of the other nodes. */
  alternatives: z.array(z.object({ command: z.string(), summary: z.string() })).optional(),
  /** A problem in its preview refuses the run instead of pausing it: the next try must start from new checks. */
  isRefusable: z.boolean().optional(),
  /** It installs software, so credentials that are missing may be generated, except for adopted modules. */
  isInstallation: z.boolean().optional(),
  /** All rights to a run follow from these: see commands/planning/scopes.ts. Left out: one for each stage. */
  scopes: z.array(Scope).optional(),
  /** It repairs this host or slot; empty: whatever a check names. */
  repairTarget: z.string().optional(),
  /** Refuse the run like this if it would change nothing. */
  ifUnchanged: z.object({ reason: z.string(), fix: z.string() }).optional(),
  /** Run even if required modules are not valid. They are still checked and shown, and it always needs approval. */
  override: z.object({ reason: z.string() }).optional(),
});
export type Plan = z.infer<typeof Plan>;

/** Takes the place of a host's name for changes in the bot's own Redis. */
export const BOT_ITSELF = 'keybuzz';

/** The stages of a plan in order; a plan for one module has one stage. */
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

/** True for a plan with a stage for each host, of which several run at the same time. */
export function isRolling(plan: Plan): boolean {
  return plan.stages?.[0]?.turn !== undefined;
}

/** Undefined if the plan has no such step. */
export function stageOfStep(plan: Plan, stepId: string): Stage | undefined {
  return listStages(plan).find(({ steps }) => steps.includes(stepId));
}

/** The module whose scripts and credentials a step uses; empty for steps that belong to none. */
export function moduleOfStep(plan: Plan, stepId: string): string {
  return stageOfStep(plan, stepId)?.module ?? plan.module;
}

/** Names of the plan's modules, in order. */
export function listModules(plan: Plan): string[] {
  const names = listStages(plan).map(({ module }) => module);
  return [...new Set(names)].filter((name) => name !== '');
}

/** The steps of a stage, in the order of the plan. */
export function stepsOfStage(plan: Plan, stage: Stage): Step[] {
  return plan.steps.filter(({ id }) => stage.steps.includes(id));
}

/** True for clean-up steps, which run even after a failure or a cancel. */
export function isAlways(step: Step | undefined): boolean {
  return step !== undefined && 'always' in step && step.always === true;
}

/** True for a step that only measures another one. */
export function isMeasurement(step: Step): step is ScriptStep & { measures: string } {
  return step.kind === 'script' && step.measures !== undefined;
}

/**
 * True when the clean-up of its stage deals with a step's failure, so that the step is never tried again. It doesn't when
 * checks find things worse than before the run, or work fails that comes after all clean-up: people must look at that.
 */
export function isCoveredByCleanUp(plan: Plan, step: Step): boolean {
  const stage = stageOfStep(plan, step.id);
  const isComparison = step.kind === 'checks' && step.asBefore !== undefined;
  if (stage === undefined || isAlways(step) || isComparison) return false;
  const steps = stepsOfStage(plan, stage);
  // A step without risk only measures: trying again would give the same verdict.
  const from = step.risk === 'none' ? 0 : steps.findIndex(({ id }) => id === step.id);
  return steps.slice(from).some(isAlways);
}

/** Compares two risks by their order in `RISKS`. */
export function riskAtLeast(risk: Risk, minimum: Risk): boolean {
  return RISKS.indexOf(risk) >= RISKS.indexOf(minimum);
}

/** The highest risk of the steps; `none` for no steps. */
export function highestRisk(steps: readonly Pick<Step, 'risk'>[]): Risk {
  return steps.reduce<Risk>((worst, step) => (riskAtLeast(step.risk, worst) ? step.risk : worst), 'none');
}

/** True for a step that changes something: only plans with such a step have a preview, an approval and locks. */
export function isChange(step: Step): boolean {
  return step.kind === 'script' ? step.mode === 'change' : step.kind !== 'checks' && step.kind !== 'failover-history';
}

/** True also for a step without a preview that does more than read, such as a test write. */
export function hasEffect(step: Step): boolean {
  return isChange(step) || step.risk !== 'none';
}

/** The hosts a step names; a checks step learns its hosts from the answers. */
export function hostsOfStep(step: Step): string[] {
  switch (step.kind) {
    case 'script':
      return step.work.map((work) => work.host);
    case 'hetzner':
      return step.work.map(getPlace);
    case 'enroll':
      return step.hosts;
    case 'force-unlock':
    case 'adopt':
      return [BOT_ITSELF];
    case 'git':
      return [GIT];
    case 'checks':
    case 'failover-history':
      return [];
  }
}

/** What a person needs permission for. Not what follows from work on a host: its DNS records, its place in a load balancer. */
export function targetsOfStep(step: Step): string[] {
  if (step.kind === 'adopt' || step.kind === 'git') return [];
  if (step.kind !== 'hetzner') return hostsOfStep(step);
  return step.work.filter((work) => work.do !== 'records' && !isLifeCycle(work)).map(getPlace);
}

/** What a stage does to its own module, on the hosts that its steps name. */
export function scopeOfStage(plan: Plan, stage: Stage): Scope {
  const steps = stepsOfStage(plan, stage);
  const hosts = [...new Set(steps.flatMap(targetsOfStep))].filter((host) => host !== BOT_ITSELF);
  return { verb: plan.verb, module: stage.module, hosts, risk: highestRisk(steps) };
}

/** All that a plan touches. */
export function listScopes(plan: Plan): Scope[] {
  return plan.scopes ?? listStages(plan).map((stage) => scopeOfStage(plan, stage));
}
