import { BusyError, CommandError, RedisReplyError, RefusedError } from '../core/errors.ts';
import { APPS_MODULE } from '../modules/contract/apps.ts';
import type { Reply } from '../presenters/reply.ts';
import { withoutOutput } from '../presenters/run/output.ts';
import { readCall, type Call } from './grammar/call.ts';
import { format } from './grammar/format.ts';
import { parse, wordsOf, type Parsed } from './grammar/parse.ts';
import { assistantOf, authoriseAssistant } from './policy/assistants.ts';
import {
  isForEveryone,
  type Caller,
  type ExecuteDeps,
  type Identity,
  type RequestContext,
} from './policy/request-context.ts';
import { isStranger, personOfLogin, personOfSlack, refusal, type Actor } from './policy/rules.ts';
import type { Policy } from './policy/schema.ts';
import { auditPolicy } from './policy/watch.ts';
import { resolveAndRun } from './resolver/index.ts';
import { mayUse, mayUseOrRead } from './verbs/help.ts';
import { buildGrammar } from './verbs/index.ts';
import { mayReadOutput } from './verbs/runs.ts';
import type { CommandContext, Verb } from './define/verb.ts';

/** Executes one command. Throws CommandError, RefusedError, ConfigError or ExternalError. */
export type Execute = (command: string | Call, caller: Caller) => Promise<Reply>;

function findActor(policy: Policy, identity: Identity): Actor {
  if (identity.via === 'slack') return personOfSlack(policy, identity.userId, identity.teamId, identity.homeTeam);
  const { login, loginUid } = identity;
  const actor = personOfLogin(policy, login);
  const user = { ...actor, person: { ...actor.person, login, ...(loginUid !== undefined && { loginUid }) } };
  return identity.via === 'assistant' ? assistantOf(user) : user;
}

/**
 * Removes the scripts' output from a reply if the person may not read it. The right to start or decide a run doesn't
 * include that output.
 */
function hideOutput(context: RequestContext, reply: Reply): Reply {
  if ((reply.kind !== 'started' && reply.kind !== 'decided') || mayReadOutput(context, reply.state)) return reply;
  return { ...reply, state: withoutOutput(reply.state), isOutputHidden: true };
}

async function recordRefusal({ actor, engine, caller }: RequestContext, command: string, { message }: Error) {
  const { person, via } = actor;
  await engine.record({ type: 'command.refused', person, via, command, reason: message }, caller.interaction);
}

/** A policy that is only in force for one command must leave a trace, too. */
async function auditPolicyOf({ engine, policy }: RequestContext, verb: Verb): Promise<void> {
  // `help` works without Redis.
  if (verb.name === 'help') return;
  await auditPolicy(engine, policy).catch((error: unknown) => {
    // People must be able to look while Redis is full. A worker logs that fault, and enters the policy later.
    const isFull = error instanceof RedisReplyError && error.code === 'KEYBUZZ_REDIS_FULL';
    if (!isFull || verb.risk !== 'none') throw error;
  });
}

/** Authorises and executes a valid command. Refusals go into the audit log. */
async function runCommand(context: CommandContext, { verb, values }: Parsed<Verb>): Promise<Reply> {
  const command = format(verb, values);
  await auditPolicyOf(context, verb);
  try {
    authoriseAssistant(context.actor, verb, values);
    const permitted = await verb.prepare(context, values, command);
    return hideOutput(context, await permitted.run());
  } catch (error) {
    if (error instanceof RefusedError || error instanceof BusyError) await recordRefusal(context, command, error);
    throw error;
  }
}

/**
 * Answers someone who is not in the policy. An invalid command gets the same refusal as a valid one, because the errors
 * of the parser and the resolver name hosts and apps.
 */
async function answerStranger(context: CommandContext, command: string | Call): Promise<Reply> {
  const { grammar, modules, actor } = context;
  const read = (by: typeof grammar) => (typeof command === 'string' ? parse(command, by) : readCall(command, by));
  try {
    return await runCommand(context, read(grammar));
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
  }
  const [first = ''] = typeof command === 'string' ? wordsOf(command) : [command.verb];
  const verb = grammar.verbs.find(({ name }) => name === first.toLowerCase());
  if (verb !== undefined && isForEveryone(verb)) return runCommand(context, read(buildGrammar([], modules)));
  const what = verb === undefined ? 'use KeyBuzz' : `use \`${verb.name}\``;
  const error = refusal(actor, what, { isAllowed: false, insteadOf: [] });
  // The other words stay out of the audit log, because they may be a secret that was pasted by mistake.
  await recordRefusal(context, verb?.name ?? '(no command)', error);
  throw error;
}

/**
 * Creates the function that resolves, authorises and executes a command. Slack, the terminal and assistants all use it.
 */
export function createExecute(deps: ExecuteDeps): Execute {
  const grammar = buildGrammar(deps.inventory.hosts, deps.modules, deps.inventory.otherHosts);
  return async (command, caller) => {
    const policy = deps.policy();
    const actor = findActor(policy, caller.identity);
    const context = { ...deps, policy, actor, caller, grammar };
    if (isStranger(actor)) return answerStranger(context, command);
    if (typeof command === 'string') return resolveAndRun(context, command, runCommand);
    const names = { ...grammar.names, apps: await deps.engine.knownNames(APPS_MODULE) };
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
export { buildGrammar, POLICY_VERBS, viewRun } from './verbs/index.ts';
export { windowFreeze } from './policy/change-freeze.ts';
export { joinWords } from './grammar/tokenizer.ts';
