import * as z from 'zod';
import { CheckStatus, Explanation } from '../../modules/contract/checks.ts';
import { Person } from '../../jobs/run/events.ts';

/** Unreachable hosts, whichever module probed them. */
export const HOSTS_SUBJECT = 'hosts';
/** Actions at Hetzner that no run made. */
export const HETZNER_SUBJECT = 'hetzner';
/** The one check of that subject that is no action. It fails when Hetzner's API can't be read. */
export const HETZNER_API_CHECK = 'api';
/** Modules that are no longer checked. */
export const MONITOR_SUBJECT = 'monitor';
/** KeyBuzz's Redis has lost its data. */
export const DATABASE_SUBJECT = 'database';
/** Alerts of Alertmanager that have no label to group them by. */
export const ALERTMANAGER_SUBJECT = 'alertmanager';
/** Keeps Alertmanager's other subjects apart from those of the modules. */
export const ALERTMANAGER_PREFIX = 'am-';

/** Whether Alertmanager reports the alerts of this subject. */
export function isFromAlertmanager(subject: string): boolean {
  return subject === ALERTMANAGER_SUBJECT || subject.startsWith(ALERTMANAGER_PREFIX);
}

const SEVERITIES = ['warning', 'critical'] as const;
export const Severity = z.enum(SEVERITIES);
export type Severity = z.infer<typeof Severity>;

/** The state of one check of a subject: a check of a module, a host, an alert of Alertmanager. */
const CheckState = z.object({
  answer: CheckStatus,
  value: z.string(),
  text: z.string(),
  ...Explanation.shape,
  severity: Severity,
  /** The newest answers that count, oldest first: 1 is bad, 0 is good. */
  recent: z.string(),
  /** When the newest of them was counted, ISO 8601, UTC; empty: never. */
  countedAt: z.string().default(''),
  /** Since when it has been good or bad, ISO 8601, UTC. */
  since: z.string(),
  /** The unreachable host that explains a bad answer; empty: there is none. */
  heldBy: z.string(),
  isAlarming: z.boolean(),
  isFlapping: z.boolean(),
});
export type CheckState = z.infer<typeof CheckState>;

/** A check as part of an alert. */
const AlertCheck = z.object({
  answer: CheckStatus,
  value: z.string(),
  text: z.string(),
  ...Explanation.shape,
  severity: Severity,
  since: z.string(),
  isFlapping: z.boolean(),
  /** How often it turned from good to bad or back while the alert was open. */
  turns: z.number().int(),
  /** Its newest answer is good, but it takes more of them to leave the alert. */
  isRecovering: z.literal(true).optional(),
  /** When it left the alert. */
  resolvedAt: z.string().optional(),
  /** It left because Alertmanager stopped repeating it, so it may not be over. */
  hasExpired: z.literal(true).optional(),
});
const Signed = z.object({ person: Person, at: z.string() });

export type AlertCheck = z.infer<typeof AlertCheck>;

/** One problem of one subject, from its first alarm until nothing of it alarms. */
export const Alert = z.object({
  /** `redis-12`. */
  id: z.string(),
  subject: z.string(),
  openedAt: z.string(),
  /**
   * The time to acknowledge it starts here: when it opened, when something joined it after it was acknowledged or
   * escalated, or when its silence ended.
   */
  alarmedAt: z.string(),
  /** The failures that joined it after it had opened, newest last. */
  joins: z.array(z.object({ at: z.string(), text: z.string(), severity: Severity })).optional(),
  resolvedAt: z.string().optional(),
  /** Since when one of its checks has shown that a module is down, or may be. */
  downSince: z.string().optional(),
  /** When its newest acknowledgement or silence ended. */
  unattendedSince: z.string().optional(),
  acknowledged: Signed.optional(),
  /** Acknowledgements that ended because something new joined, newest last. */
  voided: z.array(z.object({ person: Person, at: z.string(), check: z.string() })),
  escalatedAt: z.array(z.string()),
  /** It was silenced at some time, so it may never have been posted. */
  wasSilenced: z.boolean(),
  checks: z.record(z.string(), AlertCheck),
});
export type Alert = z.infer<typeof Alert>;

const Silence = z.object({ ...Signed.shape, until: z.string(), reason: z.string() });

/** What an alert is about: a module, the hosts, the monitor itself, or what Alertmanager groups under one name. */
export const SubjectState = z.object({
  subject: z.string(),
  /** Number of alerts it has had, which is also the newest one's number. */
  opened: z.number().int(),
  /** The state of each check, by its key. Redis and `--json` have the field under this name. */
  watches: z.record(z.string(), CheckState),
  /** Unreachable hosts, and for how many checks in a row. */
  unreachable: z.record(z.string(), z.number().int()),
  /** The open alert. */
  alert: Alert.optional(),
  silence: Silence.optional(),
  /** Why bad answers do not count now: a sentence; empty when they do. */
  suppressedBy: z.string(),
});
export type SubjectState = z.infer<typeof SubjectState>;

const ALERT_EVENTS = [
  'opened',
  'joined',
  'turned',
  'flapping',
  'steady',
  'left',
  'resolved',
  'acknowledged',
  'voided',
  'silenced',
  'unsilenced',
  'escalated',
  'suppressed',
  'unsuppressed',
] as const;

/** A change that people may want to read again. */
export const AlertEvent = z.object({
  type: z.enum(ALERT_EVENTS),
  at: z.string(),
  subject: z.string(),
  /** The open alert; empty when there was none. */
  alert: z.string(),
  /** What it is about, or who did it. */
  what: z.string(),
  text: z.string(),
});
export type AlertEvent = z.infer<typeof AlertEvent>;

/** The state of a subject that was never observed. */
export function newSubject(subject: string): SubjectState {
  return { subject, opened: 0, watches: {}, unreachable: {}, suppressedBy: '' };
}

/** The active silence; undefined: there is none. */
export function silenceAt(state: SubjectState, nowMs: number): SubjectState['silence'] {
  const { silence } = state;
  return silence !== undefined && Date.parse(silence.until) > nowMs ? silence : undefined;
}

/** The checks of an alert that still alarm. */
export function alarming(alert: Alert): [name: string, check: AlertCheck][] {
  return Object.entries(alert.checks).filter(([, check]) => check.resolvedAt === undefined);
}

/** The highest severity of the checks that still alarm, or of all once the alert is resolved. */
export function findSeverity(alert: Alert): Severity {
  const open = alarming(alert);
  const of = open.length > 0 ? open : Object.entries(alert.checks);
  return of.some(([, { severity }]) => severity === 'critical') ? 'critical' : 'warning';
}

/** The ID of the module's check that a key belongs to: `fresh` for the key `fresh/redis`. */
export function checkOfKey(key: string): string {
  return key.replace(/\/.*/, '');
}
