import { viewRun } from '../../commands/index.ts';
import { applyEvent, type RunEvent, type RunState } from '../../jobs/index.ts';
import { isChange } from '../../modules/contract/plan.ts';
import type { Message } from '../../presenters/message/message.ts';
import {
  answeredMessage,
  approvalMessage,
  isDiffLong,
  planMessage,
  reminderMessage,
  type Approvers,
} from '../../presenters/run/plan.ts';
import { answeredLine, pausedMessage, resultMessage } from '../../presenters/run/messages.ts';
import { logFile, planFile, type TextFile } from './attachments.ts';

/** One message of a run's thread, as it should look now. */
export interface Note {
  /** Unique in the run and always the same. */
  key: string;
  message: Message;
  /** A question: it is also shown in the channel. */
  isBroadcast: boolean;
  /** Posted together with the message. */
  file?: TextFile;
}

type Notes = Map<string, Note>;
type FindApprovers = (state: RunState) => Approvers;

/** True when the run reports a result of its own: it showed a plan, so people wait for the end. */
const hasPlan = (notes: Notes): boolean => [...notes.keys()].some((key) => key.startsWith('plan-'));

function addPlan(notes: Notes, state: RunState, seq: number): void {
  const key = `plan-${seq}`;
  const note = { key, message: planMessage(viewRun(state)), isBroadcast: false };
  const file = planFile(state, hasPlan(notes) ? `-${seq}` : '');
  notes.set(key, isDiffLong(state) ? { ...note, file } : note);
}

const reminderKey = (approval: string): string => `reminder-${approval}`;

/** Updates the request for an approval: a question while it is pending, one line afterwards. */
function updateApproval(notes: Notes, state: RunState, at: string, findApprovers: FindApprovers): void {
  const { approval, cancel } = state;
  if (approval === undefined) return;
  const key = `approval-${approval.id}`;
  const isOpen = approval.decision === 'pending' && state.status === 'waiting-approval' && cancel === undefined;
  const message = isOpen
    ? approvalMessage(viewRun(state), findApprovers(state))
    : cancel !== undefined && approval.decision === 'pending'
      ? answeredLine('Cancelled', cancel.person, cancel.at)
      : answeredMessage(state, at);
  notes.set(key, { key, message, isBroadcast: isOpen });
  // If no bot has posted it yet, it is too late now.
  if (!isOpen) notes.delete(reminderKey(approval.id));
}

/** What an event adds to the thread, or changes in it. `state`: right after it. */
function applyToThread(notes: Notes, state: RunState, { seq, at, body }: RunEvent, findApprovers: FindApprovers): void {
  const paused = `paused-${state.attempt}`;
  switch (body.type) {
    case 'preview.taken': {
      const isAsked = state.gate.approvals > 0 && !state.previewOnly && body.problems.length === 0;
      if (!isAsked && !hasPlan(notes) && body.changes.length > 0) addPlan(notes, state, seq);
      return;
    }
    case 'approval.requested':
      addPlan(notes, state, seq);
      updateApproval(notes, state, at, findApprovers);
      return;
    case 'approval.reminded': {
      const key = reminderKey(body.approval);
      notes.set(key, { key, message: reminderMessage(viewRun(state), findApprovers(state)), isBroadcast: false });
      return;
    }
    case 'approval.given':
    case 'approval.rejected':
    case 'approval.expired':
    case 'approval.voided':
      updateApproval(notes, state, at, findApprovers);
      return;
    case 'cancel.requested':
      if (state.approval?.decision === 'pending') updateApproval(notes, state, at, findApprovers);
      return;
    case 'run.paused':
      notes.set(paused, { key: paused, message: pausedMessage(viewRun(state)), isBroadcast: true });
      return;
    case 'resume.requested': {
      const key = `paused-${state.attempt - 1}`;
      notes.set(key, { key, message: answeredLine('Resumed', body.person, at), isBroadcast: false });
      return;
    }
    case 'abandon.requested':
      notes.set(paused, { key: paused, message: answeredLine('Abandoned', body.person, at), isBroadcast: false });
      return;
    case 'run.ended':
      if (state.previewOnly || !hasPlan(notes) || !state.plan.steps.some(isChange)) return;
      notes.set('result', {
        key: 'result',
        message: resultMessage(viewRun(state)),
        isBroadcast: false,
        file: logFile(state),
      });
      return;
    default:
      return;
  }
}

/**
 * The whole thread of a run, in order: its plan, the request for an approval, and the result. It follows from the log
 * alone, so it includes what happened while no bot was running. Only the logs of services come from `newest`, and
 * events after it are left out: a result that was posted without its log can't be edited.
 */
export function buildThread(
  runId: string,
  events: readonly RunEvent[],
  findApprovers: FindApprovers,
  newest?: RunState,
): Note[] {
  const notes: Notes = new Map();
  let state: RunState | undefined;
  for (const event of events.slice(0, newest?.seq)) {
    state = applyEvent(runId, state, event);
    const isCurrent = state.attempt === newest?.attempt && state.status === newest.status;
    const showsLogs = isCurrent && ['run.paused', 'run.ended'].includes(event.body.type);
    applyToThread(notes, showsLogs ? { ...state, steps: newest.steps } : state, event, findApprovers);
  }
  return [...notes.values()];
}
