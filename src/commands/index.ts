import { BusyError, RefusedError } from '../core/errors.ts';
import type { Reply } from '../presenters/reply.ts';
import { withoutOutput } from '../presenters/run/output.ts';
import { readCall, type Call } from './grammar/call.ts';
import { format } from './grammar/format.ts';
import type { Parsed } from './grammar/parse.ts';
import { assistantOf, authoriseAssistant } from './policy/assistants.ts';
import {
  isForEveryone,
  type Caller,
  type ExecuteDeps,
  type Identity,
  type RequestContext,
} from './policy/request-context.ts';
import { personOfLogin, personOfSlack, type Actor } from './policy/rules.ts';
import type { Policy } from './policy/schema.ts';
import { auditPolicy } from './policy/watch.ts';
import { resolveAndRun } from './resolver/index.ts';
import { mayUse, mayUseOrRead } from './verbs/help.ts';
import { buildGrammar } from './verbs/index.ts';
import { mayReadOutput } from './verbs/runs.ts';
import type { CommandContext, Verb } from './verbs/verb.ts';

/** Executes one command. Throws CommandError, RefusedError, ConfigError or ExternalError. */
export type Execute = (command: string | Call, caller: Caller) => Promise<Reply>;

function findActor(policy: Policy, identity: Identity): Actor {
  if (identity.via === 'slack') return personOfSlack(policy, identity.userId, identity.teamId, identity.homeTeam);
  const { login, loginUid } = identity;
  const actor = personOfLogin(policy, login);
  const user = { ...actor, person: { ...actor.person, login, ...(loginUid !== undefined && { loginUid }) } };
  return identity.via === 'assistant' ? assistantOf(user) : user;
}

/** The right to start or decide a run doesn't include its output. */
function hideOutput(context: RequestContext, reply: Reply): Reply {
  if ((reply.kind !== 'started' && reply.kind !== 'decided') || mayReadOutput(context, reply.state)) return reply;
  return { ...reply, state: withoutOutput(reply.state), isOutputHidden: true };
}

/** Authorises and executes a valid command. Refusals go into the audit log. */
async function runCommand(context: CommandContext, { verb, values }: Parsed<Verb>): Promise<Reply> {
  const command = format(verb, values);
  // A policy that is only in force for one command must leave a trace, too. `help` has to work without Redis.
  if (!isForEveryone(verb)) await auditPolicy(context.engine, context.policy);
  try {
    authoriseAssistant(context.actor, verb, values);
    const permitted = await verb.prepare(context, values, command);
    return hideOutput(context, await permitted.run());
  } catch (error) {
    if (!(error instanceof RefusedError || error instanceof BusyError)) throw error;
    const { person, via } = context.actor;
    const entry = { type: 'command.refused', person, via, command, reason: error.message } as const;
    await context.engine.record(entry, context.caller.interaction);
    throw error;
  }
}

/** Slack, the terminal and assistants all run commands through this: resolve, authorise, execute. */
export function createExecute(deps: ExecuteDeps): Execute {
  const grammar = buildGrammar(deps.inventory.hosts, deps.modules, deps.inventory.otherHosts);
  return async (command, caller) => {
    const policy = deps.policy();
    const actor = findActor(policy, caller.identity);
    const context = { ...deps, policy, actor, caller, grammar };
    if (typeof command === 'string') return resolveAndRun(context, command, runCommand);
    const names = { ...grammar.names, apps: await deps.engine.knownApps() };
    return runCommand(context, readCall(command, { ...grammar, names }));
  };
}

/** The names of the commands that policy.yaml grants this person, on anything at all. */
export function listGrantedVerbs({ inventory, modules, ...deps }: ExecuteDeps, identity: Identity): string[] {
  const policy = deps.policy();
  const grammar = buildGrammar(inventory.hosts, modules);
  const context = { policy, actor: findActor(policy, identity), grammar, modules };
  return grammar.verbs
    .filter((verb) => (verb.risk === 'none' ? mayUseOrRead(context, verb) : mayUse(context, verb)))
    .map(({ name }) => name);
}

export type { Caller, ExecuteDeps, Identity } from './policy/request-context.ts';
export type { Reply, UsageLine } from '../presenters/reply.ts';
export { buildGrammar, POLICY_VERBS } from './verbs/index.ts';
export { windowFreeze } from './policy/change-freeze.ts';
export { watchPolicy } from './policy/watch.ts';
export { joinWords } from './grammar/tokenizer.ts';
