import { RefusedError } from '../../core/errors.ts';
import type { Inventory } from '../../inventory/index.ts';
import type { Engine } from '../../jobs/engine.ts';
import type { RunState } from '../../jobs/run/state.ts';
import type { Module } from '../../modules/contract/module.ts';
import {
  highestRisk,
  isChange,
  isRolling,
  type Plan,
  type Step,
  listStages,
  stepsOfStage,
  BOT_ITSELF,
  targetsOfStep,
} from '../../modules/contract/plan.ts';
import {
  listApprovalSubjects,
  explainGrant,
  mayApproveAll,
  mayBreakGlass,
  mayResetTotp,
  mayRunAll,
  refusal,
  type Actor,
  type Permission,
  type AccessRequest,
} from './rules.ts';
import type { Policy } from './schema.ts';

/** Who gives a command: a Slack user, or a login user at the terminal. */
export type Identity =
  | {
      via: 'slack';
      userId: string;
      teamId: string;
      /** The workspace the bot is installed in; left out: the user's own. */
      homeTeam?: string;
    }
  | { via: 'terminal'; login: string };

/** Who gave a command, and where. */
export interface Caller {
  identity: Identity;
  /** Slack channel it was typed in; empty in the terminal. */
  channel: string;
  /** Ts of the Slack thread it was typed in. */
  thread?: string;
  /** Unique per interaction, so that a second delivery has no effect. */
  interaction: string;
  /** Id of the approval on the clicked button, so that an old button can't decide a newer approval. */
  approval?: string;
}

export interface ExecuteDeps {
  engine: Engine;
  inventory: Inventory;
  /** Gives the current policy; may throw ConfigError. */
  policy: () => Policy;
  modules: readonly Module[];
  /** The SHA-256 (hex) of an assembled script. */
  hashScript: (script: string) => string;
}

/** What one command is authorised and executed with. */
export interface RequestContext extends Omit<ExecuteDeps, 'policy'> {
  /** As it was when the command came in. */
  policy: Policy;
  actor: Actor;
  caller: Caller;
}

/** What somebody may do, and why: "deploy redis", "rule 2 allows it for operator". */
export interface Granted {
  what: string;
  because: string;
}

/** Throws RefusedError, which names who may do it, unless it is allowed. */
function refuseUnless(permission: Permission, { actor, policy }: RequestContext, what: string): void {
  if (!permission.isAllowed) throw refusal(actor, what, permission, policy.approvals.notify);
}

/** Throws RefusedError unless the rules allow the actor all of the requests. */
export function authorise(context: RequestContext, requests: readonly AccessRequest[], what: string): Granted {
  const { policy, actor } = context;
  refuseUnless(mayRunAll(policy, actor, requests), context, what);
  return { what, because: [...new Set(requests.map((request) => explainGrant(policy, actor, request)))].join('; ') };
}

/** What the policy must allow for a rolling plan: work on each of its modules, with the hosts that have a turn. */
export function listRollingRequests(plan: Plan): AccessRequest[] {
  const turns = listStages(plan).flatMap(({ turn }) => turn ?? []);
  return (plan.approvalModules ?? []).map((module) => {
    const members = turns.filter(({ clusters }) => clusters.includes(module));
    return { verb: plan.verb, module, targets: (members.length > 0 ? members : turns).map(({ host }) => host) };
  });
}

/** What the policy must allow for a run: work on each module it changes, or what a read-only run reads. */
function listAccessRequests({ plan }: RunState): AccessRequest[] {
  const { verb, module: about } = plan;
  if (isRolling(plan)) return listRollingRequests(plan);
  if (plan.app !== undefined)
    return [{ verb, module: about, namespace: plan.app.namespace, targets: listTargets(plan, plan.steps) }];
  const stages = listStages(plan).map((stage) => ({ module: stage.module, steps: stepsOfStage(plan, stage) }));
  const changing = stages.filter(({ steps }) => steps.some(isChange));
  if (changing.length > 0)
    return changing.map(({ module, steps }) => ({ verb, module, targets: listTargets(plan, steps) }));
  const subject = { module: about, targets: listTargets(plan, plan.steps) };
  // The checklist belongs to no module; it is started with the right to `status`, too.
  return [
    verb === 'status' || verb === 'apps' || about === ''
      ? { verb: 'status', isRead: true, ...subject }
      : { verb, ...subject },
  ];
}

/** The steps that modules add to the restart or reboot of a host count as work on that host, wherever they run. */
function listTargets(plan: Plan, steps: readonly Step[]): string[] {
  const targets = steps.flatMap((step) =>
    plan.host !== undefined && step.kind === 'script' && step.of !== undefined ? [plan.host.name] : targetsOfStep(step),
  );
  return [...new Set(targets)].filter((host) => host !== BOT_ITSELF);
}

const decisionOn = ({ runId, plan }: RunState, verb: string): string => `${verb} run ${runId} (${plan.title})`;

/**
 * Throws RefusedError unless the policy lets the actor approve runs of this risk. Rejecting them and reviewing
 * break-glass runs takes the same right.
 */
export function authoriseVote(context: RequestContext, run: RunState, verb: string): Granted {
  const what = decisionOn(run, verb);
  refuseUnless(mayApproveAll(context.policy, context.actor, listApprovalSubjects(run.plan)), context, what);
  return { what, because: `they can approve runs with the risk ${run.gate.risk}` };
}

/** Throws RefusedError unless the actor may start such a run, or a rule grants them this verb on it. */
export function authoriseSteering(context: RequestContext, run: RunState, verb: string): Granted {
  const what = decisionOn(run, verb);
  const requests = listAccessRequests(run);
  const steering = requests.map((request) => ({ ...request, verb }));
  if (mayRunAll(context.policy, context.actor, steering).isAllowed) return { what, because: 'a rule allows it' };
  authorise(context, requests, what);
  return { what, because: 'they can start such a run' };
}

/**
 * Throws RefusedError unless the policy lets the actor use `--break-glass` for a plan of this risk. The right to the
 * verb itself is checked separately.
 */
export function authoriseBreakGlass(context: RequestContext, plan: Plan): void {
  const what = `use --break-glass for ${plan.title}`;
  if (context.policy.breakGlass.upTo === 'disruptive' && highestRisk(plan.steps) === 'destructive') {
    throw new RefusedError(`You can't ${what}: data or redundancy may be lost.`, {
      code: 'KEYBUZZ_NOT_ALLOWED',
      fix: 'Leave the flag out and wait for approval.',
    });
  }
  refuseUnless(mayBreakGlass(context.policy, context.actor), context, what);
}

/** Throws RefusedError unless the actor may reset this person's one-time codes. Nobody may reset their own. */
export function authoriseTotpReset(context: RequestContext, whose: Actor): Granted {
  const what = `reset the one-time codes of ${whose.person.name}`;
  refuseUnless(mayResetTotp(context.policy, context.actor), context, what);
  if (context.actor.person.id !== whose.person.id) return { what, because: 'policy.yaml lists them in totp.resetBy' };
  throw new RefusedError("You can't reset your own one-time codes.", {
    code: 'KEYBUZZ_NOT_ALLOWED',
    fix: 'If you still have a code, type `totp enroll --code <code>`. If not, ask someone else to reset them.',
  });
}
