import type { Reply } from '../presenters/reply.ts';
import { format } from './grammar/format.ts';
import { parseWithApps } from './grammar/parse.ts';
import type { Caller, ExecuteDeps } from './policy/request-context.ts';
import { personOfLogin, personOfSlack } from './policy/rules.ts';
import { buildGrammar } from './verbs/index.ts';

/** Executes one command. Throws CommandError, RefusedError, ConfigError or ExternalError. */
export type Execute = (text: string, caller: Caller) => Promise<Reply>;

/** Slack and the terminal both run commands through this: parse, authorise, execute. */
export function createExecute(deps: ExecuteDeps): Execute {
  const grammar = buildGrammar(deps.inventory.hosts, deps.modules, deps.inventory.otherHosts);
  return async (text, caller) => {
    const policy = deps.policy();
    const { identity } = caller;
    const actor =
      identity.via === 'slack'
        ? personOfSlack(policy, identity.userId, identity.teamId, identity.homeTeam)
        : personOfLogin(policy, identity.login);
    const { verb, values } = await parseWithApps(text, grammar, () => deps.engine.knownApps());
    const permitted = await verb.prepare({ ...deps, policy, actor, caller, grammar }, values, format(verb, values));
    return permitted.run();
  };
}

export type { Caller, ExecuteDeps, Identity } from './policy/request-context.ts';
export type { Reply, UsageLine } from '../presenters/reply.ts';
export { buildGrammar, POLICY_VERBS } from './verbs/index.ts';
export { windowFreeze } from './policy/change-freeze.ts';
export { watchPolicy } from './policy/watch.ts';
export { joinWords } from './grammar/tokenizer.ts';
