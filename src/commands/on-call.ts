import { join, person, type Text } from '../presenters/message/rich-text.ts';
import type { PlanSources } from './planning/stages.ts';
import { mayRun, type Actor } from './policy/rules.ts';
import { isSlackGroup, peopleAmong, type Policy } from './policy/schema.ts';
import { requestOnAlert } from './verbs/alerts.ts';

/** Whom an unacknowledged alert mentions: those in `alerts.onCall`, or else everybody who may acknowledge it. */
export function findOnCall(policy: Policy, subject: string, sources: PlanSources): Text {
  const { onCall } = policy.alerts;
  const isOnCall = (actor: Actor) =>
    onCall === undefined
      ? mayRun(policy, actor, requestOnAlert('ack', subject, sources)).isAllowed
      : peopleAmong(policy, onCall).includes(actor.person.id);
  const people = Object.entries(policy.people)
    .flatMap(([id, { name, roles, slack: ids }]) =>
      ids.slice(0, 1).map((slack): Actor => ({ person: { id, name, slack }, isMapped: true, roles, via: 'slack' })),
    )
    .filter(isOnCall)
    .map((actor) => [person(actor.person)]);
  const groups = (onCall ?? []).filter(isSlackGroup).map((id): Text => [{ kind: 'group', id }]);
  return join([...groups, ...people], ' ');
}
