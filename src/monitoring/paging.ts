import { DAY_MS } from '../core/clock.ts';
import { findModule } from '../modules/index.ts';
import { isFailing } from './alerts/alarm-rules.ts';
import type { AlertRules } from './alerts/feed.ts';
import {
  alarming,
  checkOfKey,
  findSeverity,
  HOSTS_SUBJECT,
  silenceAt,
  type Alert,
  type SubjectState,
} from './alerts/state.ts';
import { findSource } from './sources/index.ts';

/** Everything that decides whether to page. */
export interface PageFacts {
  /** All subjects, including those without an alert. */
  subjects: readonly SubjectState[];
  rules: Pick<AlertRules, 'pageAfter' | 'pageFor'>;
  nowMs: number;
}

/**
 * Whether this alert reports a check that guards restores and has failed for a day. While an unreachable host explains the
 * failure, the module has no alert, and the alert about hosts reports the check.
 */
function endangersRestore(alert: Alert, { subjects, nowMs }: PageFacts): boolean {
  const hosts = alert.subject === HOSTS_SUBJECT ? alarming(alert).map(([host]) => host) : [];
  return subjects.some(({ subject, watches }) =>
    Object.entries(watches)
      .filter(([, check]) => isFailing(check) && nowMs - Date.parse(check.since) >= DAY_MS)
      .filter(([, { heldBy }]) => subject === alert.subject || hosts.includes(heldBy))
      .some(([key]) =>
        findModule(subject)?.checks.some(({ id, guardsRestore }) => guardsRestore && id === checkOfKey(key)),
      ),
  );
}

/** Whether an alert can't wait until the morning, and has waited long enough for an acknowledgement. */
function isDue(alert: Alert, facts: PageFacts): boolean {
  const { rules, nowMs } = facts;
  const { subject, openedAt, unattendedSince = openedAt, downSince } = alert;
  // The alert of a module that no longer exists stays open until a worker starts.
  const pages = findSource(subject)?.pages ?? 'outage';
  if (pages === 'at-once') return true;
  const hasWaited = (since: string) => nowMs - Date.parse(since) >= rules.pageAfter * 1000;
  // An alert stays open for a few checks after its cause is gone.
  const failing = alarming(alert).flatMap(([, check]) => (check.isRecovering && !check.isFlapping ? [] : check));
  if (failing.length === 0 || !hasWaited(unattendedSince)) return false;
  if (rules.pageFor.includes(subject) || endangersRestore(alert, facts)) return true;
  return {
    always: true,
    critical: findSeverity(alert) === 'critical',
    outage: downSince !== undefined && hasWaited(downSince) && failing.some(({ isOutage }) => isOutage),
    'on-request': false,
    never: false,
  }[pages];
}

/** The alerts that should wake somebody now, the oldest first. */
export function listDueAlerts(facts: PageFacts): Alert[] {
  const due = facts.subjects.flatMap((state) => {
    const { alert, suppressedBy } = state;
    if (alert === undefined || alert.acknowledged || silenceAt(state, facts.nowMs) || suppressedBy !== '') return [];
    return isDue(alert, facts) ? [alert] : [];
  });
  return due.sort((a, b) => a.openedAt.localeCompare(b.openedAt));
}
