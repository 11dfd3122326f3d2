import { RefusedError } from '../../core/errors.ts';
import type { Gate, Origin, Person } from '../../jobs/run/events.ts';
import { highestRisk, type Risk, type Plan, listScopes, riskAtLeast } from '../../modules/contract/plan.ts';
import { EVERYONE, peopleAmong, type Override, type Policy, type Requirement } from './schema.ts';

/** Somebody in Slack or at the terminal, or their assistant, as the policy sees them. */
export interface Actor {
  person: Person;
  /** False: the policy has no such person. */
  isMapped: boolean;
  roles: readonly string[];
  via: Origin['via'];
  /** Their Slack workspace, if the policy doesn't accept it. */
  foreignTeam?: string;
}

/** What somebody wants to do, in the terms of the rules. */
export interface AccessRequest {
  /** A command as rules name it: `deploy`, `reboot --hard`. */
  verb: string;
  /** Empty: it has no module, so only a rule for all modules grants it. Undefined: a rule for any module does. */
  module: string | undefined;
  /** Of the one app that it is about. */
  namespace?: string | undefined;
  /** Names of the hosts it would touch. */
  targets: readonly string[];
}

/** A request that a rule for any module grants, such as the request to list runs. */
export function onAnyModule(verb: string): AccessRequest {
  return { verb, module: undefined, targets: [] };
}

/** A request that only a rule for all modules and all hosts grants, such as the request to start a change freeze. */
export function onPlatform(verb: string): AccessRequest {
  return { verb, module: '', targets: [] };
}

/** What an approval is about. */
export interface ApprovalSubject {
  risk: Risk;
  module: string;
  verb: string;
  namespace?: string | undefined;
}

export type Permission = { isAllowed: true } | { isAllowed: false; insteadOf: string[] };

/**
 * The person with this Slack user id. Their workspace must be one that the policy lists or, if it lists none, the bot's
 * own: people from other companies can click in shared channels, too.
 */
export function personOfSlack(policy: Policy, userId: string, teamId = '', homeTeam = teamId): Actor {
  const teams = policy.slackTeams.length === 0 ? [homeTeam] : policy.slackTeams;
  const isKnownTeam = teams.includes(teamId);
  const foreign = isKnownTeam ? {} : { foreignTeam: teamId };
  const found = isKnownTeam ? Object.entries(policy.people).find(([, one]) => one.slack.includes(userId)) : undefined;
  if (found === undefined) {
    const person: Person = { id: `slack:${userId}`, name: userId, slack: userId };
    return { person, isMapped: false, roles: [], via: 'slack', ...foreign };
  }
  const [id, { name, roles }] = found;
  return { person: { id, name, slack: userId }, isMapped: true, roles, via: 'slack' };
}

/** The person with this login user on install-01. */
export function personOfLogin(policy: Policy, login: string): Actor {
  const found = Object.entries(policy.people).find(([, one]) => one.logins.includes(login));
  if (found === undefined) {
    const person: Person = { id: `login:${login}`, name: login };
    return { person, isMapped: false, roles: [], via: 'terminal' };
  }
  const [id, { name, roles, slack }] = found;
  const [mention] = slack;
  const person: Person = { id, name, ...(mention === undefined ? {} : { slack: mention }) };
  return { person, isMapped: true, roles, via: 'terminal' };
}

function isAmong(actor: Actor, who: readonly string[]): boolean {
  const isNamed = (name: string) => actor.isMapped && (name === EVERYONE || name === actor.person.id);
  return who.some((name) => isNamed(name) || actor.roles.includes(name));
}

/** `redis-*` matches `redis-01`. */
function matches(pattern: string, name: string): boolean {
  if (!pattern.includes('*')) return pattern === name;
  const literals = pattern.split('*').map((part) => part.replace(/[^a-z0-9-]/g, '\\$&'));
  return new RegExp(`^${literals.join('.*')}$`).test(name);
}

function covers(patterns: readonly string[], name: string): boolean {
  return patterns.includes('*') || patterns.some((pattern) => matches(pattern, name));
}

function coversNamespace({ namespaces }: Pick<Override, 'namespaces'>, namespace: string | undefined): boolean {
  return namespaces === undefined || (namespace !== undefined && covers(namespaces, namespace));
}

/** Display names of people and roles: `Olga Petit`, `operator`. */
export function shownNames(policy: Policy, who: readonly string[]): string[] {
  return [...new Set(who)].map((name) => policy.people[name]?.name ?? (name === EVERYONE ? 'everyone' : name));
}

/** Allows it to these people and roles. */
function permitOnly(policy: Policy, actor: Actor, who: readonly string[]): Permission {
  return isAmong(actor, who) ? { isAllowed: true } : { isAllowed: false, insteadOf: shownNames(policy, who) };
}

/** `operator, admin or Rob Noir`. */
export function joinWithOr(names: readonly string[]): string {
  return new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(names);
}

/** A request without module and hosts concerns the whole platform: a rule for some hosts is not enough. */
function coversHosts(rule: Policy['rules'][number], { module, targets }: AccessRequest): boolean {
  if (module === '' && targets.length === 0) return rule.hosts.includes('*');
  return targets.every((target) => covers(rule.hosts, target));
}

/** What a rule for some namespaces can grant. The rest, such as `freeze` or `audit`, concerns everybody. */
export const APP_VERBS = ['status', 'logs', 'restart', 'release', 'rollback'];

/** Everybody who may make the request by some rule: names of people and roles, or `everyone`. */
function allowedBy(policy: Policy, request: AccessRequest): string[] {
  const { module } = request;
  return policy.rules
    .filter((rule) => rule.verbs.some((verb) => verb === '*' || verb === request.verb))
    .filter((rule) => module === undefined || covers(rule.modules, module))
    .filter(
      (rule) => (module === undefined && APP_VERBS.includes(request.verb)) || coversNamespace(rule, request.namespace),
    )
    .filter((rule) => coversHosts(rule, request))
    .flatMap((rule) => rule.who);
}

/** What root may do without an entry in the policy: enough to see what is going on, but no logs. */
const OPEN_VERBS = ['status', 'services', 'inventory', 'plan', 'runs', 'alerts'];

/** True for anyone without an entry in the policy, such as a person who has left. Only root's own terminal needs no entry. */
export function isStranger({ isMapped, via, person }: Actor): boolean {
  return !isMapped && !(via === 'terminal' && person.id === 'login:root');
}

function isOpenTo(actor: Actor, { verb }: AccessRequest): boolean {
  return !actor.isMapped && !isStranger(actor) && OPEN_VERBS.includes(verb);
}

/** Whether the policy allows it, and if not, who may do it instead. One rule must cover all targets. */
export function mayRun(policy: Policy, actor: Actor, request: AccessRequest): Permission {
  if (isOpenTo(actor, request)) return { isAllowed: true };
  return permitOnly(policy, actor, allowedBy(policy, request));
}

/** The first refusal, if there is one. */
function requireAll(permissions: readonly Permission[]): Permission {
  return permissions.find(({ isAllowed }) => !isAllowed) ?? { isAllowed: true };
}

/** Like `mayRun`, for several requests: each must be allowed. */
export function mayRunAll(policy: Policy, actor: Actor, requests: readonly AccessRequest[]): Permission {
  return requireAll(requests.map((request) => mayRun(policy, actor, request)));
}

/** Why they may do what `mayRun` allows: "rule 2 allows it for operator". Empty when it does not. */
export function explainGrant(policy: Policy, actor: Actor, request: AccessRequest): string {
  for (const [index, rule] of policy.rules.entries()) {
    if (allowedBy({ ...policy, rules: [rule] }, request).length === 0) continue;
    const name = rule.who.find((one) => isAmong(actor, [one]));
    if (name !== undefined) return `rule ${index + 1} allows it for ${shownNames(policy, [name]).join('')}`;
  }
  return isOpenTo(actor, request) ? 'root may see this without an entry in the policy' : '';
}

function overrideApplies(override: Override, subject: ApprovalSubject): boolean {
  const isForModule = covers(override.modules, subject.module);
  const isForVerb = override.verbs.some((verb) => verb === '*' || verb === subject.verb);
  return isForModule && isForVerb && coversNamespace(override, subject.namespace);
}

/** True when whoever satisfies `one` also satisfies `other`. */
function isAsStrict(policy: Policy, one: Requirement, other: Requirement): boolean {
  const approvers = peopleAmong(policy, other.by);
  const isNarrower = peopleAmong(policy, one.by).every((id) => approvers.includes(id));
  return one.approvals > 0 && one.approvals >= other.approvals && (other.approvals === 0 || isNarrower);
}

/** A stricter override of a lower risk applies, too: otherwise `--hard` would get around the approvers of `reboot`. */
function requirementFor(policy: Policy, subject: ApprovalSubject): Requirement {
  const general = policy.approvals[subject.risk];
  const matching = policy.approvals.overrides.filter((one) => overrideApplies(one, subject));
  return (
    matching.find(({ risk }) => risk === subject.risk) ??
    matching.find((one) => riskAtLeast(subject.risk, one.risk) && isAsStrict(policy, one, general)) ??
    general
  );
}

/** Everybody who may approve it: names of people and roles, or `everyone`. */
export function listApprovers(policy: Policy, subject: ApprovalSubject): string[] {
  return requirementFor(policy, subject).by;
}

/** A module that needs no approval and names no approvers leaves the decision to those of the run's other modules. */
function listDeciding(policy: Policy, subjects: readonly ApprovalSubject[]): readonly ApprovalSubject[] {
  const deciding = subjects.filter((subject) => listApprovers(policy, subject).length > 0);
  return deciding.length > 0 ? deciding : subjects;
}

/** Ids of the people whose approval of a plan counts. */
export function approversOfPlan(policy: Policy, plan: Plan): string[] {
  return listDeciding(policy, listApprovalSubjects(plan))
    .map((subject) => peopleAmong(policy, listApprovers(policy, subject)))
    .reduce((all, some) => all.filter((id) => some.includes(id)));
}

/** Whether requesters may approve this run themselves: by the policy when they requested it, and by today's. */
export function isSelfAllowed(policy: Policy, { isSelfAllowed: wasAllowed, isConfirmation }: Gate): boolean {
  return isConfirmation === true || (policy.approvals.self === 'confirm' && wasAllowed === true);
}

/** True when the policy lets requesters answer their own requests, and nobody else could answer this one's. */
export function isAlone(policy: Policy, plan: Plan, requester: Person): boolean {
  return policy.approvals.self === 'confirm' && approversOfPlan(policy, plan).every((id) => id === requester.id);
}

/** Whether they may approve or reject it. jobs/approvals decides whether they may approve their own run. */
export function mayApprove(policy: Policy, actor: Actor, subject: ApprovalSubject): Permission {
  return permitOnly(policy, actor, listApprovers(policy, subject));
}

/** Like `mayApprove`, for several subjects: each must be allowed. */
export function mayApproveAll(policy: Policy, actor: Actor, subjects: readonly ApprovalSubject[]): Permission {
  return requireAll(listDeciding(policy, subjects).map((subject) => mayApprove(policy, actor, subject)));
}

/** Whether they may use `--break-glass`. */
export function mayBreakGlass(policy: Policy, actor: Actor): Permission {
  return permitOnly(policy, actor, policy.breakGlass.by);
}

/** Whether they may reset somebody else's one-time codes. */
export function mayResetTotp(policy: Policy, actor: Actor): Permission {
  return permitOnly(policy, actor, policy.totp.resetBy);
}

/** What an approval of a plan covers: each module that it changes. */
export function listApprovalSubjects(plan: Plan): ApprovalSubject[] {
  const { verb, app } = plan;
  const subjects = listScopes(plan).map(({ risk, module }) => ({ risk, module, verb, namespace: app?.namespace }));
  const changing = subjects.filter(({ risk }) => risk !== 'none');
  return changing.length === 0 ? [{ risk: 'none', module: plan.module, verb }] : changing;
}

/**
 * The approvals that a plan needs. They follow from the risk of its steps, so no module can forget them; of several
 * modules the strictest requirement applies. Ignoring failed requirements or taking a lock by force always needs one.
 */
export function gateFor(policy: Policy, plan: Plan): Gate {
  const needs = listApprovalSubjects(plan).map((subject) => requirementFor(policy, subject));
  const isNeverAlone = plan.override !== undefined || plan.steps.some(({ kind }) => kind === 'force-unlock');
  const atLeast = isNeverAlone ? 1 : 0;
  const { self } = policy.approvals;
  return {
    ...(self === 'confirm' ? { isSelfAllowed: true } : {}),
    approvals: Math.max(atLeast, ...needs.map(({ approvals }) => approvals)),
    risk: highestRisk(plan.steps),
    expiresAfterSeconds: Math.min(...needs.map(({ expiresAfter }) => expiresAfter)),
  };
}

/** Whether approving such a run needs a code. A risk includes the higher ones. */
export function needsCode({ totp }: Policy, { gate }: { gate: Gate }): boolean {
  return totp.risks.some((risk) => riskAtLeast(gate.risk, risk));
}

/** True when they may approve anything at all. */
export function mayEverApprove(policy: Policy, actor: Actor): boolean {
  const { overrides, none, safe, disruptive, destructive } = policy.approvals;
  return [...overrides, none, safe, disruptive, destructive].some(({ by }) => isAmong(actor, by));
}

/** How to add somebody to the policy whom it doesn't list. */
export function howToBeMapped({ foreignTeam, person, via }: Actor): string {
  if (foreignTeam !== undefined) {
    const team = foreignTeam === '' ? '' : ` \`${foreignTeam}\``;
    return `Your Slack workspace${team} has no access. Ask an admin to add it to \`slackTeams\` in policy.yaml.`;
  }
  const [, identity = ''] = person.id.split(':');
  const field = via === 'slack' ? 'slack' : 'logins';
  return `You're not in policy.yaml. Ask an admin to add you, with \`${field}: [${identity}]\`.`;
}

/** The refusal of `what` ("deploy redis") by the policy, naming who may do it; `group`: whom to ask in Slack. */
export function refusal(
  actor: Actor,
  what: string,
  permission: Extract<Permission, { isAllowed: false }>,
  group?: string,
): RefusedError {
  const { insteadOf } = permission;
  const advice = insteadOf.length === 0 ? 'policy.yaml allows this to nobody.' : `Ask ${joinWithOr(insteadOf)}.`;
  return new RefusedError(`You can't ${what}.`, {
    code: 'KEYBUZZ_NOT_ALLOWED',
    fix: actor.isMapped ? advice : howToBeMapped(actor),
    group: actor.isMapped && actor.via === 'slack' && insteadOf.length > 0 ? group : undefined,
  });
}
