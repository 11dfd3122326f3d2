import { BusyError, RefusedError } from '../core/errors.ts';
import type { Reply } from '../presenters/reply.ts';
import { withoutOutput } from '../presenters/run/output.ts';
import { format } from './grammar/format.ts';
import { parseWithApps } from './grammar/parse.ts';
import type { Caller, ExecuteDeps, Identity, RequestContext } from './policy/request-context.ts';
import { personOfLogin, personOfSlack, type Actor } from './policy/rules.ts';
import type { Policy } from './policy/schema.ts';
import { buildGrammar } from './verbs/index.ts';
import { mayReadOutput } from './verbs/runs.ts';

/** Executes one command. Throws CommandError, RefusedError, ConfigError or ExternalError. */
export type Execute = (text: string, caller: Caller) => Promise<Reply>;

function findActor(policy: Policy, identity: Identity): Actor {
  if (identity.via === 'slack') return personOfSlack(policy, identity.userId, identity.teamId, identity.homeTeam);
  const { login, loginUid } = identity;
  const actor = personOfLogin(policy, login);
  return { ...actor, person: { ...actor.person, login, ...(loginUid !== undefined && { loginUid }) } };
}

/** The right to start or decide a run doesn't include its output. */
function hideOutput(context: RequestContext, reply: Reply): Reply {
  if ((reply.kind !== 'started' && reply.kind !== 'decided') || mayReadOutput(context, reply.state)) return reply;
  return { ...reply, state: withoutOutput(reply.state), isOutputHidden: true };
}

/** Slack and the terminal both run commands through this: parse, authorise, execute. Refusals go into the audit log. */
export function createExecute(deps: ExecuteDeps): Execute {
  const grammar = buildGrammar(deps.inventory.hosts, deps.modules, deps.inventory.otherHosts);
  return async (text, caller) => {
    const policy = deps.policy();
    const actor = findActor(policy, caller.identity);
    const { verb, values } = await parseWithApps(text, grammar, () => deps.engine.knownApps());
    const command = format(verb, values);
    const context = { ...deps, policy, actor, caller, grammar };
    try {
      const permitted = await verb.prepare(context, values, command);
      return hideOutput(context, await permitted.run());
    } catch (error) {
      if (!(error instanceof RefusedError || error instanceof BusyError)) throw error;
      const { person, via } = actor;
      const entry = { type: 'command.refused', person, via, command, reason: error.message } as const;
      await deps.engine.record(entry, caller.interaction);
      throw error;
    }
  };
}

export type { Caller, ExecuteDeps, Identity } from './policy/request-context.ts';
export type { Reply, UsageLine } from '../presenters/reply.ts';
export { buildGrammar, POLICY_VERBS } from './verbs/index.ts';
export { windowFreeze } from './policy/change-freeze.ts';
export { watchPolicy } from './policy/watch.ts';
export { joinWords } from './grammar/tokenizer.ts';
