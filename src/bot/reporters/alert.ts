import { findPosted, type DeliveryState } from '../../jobs/index.ts';
import type { Alert, MonitoredEngine, SubjectState } from '../../monitoring/index.ts';
import { listStages } from '../../modules/contract/plan.ts';
import { findModule } from '../../modules/index.ts';
import { COLLECTIONS, isList } from '../../presenters/alert-checks.ts';
import type { Text } from '../../presenters/message/rich-text.ts';
import {
  alertMessage,
  escalationMessage,
  failedChecksMessage,
  joinedMessage,
  newFailureMessage,
  type LastChange,
} from '../../presenters/alert-messages.ts';
import type { Message } from '../../presenters/message/message.ts';
import { deliver, type DeliveryParts } from '../delivery/deliver.ts';
import type { ThreadReply } from '../delivery/thread.ts';
import { linkTo } from './links.ts';

export interface AlertReporterParts extends DeliveryParts {
  engine: Pick<MonitoredEngine, 'adopted' | 'alerts' | 'runs' | 'messageRefs'>;
  /** Without an ops channel, no alert is posted. */
  opsChannel: string | undefined;
  /** The URL of the workspace, with a slash at its end. It is empty if Slack has not reported the URL. */
  workspaceUrl: string;
  /** Returns the people to mention when nobody has acknowledged an alert of this subject. */
  findOnCall: (subject: string) => Text;
}

/** How many of the newest runs are searched for a module's last change. */
const RUNS_READ_MAX = 50;
/** How long the list of the newest runs is cached, so that a burst of alerts doesn't read the runs again for each alert. */
const RUNS_CACHE_MS = 10_000;
/** An alert's first message must name a likely cause, and its last edit is final, so both use a shorter cache. */
const FRESH_RUNS_CACHE_MS = 1_000;

/** Returns one reply about all failures that have joined the alert since the previous such reply was posted. */
function announceJoins({ subject, joins = [] }: Alert, delivery: DeliveryState): ThreadReply[] {
  const keys = joins.map(({ at }) => `joined-${Date.parse(at)}`);
  const newest = keys.at(-1);
  if (newest === undefined) return [];
  const announced = keys.findLastIndex((key) => key !== newest && findPosted(delivery, key));
  return [{ key: newest, message: newFailureMessage(subject, joins.slice(announced + 1)), isBroadcast: true }];
}

/** Lists the replies of an alert's thread, oldest first. Of several missed replies of one kind, only the newest is due. */
function listReplies(alert: Alert, subject: SubjectState, delivery: DeliveryState, onCall: Text): ThreadReply[] {
  const { voided, escalatedAt, resolvedAt, acknowledged } = alert;
  if (resolvedAt !== undefined) return [];
  const reply = (key: string, message: Message): ThreadReply => ({ key, message });
  const evidence = findModule(alert.subject) === undefined ? [] : [reply('checks', failedChecksMessage(alert))];
  // Somebody is working on the alert, so nobody needs to be called any more.
  if (acknowledged !== undefined) return evidence;
  // The failures of a collection are unrelated. Each new failure gets a reply, because an edit notifies nobody.
  const isCollection = COLLECTIONS.includes(alert.subject) || isList(alert);
  return [
    ...evidence,
    ...(isCollection && subject.silence === undefined ? announceJoins(alert, delivery) : []),
    ...(voided.length === 0 ? [] : [reply(`voided-${voided.length}`, joinedMessage(alert))]),
    ...(escalatedAt.length === 0 ? [] : [reply(`escalated-${escalatedAt.length}`, escalationMessage(alert, onCall))]),
  ];
}

/** Finds a module's last change in a list of runs that is at most `maxAgeMs` old. */
function createLastChangeFinder({ engine, workspaceUrl, clock }: AlertReporterParts) {
  let read: { atMs: number; runs: Awaited<ReturnType<MonitoredEngine['runs']>> } | undefined;
  return async (module: string, maxAgeMs: number): Promise<LastChange | undefined> => {
    if (read === undefined || Math.abs(clock.nowMs() - read.atMs) > maxAgeMs) {
      read = {
        atMs: clock.nowMs(),
        runs: await engine.runs({ limit: RUNS_READ_MAX, openOnly: false, changesOnly: true }),
      };
    }
    const run = read.runs.find(
      ({ plan, previewOnly, steps }) =>
        listStages(plan).some((stage) => stage.module === module) &&
        !previewOnly &&
        steps.some(({ risk, startedAt }) => risk !== 'none' && startedAt !== undefined),
    );
    if (run === undefined) return undefined;
    return { run, link: await linkTo(engine.messageRefs, workspaceUrl, run.runId) };
  };
}

/** Returns the handler for `engine.alerts.consume`, which brings the messages of an alert up to date. */
export function createAlertReporter(parts: AlertReporterParts): (id: string) => Promise<void> {
  const { engine, opsChannel: channel, findOnCall } = parts;
  const findLastChange = createLastChangeFinder(parts);
  return (id) =>
    deliver(parts, { refs: engine.alerts.messageRefs, id }, async (delivery) => {
      if (channel === undefined) return undefined;
      const alert = await engine.alerts.alert(id);
      const subject = await engine.alerts.subject(alert.subject);
      const { acknowledged, resolvedAt, wasSilenced } = alert;
      // A silenced alert is not posted, but a message from before the silence is still edited.
      const isSilent = subject.silence !== undefined || (wasSilenced && resolvedAt !== undefined);
      if (isSilent && delivery.posts.root === undefined) return undefined;
      const isFirstOrLast = resolvedAt !== undefined || findPosted(delivery) === undefined;
      const lastChange = await findLastChange(alert.subject, isFirstOrLast ? FRESH_RUNS_CACHE_MS : RUNS_CACHE_MS);
      const isAdopted = (await engine.adopted()).includes(alert.subject);
      return {
        places: [{ kind: 'shared', channel, isThreadOptional: true }],
        root: { key: 'alert', message: alertMessage({ alert, subject, lastChange, isAdopted }) },
        replies: listReplies(alert, subject, delivery, findOnCall(alert.subject)),
        news: [acknowledged?.at, subject.silence?.until, resolvedAt].join(' '),
      };
    });
}
