import { andMore, joinReasons } from '../../core/text.ts';
import { hasEffect, type Stage, listStages, stepsOfStage } from '../../modules/contract/plan.ts';
import type { Change, Gate } from './events.ts';
import { joinFixes, unapprovedChanges } from './preview.ts';
import { end, holdsOrAwaitsLocks, hasTouched, pauseRun, isPassed, type NextAction } from './next-action.ts';
import type { ApprovalState, RunState } from './state.ts';

/** The first stage with an unfinished step; undefined: all are done. */
export function currentStage(state: RunState): Stage | undefined {
  const isOpen = (stage: Stage) =>
    stepsOfStage(state.plan, stage).some((step) => {
      const progress = state.steps.find(({ id }) => id === step.id);
      return progress !== undefined && !isPassed(state, step, progress);
    });
  return listStages(state.plan).find(isOpen);
}

/** True while the run holds this stage's locks, not those of an earlier one. */
export function holdsStageLocks({ fences }: RunState, { locks }: Stage): boolean {
  if (fences.length === 0) return false;
  return fences.length === locks.length && fences.every(({ lock }) => locks.includes(lock));
}

/** The stage's changes in the newest preview. */
export function changesOfStage(state: RunState, stage: Stage): Change[] {
  return (state.preview?.changes ?? []).filter(({ step }) => stage.steps.includes(step));
}

/** "The plan for redis has changed: file /etc/x on redis-01". */
function describeUnapproved(state: RunState, unapproved: readonly Change[]): string {
  const targets = unapproved.slice(0, 3).map(({ kind, target, host }) => `${kind} ${target} on ${host}`);
  const names = listStages(state.plan)
    .filter(({ steps }) => unapproved.some(({ step }) => steps.includes(step)))
    .map(({ module }) => module)
    // The title of a run for one module names it already.
    .filter((module) => module !== state.plan.module);
  const modules = names.length === 0 ? '' : ` for ${[...new Set(names)].join(', ')}`;
  return `The plan${modules} has changed: ${andMore(targets.join(', '), unapproved.length - targets.length)}`;
}

/** Approvers are reminded this long before their request expires. */
const REMINDER_MS = 10 * 60_000;

/** When to remind the approvers; of short requests not at all, which is when they expire. */
export function remindAtMs(
  { expiresAt, isReminded }: Pick<ApprovalState, 'expiresAt' | 'isReminded'>,
  { expiresAfterSeconds }: Pick<Gate, 'expiresAfterSeconds'>,
): number {
  const isShort = expiresAfterSeconds * 1000 <= 2 * REMINDER_MS;
  return Date.parse(expiresAt) - (isShort || isReminded ? 0 : REMINDER_MS);
}

/** True once the run holds its locks or has begun a change. */
const hasStarted = (state: RunState): boolean => state.fences.length > 0 || hasTouched(state);

/**
 * Ends a run that needs no approval, if it hasn't started in the time for which an approval would be valid. Such a run may
 * have waited for a worker or for a lock, and nobody expects it any more. Returns undefined if the run may go on.
 */
function decideWithoutApproval(state: RunState, nowMs: number): NextAction | undefined {
  const validUntilMs = Date.parse(state.resumedAt ?? state.requestedAt) + state.gate.expiresAfterSeconds * 1000;
  if (hasStarted(state) || nowMs < validUntilMs) return undefined;
  const reason = 'The command is too old to run: it waited too long for a worker or a lock.';
  return end(state, 'refused', reason, `If you still need it, start it again: \`${state.plan.title}\`.`);
}

/** Requests, awaits or voids the approval. Undefined: none is needed, or it covers the changes. */
export function decideApproval(state: RunState, nowMs: number): NextAction | undefined {
  const { approval, preview, gate } = state;
  if (preview === undefined) return undefined;
  if (gate.approvals === 0) return decideWithoutApproval(state, nowMs);
  switch (approval?.decision) {
    case 'pending': {
      const untilMs = Date.parse(approval.expiresAt);
      const remindMs = remindAtMs(approval, gate);
      if (nowMs < remindMs) return { do: 'wait', untilMs: remindMs };
      if (nowMs < untilMs) {
        return approval.isReminded
          ? { do: 'wait', untilMs }
          : { do: 'append', body: { type: 'approval.reminded', approval: approval.id } };
      }
      return { do: 'append', body: { type: 'approval.expired', approval: approval.id } };
    }
    case 'rejected':
      return end(state, 'rejected', `Rejected by ${approval.rejectedBy?.name ?? 'someone'}: ${approval.reason}`);
    case 'expired':
      return end(state, 'expired', 'Nobody approved it in time.', `Start it again: \`${state.command}\`.`);
    case 'approved': {
      if (!hasStarted(state) && nowMs >= Date.parse(approval.expiresAt)) {
        const late = 'The approval expired before the run could start';
        return { do: 'append', body: { type: 'approval.voided', approval: approval.id, reason: late } };
      }
      if (preview.hash === approval.previewHash) return undefined;
      const unapproved = unapprovedChanges(preview.changes, approval.changes);
      if (unapproved.length === 0) return undefined;
      const reason = describeUnapproved(state, unapproved);
      return { do: 'append', body: { type: 'approval.voided', approval: approval.id, reason } };
    }
    case 'voided':
    case undefined: {
      if (holdsOrAwaitsLocks(state)) return { do: 'release-locks' };
      const expiresAt = new Date(nowMs + gate.expiresAfterSeconds * 1000).toISOString();
      const id = `${state.runId}-${state.seq}`;
      return {
        do: 'append',
        body: { type: 'approval.requested', approval: id, previewHash: preview.hash, expiresAt },
      };
    }
  }
}

/** True while no person has agreed to what an assistant proposed. */
export function isUnapprovedProposal({ proposal, approval }: RunState): boolean {
  return proposal !== undefined && approval?.decision !== 'approved';
}

/**
 * A proposal needs its approval even if the preview shows no change: its tests write, and a `remove` with nothing to
 * remove closes the module's alert. Undefined: the stage may continue.
 */
export function decideProposal(state: RunState, stage: Stage, nowMs: number): NextAction | undefined {
  if (!isUnapprovedProposal(state) || !stepsOfStage(state.plan, stage).some(hasEffect)) return undefined;
  return state.preview === undefined ? { do: 'preview', locked: false } : decideApproval(state, nowMs);
}

/** Previews a stage again when its turn comes: earlier stages may have changed what it would do. */
function previewStage(stage: Stage, locked: boolean): NextAction {
  return { do: 'preview', locked, stage: stage.id };
}

/**
 * Preview, approval, the stage's locks and a second preview, in this order. The first preview and the approval cover
 * the whole rest of the plan. Undefined: the stage may start its changes.
 */
export function decidePreconditions(state: RunState, stage: Stage, nowMs: number): NextAction | undefined {
  const { preview } = state;
  const hasLocks = holdsStageLocks(state, stage);
  if (preview?.attempt !== state.attempt) return { do: 'preview', locked: hasLocks };
  const final = state.previewOnly || hasTouched(state) ? undefined : preview.problems.find(({ isFinal }) => isFinal);
  if (final !== undefined) return end(state, 'refused', final.reason, final.fix);
  if (preview.problems.length > 0) {
    const [reason, fix] = [joinReasons(preview.problems), joinFixes(preview.problems)];
    if (state.plan.isRefusable === true && !hasTouched(state)) return end(state, 'refused', reason, fix);
    return state.previewOnly ? end(state, 'failed', reason, fix) : pauseRun(state, reason, fix, stage);
  }
  const refusal = preview.changes.length === 0 && !hasTouched(state) ? state.plan.ifUnchanged : undefined;
  if (refusal !== undefined) return end(state, 'refused', refusal.reason, refusal.fix);
  if (state.previewOnly) return end(state, 'ok', ...blockedBy(state));
  const isOfThisStage = preview.stage === stage.id;
  if (changesOfStage(state, stage).length === 0 && !hasLocks) {
    const mayBeOld = hasTouched(state) || (state.proposal !== undefined && state.approval?.decision === 'approved');
    return isOfThisStage || !mayBeOld ? undefined : previewStage(stage, false);
  }
  const approval = decideApproval(state, nowMs);
  if (approval !== undefined) return approval;
  if (!hasLocks && stage.locks.length > 0) return { do: 'acquire-locks' };
  const isUpToDate = isOfThisStage && (preview.locked || stage.locks.length === 0);
  return isUpToDate ? undefined : previewStage(stage, true);
}

/** What a plan-only run found that would stop the real one. */
function blockedBy(state: RunState): [reason: string, fix: string] {
  const blocking = state.steps.find(({ status }) => status === 'failed' || status === 'unknown');
  if (blocking === undefined) return ['', ''];
  return [`Preflight failed: ${blocking.reason}`, blocking.fix];
}
