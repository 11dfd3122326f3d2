import type { CheckResult } from '../../modules/contract/checks.ts';
import type { Management } from '../../modules/contract/module.ts';
import type { Risk } from '../../modules/contract/plan.ts';
import type { Body, Change, Ending, Fence, Outcome, Person, TurnDecision } from './events.ts';

/** Where a run stands. Everything that people see about a run is built from its `RunState`. */
type RunStatus = 'previewing' | 'waiting-approval' | 'waiting-locks' | 'running' | 'paused' | 'ended';

export interface ApprovalState {
  id: string;
  previewHash: string;
  /** The changes to approve. After a resume, the approval still holds if it covers the remaining changes. */
  changes: Change[];
  /** True if an earlier approval request of this run showed other changes. */
  hasChanged?: true;
  needed: number;
  expiresAt: string;
  /** True once the approvers were reminded that the request expires soon. */
  isReminded: boolean;
  decision: 'pending' | 'approved' | 'rejected' | 'expired' | 'voided';
  given: { person: Person; at: string; via: string; hasCode?: boolean | undefined }[];
  /** The person who rejected the request. `reason` says why the request was rejected or voided. */
  rejectedBy: Person | undefined;
  reason: string;
}

export type ProgressStatus = 'pending' | 'running' | Outcome;

export interface HostState {
  host: string;
  status: ProgressStatus;
  /** The attempt of the run in which the host's work was last started. It is 0 if the work has never started. */
  attempt: number;
  /** The attempt whose directory on the host holds the host's work. */
  work: number;
  startedAt: string | undefined;
  endedAt: string | undefined;
  progress: { done: number; total: number; text: string } | undefined;
  changes: Change[];
  /** The `::check` lines that the host's script has printed. `facts` has its `::fact` lines. */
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
  /** IDs of the checks that must pass again before the step's next host. It is undefined until the checks have first run. */
  baseline: string[] | undefined;
  /** The step's newest check results, including the results that its scripts have printed. */
  checks: CheckResult[];
  /** True if no host has the module's service installed. It is not set if a host has the service, or if nobody has looked. */
  isAbsent?: boolean | undefined;
  /** True if none of the checked hosts is enrolled. */
  isUnenrolled?: boolean | undefined;
  /** Whether the checked module is deployed, adopted or unmanaged. It is only set for a module that can be unmanaged. */
  management?: Management | undefined;
  reason: string;
  fix: string;
}

/** All that is known about a run. It begins with the fields of the event `run.requested`. */
export interface RunState extends Omit<Body<'run.requested'>, 'type'> {
  runId: string;
  /** The sequence number of the last event. `head` is that event's hash, which people compare to verify the log. */
  seq: number;
  head: string;
  status: RunStatus;
  /** Who reviewed a break-glass run afterwards. */
  review?: { person: Person; at: string; note: string } | undefined;
  requestedAt: string;
  /** When a person last resumed the run. It is missing if the run was never resumed. */
  resumedAt?: string;
  updatedAt: string;
  endedAt: string | undefined;
  /** The number of the current attempt. It starts at 1, and each resume adds 1. */
  attempt: number;
  /** The interaction IDs of all decisions on the run. An interaction that is delivered again is ignored. */
  decided: string[];
  /** The newest preview, and when it was taken. */
  preview: (Omit<Body<'preview.taken'>, 'type'> & { at: string }) | undefined;
  /** The newest approval request. Older requests are voided, and stay in the run log. */
  approval: ApprovalState | undefined;
  fences: Fence[];
  waitingFor: { lock: string; holder: string; since: string } | undefined;
  steps: StepState[];
  /** For each host of a rolling run, the newest decision about its turn, and the run's attempt at the time of that decision. */
  turns?: Record<string, TurnDecision & { attempt: number }>;
  cancel: { person: Person; at: string } | undefined;
  abandon: { person: Person; at: string } | undefined;
  /** Why the run is paused. It is undefined unless the run is paused, and `ending` is undefined until the run has ended. */
  pause: { reason: string; fix: string } | undefined;
  ending: { ending: Ending; reason: string; fix: string } | undefined;
}

/** The parts of a run's state that show how far the run has come. */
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
