import { CommandError } from '../../core/errors.ts';
import { suggestion } from '../grammar/suggest.ts';
import type { RequestContext } from './request-context.ts';
import { personOfLogin, personOfSlack, type Actor } from './rules.ts';

/** The person with this policy key; preferably as they are known where the caller is, in Slack or at the terminal. */
function personWithKey({ policy, caller }: Pick<RequestContext, 'policy' | 'caller'>, id: string): Actor | undefined {
  const found = Object.hasOwn(policy.people, id) ? policy.people[id] : undefined;
  if (found === undefined) return undefined;
  const { slack, logins } = found;
  const [userId] = slack;
  const [login] = logins;
  const isSlackFirst = caller.identity.via === 'slack' || login === undefined;
  if (isSlackFirst && userId !== undefined) return slackActor({ policy, caller }, userId);
  if (login !== undefined) return personOfLogin(policy, login);
  return { person: { id, name: found.name }, isMapped: true, roles: found.roles, via: 'slack' };
}

/** A Slack user, assumed to be in a workspace that the policy accepts. */
function slackActor({ policy, caller }: Pick<RequestContext, 'policy' | 'caller'>, userId: string): Actor {
  const { identity } = caller;
  const home = identity.via === 'slack' ? (identity.homeTeam ?? identity.teamId) : (policy.slackTeams[0] ?? '');
  return personOfSlack(policy, userId, policy.slackTeams[0] ?? home, home);
}

/** The person that a word names: by policy key, Slack user id or `login:`. Throws CommandError for nobody. */
export function resolveUser(context: Pick<RequestContext, 'policy' | 'caller'>, word: string): Actor {
  const name = word.replace(/^@/, '');
  if (name.startsWith('login:')) return personOfLogin(context.policy, name.slice('login:'.length));
  if (/^[UW][A-Z0-9]{2,20}$/.test(name)) return slackActor(context, name);
  const known = personWithKey(context, name.toLowerCase());
  if (known !== undefined) return known;
  throw new CommandError(`\`${name}\` is not in policy.yaml.`, {
    code: 'KEYBUZZ_PERSON_UNKNOWN',
    fix: suggestion(name, Object.keys(context.policy.people)),
  });
}
