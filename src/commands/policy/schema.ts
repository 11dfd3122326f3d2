import * as z from 'zod';
import { configError, type ValidationError } from '../../core/errors.ts';
import { readYaml } from '../../core/yaml-lines.ts';
import { count, withoutFullStop } from '../../core/text.ts';
import { isFromAlertmanager } from '../../monitoring/alerts/state.ts';
import { PAGEABLE_SUBJECTS } from '../../monitoring/sources/index.ts';
import { RISKS, type Risk } from '../../modules/contract/plan.ts';
import { DURATION, durationSeconds } from '../grammar/durations.ts';
import { LOGIN } from '../grammar/parameters.ts';
import { nearest } from '../grammar/suggest.ts';
import { FreezePolicy } from './freeze-windows.ts';

/** `30m`, `1h`, `2d`, as seconds. */
const duration = z.string().regex(DURATION, 'should be a duration such as 30m, 1h or 2d').transform(durationSeconds);

const slackGroup = z.string().regex(/^S[A-Z0-9]{2,20}$/, 'should be a Slack user group ID such as S0614TZR7');

/** Tells a Slack user group from a person or role. */
export const isSlackGroup = (name: string): boolean => slackGroup.safeParse(name).success;

/** Without `*`, which would match nothing here. */
const plainNames = z.array(z.string().regex(/^[\w-]+$/, 'should be a name'));

/** What happens to alerts that stay open. */
export const AlertPolicy = z.strictObject({
  /** The people on call are mentioned after this time without an acknowledgement. */
  escalateAfter: duration.prefault('15m'),
  /** An alert that Alertmanager has not repeated for this long is closed. By default it repeats every 4 h. */
  expireAfter: duration.prefault('5h'),
  /** People, roles and Slack user groups, or one of them; left out: everybody who may acknowledge the alert. */
  onCall: z.preprocess((value) => [value].flat(), plainNames).optional(),
  /** An alert that can't wait until morning pages after this time without an acknowledgement. */
  pageAfter: duration.prefault('5m'),
  /** Subjects whose alerts page even if nothing is down. */
  pageFor: plainNames.default([]),
});
export type AlertPolicy = z.infer<typeof AlertPolicy>;

/** Who may act alone in an emergency, and up to which risk. */
const BreakGlassPolicy = z.strictObject({
  by: z.array(z.string()).default([]),
  upTo: z.enum(['disruptive', 'destructive']).default('disruptive'),
});

/** What needs a one-time code, on top of all other rules. */
const TotpPolicy = z.strictObject({
  /** Approving runs of these risks or higher ones, and using `--break-glass` for them. */
  risks: z.array(z.enum(['disruptive', 'destructive'])).default([]),
  /** Using `--break-glass`. */
  breakGlass: z.boolean().default(false),
  /** Who may reset somebody else's codes. */
  resetBy: z.array(z.string()).default([]),
});

/** Everyone in `people`, as a role. */
export const EVERYONE = 'everyone';

const KEY_SHAPE = /^[a-z][a-z0-9-]{0,39}$/;
const key = z.string().regex(KEY_SHAPE, 'should be a-z, 0-9 and -, beginning with a letter');
const names = z.array(z.string()).min(1, 'should name at least one');
const slackUser = z.string().regex(/^[UW][A-Z0-9]{2,20}$/, 'should be a Slack user ID such as U024BE7LH');
const slackTeam = z.string().regex(/^[TE][A-Z0-9]{2,20}$/, 'should be a Slack workspace ID such as T0KEYBUZZ');

/** Names or patterns in which `*` matches anything. */
const patterns = z.array(z.string().regex(/^[a-z0-9*][a-z0-9*-]*$/, 'should be a name; * matches anything')).min(1);

/** With them, a rule or override is only for commands on one app in these namespaces. */
const namespaces = patterns.optional();

const verbs = z
  .array(z.string().regex(/^(?:\*|[^*]+)$/, 'should be a command, or * for all of them'))
  .min(1, 'should name at least one');

/** A person: their Slack ids, logins and roles. */
const PolicyPerson = z.strictObject({
  name: z.string().min(1, 'should be a display name'),
  slack: z.array(slackUser).default([]),
  logins: z.array(z.string().regex(LOGIN, 'should be a login user')).default([]),
  roles: z.array(z.string()).default([]),
});

const PolicyRole = z.strictObject({ summary: z.string().default('') });

/** Who may do what, to which modules and hosts. Without a rule nobody may. */
const Rule = z.strictObject({
  who: names,
  verbs,
  modules: patterns.default(['*']),
  hosts: patterns.default(['*']),
  namespaces,
});

const APPROVALS_MAX = 5;
const approvals = z.number().int().min(0).max(APPROVALS_MAX);

/** The approvals that runs of one risk need. */
export const Requirement = z.strictObject({
  approvals,
  by: z.array(z.string()).default([]),
  expiresAfter: duration.default(3600),
});
export type Requirement = z.infer<typeof Requirement>;

/** A different requirement for some modules and verbs; the first match applies. */
export const Override = Requirement.extend({
  risk: z.enum(RISKS),
  modules: patterns.default(['*']),
  verbs: verbs.default(['*']),
  namespaces,
});
export type Override = z.infer<typeof Override>;

/** A requirement whose `approvals` may be left out. */
const requirement = (approvalsByDefault: number) =>
  Requirement.extend({ approvals: approvals.default(approvalsByDefault) }).prefault({});

const ApprovalPolicy = z
  .strictObject({
    none: requirement(0),
    safe: requirement(0),
    disruptive: requirement(1),
    destructive: Requirement.partial({ approvals: true }).prefault({}),
    /** Whom a request mentions; left out: up to five people who may approve it. */
    notify: slackGroup.optional(),
    /** `confirm`: requesters may answer their own requests, so that one or two people can run a fleet. */
    self: z.enum(['never', 'confirm']).default('never'),
    overrides: z.array(Override).default([]),
  })
  .transform(({ destructive, ...rest }) => {
    const approvalsByDefault = rest.self === 'confirm' ? 1 : 2;
    return { ...rest, destructive: { ...destructive, approvals: destructive.approvals ?? approvalsByDefault } };
  });

/** The parsed policy.yaml. */
export const Policy = z.strictObject({
  /** Slack workspaces whose people are accepted; empty: the one the app is installed in. */
  slackTeams: z.array(slackTeam).default([]),
  roles: z.record(key, PolicyRole).default({}),
  people: z.record(key, PolicyPerson),
  rules: z.array(Rule),
  approvals: ApprovalPolicy.prefault({}),
  alerts: AlertPolicy.prefault({}),
  freeze: FreezePolicy.prefault({}),
  breakGlass: BreakGlassPolicy.prefault({}),
  totp: TotpPolicy.prefault({}),
});
export type Policy = z.infer<typeof Policy> & {
  /** The SHA-256 of the file, if the policy was read from one. */
  fileHash?: string;
};

/** A command as rules and approvals name it: `deploy`, `reboot --hard`. */
export interface PolicyVerb {
  name: string;
  /** What grants it: rules, or the right to approve runs. */
  grantedBy: 'everyone' | 'rules' | 'approvals';
  /** Whether its runs need an approval: never, depending on their risk, or always. */
  approval: 'never' | 'by risk' | 'always';
}

/** The names that the policy may use. A misspelt one would silently have no effect. */
export interface KnownNames {
  modules: readonly string[];
  hosts: readonly string[];
  verbs: readonly PolicyVerb[];
}

const listNames = (named: readonly { name: string }[]): string[] => named.map(({ name }) => name);

function hint(word: string, candidates: readonly string[]): string {
  const near = nearest(word, candidates);
  return near === undefined ? `Use one of: ${candidates.join(', ')}.` : `Did you mean ${near}?`;
}

function unknownNames(
  where: string,
  words: readonly string[],
  known: readonly string[],
  what: string,
): ValidationError[] {
  return words
    .map((word, index) => ({ word, index }))
    .filter(({ word }) => !word.includes('*') && !known.includes(word))
    .map(({ word, index }) => ({
      where: `${where}/${index}`,
      what: `there is no ${what} "${word}"`,
      fix: hint(word, known),
    }));
}

/** A Slack user or login of two people would let one of them act as the other. */
function sharedIdentities(policy: Policy, field: 'slack' | 'logins'): ValidationError[] {
  const owners = new Map<string, string>();
  const errors: ValidationError[] = [];
  for (const [id, person] of Object.entries(policy.people)) {
    for (const identity of person[field]) {
      const owner = owners.get(identity);
      if (owner !== undefined) {
        const what = `"${identity}" already belongs to ${owner === id ? 'the same person' : owner}`;
        errors.push({ where: `people/${id}/${field}`, what, fix: 'Keep only one.' });
      }
      owners.set(identity, id);
    }
  }
  return errors;
}

/** Everything `who` and `by` may name. */
function listPrincipals(policy: Policy): string[] {
  return [...Object.keys(policy.people), ...Object.keys(policy.roles), EVERYONE];
}

/** Ids of all people whom these names include: people, roles, or `everyone`. */
export function peopleAmong(policy: Policy, names: readonly string[]): string[] {
  return Object.entries(policy.people)
    .filter(([id, { roles }]) => [EVERYONE, id, ...roles].some((name) => names.includes(name)))
    .map(([id]) => id);
}

function requirementErrors(policy: Policy, where: string, risk: Risk, needs: Requirement): ValidationError[] {
  const errors = unknownNames(`${where}/by`, needs.by, listPrincipals(policy), 'person or role');
  const able = peopleAmong(policy, needs.by).length;
  if (needs.approvals === 0 && risk === 'destructive') {
    const what = 'should be at least 1 for destructive runs';
    errors.push({ where: `${where}/approvals`, what, fix: 'Write 1 or more.' });
  } else if (needs.approvals > 0 && needs.by.length === 0) {
    errors.push({ where: `${where}/by`, what: 'should list who can approve', fix: 'List people or roles.' });
  } else if (errors.length === 0 && able < needs.approvals) {
    const what = `needs ${count(needs.approvals, 'approval')}, but only ${count(able, 'person', 'people')} can approve`;
    errors.push({ where, what, fix: 'Add approvers or require fewer approvals.' });
  }
  return errors;
}

/** Verbs that rules can't grant: a rule about them would silently do nothing. */
function ruleVerbErrors(where: string, verbs: readonly string[], known: KnownNames): ValidationError[] {
  return verbs.flatMap((name, index) => {
    const grantedBy = known.verbs.find((verb) => verb.name === name)?.grantedBy ?? 'rules';
    if (grantedBy === 'rules') return [];
    const what = grantedBy === 'everyone' ? 'is allowed for everyone' : 'is granted under approvals';
    return [{ where: `${where}/${index}`, what: `"${name}" ${what}`, fix: 'Remove it: it has no effect here.' }];
  });
}

/** A verb that always needs an approval must have approvers, even where its risk needs no approval. */
function missingApproverErrors(
  { rules, approvals: { disruptive, overrides } }: Policy,
  { name }: PolicyVerb,
): ValidationError[] {
  const isMeant = (verbs: readonly string[]) => verbs.includes(name) || verbs.includes('*');
  if (!rules.some(({ verbs }) => isMeant(verbs))) return [];
  const places = overrides
    .map(({ risk, verbs, namespaces, by }, index) => ({
      isMeant: risk === 'disruptive' && !namespaces && isMeant(verbs),
      by,
      index,
    }))
    .filter((place) => place.isMeant)
    .map(({ by, index }) => ({ by, where: `approvals/overrides/${index}/by` }));
  const what = `should list who can approve \`${name}\`, which always needs an approval`;
  return [{ by: disruptive.by, where: 'approvals/disruptive/by' }, ...places]
    .filter(({ by }) => by.length === 0)
    .map(({ where }) => ({ where, what, fix: 'List people or roles.' }));
}

function alertErrors(policy: Policy, { modules }: KnownNames): ValidationError[] {
  const { onCall = [], pageFor } = policy.alerts;
  const callable = [...listPrincipals(policy), ...onCall.filter(isSlackGroup)];
  const subjects = [...modules, ...PAGEABLE_SUBJECTS, ...pageFor.filter(isFromAlertmanager)];
  return [
    ...unknownNames('alerts/onCall', onCall, callable, 'person, role or Slack user group'),
    ...unknownNames('alerts/pageFor', pageFor, subjects, 'alert'),
  ];
}

/** Errors that only show when the sections of the policy are compared. */
function referenceErrors(policy: Policy, known: KnownNames): ValidationError[] {
  const people = Object.keys(policy.people);
  const roles = Object.keys(policy.roles);
  const who = listPrincipals(policy);
  const errors: ValidationError[] = [...sharedIdentities(policy, 'slack'), ...sharedIdentities(policy, 'logins')];
  for (const name of roles.filter((role) => people.includes(role))) {
    errors.push({ where: `roles/${name}`, what: `"${name}" is a person and a role`, fix: 'Rename one of them.' });
  }
  if (people.includes(EVERYONE) || roles.includes(EVERYONE)) {
    const where = `${people.includes(EVERYONE) ? 'people' : 'roles'}/${EVERYONE}`;
    errors.push({ where, what: `"${EVERYONE}" is reserved for all people`, fix: 'Choose another name.' });
  }
  for (const [id, person] of Object.entries(policy.people)) {
    errors.push(...unknownNames(`people/${id}/roles`, person.roles, roles, 'role'));
  }
  for (const [index, rule] of policy.rules.entries()) {
    errors.push(...unknownNames(`rules/${index}/who`, rule.who, who, 'person or role'));
    errors.push(...unknownNames(`rules/${index}/verbs`, rule.verbs, listNames(known.verbs), 'command'));
    errors.push(...ruleVerbErrors(`rules/${index}/verbs`, rule.verbs, known));
    errors.push(...unknownNames(`rules/${index}/modules`, rule.modules, known.modules, 'module'));
    errors.push(...unknownNames(`rules/${index}/hosts`, rule.hosts, known.hosts, 'host'));
  }
  errors.push(...alertErrors(policy, known));
  errors.push(...unknownNames('breakGlass/by', policy.breakGlass.by, who, 'person or role'));
  errors.push(...unknownNames('totp/resetBy', policy.totp.resetBy, who, 'person or role'));
  for (const risk of RISKS) {
    errors.push(...requirementErrors(policy, `approvals/${risk}`, risk, policy.approvals[risk]));
  }
  for (const [index, override] of policy.approvals.overrides.entries()) {
    const where = `approvals/overrides/${index}`;
    const waiting = listNames(known.verbs.filter(({ approval }) => approval !== 'never'));
    errors.push(...unknownNames(`${where}/verbs`, override.verbs, waiting, 'command that needs approval'));
    errors.push(...unknownNames(`${where}/modules`, override.modules, known.modules, 'module'));
    errors.push(...requirementErrors(policy, where, override.risk, override));
  }
  if (errors.length > 0) return errors;
  return known.verbs
    .filter(({ approval }) => approval === 'always')
    .flatMap((verb) => missingApproverErrors(policy, verb));
}

/** Parses policy.yaml. Throws one ConfigError with all errors and where they are: `line 12, people/olga/slack/0`. */
export function parsePolicy(text: string, file: string, known: KnownNames): Policy {
  const { value, withLine } = readYaml(text, file, 'KEYBUZZ_POLICY_INVALID');
  const parsed = Policy.safeParse(value);
  const errors: ValidationError[] = parsed.success
    ? referenceErrors(parsed.data, known)
    : parsed.error.issues.map(({ path, message }) => ({
        where: path.length === 0 ? 'the file' : path.map(String).join('/'),
        what: withoutFullStop(message),
        fix: 'See inventory/README.md.',
      }));
  if (!parsed.success || errors.length > 0) throw configError(file, 'KEYBUZZ_POLICY_INVALID', errors.map(withLine));
  return parsed.data;
}
