export { openEngine, type Engine } from './engine.ts';
export type { LockInfo } from './locks/locks.ts';
export type { AuditEntry } from './audit/search.ts';
export { findPosted, UNDELIVERED, type DeliveryState, type Posted, type PostState } from './outbox/delivery-state.ts';
export type { MessageRefs } from './outbox/message-refs.ts';
export { type Closer, Interaction } from './store/types.ts';

export type { Change, Diff, Ending, Outcome, Person, RunEvent, StartRequest } from './run/events.ts';
export { applyEvent, reduce } from './run/reduce.ts';
export type { ApprovalState, HostState, ProgressStatus, RunState, StepState } from './run/state.ts';
