import { isChange } from '../../modules/contract/plan.ts';
import { end, hasChangedSince, hasTouched, type NextAction } from './next-action.ts';
import type { RunState } from './state.ts';

/** Why the policy no longer allows a run's request, or one of its approvals; without a full stop. Undefined: it does. */
export interface LostRights {
  request: string | undefined;
  approval: string | undefined;
}

/**
 * Refuses a run that has changed nothing yet and whose requester has lost the right to it, or voids an unused approval
 * whose approver has. A run that is under way is never stopped halfway. Undefined: it continues.
 */
export function decideRights(state: RunState, find: (state: RunState) => LostRights): NextAction | undefined {
  const { status, plan, previewOnly, approval, proposal } = state;
  const isRead = previewOnly || (proposal === undefined && !plan.steps.some(isChange));
  if (status === 'ended' || status === 'paused' || isRead) return undefined;
  const vote = approval?.decision === 'pending' || approval?.decision === 'approved' ? approval.given[0] : undefined;
  const isUnused = vote !== undefined && !hasChangedSince(state, vote.at);
  if (hasTouched(state) && !isUnused) return undefined;
  const lost = find(state);
  if (lost.request !== undefined && !hasTouched(state)) {
    return end(state, 'refused', `${lost.request}.`, `If it is still needed, start it again: \`${plan.title}\`.`);
  }
  if (!isUnused || approval === undefined || lost.approval === undefined) return undefined;
  return { do: 'append', body: { type: 'approval.voided', approval: approval.id, reason: lost.approval } };
}
