import { CommandError, RefusedError } from '../../core/errors.ts';
import type { Base, EngineOptions } from '../../jobs/engine.ts';
import { alertReports, consumeReports } from '../../jobs/outbox/outbox.ts';
import type { Person } from '../../jobs/run/events.ts';
import { openIdempotencyKeys, staleInteraction } from '../../jobs/store/idempotency-keys.ts';
import type { Queues } from '../../jobs/store/queues.ts';
import type { LogStore } from '../../jobs/store/run-log.ts';
import type { ReportOptions } from '../../jobs/store/types.ts';
import { readMonitored, readLatestResults } from './latest-results.ts';
import { feed, poll, tick, type AlertRules } from './feed.ts';
import type { AlertSource } from './source.ts';
import { openPagerState } from './pager-state.ts';
import type { SubjectState } from './state.ts';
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

/** Who acts on an alert, and in which interaction. A repeated interaction affects nothing that is newer. */
interface AlertDecision {
  person: Person;
  interaction: string;
}

interface SilenceDecision extends AlertDecision {
  seconds: number;
  reason: string;
  /** True if the subject may be silenced even if it has never had an alert. */
  mayBeQuiet: boolean;
}

/** What people can do about an alert. `name` is a subject, or the ID of its open alert. Each method returns the new state. */
function decisionMethods(store: AlertStore, logs: LogStore) {
  const { clock } = logs;
  const idempotency = openIdempotencyKeys(logs);
  const now = () => new Date(clock.nowMs()).toISOString();
  return {
    /** Throws CommandError when no alert is open under the name. */
    async acknowledge(name: string, { person, interaction }: AlertDecision) {
      const { subject } = await idempotency.rememberRefusal(interaction, async () => {
        const found = await find(store, name);
        if (found.alert === undefined) throw nothingOpen(name);
        return found;
      });
      const { state } = await store.apply(subject, { type: 'acknowledge', at: now(), person }, interaction);
      // This happens if the interaction was delivered twice, and a new failure has voided the acknowledgement in between.
      if (state.alert !== undefined && state.alert.acknowledged === undefined) throw staleInteraction();
      return state;
    },
    /** Stops the posts about a subject for a while. Throws CommandError when the subject has never had an alert. */
    async silence(name: string, { person, seconds, reason, mayBeQuiet, interaction }: SilenceDecision) {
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
    /** Throws RefusedError when there is no silence. */
    async unsilence(name: string, { person, interaction }: AlertDecision) {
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

/** Opens the store of alerts, and queues each change for Slack. If queueing fails, the outbox's sweep makes up for it. */
export function openAlerts(store: LogStore, queues: Queues, warn: EngineOptions['warn']): AlertStore {
  return openAlertStore(store, (id) => {
    queues.reportAlert(id).catch((error: unknown) => warn('could not queue an alert for Slack', error));
  });
}

/** Alerts and the monitor's results, for commands, the bot and the terminal. */
export type Alerts = ReturnType<typeof assembleAlerts>;

/** Opens the alerts for a process. Every method throws ExternalError if Redis doesn't answer. */
export function assembleAlerts({ store, queues }: Base, options: EngineOptions) {
  const { prefix, warn } = options;
  const alerts = openAlerts(store, queues, warn);
  const { subjects, subject, alert, events, messageRefs } = alerts;
  return {
    subjects,
    subject,
    alert,
    events,
    messageRefs,
    ...decisionMethods(alerts, store),
    /** The subjects with an open alert or a silence. The oldest alert comes first. */
    async open() {
      const since = (state: SubjectState) => state.alert?.openedAt ?? '~';
      const shown = (await subjects()).filter((state) => state.alert !== undefined || state.silence !== undefined);
      return shown.sort((a, b) => since(a).localeCompare(since(b)));
    },
    /** Lets a source observe once. Returns the state of its subject when the reports are durable. */
    feed: <Input>(source: AlertSource<Input>, input: NoInfer<Input>) => feed(alerts, source, input),
    /** Feeds a source at each interval, until the returned function is called. */
    poll: <Input>(source: AlertSource<Input>, input: NoInfer<Input>, everyMs: number) =>
      poll(alerts, source, input, { everyMs, warn }),
    /** Ends expired silences, escalates unacknowledged alerts, and closes the alerts that Alertmanager no longer repeats. */
    tick: (rules: AlertRules) => tick(alerts, rules),
    /** The latest results of each module. */
    latestResults: () => readLatestResults(store),
    /** The monitored modules and their intervals. */
    monitored: () => readMonitored(store),
    pager: openPagerState(store),
    /** Throws unless Redis accepts writes. A PING would not do, because a full or read-only Redis still responds. */
    async checkWritable() {
      await store.redis.set(store.keys.alertProbe, '', 'XX');
    },
    /** Calls the handler with the ID of each alert that has changed, like the engine's `consumeReports` does for runs. */
    consume: (handle: (id: string) => Promise<void>, reporting: ReportOptions) =>
      consumeReports({ ...options, store, kind: alertReports(prefix, queues), ...reporting }, handle),
  };
}
