import { RefusedError } from '../../core/errors.ts';
import type { EventBody, Person } from '../run/events.ts';
import { isSamePerson } from '../run/reduce.ts';
import type { RunState } from '../run/state.ts';

/** A person's decision on a run. */
export interface Decision {
  runId: string;
  person: Person;
  /** `slack` or `terminal`. */
  via: string;
  interaction: string;
  /** The approval the person saw: no newer one is decided by it. Left out: the pending one. */
  approval?: string;
  /** Requesters may approve this run themselves. */
  isSelfAllowed?: boolean;
  /** It came with a valid one-time code. */
  hasCode?: boolean;
}

function refused(code: string, message: string, fix: string): RefusedError {
  return new RefusedError(message, { code, fix });
}

const seeStatus = (runId: string) => `Type \`runs ${runId}\` to see its status.`;
const startAgain = (command: string) => `Start it again: \`${command}\`.`;
const ASK_APPROVER = 'Ask another approver.';

/**
 * True when this interaction already decided something about the run. It must not apply to what came later: a newer
 * approval, another attempt.
 */
function isKnown({ decided }: RunState, { interaction }: Decision): boolean {
  return decided.includes(interaction);
}

/** True when this person's vote already counts: clicking again is no error. */
function isRepeated({ approval }: RunState, decision: Decision): boolean {
  const isOpen = approval?.decision === 'pending' || approval?.decision === 'approved';
  return isOpen && approval.given.some((vote) => isSamePerson(vote.person, decision.person));
}

/** Why the approval can't be decided now; undefined: it is pending, and it is the one the person saw. */
function whyClosed(state: RunState, decision: Decision, nowMs: number): RefusedError | undefined {
  const { approval, runId } = state;
  if (state.cancel !== undefined) {
    const message = `${state.cancel.person.name} has cancelled this run.`;
    return refused('KEYBUZZ_RUN_CANCELLED', message, startAgain(state.command));
  }
  if (approval === undefined) {
    return refused('KEYBUZZ_NOTHING_TO_APPROVE', 'This run is not waiting for approval.', seeStatus(runId));
  }
  if (decision.approval !== undefined && decision.approval !== approval.id) {
    return refused('KEYBUZZ_APPROVAL_VOIDED', 'The plan has changed.', 'Review the new one.');
  }
  const approver = approval.given.at(-1)?.person.name ?? 'Someone';
  const rejecter = approval.rejectedBy?.name ?? 'Someone';
  switch (approval.decision) {
    case 'approved':
      return refused('KEYBUZZ_DECIDED_ALREADY', `${approver} has already approved this run.`, seeStatus(runId));
    case 'rejected':
      return refused('KEYBUZZ_DECIDED_ALREADY', `${rejecter} has already rejected this run.`, seeStatus(runId));
    case 'voided':
      return refused('KEYBUZZ_APPROVAL_VOIDED', `${approval.reason}.`, 'A new approval request will follow.');
    case 'expired':
    case 'pending':
      if (approval.decision === 'pending' && nowMs < Date.parse(approval.expiresAt)) {
        if (state.status !== 'ended') return undefined;
        return refused('KEYBUZZ_NOTHING_TO_APPROVE', 'This run has already ended.', seeStatus(runId));
      }
      return refused('KEYBUZZ_APPROVAL_EXPIRED', 'The approval request has expired.', startAgain(state.command));
  }
}

/** The event of an approval; undefined when this person's vote, or this interaction, is counted already. Throws RefusedError. */
export function approvalEvent(state: RunState, decision: Decision, nowMs: number): EventBody | undefined {
  if (isKnown(state, decision) || isRepeated(state, decision)) return undefined;
  const closed = whyClosed(state, decision, nowMs);
  if (closed !== undefined) throw closed;
  if (decision.isSelfAllowed !== true && isSamePerson(decision.person, state.person)) {
    throw refused('KEYBUZZ_SELF_APPROVAL', "You can't approve your own run.", ASK_APPROVER);
  }
  const { person, via, interaction, hasCode } = decision;
  return {
    type: 'approval.given',
    approval: state.approval?.id ?? '',
    person,
    via,
    interaction,
    ...(hasCode && { hasCode }),
  };
}

/** The event of a rejection; undefined when this person, or this interaction, rejected already. Throws RefusedError. */
export function rejectionEvent(
  state: RunState,
  decision: Decision & { reason: string },
  nowMs: number,
): EventBody | undefined {
  if (isKnown(state, decision)) return undefined;
  if (state.approval?.decision === 'rejected' && state.approval.rejectedBy?.id === decision.person.id) return undefined;
  const closed = whyClosed(state, decision, nowMs);
  if (closed !== undefined) throw closed;
  const { person, reason, interaction } = decision;
  return { type: 'approval.rejected', approval: state.approval?.id ?? '', person, reason, interaction };
}

/** The event of a cancel; undefined when one is on its way. Throws RefusedError when the run is over. */
export function cancelEvent(state: RunState, decision: Decision): EventBody | undefined {
  if (isKnown(state, decision) || state.cancel !== undefined) return undefined;
  if (state.status === 'ended') {
    throw refused('KEYBUZZ_RUN_ENDED', 'This run has already ended.', seeStatus(state.runId));
  }
  if (state.status === 'paused') {
    throw refused('KEYBUZZ_RUN_PAUSED', 'This run is paused.', 'Resume or abandon it.');
  }
  const { person, interaction } = decision;
  return { type: 'cancel.requested', person, interaction };
}

/** The event of a resume; undefined when this interaction resumed it already. Throws RefusedError unless paused. */
export function resumeEvent(state: RunState, decision: Decision): EventBody | undefined {
  if (isKnown(state, decision)) return undefined;
  if (state.status === 'ended') {
    throw refused('KEYBUZZ_NOT_PAUSED', 'This run has already ended.', startAgain(state.command));
  }
  if (state.status !== 'paused') {
    throw refused('KEYBUZZ_NOT_PAUSED', 'This run is not paused.', seeStatus(state.runId));
  }
  const { person, interaction } = decision;
  return { type: 'resume.requested', person, interaction };
}

/** The event of an abandon. Throws RefusedError unless the run is paused. */
export function abandonEvent(state: RunState, decision: Decision): EventBody | undefined {
  if (isKnown(state, decision) || state.abandon !== undefined) return undefined;
  if (state.status === 'ended') {
    throw refused('KEYBUZZ_NOT_PAUSED', 'This run has already ended.', seeStatus(state.runId));
  }
  if (state.status !== 'paused') {
    throw refused('KEYBUZZ_NOT_PAUSED', 'This run is not paused.', `Type \`cancel ${state.runId}\` to stop it.`);
  }
  const { person, interaction } = decision;
  return { type: 'abandon.requested', person, interaction };
}

/** The event of a review; undefined when it was reviewed by this person already. Throws RefusedError. */
export function reviewEvent(state: RunState, decision: Decision & { note: string }): EventBody | undefined {
  const { runId, review } = state;
  const { person, note, interaction } = decision;
  if (review !== undefined && isSamePerson(review.person, person)) return undefined;
  if (state.breakGlass === undefined || state.breakGlass.isAlone === true) {
    throw refused('KEYBUZZ_NOTHING_TO_REVIEW', 'This run needs no review.', 'Type `review` to list those that do.');
  }
  if (review !== undefined) {
    const message = `${review.person.name} has already reviewed this run.`;
    throw refused('KEYBUZZ_DECIDED_ALREADY', message, seeStatus(runId));
  }
  if (state.status !== 'ended') {
    throw refused('KEYBUZZ_RUN_OPEN', 'This run has not ended yet.', 'Review it when it has.');
  }
  if (isSamePerson(person, state.person)) {
    throw refused('KEYBUZZ_SELF_APPROVAL', "You can't review your own run.", ASK_APPROVER);
  }
  return { type: 'review.given', person, note, interaction };
}
