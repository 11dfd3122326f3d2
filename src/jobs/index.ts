export { openEngine, type Engine } from './engine.ts';
export type { LockInfo } from './locks/locks.ts';
export type { AuditEntry } from './audit/search.ts';
export { type Closer, Interaction } from './store/types.ts';

export type { Change, Diff, Ending, Outcome, Person, RunEvent, StartRequest } from './run/events.ts';
export { applyEvent, reduce } from './run/reduce.ts';
export type { ApprovalState, HostState, ProgressStatus, RunState, StepState } from './run/state.ts';
