import { RefusedError } from '../../core/errors.ts';
import type { Inventory } from '../../inventory/index.ts';
import type { MonitoredEngine } from '../../monitoring/index.ts';
import type { RunState } from '../../jobs/run/state.ts';
import type { Module } from '../../modules/contract/module.ts';
import { highestRisk, type Plan } from '../../modules/contract/plan.ts';
import {
  explainGrant,
  mayBreakGlass,
  mayResetTotp,
  mayRun,
  mayRunAll,
  onAnyModule,
  refusal,
  type AccessRequest,
  type Actor,
  type Permission,
} from './rules.ts';
import { listRequests, mayApproveRun, maySeeRun } from './run-rights.ts';
import type { Policy, PolicyVerb } from './schema.ts';

/** Who gives a command: a Slack user, a login user at the terminal, or that user's assistant. */
export type Identity =
  | {
      via: 'slack';
      userId: string;
      teamId: string;
      /** The workspace the bot is installed in; left out: the user's own. */
      homeTeam?: string;
    }
  | { via: 'terminal' | 'assistant'; login: string; loginUid?: number | undefined };

/** Who gave a command, and where. */
export interface Caller {
  identity: Identity;
  /** Slack channel it was typed in; empty in the terminal. */
  channel: string;
  /** Ts of the Slack thread it was typed in. */
  thread?: string;
  /** Unique per interaction, so that a second delivery has no effect. */
  interaction: string;
  /** Why an assistant proposes it. */
  reason?: string;
}

export interface ExecuteDeps {
  engine: MonitoredEngine;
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

/** The part of the context that decides what somebody may see. */
export type Viewer = Pick<RequestContext, 'policy' | 'actor' | 'modules' | 'inventory'>;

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

/** The fields of a command that name it in policy.yaml. */
interface NamedInPolicy {
  policy: readonly PolicyVerb[];
  readsAs?: string;
}

/** True for a command that needs no entry in the policy, such as `help`. */
export function isForEveryone({ policy }: NamedInPolicy): boolean {
  return policy.some(({ grantedBy }) => grantedBy === 'everyone');
}

/**
 * Throws RefusedError if the actor is not in the policy and the command needs an entry. Other checks need the plan,
 * but planning reads the inventory and the settings, and its errors would describe them.
 */
export function refuseUnlisted(context: RequestContext, command: NamedInPolicy, what: string): void {
  const { policy, actor } = context;
  if (actor.isMapped || isForEveryone(command)) return;
  const verbs = [
    ...command.policy.map(({ name }) => name),
    ...(command.readsAs === undefined ? [] : [command.readsAs]),
  ];
  if (verbs.some((verb) => mayRun(policy, actor, onAnyModule(verb)).isAllowed)) return;
  throw refusal(actor, what, { isAllowed: false, insteadOf: [] });
}

/** Throws RefusedError unless the actor may see the plan and progress of this run. */
export function authoriseSeeing(context: RequestContext, run: RunState): Granted {
  const what = `see run ${run.runId}`;
  refuseUnless(maySeeRun(context.policy, context.actor, run), context, what);
  return { what, because: 'they can list, start or approve such a run' };
}

function decisionOn({ policy, actor }: RequestContext, run: RunState, verb: string): string {
  return `${verb} run ${run.runId}${maySeeRun(policy, actor, run).isAllowed ? ` (${run.plan.title})` : ''}`;
}

/**
 * Throws RefusedError unless the policy lets the actor approve runs of this risk. Rejecting them and reviewing
 * break-glass runs takes the same right.
 */
export function authoriseVote(context: RequestContext, run: RunState, verb: string): Granted {
  const what = decisionOn(context, run, verb);
  refuseUnless(mayApproveRun(context.policy, context.actor, run), context, what);
  if (run.gate.isConfirmation) return { what, because: 'their assistant proposed it' };
  return { what, because: `they can approve runs with the risk ${run.gate.risk}` };
}

/** Throws RefusedError unless the actor may start such a run, or a rule grants them this verb on it. */
export function authoriseSteering(context: RequestContext, run: RunState, verb: string): Granted {
  const what = decisionOn(context, run, verb);
  const steering = listRequests(run, verb);
  if (mayRunAll(context.policy, context.actor, steering).isAllowed) return { what, because: 'a rule allows it' };
  authorise(context, listRequests(run), what);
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
