import { count } from '../../core/text.ts';
import type { Origin, StartRequest } from '../../jobs/run/events.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { appliesChanges, isChange, type Plan } from '../../modules/contract/plan.ts';
import type { Reply } from '../../presenters/reply.ts';
import { format } from '../grammar/format.ts';
import type { Values } from '../grammar/spec.ts';
import { withLocks } from '../planning/locks.ts';
import { hashPlan, type PlannedRun } from '../planning/plan.ts';
import { assertRisks } from '../planning/risks.ts';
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
import type { Permitted, Verb } from './verb.ts';

/** The one-time code that came with a command, and how to type the command with one. */
export function readCode(spec: Verb, args: Values): GivenCode {
  const code = args.code === undefined ? undefined : String(args.code);
  return { code, usage: format(spec, args, { code: '<code>' }) };
}

/** Whether the rules let the person start a run of this plan. */
export function mayStart(context: RequestContext, plan: Plan): boolean {
  return mayRunAll(context.policy, context.actor, listRequests({ plan: withScopes(plan, context) })).isAllowed;
}

/**
 * Gives a plan its locks and scopes, and checks that the person may start it now. `values` are the arguments of
 * `command`. Throws RefusedError, or DefectError for a plan with a wrong risk.
 */
export async function prepareRun(
  context: RequestContext,
  planned: PlannedRun,
  command: Verb,
  values: Values,
): Promise<Permitted> {
  assertRisks(planned, command.risk);
  const text = format(command, values);
  // If the policy has no name for a command, the person needs the right to the command that `readsAs` names.
  const grantedAs = command.policy.length === 0 ? command.readsAs : undefined;
  const locked = planned.unlockedBecause === undefined ? withLocks(planned.plan, context) : planned.plan;
  const plan = withScopes(locked, context, grantedAs);
  const request = { command: text, plan, previewOnly: planned.previewOnly ?? false };
  const granted = authorise(context, listRequests(request), planned.what ?? text);
  if (values['break-glass'] !== undefined) {
    const [reason, code] = [String(values['break-glass']), readCode(command, values)];
    authoriseBreakGlass(context, plan);
    // If the approval would need a one-time code, skipping the approval needs a code too.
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
  const run = () => startRun(context, request);
  if (!appliesChanges(request) && !isProposal(context.actor, request)) return { ...granted, run };
  await refuseWhileFrozen(context, text, 'break-glass' in command.flags);
  return { ...granted, needs: approvalsNeeded(context, plan), run };
}

function shownTime(seconds: number): string {
  return seconds % 3600 === 0 ? `${seconds / 3600} h` : `${seconds / 60} min`;
}

/** Describes the approvals: "If it changes anything, it needs 1 approval from operator or admin within 1 h." */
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

async function startRun(
  context: RequestContext,
  request: Pick<StartRequest, 'command' | 'plan' | 'previewOnly'>,
  breakGlass?: string,
): Promise<Reply> {
  const { caller, actor, policy } = context;
  const plan = withScriptHashes(request.plan, context.hashScript);
  const { thread } = caller;
  // A read that was typed in a thread is answered for everyone there.
  const isPrivate = caller.identity.via === 'slack' && thread === undefined && !plan.steps.some(isChange);
  const origin: Origin = {
    via: caller.identity.via,
    channel: caller.channel,
    ...(thread === undefined ? {} : { thread }),
    ...(isPrivate ? { isPrivate } : {}),
  };
  const gate = gateFor(policy, plan);
  const run = {
    ...request,
    plan,
    planHash: hashPlan(plan),
    person: actor.person,
    origin,
    gate: breakGlass === undefined ? gate : { ...gate, approvals: 0 },
    interaction: caller.interaction,
    ...(breakGlass === undefined
      ? {}
      : { breakGlass: { reason: breakGlass, isAlone: isAlone(policy, plan, actor.person) } }),
  };
  const started = await (actor.via === 'assistant' ? startForAssistant(context, run) : context.engine.startRun(run));
  const warnings = request.previewOnly ? [] : missingApprovers(context, started.state);
  return { kind: 'started', ...started, ...(warnings.length === 0 ? {} : { warnings }) };
}

/** Warns when too few people can approve, so that the requester doesn't wait until the request expires. */
function missingApprovers({ policy, actor }: RequestContext, run: RunState): string[] {
  const { approvals, isSelfAllowed } = run.gate;
  if (approvals === 0) return [];
  const able = approversOfRun(policy, run).filter((id) => isSelfAllowed === true || id !== actor.person.id).length;
  if (able >= approvals) return [];
  const others = able === 0 ? 'nobody else' : `only ${count(able, 'other person', 'other people')}`;
  return [`This may need ${count(approvals, 'approval')}, but ${others} can approve it. Add approvers to policy.yaml.`];
}
