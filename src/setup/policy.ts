import { parseDocument } from 'yaml';
import type { NewPerson } from './options.ts';

/** Somebody with the name that messages show. */
export type NamedPerson = NewPerson & { name: string };

/** The key under `people` for a login: `anne-petit` for `Anne.Petit`. */
export function toPersonId(login: string): string {
  const id = login.toLowerCase().replace(/[^a-z0-9]+/g, '-');
  return (/^[a-z]/.test(id) ? id : `user-${id}`).slice(0, 40);
}

/** The text of a policy with one more person. If `id` is taken, that person gets the Slack ID. Comments stay. */
export function withPerson(policy: string, id: string, { name, login, slackId }: NamedPerson): string {
  const document = parseDocument(policy);
  const inline = (value: unknown) => document.createNode(value, { flow: true });
  if (!document.hasIn(['people', id])) document.setIn(['people', id], inline({ name, logins: [login] }));
  if (slackId !== undefined) document.setIn(['people', id, 'slack'], inline([slackId]));
  return document.toString({ lineWidth: 0 });
}

/** The text of a policy without this person's entry. Rules that name the person stay. */
export function withoutPerson(policy: string, id: string): string {
  const document = parseDocument(policy);
  document.deleteIn(['people', id]);
  return document.toString({ lineWidth: 0 });
}

/** The text of a policy in which this person has no login and no Slack ID, so that nobody can act as the person. */
export function withoutAccounts(policy: string, id: string): string {
  const document = parseDocument(policy);
  for (const field of ['logins', 'slack']) document.deleteIn(['people', id, field]);
  return document.toString({ lineWidth: 0 });
}

/** The text of a policy in which these people may do everything, and one approval is enough. */
export function createPolicy(people: readonly NamedPerson[], approveOwnRuns: boolean): string {
  const rules = `# Who may do what. /usr/share/doc/keybuzz/inventory/README.md explains every field.
rules:
  - { who: [everyone], verbs: ['*'] }
approvals:
  # confirm: you approve your own runs. never: a colleague does.
  self: ${approveOwnRuns ? 'confirm' : 'never'}
  disruptive: { approvals: 1, by: [everyone] }
  destructive: { approvals: 1, by: [everyone] }
totp: { risks: [destructive], resetBy: [everyone] }
`;
  return people.reduce((policy, person) => withPerson(policy, toPersonId(person.login), person), rules);
}
