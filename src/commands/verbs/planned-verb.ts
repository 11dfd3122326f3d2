import { count } from '../../core/text.ts';
import type { Origin } from '../../jobs/run/events.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { isChange, type Plan } from '../../modules/contract/plan.ts';
import { withAdopted } from '../../modules/contract/adopted.ts';
import type { Reply } from '../../presenters/reply.ts';
import { format } from '../grammar/format.ts';
import type { Args, Flag, Parameter, Values } from '../grammar/spec.ts';
import { hashPlan, type PlannedRun } from '../planning/plan.ts';
import { withScopes } from '../planning/scopes.ts';
import { withScriptHashes } from '../planning/script-hashes.ts';
import { isProposal, startForAssistant } from '../policy/assistants.ts';
import { refuseWhileFrozen } from '../policy/change-freeze.ts';
import { requireCode, takeCode, type GivenCode } from '../policy/one-time-codes.ts';
import { authorise, authoriseBreakGlass, type RequestContext } from '../policy/request-context.ts';
import {
  joinWithOr,
  listApprovalSubjects,
  listApprovers,
  approversOfPlan,
  gateFor,
  isAlone,
  mayRunAll,
  needsCode,
  shownNames,
} from '../policy/rules.ts';
import { approversOfRun, listRequests } from '../policy/run-rights.ts';
import { verb, type Definition, type Permitted, type Verb } from './verb.ts';

type PlannedDefinition<P extends Readonly<Record<string, Parameter>>, F extends Readonly<Record<string, Flag>>> = Omit<
  Definition<P, F>,
  'prepare'
> & {
  /** It changes nothing. Throws CommandError for an invalid request, ConfigError when the inventory lacks hosts. */
  plan: (args: Args<P, F>, sources: RequestContext, nowMs: number) => PlannedRun | Promise<PlannedRun>;
};

/** The descriptor of a command that starts a run; only the plan differs between them. */
export function plannedVerb<P extends Readonly<Record<string, Parameter>>, F extends Readonly<Record<string, Flag>>>(
  definition: PlannedDefinition<P, F>,
): Verb {
  const { plan, ...rest } = definition;
  const { name, risk, flags = {} } = definition;
  const descriptor: Verb = verb<P, F>({
    policy: [{ name, grantedBy: 'rules', approval: risk === 'none' ? 'never' : 'by risk' }],
    ...rest,
    async prepare(context, args, text) {
      const modules = withAdopted(context.modules, await context.engine.adopted());
      const breakGlass = 'break-glass' in flags ? { breakGlass: readBreakGlass(descriptor, args) } : {};
      const planned = await plan(args, { ...context, modules }, context.engine.nowMs());
      return preparePlanned(context, { planned, text, ...breakGlass });
    },
  });
  return descriptor;
}

/** The command's `--break-glass` flag: it runs without approval, even during a freeze. */
interface BreakGlass {
  /** Undefined: the flag wasn't given. */
  reason: string | undefined;
  code: GivenCode;
}

function readBreakGlass(spec: Verb, args: Values): BreakGlass {
  const reason = args['break-glass'];
  return { reason: reason === undefined ? undefined : String(reason), code: readCode(spec, args) };
}

/** The one-time code that came with a command, and how to type the command with one. */
export function readCode(spec: Verb, args: Values): GivenCode {
  const code = args.code === undefined ? undefined : String(args.code);
  return { code, usage: format(spec, args, { code: '<code>' }) };
}

/** Whether the rules let the person start a run of this plan. */
export function mayStart(context: RequestContext, plan: Plan): boolean {
  return mayRunAll(context.policy, context.actor, listRequests({ plan: withScopes(plan, context) })).isAllowed;
}

interface RunRequest {
  planned: PlannedRun;
  /** The command in its normal form. */
  text: string;
  /** What it does, as in "You can't check redis". Default: `text`. */
  what?: string;
  /** Left out: the command has no such flag. */
  breakGlass?: BreakGlass;
}

/** Checks that the run is allowed and may start now. Throws RefusedError. */
export async function preparePlanned(context: RequestContext, given: RunRequest): Promise<Permitted> {
  const { text, what = text, breakGlass } = given;
  const plan = withScopes(given.planned.plan, context);
  const request = { ...given, planned: { ...given.planned, plan } };
  const granted = authorise(context, listRequests(request.planned), what);
  if (breakGlass?.reason !== undefined) {
    const { reason, code } = breakGlass;
    authoriseBreakGlass(context, plan);
    // Skipping the approval must not skip its code.
    const isCodeNeeded =
      context.policy.totp.breakGlass || needsCode(context.policy, { gate: gateFor(context.policy, plan) });
    if (isCodeNeeded) requireCode(code);
    const run = async (): Promise<Reply> => {
      if (isCodeNeeded) await takeCode(context, code);
      return startRun(context, request, reason);
    };
    const review = isAlone(context.policy, plan, context.actor.person) ? '' : ' Someone else must review it.';
    const sentence = `Runs without approval, even during a freeze.${review}`;
    return { ...granted, needs: { approvals: 0, sentence }, run };
  }
  const run = () => startRun(context, request, undefined);
  const isProposed = isProposal(context.actor, request.planned);
  if (!isProposed && (request.planned.previewOnly === true || !plan.steps.some(isChange))) return { ...granted, run };
  await refuseWhileFrozen(context, text, breakGlass !== undefined);
  return { ...granted, needs: approvalsNeeded(context, plan), run };
}

function shownTime(seconds: number): string {
  return seconds % 3600 === 0 ? `${seconds / 3600} h` : `${seconds / 60} min`;
}

/** "If it changes anything, it needs 1 approval from operator or admin within 1 h." */
function approvalsNeeded({ policy }: RequestContext, plan: Plan): NonNullable<Permitted['needs']> {
  const { approvals, expiresAfterSeconds, isSelfAllowed } = gateFor(policy, plan);
  if (approvals === 0) return { approvals, sentence: 'No approval needed.' };
  const lists = listApprovalSubjects(plan).map((subject) => listApprovers(policy, subject));
  // An approver must be on each module's list.
  const by = new Set(lists.map(String)).size === 1 ? lists.flat() : approversOfPlan(policy, plan);
  const needed = `${count(approvals, 'approval')} from ${joinWithOr(shownNames(policy, by)) || 'people who may approve all its modules'}`;
  const sentence = `If it changes anything, it needs ${needed} within ${shownTime(expiresAfterSeconds)}.`;
  return { approvals, sentence: isSelfAllowed === true ? sentence : `${sentence} Nobody can approve their own run.` };
}

async function startRun(context: RequestContext, request: RunRequest, breakGlass: string | undefined): Promise<Reply> {
  const { caller, actor, policy } = context;
  const { previewOnly = false } = request.planned;
  const plan = withScriptHashes(request.planned.plan, context.hashScript);
  const { thread } = caller;
  // In a thread the answer is for everyone.
  const isPrivate = caller.identity.via === 'slack' && thread === undefined && !plan.steps.some(isChange);
  const origin: Origin = {
    via: caller.identity.via,
    channel: caller.channel,
    ...(thread === undefined ? {} : { thread }),
    ...(isPrivate ? { isPrivate } : {}),
  };
  const gate = gateFor(policy, plan);
  const run = {
    command: request.text,
    plan,
    planHash: hashPlan(plan),
    person: actor.person,
    origin,
    gate: breakGlass === undefined ? gate : { ...gate, approvals: 0 },
    interaction: caller.interaction,
    previewOnly,
    ...(breakGlass === undefined
      ? {}
      : { breakGlass: { reason: breakGlass, isAlone: isAlone(policy, plan, actor.person) } }),
  };
  const started = await (actor.via === 'assistant' ? startForAssistant(context, run) : context.engine.startRun(run));
  const warnings = previewOnly ? [] : missingApprovers(context, started.state);
  return { kind: 'started', ...started, ...(warnings.length === 0 ? {} : { warnings }) };
}

/** A warning when too few people can approve: otherwise somebody waits until the request expires. */
function missingApprovers({ policy, actor }: RequestContext, run: RunState): string[] {
  const { approvals, isSelfAllowed } = run.gate;
  if (approvals === 0) return [];
  const able = approversOfRun(policy, run).filter((id) => isSelfAllowed === true || id !== actor.person.id).length;
  if (able >= approvals) return [];
  const others = able === 0 ? 'nobody else' : `only ${count(able, 'other person', 'other people')}`;
  return [`This may need ${count(approvals, 'approval')}, but ${others} can approve it. Add approvers to policy.yaml.`];
}
