import { isIP } from 'node:net';
import { DAY_MS } from '../core/clock.ts';
import { redactText } from '../core/secret-shapes.ts';
import type { Redact } from '../core/secret.ts';
import { count, safeText, wellFormedText } from '../core/text.ts';
import { isBad } from '../monitoring/alerts/alarm-rules.ts';
import type { AlertRules } from '../monitoring/alerts/monitor-watchdog.ts';
import {
  alarming,
  checkOfWatch,
  DATABASE_SUBJECT,
  findSeverity,
  HOSTS_SUBJECT,
  isFromAlertmanager,
  MONITOR_SUBJECT,
  silenceAt,
  TEST_SUBJECT,
  type Alert,
  type SubjectState,
} from '../monitoring/alerts/state.ts';
import { BACKUP } from '../modules/backup/index.ts';
import { SERVICES_MODULE } from '../modules/contract/services.ts';
import { findModule } from '../modules/index.ts';
import { causeOfAlert } from './alert-messages.ts';
import { age } from './platform.ts';

/** The checks that fail when data could not be restored. */
const BACKUP_CHECKS = ['jobs', 'fresh', 'streaming', 'gaps', 'tested', 'size', 'off-site'];

const PAGE_BYTES_MAX = 1000;
/** Even at three bytes each, one alert fits in a page. */
const HEADLINE_CHARS_MAX = 200;

/** Everything that decides whether to page. */
export interface PageFacts {
  subjects: readonly SubjectState[];
  /** The checks of `backup`, which has no alert of its own while its host is unreachable. */
  backups: SubjectState['watches'];
  rules: Pick<AlertRules, 'pageAfter' | 'pageFor'>;
  nowMs: number;
}

/** Whether a backup has failed for a day, and this alert is the one that reports it. */
function isAboutBackups(alert: Alert, { backups, nowMs }: PageFacts): boolean {
  const hosts = alert.subject === HOSTS_SUBJECT ? alarming(alert).map(([host]) => host) : [];
  return Object.entries(backups)
    .flatMap(([key, watch]) => (BACKUP_CHECKS.includes(checkOfWatch(key)) ? watch : []))
    .filter((watch) => isBad(watch) && nowMs - Date.parse(watch.since) >= DAY_MS)
    .some(({ heldBy }) => alert.subject === BACKUP || hosts.includes(heldBy));
}

/** Whether it can't wait until morning, and has waited long enough. Severity doesn't tell: each of our failed checks is critical. */
function isDue(alert: Alert, facts: PageFacts): boolean {
  const { rules, nowMs } = facts;
  const { subject, openedAt, unattendedSince = openedAt, downSince } = alert;
  if (subject === TEST_SUBJECT) return true;
  const hasWaited = (since: string) => nowMs - Date.parse(since) >= rules.pageAfter * 1000;
  // An alert stays open for a few checks after its cause is gone.
  const failing = alarming(alert).flatMap(([, check]) => (check.isRecovering && !check.isFlapping ? [] : check));
  if (failing.length === 0 || !hasWaited(unattendedSince)) return false;
  if ([MONITOR_SUBJECT, DATABASE_SUBJECT, ...rules.pageFor].includes(subject)) return true;
  if (isFromAlertmanager(subject)) return findSeverity(alert) === 'critical';
  if (isAboutBackups(alert, facts)) return true;
  // No application depends on the backup jobs.
  if (subject === BACKUP || downSince === undefined) return false;
  return hasWaited(downSince) && failing.some(({ isOutage }) => isOutage);
}

/** The alerts that should wake somebody now. */
export function listDueAlerts(facts: PageFacts): Alert[] {
  return facts.subjects.flatMap((state) => {
    const { alert, suppressedBy } = state;
    if (alert === undefined || alert.acknowledged || silenceAt(state, facts.nowMs) || suppressedBy !== '') return [];
    return isDue(alert, facts) ? [alert] : [];
  });
}

/** That of a module lacks the cause, which may quote a host's log. */
function chooseHeadline(alert: Alert): string {
  const { mark, headline } = causeOfAlert(alert);
  const module = findModule(alert.subject);
  if (module !== undefined && module.name !== SERVICES_MODULE) {
    if (mark !== 'down' && alert.downSince !== undefined) return `${module.title} may be down`;
    return `${module.title} ${module.isPlural ? 'are' : 'is'} ${mark === 'down' ? 'down' : 'degraded'}`;
  }
  const impacts = new Set(alarming(alert).flatMap(([, { impact = [] }]) => impact));
  return [...impacts, headline].join(' ');
}

function hideAddresses(text: string): string {
  return text
    .replace(/\w+:\/\/\S+|\d{1,3}(?:\.\d{1,3}){3}/g, '[address]')
    .replace(/[\da-f:]+[\da-f]/gi, (word) => (isIP(word) === 0 ? word : '[address]'));
}

/** One page for all due alerts, for a service outside the platform. `link` leads to Slack, or is empty. */
export function formatPage(due: readonly { alert: Alert; link: string }[], nowMs: number, redact: Redact): string {
  const entries = due.map(({ alert, link }) => {
    const headline = safeText(hideAddresses(redactText(redact(chooseHeadline(alert)))).replace(/\s+/g, ' '));
    const lasted = age(alert.openedAt, new Date(nowMs).toISOString());
    const summary = `${wellFormedText(headline.slice(0, HEADLINE_CHARS_MAX))} (for ${lasted})`;
    return `${summary}\nkeybuzz ack ${alert.id}\n${link}`.trim();
  });
  for (let shown = entries.length; ; shown -= 1) {
    const rest = shown < entries.length ? [`and ${count(entries.length - shown, 'more alert')}`] : [];
    const text = [...entries.slice(0, shown), ...rest].join('\n\n');
    if (Buffer.byteLength(text) <= PAGE_BYTES_MAX) return text;
  }
}
