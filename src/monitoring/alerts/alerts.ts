import { CommandError, RefusedError } from '../../core/errors.ts';
import type { Person } from '../../jobs/run/events.ts';
import { openIdempotencyKeys, staleInteraction } from '../../jobs/store/idempotency-keys.ts';
import { createKeys } from '../../jobs/store/keys.ts';
import type { Queues } from '../../jobs/store/queues.ts';
import { withRedisErrors } from '../../jobs/store/redis.ts';
import type { LogStore } from '../../jobs/store/run-log.ts';
import type { Closer, ReportOptions } from '../../jobs/store/types.ts';
import { readMonitored, readLatestResults, type Monitored, type LatestResults } from './latest-results.ts';
import { feed, poll, tick, type AlertRules } from './feed.ts';
import type { AlertSource } from './source.ts';
import { openPagerState, type PagerState } from './pager-state.ts';
import type { SubjectState, Alert, AlertEvent } from './state.ts';
import { openAlertStore, type AlertStore } from './store.ts';

const LIST_ALERTS = 'Type `alerts` to list them.';

function nothingOpen(name: string): CommandError {
  return new CommandError(`There is no open alert ${name}.`, { code: 'KEYBUZZ_ALERT_UNKNOWN', fix: LIST_ALERTS });
}

/** Finds a subject by its name or by the id of its open alert. */
async function find(store: AlertStore, name: string): Promise<SubjectState> {
  const exact = await store.subject(name);
  if (exact.opened > 0 || exact.silence !== undefined) return exact;
  const [, subject] = /^(.+)-\d+$/.exec(name) ?? [];
  const found = subject === undefined ? undefined : await store.subject(subject);
  if (found === undefined || found.opened === 0) return exact;
  if (found.alert?.id === name) return found;
  throw new CommandError(`The alert ${name} is already resolved.`, {
    code: 'KEYBUZZ_ALERT_OVER',
    fix: found.alert === undefined ? LIST_ALERTS : `The open one is ${found.alert.id}.`,
  });
}

function decisionMethods(store: AlertStore, logs: LogStore): Pick<Alerts, 'acknowledge' | 'silence' | 'unsilence'> {
  const { clock } = logs;
  const idempotency = openIdempotencyKeys(logs);
  const now = () => new Date(clock.nowMs()).toISOString();
  return {
    async acknowledge(name, { person, interaction }) {
      const { subject } = await idempotency.rememberRefusal(interaction, async () => {
        const found = await find(store, name);
        if (found.alert === undefined) throw nothingOpen(name);
        return found;
      });
      const { state } = await store.apply(subject, { type: 'acknowledge', at: now(), person }, interaction);
      // A repeated interaction whose acknowledgement has ended, because something new joined the alert.
      if (state.alert !== undefined && state.alert.acknowledged === undefined) throw staleInteraction();
      return state;
    },
    async silence(name, { person, seconds, reason, mayBeQuiet, interaction }) {
      const { subject } = await idempotency.rememberRefusal(interaction, async () => {
        const found = await find(store, name);
        if (!mayBeQuiet && found.opened === 0 && found.silence === undefined) throw nothingOpen(name);
        return found;
      });
      const until = new Date(clock.nowMs() + seconds * 1000).toISOString();
      const { state } = await store.apply(subject, { type: 'silence', at: now(), person, until, reason }, interaction);
      if (state.silence === undefined) throw staleInteraction();
      return state;
    },
    async unsilence(name, { person, interaction }) {
      const found = await find(store, name);
      if (found.silence === undefined) {
        if (await idempotency.isKnown(interaction)) return found;
        await idempotency.remember(interaction);
        throw new RefusedError(`${name} is not silenced.`, { code: 'KEYBUZZ_NOT_SILENCED', fix: LIST_ALERTS });
      }
      const { state } = await store.apply(found.subject, { type: 'unsilence', at: now(), person }, interaction);
      if (state.silence !== undefined) throw staleInteraction();
      return state;
    },
  };
}

/** Enqueues a report of an alert; if that fails, the sweep does it later. */
function enqueueReport(queues: Queues, warn: (what: string, error: unknown) => void) {
  return (id: string) => {
    queues.reportAlert(id).catch((error: unknown) => warn('could not queue an alert for Slack', error));
  };
}

/** Opens the store of alerts, and queues each change for Slack. */
export function openAlerts(store: LogStore, queues: Queues, warn: (what: string, error: unknown) => void): AlertStore {
  return openAlertStore(store, enqueueReport(queues, warn));
}

/** The engine's part for alerts. */
export function assembleAlerts(
  store: LogStore,
  alerts: AlertStore,
  warn: (what: string, error: unknown) => void,
  consume: Alerts['consume'],
): Alerts {
  return {
    async open() {
      const all = await alerts.subjects();
      const since = ({ alert }: SubjectState) => alert?.openedAt ?? '~';
      const shown = all.filter(({ alert, silence }) => alert !== undefined || silence !== undefined);
      return shown.sort((a, b) => since(a).localeCompare(since(b)));
    },
    subjects: () => alerts.subjects(),
    subject: (name) => alerts.subject(name),
    alert: (id) => alerts.alert(id),
    events: (limit) => alerts.events(limit),
    feed: (source, input) => feed(alerts, source, input),
    poll: (source, input, everyMs) => poll(alerts, source, input, { everyMs, warn }),
    tick: (rules) => tick(alerts, rules),
    ...decisionMethods(alerts, store),
    latestResults: () => readLatestResults(store),
    monitored: () => readMonitored(store),
    pager: openPagerState(store),
    async checkWritable() {
      await withRedisErrors(store.redis.set(createKeys(store.prefix).alertProbe, '', 'XX'));
    },
    consume,
    messageRefs: alerts.messageRefs,
  };
}

/** Who acts on an alert, and the interaction: a repeated one affects nothing newer. */
interface AlertDecision {
  person: Person;
  interaction: string;
}

/** Alerts and the monitor's results, for commands, bot and terminal. */
export interface Alerts {
  /** Subjects with an open alert or a silence, the longest open first. */
  open(): Promise<SubjectState[]>;
  subjects(): Promise<SubjectState[]>;
  subject(name: string): Promise<SubjectState>;
  /** An alert, open or resolved within the last month. Throws CommandError when there is none with this id. */
  alert(id: string): Promise<Alert>;
  /** The newest changes of all alerts, oldest first. */
  events(limit: number): Promise<AlertEvent[]>;
  /** Lets a source observe once. Returns the state of its subject when the reports are durable. */
  feed<Input>(source: AlertSource<Input>, input: NoInfer<Input>): Promise<SubjectState>;
  /** Feeds a source at each interval, until the returned function is called. */
  poll<Input>(source: AlertSource<Input>, input: NoInfer<Input>, everyMs: number): Closer;
  /** `name` is a subject or the id of its open alert. Throws CommandError when nothing is open under it. */
  acknowledge(name: string, decision: AlertDecision): Promise<SubjectState>;
  /**
   * Posts nothing about the subject for this time. Throws CommandError when it has never had an alert, unless
   * `mayBeQuiet`.
   */
  silence(
    name: string,
    why: AlertDecision & { seconds: number; reason: string; mayBeQuiet: boolean },
  ): Promise<SubjectState>;
  /** Throws RefusedError when there is no silence. */
  unsilence(name: string, decision: AlertDecision): Promise<SubjectState>;
  /** Ends expired silences, escalates unacknowledged alerts, and closes those that Alertmanager no longer repeats. */
  tick(rules: AlertRules): Promise<void>;
  /** The latest results of each module. */
  latestResults(): Promise<LatestResults[]>;
  /** The monitored modules and their intervals. */
  monitored(): Promise<Monitored[]>;
  pager: PagerState;
  /** Throws ExternalError unless Redis accepts writes: one that is full or read-only still responds to PING. */
  checkWritable(): Promise<void>;
  /** Like `consumeReports`, with the id of each alert that has changed. */
  consume(handler: (id: string) => Promise<void>, options: ReportOptions): Closer;
  /** References to the Slack messages of each alert. */
  messageRefs: AlertStore['messageRefs'];
}
