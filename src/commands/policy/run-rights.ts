import type { Person } from '../../jobs/run/events.ts';
import type { LostRights } from '../../jobs/run/lost-rights.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { listScopes, type Plan } from '../../modules/contract/plan.ts';
import {
  approversOfPlan,
  gateFor,
  isSelfAllowed,
  listApprovalSubjects,
  mayApproveAll,
  mayBreakGlass,
  mayRunAll,
  needsCode,
  shownNames,
  type AccessRequest,
  type Actor,
  type Permission,
} from './rules.ts';
import type { Policy } from './schema.ts';

/** A plan, and whether it is only shown. */
export interface Requested {
  plan: Plan;
  previewOnly?: boolean;
}

/** What the rules must allow to start such a run; with `action`, to read or steer it with that verb. */
export function listRequests({ plan, previewOnly }: Requested, action?: string): AccessRequest[] {
  return listScopes(plan).map(({ verb, module, hosts }) => ({
    verb: action ?? (previewOnly === true && verb !== 'status' ? 'plan' : verb),
    module,
    namespace: plan.app?.namespace,
    targets: hosts,
  }));
}

/** A run's plan and progress are for those who may start it, approve it, or use `runs` on all that it touches. */
export function maySeeRun(policy: Policy, actor: Actor, run: RunState): Permission {
  const toStart = mayRunAll(policy, actor, listRequests(run));
  // The result of such a run is a service's log.
  if (toStart.isAllowed || run.plan.verb === 'logs') return toStart;
  const toApprove = mayApproveAll(policy, actor, listApprovalSubjects(run.plan));
  return toApprove.isAllowed ? toApprove : mayRunAll(policy, actor, listRequests(run, 'runs'));
}

/** IDs of the people whose approval of a run counts. */
export function approversOfRun(policy: Policy, { gate, person, plan }: RunState): string[] {
  return gate.isConfirmation ? [person.id] : approversOfPlan(policy, plan);
}

/** Whether they may approve or reject the run. */
export function mayApproveRun(policy: Policy, actor: Actor, { gate, person, plan }: RunState): Permission {
  if (!gate.isConfirmation) return mayApproveAll(policy, actor, listApprovalSubjects(plan));
  const isOwn = actor.isMapped && actor.person.id === person.id;
  return isOwn ? { isAllowed: true } : { isAllowed: false, insteadOf: shownNames(policy, [person.id]) };
}

/** Somebody in a run's log, as the policy sees them today. Removing the account that they used removes them. */
function findActor({ people }: Policy, person: Person, via: string): Actor {
  const { slack = [], logins = [], roles = [] } = people[person.id] ?? {};
  const isMapped = via === 'slack' ? slack.includes(person.slack ?? '') : logins.includes(person.login ?? '');
  return { person, isMapped, roles: isMapped ? roles : [], via: via === 'slack' ? via : 'terminal' };
}

function findLostRequest(policy: Policy, run: RunState): string | undefined {
  const { person, origin, plan, gate, breakGlass } = run;
  const actor = findActor(policy, person, origin.via);
  if (!mayRunAll(policy, actor, listRequests(run)).isAllowed) return `${person.name} may no longer ${plan.title}`;
  if (breakGlass === undefined) {
    const required = gate.isConfirmation ? 0 : gate.approvals;
    return gateFor(policy, plan).approvals > required ? 'policy.yaml now requires more approvals' : undefined;
  }
  const isCovered = gate.risk !== 'destructive' || policy.breakGlass.upTo === 'destructive';
  return isCovered && mayBreakGlass(policy, actor).isAllowed
    ? undefined
    : `${person.name} may no longer use --break-glass for it`;
}

function findLostApproval(policy: Policy, run: RunState): string | undefined {
  for (const { person, via, hasCode } of run.approval?.given ?? []) {
    const { isAllowed } = mayApproveRun(policy, findActor(policy, person, via), run);
    const isOwn = person.id === run.person.id;
    if (!isAllowed || (isOwn && !isSelfAllowed(policy, run.gate)))
      return `${person.name} may no longer approve this run`;
    if (hasCode !== true && needsCode(policy, run)) return 'policy.yaml now requires a one-time code';
  }
  return undefined;
}

/** Checks everyone behind a run against today's policy. */
export function findLostRights(policy: Policy, run: RunState): LostRights {
  return { request: findLostRequest(policy, run), approval: findLostApproval(policy, run) };
}
