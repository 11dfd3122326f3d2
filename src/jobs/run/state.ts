import type { CheckResult } from '../../modules/contract/checks.ts';
import type { Management } from '../../modules/contract/module.ts';
import type { Risk } from '../../modules/contract/plan.ts';
import type { Body, Change, Ending, Fence, Outcome, Person, TurnDecision } from './events.ts';

/** Where a run stands; everything anyone sees is drawn from `RunState`. */
type RunStatus = 'previewing' | 'waiting-approval' | 'waiting-locks' | 'running' | 'paused' | 'ended';

export interface ApprovalState {
  id: string;
  previewHash: string;
  /** The changes to approve. After a resume the approval still holds if it covers the remaining ones. */
  changes: Change[];
  /** An earlier request of this run showed other changes. */
  hasChanged?: true;
  needed: number;
  expiresAt: string;
  /** Approvers were reminded that it expires soon. */
  isReminded: boolean;
  decision: 'pending' | 'approved' | 'rejected' | 'expired' | 'voided';
  given: { person: Person; at: string; via: string; hasCode?: boolean | undefined }[];
  /** Who rejected, and why; or why it was voided. */
  rejectedBy: Person | undefined;
  reason: string;
}

export type ProgressStatus = 'pending' | 'running' | Outcome;

export interface HostState {
  host: string;
  status: ProgressStatus;
  /** The attempt it was last started in; 0: never. */
  attempt: number;
  /** The attempt whose directory on the host holds its work. */
  work: number;
  startedAt: string | undefined;
  endedAt: string | undefined;
  progress: { done: number; total: number; text: string } | undefined;
  changes: Change[];
  /** `::check` and `::fact` lines of its script. */
  checks: CheckResult[];
  facts: Record<string, string>;
  /** What the worker saw before the first attempt at an action that must not be repeated. Later attempts keep it. */
  checkpoint: Record<string, string> | undefined;
  tail: string[];
  outputBytes: number;
  exitCode: number | null;
  reason: string;
  fix: string;
}

export interface StepState {
  id: string;
  title: string;
  risk: Risk;
  status: ProgressStatus;
  startedAt: string | undefined;
  endedAt: string | undefined;
  hosts: HostState[];
  /** Checks that must pass again between hosts; undefined until asked. */
  baseline: string[] | undefined;
  /** The newest check results, also those that scripts print. */
  checks: CheckResult[];
  /** No host has the module's service installed; left out: some have, or nobody looked. */
  isAbsent?: boolean | undefined;
  /** None of the checked hosts is enrolled. */
  isUnenrolled?: boolean | undefined;
  /** Of the checked module, if it can be adopted. */
  management?: Management | undefined;
  reason: string;
  fix: string;
}

/** All that is known about a run. It begins with the fields of the event `run.requested`. */
export interface RunState extends Omit<Body<'run.requested'>, 'type'> {
  runId: string;
  /** Sequence number and hash of the last event: the head people compare. */
  seq: number;
  head: string;
  status: RunStatus;
  /** Who reviewed a break-glass run afterwards. */
  review?: { person: Person; at: string; note: string } | undefined;
  requestedAt: string;
  /** When a person last resumed the run. Left out if nobody has. */
  resumedAt?: string;
  updatedAt: string;
  endedAt: string | undefined;
  /** 1, and one more with every resume. */
  attempt: number;
  /** Interactions of all decisions on the run: one that comes again decides nothing. */
  decided: string[];
  /** The newest preview, and when it was taken. */
  preview: (Omit<Body<'preview.taken'>, 'type'> & { at: string }) | undefined;
  /** The newest approval; older ones are voided and stay in the log. */
  approval: ApprovalState | undefined;
  fences: Fence[];
  waitingFor: { lock: string; holder: string; since: string } | undefined;
  steps: StepState[];
  /** Of a rolling run, by host: the newest decision, with the run's attempt at that time. */
  turns?: Record<string, TurnDecision & { attempt: number }>;
  cancel: { person: Person; at: string } | undefined;
  abandon: { person: Person; at: string } | undefined;
  /** Why it is paused or how it ended; undefined while neither. */
  pause: { reason: string; fix: string } | undefined;
  ending: { ending: Ending; reason: string; fix: string } | undefined;
}

/** What tells how far a run has come. */
export type RunSteps = Pick<RunState, 'plan' | 'steps'> & Partial<Pick<RunState, 'preview'>>;

/** Returns the progress of the step with this ID. */
export function findStep({ steps }: Pick<RunState, 'steps'>, id: string): StepState | undefined {
  return steps.find((step) => step.id === id);
}

/** Returns a host's progress in the step with this ID. */
export function findHostState(state: RunState, step: string, host: string): HostState | undefined {
  return findStep(state, step)?.hosts.find((one) => one.host === host);
}

/** True unless the run has lost or retaken a lock between these two states. */
export function hasSameLocks(one: RunState, other: RunState): boolean {
  return (
    one.fences.length === other.fences.length &&
    one.fences.every(({ number }, index) => number === other.fences[index]?.number)
  );
}
