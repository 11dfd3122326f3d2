export type { Observation } from './alerts/alarm-rules.ts';
export type { AlertRules } from './alerts/feed.ts';
export type { LatestResults, Monitored } from './alerts/latest-results.ts';
export {
  HOSTS_SUBJECT,
  findSeverity,
  type Alert,
  type AlertCheck,
  type AlertEvent,
  type SubjectState,
} from './alerts/state.ts';
export { startBotMonitoring } from './bot.ts';
export { dueDay, type DigestTime } from './daily-digest.ts';
export { openMonitoredEngine, type MonitoredEngine } from './monitored-engine.ts';
export { listDueAlerts } from './paging.ts';
export { alertmanagerWebhook } from './sources/alertmanager.ts';
export { pagerSource } from './sources/conditions.ts';
export { isRecent } from './sources/watchdog.ts';
