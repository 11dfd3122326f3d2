export { openMonitoredEngine, type MonitoredEngine } from './monitored-engine.ts';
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
export { dueDay, type DigestTime } from './daily-digest.ts';
