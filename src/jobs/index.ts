export { openEngine, type Engine } from './engine.ts';
export type { LockInfo } from './locks/locks.ts';
export type { AuditEntry } from './audit/search.ts';
export { type Closer, Interaction } from './store/types.ts';

export type { Change, Diff, Ending, Outcome, Person, RunEvent, StartRequest } from './run/events.ts';
export { applyEvent, reduce } from './run/reduce.ts';
export type { ApprovalState, HostState, ProgressStatus, RunState, StepState } from './run/state.ts';

export { alertmanagerWebhook } from './alerts/alertmanager.ts';
export type { AlertReport } from './alerts/alerts.ts';
export { reportCondition, watchCondition } from './alerts/condition-alerts.ts';
export type { LatestResults, Monitored } from './alerts/latest-results.ts';
export { isRecent, watchMonitor, type AlertRules } from './alerts/monitor-watchdog.ts';
export type { Observation } from './alerts/alarm-rules.ts';
export {
  HOSTS_SUBJECT,
  PAGING_SUBJECT,
  POLICY_SUBJECT,
  findSeverity,
  type Alert,
  type AlertCheck,
  type AlertEvent,
  type SubjectState,
} from './alerts/state.ts';
export { dueDay, type DigestTime } from './outbox/daily-digest.ts';
