import { viewRun } from '../../commands/index.ts';
import { applyEvent, type RunEvent, type RunState } from '../../jobs/index.ts';
import { appliesChanges } from '../../modules/contract/plan.ts';
import {
  answeredMessage,
  approvalMessage,
  isDiffLong,
  planMessage,
  reminderMessage,
  type Approvers,
} from '../../presenters/run/plan.ts';
import { answeredLine, pausedMessage, resultMessage } from '../../presenters/run/messages.ts';
import type { ThreadReply } from '../delivery/thread.ts';
import { logFile, planFile, type Attachment } from './attachments.ts';

/** One reply in a run's thread, as it should look now. Questions are broadcast to the channel. */
export type RunReply = Omit<ThreadReply, 'file'> & { file?: Attachment };

type Replies = Map<string, RunReply>;
type FindApprovers = (state: RunState) => Approvers;

/** True if the thread shows a plan. People then wait for the end, so the result gets a reply of its own. */
const hasPlan = (replies: Replies): boolean => [...replies.keys()].some((key) => key.startsWith('plan-'));

function addPlan(replies: Replies, state: RunState, seq: number): void {
  const key = `plan-${seq}`;
  const reply = { key, message: planMessage(viewRun(state)) };
  const file = planFile(state, hasPlan(replies) ? `-${seq}` : '');
  replies.set(key, isDiffLong(state) ? { ...reply, file } : reply);
}

const reminderKey = (approval: string): string => `reminder-${approval}`;

/** Updates the request for an approval. The reply is a question while the approval is pending, and a single line afterwards. */
function updateApproval(replies: Replies, state: RunState, at: string, findApprovers: FindApprovers): void {
  const { approval, cancel } = state;
  if (approval === undefined) return;
  const key = `approval-${approval.id}`;
  const isOpen = approval.decision === 'pending' && state.status === 'waiting-approval' && cancel === undefined;
  const message = isOpen
    ? approvalMessage(viewRun(state), findApprovers(state))
    : cancel !== undefined && approval.decision === 'pending'
      ? answeredLine('Cancelled', cancel.person, cancel.at)
      : answeredMessage(state, at);
  replies.set(key, { key, message, isBroadcast: isOpen });
  // If no bot has posted the reminder yet, it is too late now.
  if (!isOpen) replies.delete(reminderKey(approval.id));
}

/** Adds or changes the replies that an event affects. `state` is the state of the run right after the event. */
function applyToThread(
  replies: Replies,
  state: RunState,
  { seq, at, body }: RunEvent,
  findApprovers: FindApprovers,
): void {
  const paused = `paused-${state.attempt}`;
  switch (body.type) {
    case 'preview.taken': {
      const isAsked = state.gate.approvals > 0 && !state.previewOnly && body.problems.length === 0;
      if (!isAsked && !hasPlan(replies) && body.changes.length > 0) addPlan(replies, state, seq);
      return;
    }
    case 'approval.requested':
      addPlan(replies, state, seq);
      updateApproval(replies, state, at, findApprovers);
      return;
    case 'approval.reminded': {
      const key = reminderKey(body.approval);
      replies.set(key, { key, message: reminderMessage(viewRun(state), findApprovers(state)) });
      return;
    }
    case 'approval.given':
    case 'approval.rejected':
    case 'approval.expired':
    case 'approval.voided':
      updateApproval(replies, state, at, findApprovers);
      return;
    case 'cancel.requested':
      if (state.approval?.decision === 'pending') updateApproval(replies, state, at, findApprovers);
      return;
    case 'run.paused':
      replies.set(paused, { key: paused, message: pausedMessage(viewRun(state)), isBroadcast: true });
      return;
    case 'resume.requested': {
      const key = `paused-${state.attempt - 1}`;
      replies.set(key, { key, message: answeredLine('Resumed', body.person, at) });
      return;
    }
    case 'abandon.requested':
      replies.set(paused, { key: paused, message: answeredLine('Abandoned', body.person, at) });
      return;
    case 'run.ended':
      if (!appliesChanges(state) || !hasPlan(replies)) return;
      replies.set('result', { key: 'result', message: resultMessage(viewRun(state)), file: logFile(state) });
      return;
    default:
      return;
  }
}

/**
 * Builds the replies in a run's thread, in this order: the plan, the request for an approval, and the result. The replies follow
 * from the run log, so they include what happened while no bot was running. Only the logs of services come from the state
 * `newest`. Events after `newest` are ignored, because their result would be posted without those logs, and could not be edited
 * later.
 */
export function buildThread(
  runId: string,
  events: readonly RunEvent[],
  findApprovers: FindApprovers,
  newest?: RunState,
): RunReply[] {
  const replies: Replies = new Map();
  let state: RunState | undefined;
  for (const event of events.slice(0, newest?.seq)) {
    state = applyEvent(runId, state, event);
    const isCurrent = state.attempt === newest?.attempt && state.status === newest.status;
    const showsLogs = isCurrent && ['run.paused', 'run.ended'].includes(event.body.type);
    applyToThread(replies, showsLogs ? { ...state, steps: newest.steps } : state, event, findApprovers);
  }
  return [...replies.values()];
}
