import * as z from 'zod';
import { CheckStatus, Explanation } from '../../modules/contract/checks.ts';
import { Person } from '../../jobs/run/events.ts';

/** The subject of the alerts about unreachable hosts, whichever module has probed them. */
export const HOSTS_SUBJECT = 'hosts';
/** The subject of the alerts about actions at Hetzner that no run has requested. */
export const HETZNER_SUBJECT = 'hetzner';
/** The key of the check that fails when Hetzner's API can't be read. Every other check of the subject `hetzner` is an action. */
export const HETZNER_API_CHECK = 'api';
/** The subject of the alerts about modules that are no longer checked. */
export const MONITOR_SUBJECT = 'monitor';
/** The subject of the alert that KeyBuzz's Redis has lost its data. */
export const DATABASE_SUBJECT = 'database';
/** The subject of those alerts from Alertmanager that have no label to group them by. */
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

/** The state of one check of a subject. Such a check stands for a module's check, a host, or an alert from Alertmanager. */
const CheckState = z.object({
  answer: CheckStatus,
  value: z.string(),
  text: z.string(),
  ...Explanation.shape,
  severity: Severity,
  /** The newest results that count, oldest first. In `0011`, two good results are followed by two failures. */
  recent: z.string(),
  /** When the newest result was counted, ISO 8601, UTC. It is empty if no result has been counted. */
  countedAt: z.string().default(''),
  /** Since when the check has been passing, or since when it has been failing, ISO 8601, UTC. */
  since: z.string(),
  /** The unreachable host that explains the check's failure. It is empty if no host explains the failure. */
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
  /** How often the check has changed between passing and failing while the alert was open. */
  turns: z.number().int(),
  /** Set if the check's newest result is good, but the check needs more good results to leave the alert. */
  isRecovering: z.literal(true).optional(),
  /** When the check left the alert. */
  resolvedAt: z.string().optional(),
  /** Set if the check left the alert because Alertmanager stopped repeating it. The problem may not be over. */
  hasExpired: z.literal(true).optional(),
});
const Signed = z.object({ person: Person, at: z.string() });

export type AlertCheck = z.infer<typeof AlertCheck>;

/** One problem of one subject. The alert lasts from the first alarm until none of the subject's checks alarms. */
export const Alert = z.object({
  /** The subject and the alert's number, such as `redis-12`. */
  id: z.string(),
  subject: z.string(),
  openedAt: z.string(),
  /**
   * When the time to acknowledge the alert began. That time begins when the alert opens, and again when its silence ends. It also
   * begins again when a check joins an alert that was acknowledged or escalated.
   */
  alarmedAt: z.string(),
  /** The failures that joined the alert after it had opened, newest last. */
  joins: z.array(z.object({ at: z.string(), text: z.string(), severity: Severity })).optional(),
  resolvedAt: z.string().optional(),
  /** Since when one of the alert's checks has shown that a module is down, or may be down. */
  downSince: z.string().optional(),
  /** When the alert's newest acknowledgement or silence ended. */
  unattendedSince: z.string().optional(),
  acknowledged: Signed.optional(),
  /** Acknowledgements that ended because something new joined, newest last. */
  voided: z.array(z.object({ person: Person, at: z.string(), check: z.string() })),
  escalatedAt: z.array(z.string()),
  /** True if the alert was silenced at some time, so that it may never have been posted. */
  wasSilenced: z.boolean(),
  checks: z.record(z.string(), AlertCheck),
});
export type Alert = z.infer<typeof Alert>;

const Silence = z.object({ ...Signed.shape, until: z.string(), reason: z.string() });

/** What an alert is about: a module, the hosts, the monitor itself, or what Alertmanager groups under one name. */
export const SubjectState = z.object({
  subject: z.string(),
  /** How many alerts the subject has had. This is also the number of its newest alert. */
  opened: z.number().int(),
  /** The state of each check, by its key. Redis and `--json` have the field under this name. */
  watches: z.record(z.string(), CheckState),
  /** For each unreachable host, the number of rounds in a row in which it was unreachable. */
  unreachable: z.record(z.string(), z.number().int()),
  /** The open alert. */
  alert: Alert.optional(),
  silence: Silence.optional(),
  /** A sentence that says why failures don't count now. It is empty if they count. */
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
  /** The ID of the open alert. It is empty if no alert was open. */
  alert: z.string(),
  /** What the event is about, such as the key of a check, or the name of the person who acted. */
  what: z.string(),
  text: z.string(),
});
export type AlertEvent = z.infer<typeof AlertEvent>;

/** The state of a subject that was never observed. */
export function newSubject(subject: string): SubjectState {
  return { subject, opened: 0, watches: {}, unreachable: {}, suppressedBy: '' };
}

/** Returns the active silence, or undefined if the subject is not silenced. */
export function silenceAt(state: SubjectState, nowMs: number): SubjectState['silence'] {
  const { silence } = state;
  return silence !== undefined && Date.parse(silence.until) > nowMs ? silence : undefined;
}

/** The checks of an alert that still alarm. */
export function alarming(alert: Alert): [name: string, check: AlertCheck][] {
  return Object.entries(alert.checks).filter(([, check]) => check.resolvedAt === undefined);
}

/** Returns the highest severity of the checks that still alarm. For a resolved alert, all of its checks count. */
export function findSeverity(alert: Alert): Severity {
  const open = alarming(alert);
  const of = open.length > 0 ? open : Object.entries(alert.checks);
  return of.some(([, { severity }]) => severity === 'critical') ? 'critical' : 'warning';
}

/** The ID of the module's check that a key belongs to: `fresh` for the key `fresh/redis`. */
export function checkOfKey(key: string): string {
  return key.replace(/\/.*/, '');
}
