import { count, formatDuration, listNames } from '../core/text.ts';
import {
  findSeverity,
  HETZNER_API_CHECK,
  HETZNER_SUBJECT,
  HOSTS_SUBJECT,
  isFromAlertmanager,
  type Alert,
  type AlertCheck,
  type SubjectState,
} from '../monitoring/alerts/state.ts';
import { findSource } from '../monitoring/sources/index.ts';
import type { RunState } from '../jobs/run/state.ts';
import { findCausal, type CheckResult } from '../modules/contract/checks.ts';
import { findRemedy } from '../modules/contract/remedy.ts';
import { findModule } from '../modules/index.ts';
import { hostServices } from '../modules/services/index.ts';
import { COLLECTIONS, isList, listAlarmingChecks, rank } from './alert-checks.ts';
import { logActions } from './app-messages.ts';
import type { Action } from './message/actions.ts';
import { age } from './platform.ts';
import { assessHealth, type Health } from './run/health.ts';
import { paragraph, smallPrint, type Fact, type Message, type Part } from './message/message.ts';
import { bold, code, join, link, mark, person, quoted, say, time, type Mark, type Text } from './message/rich-text.ts';
import { remedyActions } from './run/remedy-actions.ts';
import { serviceActions } from './services-message.ts';
import { checkLines, consequence } from './status-message.ts';

/**
 * The newest run that has changed the module. `link` is the URL of the run's message, or empty if it has no message.
 */
export interface LastChange {
  run: RunState;
  link: string;
}

/** All the data that an alert's message needs. */
export interface AlertView {
  alert: Alert;
  subject: Pick<SubjectState, 'silence' | 'suppressedBy'>;
  lastChange: LastChange | undefined;
  isAdopted?: boolean;
}

const LISTED_MAX = 10;

interface Cause {
  mark: Mark;
  /** Such as "RabbitMQ is down on queue-02". */
  headline: string;
  /** What the failure means for users. It is empty if that is not known. */
  consequence: string;
}

/**
 * Says what Hetzner has reported about unreachable hosts, such as "Hetzner reported redis-02 as off." If there is no
 * report, it gives general advice.
 */
function describePower(checks: readonly CheckResult[]): string {
  const reports = ['off', 'running'].flatMap((power) => {
    const hosts = checks.filter(({ value }) => value === power).map(({ check }) => check);
    return hosts.length === 0 ? [] : `${listNames(hosts)} as ${power}`;
  });
  return reports.length === 0 ? 'Check power and network.' : `Hetzner reported ${reports.join(', and ')}.`;
}

/** The button that plans a hard reset of the first unreachable host. */
function offerReset(checks: readonly CheckResult[]): Action[] {
  const hosts = checks.filter(({ value }) => value !== 'refused').map(({ check }) => check);
  return hosts.slice(0, 1).map((host) => ({
    id: 'retry',
    value: `reboot ${host} --hard`,
    label: hosts.length === 1 ? 'Plan reset' : `Plan reset of ${host}`,
  }));
}

/**
 * The cause of an alert about hosts. A host that refuses the login is not called unreachable, because its services may
 * be fine.
 */
function causeOfHosts(checks: readonly CheckResult[]): Cause {
  const refused = checks.filter(({ value }) => value === 'refused');
  const silent = checks.filter(({ value }) => value !== 'refused').map(({ check }) => check);
  const refusal = refused[0]?.text ?? '';
  if (silent.length === 0) {
    const headline = `SSH login failed on ${listNames(refused.map(({ check }) => check))}`;
    return { mark: 'degraded', headline, consequence: refusal };
  }
  const headline = `${listNames(silent)} ${silent.length === 1 ? 'is' : 'are'} unreachable`;
  const impacts = new Set(checks.flatMap(({ impact = [] }) => impact));
  return { mark: 'down', headline, consequence: [...impacts, describePower(checks), refusal].join(' ').trim() };
}

function causeFromAlertmanager(alert: Alert, [first, ...others]: readonly CheckResult[]): Cause {
  const more = others.length === 0 ? '' : ` (and ${count(others.length, 'more alert')})`;
  const sign = findSeverity(alert) === 'critical' ? 'down' : 'degraded';
  return { mark: sign, headline: `${first?.text ?? ''}${more}`, consequence: '' };
}

function causeAtHetzner([first, ...others]: readonly CheckResult[]): Cause {
  if (first?.check === HETZNER_API_CHECK)
    return { mark: 'degraded', headline: "Can't check the actions at Hetzner", consequence: first.text };
  const more = others.length === 0 ? '' : ` (and ${others.length} more)`;
  return {
    mark: 'degraded',
    headline: `${first?.check ?? ''} at Hetzner, not by KeyBuzz${more}`,
    consequence: "If it was planned, acknowledge this alert to close it. If not, replace the project's API tokens now.",
  };
}

/** Returns a line for each of the first ten texts, and a line that counts the rest. */
function listFirst(texts: readonly string[]): Text[] {
  const rest = texts.length > LISTED_MAX ? [`and ${texts.length - LISTED_MAX} more`] : [];
  return [...texts.slice(0, LISTED_MAX), ...rest].map((text) => [text]);
}

/** Lists the further failures of an alert whose headline only says "and 3 more". */
function furtherAlerts(alert: Alert): Part[] {
  const [, ...others] = isList(alert) ? listAlarmingChecks(alert) : [];
  return others.length === 0 ? [] : [{ kind: 'lines', lines: listFirst(others.map(({ text }) => text)) }];
}

function logParts(alert: Alert): Part[] {
  const { app = '', text = '' } = listAlarmingChecks(alert).find(({ log }) => log !== undefined)?.log ?? {};
  return text === '' ? [] : [...paragraph([bold(`Log of ${app || 'the pod'}`)]), { kind: 'output', text, keep: 'end' }];
}

/** Sums up an alert. The headline names the cause, and not the checks that have failed because of it. */
export function causeOfAlert(alert: Alert): Cause {
  const { subject } = alert;
  const checks = listAlarmingChecks(alert);
  const known = findSource(subject)?.title;
  if (known !== undefined) return { mark: 'degraded', headline: known, consequence: checks[0]?.text ?? '' };
  if (subject === HOSTS_SUBJECT) return causeOfHosts(checks);
  if (subject === HETZNER_SUBJECT) return causeAtHetzner(checks);
  if (isFromAlertmanager(subject)) return causeFromAlertmanager(alert, checks);
  if (subject === hostServices.name) {
    const others = checks.slice(1).map(({ check }) => check);
    const also = others.length === 0 ? '' : `Also affected: ${listNames(others)}.`;
    const consequence = `${also} ${checks.find(({ fix }) => fix !== undefined)?.fix ?? ''}`.trim();
    return { mark: 'degraded', headline: checks[0]?.text ?? '', consequence };
  }
  const module = findModule(subject);
  if (module === undefined)
    return { mark: 'degraded', headline: `${subject}: ${checks[0]?.text ?? ''}`, consequence: '' };
  const health: Health = assessHealth(module, { results: checks, unreachable: [] });
  const { state, cause } = health;
  const isNamed = cause.startsWith(module.title);
  const outage = `${module.title} ${module.isPlural ? 'are' : 'is'} down${findCausal(checks) === undefined ? '' : `: ${cause}`}`;
  const headline = state === 'down' ? outage : isNamed ? cause : `${module.title}: ${cause}`;
  const meaning = `${consequence(module, health)} ${findRemedy(module, checks).fix ?? ''}`.trim();
  return { mark: state === 'down' ? 'down' : 'degraded', headline, consequence: meaning };
}

function changeFact({ lastChange, alert }: AlertView): Fact[] {
  if (lastChange === undefined) return [];
  const { run } = lastChange;
  const { app } = run.plan;
  // Releases are frequent, so a release is only mentioned if the alert is about the same app.
  if (app !== undefined && !listAlarmingChecks(alert).some(({ text }) => text.includes(app.name))) return [];
  const { openedAt } = alert;
  const { endedAt } = run;
  const when =
    endedAt === undefined
      ? 'still running'
      : endedAt > openedAt
        ? `${age(openedAt, endedAt)} after`
        : `${age(endedAt, openedAt)} before`;
  return [{ label: 'Last change', value: say`${link(lastChange.link, run.command)}, ${run.person.name}, ${when}` }];
}

/** Says who has acknowledged the alert, and whether the alert is silenced or suppressed. */
function peopleLines({ alert, subject }: AlertView): Text[] {
  const { acknowledged } = alert;
  const { silence, suppressedBy } = subject;
  return [
    ...(acknowledged === undefined ? [] : [say`${mark('seen')} ${person(acknowledged.person)} is on it`]),
    ...(silence === undefined
      ? []
      : [
          say`${mark('silent')} Silenced until ${time(silence.until)} by ${silence.person.name}${silence.reason === '' ? '' : `: ${silence.reason}`}`,
        ]),
    ...(suppressedBy === '' ? [] : [[`No new alerts: ${suppressedBy}`]]),
  ];
}

function offerFixes({ alert, isAdopted }: AlertView): Action[] {
  const module = findModule(alert.subject);
  const checks = listAlarmingChecks(alert);
  if (alert.subject === HOSTS_SUBJECT) return offerReset(checks);
  if (module === undefined) return [];
  if (module === hostServices) {
    const [host] = checks[0]?.check.split('/') ?? [];
    const list: Action = { id: 'retry', value: `services ${host}`, label: 'Logs and restart' };
    return checks[0]?.stopped?.flatMap(serviceActions) ?? [list];
  }
  return [...remedyActions(module, checks, isAdopted === true), ...logActions(checks)];
}

function offerActions(view: AlertView): Action[] {
  const { alert, subject } = view;
  const module = findModule(alert.subject);
  const { id: value } = alert;
  return [
    ...(alert.acknowledged === undefined
      ? [{ id: 'alert_ack', value, label: 'Acknowledge', style: 'primary' } as const]
      : []),
    ...offerFixes(view),
    ...(subject.silence === undefined
      ? [
          { id: 'silence', value: `${value} 1h`, label: 'Silence for 1 hour', isMinor: true } as const,
          { id: 'silence_until', value, label: 'Silence until…', isMinor: true } as const,
        ]
      : [{ id: 'unsilence', value, label: 'End silence' } as const]),
    ...(module === undefined
      ? []
      : [{ id: 'status', value: module.name, label: 'Show status', isMinor: true } as const]),
  ];
}

/** The message of an alert that has ended, such as "Resolved after 12 min: RabbitMQ on queue-02". */
function endedMessage(alert: Alert): Message {
  const lasted = formatDuration(Date.parse(alert.resolvedAt ?? alert.openedAt) - Date.parse(alert.openedAt));
  const expired = Object.entries(alert.checks).filter(([, { hasExpired }]) => hasExpired);
  const { headline } = causeOfAlert(expired.length > 0 ? { ...alert, checks: Object.fromEntries(expired) } : alert);
  if (expired.length > 0) {
    return {
      mark: 'unknown',
      title: say`${bold(`Closed after ${lasted}`)}: ${headline}`,
      lines: [['Alertmanager stopped reporting this without resolving it. Check whether it was silenced there.']],
    };
  }
  const what = isFromAlertmanager(alert.subject)
    ? headline
    : headline.replace(
        / (?:(?:is|are) (?:down|not responding|unreachable|stopped)|keeps restarting|keeps crashing.*|has failed)/,
        '',
      );
  return { mark: 'healthy', title: say`${bold(`Resolved after ${lasted}`)}: ${what}` };
}

/** An alert's main message. Slack edits the message until the alert is resolved. */
export function alertMessage(view: AlertView): Message {
  const { alert } = view;
  if (alert.resolvedAt !== undefined) return endedMessage(alert);
  const { mark: sign, headline, consequence: meaning } = causeOfAlert(alert);
  return {
    mark: sign,
    title: [bold(headline)],
    notification: [`${headline}${meaning === '' ? '' : `. ${meaning}`}`],
    lines: [...(meaning === '' ? [] : [quoted(meaning)]), ...peopleLines(view)],
    parts: [
      ...furtherAlerts(alert),
      ...logParts(alert),
      { kind: 'facts', facts: [{ label: 'Since', value: [time(alert.openedAt)] }, ...changeFact(view)] },
    ],
    actions: offerActions(view),
  };
}

/** The first reply in an alert's thread. It lists the failed checks. */
export function failedChecksMessage(alert: Alert): Message {
  const checks = listAlarmingChecks(alert);
  if (COLLECTIONS.includes(alert.subject)) {
    const texts = [...new Set(checks.map(({ text }) => text))];
    // This reply stays in the thread after the alert is resolved, so its title is in the past tense.
    return { title: [`${count(texts.length, 'problem')} found`], lines: texts.map((text) => [text]) };
  }
  const module = findModule(alert.subject);
  const all = module?.checks ?? [];
  const health = module === undefined ? undefined : assessHealth(module, { results: checks, unreachable: [] });
  const downHosts = new Set(checks.flatMap(({ stopped = [] }) => stopped.map(({ host }) => host)));
  const isShared = checks.length > 1 && downHosts.size === 1 && checks.every(({ stopped }) => stopped !== undefined);
  const shared = isShared ? `, each involving ${listNames([...downHosts])}` : '';
  return {
    title: [`${checks.length} of ${count(all.length, 'check')} failed${shared}`],
    // Neither the headline of an outage nor the checks' lines say which node has stopped.
    lines: health?.state === 'down' && health.isNodeDown ? [[health.cause]] : [],
    parts: [{ kind: 'lines', lines: checkLines(all, checks) }],
  };
}

/**
 * The mark of a reply about a new failure. Severity only counts for Alertmanager's alerts, because all of our own
 * failed checks are critical.
 */
function markOfNews(subject: string, severity: AlertCheck['severity'] | undefined): Mark {
  return isFromAlertmanager(subject) && severity === 'critical' ? 'down' : 'degraded';
}

/** The reply that is posted if something new fails after somebody has acknowledged the alert. */
export function joinedMessage({ voided, subject, checks }: Alert): Message {
  const newest = voided.at(-1);
  const who: Text = newest === undefined ? [] : [person(newest.person)];
  const key = newest?.check ?? '';
  const what = isFromAlertmanager(subject) ? (checks[key]?.text ?? key) : key;
  return {
    mark: markOfNews(subject, checks[key]?.severity),
    title: say`${who} New since you acknowledged it: ${what}`,
  };
}

/** The reply that is posted if something else fails while an alert of `services`, `apps` or Alertmanager is open. */
export function newFailureMessage(subject: string, failures: NonNullable<Alert['joins']>): Message {
  const [first, ...others] = failures.toSorted((a, b) => rank(a) - rank(b) || b.at.localeCompare(a.at));
  return {
    mark: markOfNews(subject, first?.severity),
    title: [bold(first?.text ?? '')],
    lines: listFirst(others.map(({ text }) => text)),
  };
}

/** The reply that is posted if nobody has acknowledged the alert in time. It mentions the people on call. */
export function escalationMessage(alert: Alert, onCall: Text): Message {
  const whom: Text = onCall.length === 0 ? [] : [...onCall, ' '];
  return {
    mark: 'down',
    title: say`${whom}${causeOfAlert(alert).headline} since ${time(alert.alarmedAt)}, not acknowledged`,
  };
}

/** Formats a subject's alert as one line of a list. If the subject has no alert, the line shows its silence. */
export function alertLine({ alert, silence, subject }: SubjectState): Text {
  const silenced = silence === undefined ? [] : say`silenced until ${time(silence.until)}`;
  if (alert === undefined) return say`${mark('silent')} ${subject}: ${silenced}`;
  const { mark: sign, headline } = causeOfAlert(alert);
  const who = alert.acknowledged === undefined ? [] : say`${person(alert.acknowledged.person)} is on it`;
  return join(
    [say`${mark(sign)} ${bold(headline)}`, say`since ${time(alert.openedAt)}`, who, silenced, [code(alert.id)]],
    ' · ',
  );
}

/** A line of the list of alerts. It has an Acknowledge button until somebody has acknowledged the alert. */
function alertPart(subject: SubjectState): Part {
  const { alert } = subject;
  const text = alertLine(subject);
  if (alert === undefined || alert.acknowledged !== undefined) return { kind: 'lines', lines: [text] };
  return { kind: 'row', text, action: { id: 'alert_ack', value: alert.id, label: 'Acknowledge' } };
}

/**
 * The answer to `alerts`. It also says when the modules were last checked, because an empty list could otherwise mean
 * that monitoring has stopped.
 */
export function alertsMessage(
  subjects: readonly SubjectState[],
  asked: readonly { module: string; at: string }[],
): Message {
  const open = subjects.filter(({ alert }) => alert !== undefined).length;
  const checked = asked.flatMap(({ at }) => (at === '' ? [] : [at])).sort()[0];
  const note: Text =
    asked.length === 0
      ? ['Monitoring is off: no worker runs with KEYBUZZ_MONITOR']
      : checked === undefined
        ? ['Nothing was checked yet']
        : say`${count(asked.length, 'module')} last checked ${time(checked)}`;
  const quietMark = checked === undefined ? 'unknown' : 'healthy';
  return {
    mark: open === 0 ? quietMark : 'degraded',
    title: [bold(open === 0 ? 'No open alerts' : count(open, 'open alert'))],
    parts: [...subjects.map(alertPart), smallPrint(note)],
  };
}
