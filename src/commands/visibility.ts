import { join, person as personPart, type Text } from '../presenters/message/rich-text.ts';
import type { Approvers } from '../presenters/run/plan.ts';
import type { Inventory } from '../inventory/index.ts';
import type { RunState } from '../jobs/run/state.ts';
import type { Module } from '../modules/contract/module.ts';
import { howToBeMapped, isSelfAllowed, mayRun, needsCode, personOfSlack } from './policy/rules.ts';
import { approversOfRun, maySeeRun } from './policy/run-rights.ts';
import type { Policy } from './policy/schema.ts';
import { requestOnAlert } from './verbs/alerts.ts';
import { mayUse } from './verbs/help.ts';
import { buildGrammar } from './verbs/index.ts';
import { statusRequests } from './verbs/status.ts';

/** A Slack user, as events identify them. */
export interface SlackUser {
  userId: string;
  teamId: string;
  /** The workspace the bot is installed in. */
  homeTeam: string;
}

/** What somebody may read: no more than `status`, `alerts` and `runs` show them. */
export interface Readable {
  /** Names of the modules whose state they may see. */
  modules: string[];
  alert: (subject: string) => boolean;
  run: (state: RunState) => boolean;
  /** How they can be added to the policy; undefined when it lists them. */
  howToBeMapped: string | undefined;
}

/** What to show a Slack user. The commands behind buttons are authorised when they run. */
export interface Rights {
  /** Whether their approval would count for the run now. */
  mayDecide: (who: SlackUser, state: RunState) => boolean;
  mayRead: (who: SlackUser) => Readable;
  /** Whether they may use a command, such as the one behind a button. */
  mayUse: (who: SlackUser, command: string) => boolean;
}

/** What the policy lets this Slack user read. */
export function mayRead(
  policy: Policy,
  { userId, teamId, homeTeam }: SlackUser,
  sources: { modules: readonly Module[]; inventory: Inventory },
): Readable {
  const actor = personOfSlack(policy, userId, teamId, homeTeam);
  return {
    modules: statusRequests(policy, actor, sources).map(({ module }) => module),
    alert: (subject) => mayRun(policy, actor, requestOnAlert('alerts', subject, sources)).isAllowed,
    run: (state) => maySeeRun(policy, actor, state).isAllowed,
    howToBeMapped: actor.isMapped ? undefined : howToBeMapped(actor),
  };
}

/** Whether the policy lets this Slack user use a command, on the module that it names. */
export function mayUseCommand(
  policy: Policy,
  { userId, teamId, homeTeam }: SlackUser,
  command: string,
  { modules, inventory }: { modules: readonly Module[]; inventory: Inventory },
): boolean {
  const [name, about] = command.split(' ');
  const grammar = buildGrammar(inventory.hosts, modules);
  const verb = grammar.verbs.find((one) => one.name === name);
  const module = modules.find((one) => one.name === about)?.name;
  const actor = personOfSlack(policy, userId, teamId, homeTeam);
  const reading = about === undefined ? grammar.verbs.find((one) => one.name === verb?.readsAs) : undefined;
  return [verb, reading].some((one) => one !== undefined && mayUse({ policy, actor, grammar }, one, module));
}

/** Ids of the people whose approval is still missing; the requester only when nobody else is left to ask. */
function missingApprovers(policy: Policy, run: RunState): string[] {
  const { person, approval, gate } = run;
  const given = approval?.given.map((vote) => vote.person.id) ?? [];
  const left = approversOfRun(policy, run).filter((id) => !given.includes(id));
  const others = left.filter((id) => id !== person.id);
  return isSelfAllowed(policy, gate) && others.length === 0 ? left : others;
}

/** Whether the run waits for this person's approval. */
export function mayDecide(policy: Policy, { userId, teamId, homeTeam }: SlackUser, state: RunState): boolean {
  if (state.approval?.decision !== 'pending') return false;
  const { person } = personOfSlack(policy, userId, teamId, homeTeam);
  return missingApprovers(policy, state).includes(person.id);
}

/** More people are not mentioned: they would all leave it to the others. */
const MENTIONED_MAX = 5;

/** Who is asked to approve a run: the policy's user group, or people whose approval counts. */
export function findApprovers(policy: Policy, state: RunState): Approvers {
  const { notify } = policy.approvals;
  const missing = missingApprovers(policy, state);
  const isAlone = missing.includes(state.person.id);
  const people = missing.slice(0, MENTIONED_MAX).map((id): Text => {
    const { name = id, slack: [slack] = [] } = policy.people[id] ?? {};
    return [personPart({ id, name, ...(slack === undefined ? {} : { slack }) })];
  });
  const mention: Text = notify === undefined || isAlone ? join(people, ' ') : [{ kind: 'group', id: notify }];
  return { mention, isAlone, isSelfAllowed: isSelfAllowed(policy, state.gate), needsCode: needsCode(policy, state) };
}
