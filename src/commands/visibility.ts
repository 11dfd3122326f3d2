import { join, person as personPart, type Text } from '../presenters/message/rich-text.ts';
import type { Approvers } from '../presenters/run/plan.ts';
import type { RunState } from '../jobs/run/state.ts';
import type { PlanSources } from './planning/plan.ts';
import { howToBeMapped, isSelfAllowed, needsCode, personOfSlack } from './policy/rules.ts';
import { approversOfRun, maySeeRun } from './policy/run-rights.ts';
import type { Policy } from './policy/schema.ts';
import { maySeeAlert } from './verbs/alerts.ts';
import { mayUse } from './verbs/help.ts';
import { buildGrammar, findVerb } from './verbs/index.ts';
import { listVisibleModules } from './verbs/status.ts';

/** A Slack user, as events identify them. */
export interface SlackUser {
  userId: string;
  teamId: string;
  /** The workspace the bot is installed in. */
  homeTeam: string;
}

/**
 * Says what a Slack user may be shown, which is no more than `status`, `alerts` and `runs` would show them. The
 * commands behind buttons are still authorised when they run.
 */
export interface Rights {
  /** Lists the names of the modules whose state they may see. */
  listModules: () => string[];
  maySeeAlert: (subject: string) => boolean;
  maySeeRun: (run: RunState) => boolean;
  /** Whether the run waits for their approval. */
  mayDecide: (run: RunState) => boolean;
  /** Whether they may use a command, such as the one behind a button, on the module that it names. */
  mayUse: (command: string) => boolean;
  /** How they can be added to the policy. Undefined if the policy lists them. */
  howToBeMapped: string | undefined;
}

/** Returns what the policy lets this Slack user see and use. */
export function findRights(policy: Policy, { userId, teamId, homeTeam }: SlackUser, sources: PlanSources): Rights {
  const actor = personOfSlack(policy, userId, teamId, homeTeam);
  const viewer = { ...sources, policy, actor };
  return {
    listModules: () => listVisibleModules(viewer).map(({ name }) => name),
    maySeeAlert: (subject) => maySeeAlert(viewer, subject),
    maySeeRun: (run) => maySeeRun(policy, actor, run).isAllowed,
    mayDecide: (run) => run.approval?.decision === 'pending' && missingApprovers(policy, run).includes(actor.person.id),
    mayUse(command) {
      const [name, about] = command.split(' ');
      const grammar = buildGrammar(sources.inventory.hosts, sources.modules);
      const verb = findVerb(name);
      const module = sources.modules.find((one) => one.name === about)?.name;
      const reading = about === undefined ? findVerb(verb?.readsAs) : undefined;
      return [verb, reading].some((one) => one !== undefined && mayUse({ policy, actor, grammar }, one, module));
    },
    howToBeMapped: actor.isMapped ? undefined : howToBeMapped(actor),
  };
}

/**
 * Returns the IDs of the people who could still approve the run. The requester is only included if nobody else is left
 * to ask.
 */
function missingApprovers(policy: Policy, run: RunState): string[] {
  const { person, approval, gate } = run;
  const given = approval?.given.map((vote) => vote.person.id) ?? [];
  const left = approversOfRun(policy, run).filter((id) => !given.includes(id));
  const others = left.filter((id) => id !== person.id);
  return isSelfAllowed(policy, gate) && others.length === 0 ? left : others;
}

/** A request mentions at most this many people. In a larger group, everybody would leave the approval to the others. */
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
