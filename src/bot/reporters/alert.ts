import type { Alert, MonitoredEngine, SubjectState } from '../../monitoring/index.ts';
import { listStages } from '../../modules/contract/plan.ts';
import { findModule } from '../../modules/index.ts';
import { COLLECTIONS, isList } from '../../presenters/alert-checks.ts';
import type { Text } from '../../presenters/message/rich-text.ts';
import { GONE, slackRefusal } from '../connection/slack-errors.ts';
import {
  alertMessage,
  escalationMessage,
  failedChecksMessage,
  joinedMessage,
  newFailureMessage,
  type LastChange,
} from '../../presenters/alert-messages.ts';
import type { Message } from '../../presenters/message/message.ts';
import { slackMessage } from '../views/slack-message.ts';
import {
  editMessage,
  type EditingParts,
  linkTo,
  claim,
  fingerprint,
  isPostOpen,
  postedTs,
  postOnce,
  type PostingParts,
  type MessageRefFields,
} from './messages.ts';
import { isDue, isPosted, putNote, type NotePlace } from './note.ts';
import { CONTINUE, editOrReply, RELOAD_MS, throwIfStopping, type Next } from './report-loop.ts';
import type { Note } from './run-thread.ts';

export interface AlertReporterParts extends Omit<PostingParts, 'engine'>, EditingParts {
  engine: Pick<MonitoredEngine, 'adopted' | 'alerts' | 'runs' | 'messageRefs' | 'output'>;
  /** Where alerts are posted; undefined: nowhere. */
  opsChannel: string | undefined;
  /** URL of the workspace, with a slash at its end; empty when it isn't known. */
  workspaceUrl: string;
  /** Whom an unacknowledged alert of this subject mentions. */
  findOnCall: (subject: string) => Text;
  signal: AbortSignal;
}

/** How many of the newest runs are searched for a module's last change. */
const RUNS_READ_MAX = 50;
/** How long these runs are cached, so that many alerts at once don't read them each time. */
const RUNS_CACHE_MS = 10_000;
/** The same for an alert's first message, which must name a likely cause, and its last, which stays as it is. */
const FRESH_RUNS_CACHE_MS = 1_000;

interface Report {
  parts: AlertReporterParts;
  channel: string;
  alert: Alert;
  subject: SubjectState;
  messageRefs: MessageRefFields;
  save: (fields: MessageRefFields) => Promise<void>;
  lastChange: LastChange | undefined;
  isAdopted: boolean;
}

/** One note about all failures that have joined since the previous one was posted. */
function announceJoins({ subject, joins = [] }: Alert, messageRefs: MessageRefFields): Note[] {
  const keys = joins.map(({ at }) => `joined-${Date.parse(at)}`);
  const newest = keys.at(-1);
  if (newest === undefined) return [];
  const announced = keys.findLastIndex((key) => key !== newest && isPosted(messageRefs, { key }));
  return [{ key: newest, message: newFailureMessage(subject, joins.slice(announced + 1)), isBroadcast: true }];
}

/** The notes of an alert's thread, oldest first; of several missed ones of a kind only the newest. */
function listNotes({ alert, subject, messageRefs }: Report, onCall: Text): Note[] {
  const { voided, escalatedAt, resolvedAt, acknowledged } = alert;
  if (resolvedAt !== undefined) return [];
  const note = (key: string, message: Message): Note => ({ key, message, isBroadcast: false });
  const evidence = findModule(alert.subject) === undefined ? [] : [note('checks', failedChecksMessage(alert))];
  // Nobody needs to be called any more.
  if (acknowledged !== undefined) return evidence;
  // Their failures have nothing to do with each other, so each new one is news, and an edit notifies nobody.
  const isCollection = COLLECTIONS.includes(alert.subject) || isList(alert);
  return [
    ...evidence,
    ...(isCollection && subject.silence === undefined ? announceJoins(alert, messageRefs) : []),
    ...(voided.length === 0 ? [] : [note(`voided-${voided.length}`, joinedMessage(alert))]),
    ...(escalatedAt.length === 0 ? [] : [note(`escalated-${escalatedAt.length}`, escalationMessage(alert, onCall))]),
  ];
}

/** Changes with the news that people wait for: an acknowledgement, a silence, the end. */
function urgentNews({ alert, subject }: Report): string {
  const { acknowledged, resolvedAt } = alert;
  return [acknowledged?.at ?? '', subject.silence?.until ?? '', resolvedAt ?? ''].join(' ');
}

/** Alerts have their own message refs. */
function posting({ parts }: Report): NotePlace['parts'] {
  const { output, alerts } = parts.engine;
  return { ...parts, engine: { output, messageRefs: alerts.messageRefs } };
}

async function postRoot(report: Report): Promise<Next> {
  const { alert, messageRefs, save, channel } = report;
  const message = slackMessage(alertMessage(report));
  const key = `alert-${messageRefs.generation ?? '0'}`;
  const request = { runId: alert.id, slot: 'root', key, channel, threadTs: undefined, isUrgent: true, message };
  const result = await postOnce(posting(report), messageRefs, request);
  if (result.kind === 'wait') return result;
  if (result.kind === 'refused') throw slackRefusal(`post an alert in ${channel}`, result.code);
  // A message found again may show an older state: it is edited next.
  const shown = result.isFound ? {} : { shown: fingerprint(message), standing: urgentNews(report) };
  await save({ root: result.ts, ts: result.ts, channel, ...shown });
  return CONTINUE;
}

/** Lets a new message replace one that is gone. Throws RefusedError when Slack refused for another reason. */
async function replaceRoot(report: Report, what: string, code: string): Promise<Next> {
  const { alert, messageRefs, save } = report;
  if (!GONE.has(code)) throw slackRefusal(what, code);
  await claim(posting(report), messageRefs, { runId: alert.id, slot: 'root', value: '' });
  await save({ ts: '', root: '', shown: '', generation: String(Number(messageRefs.generation ?? '0') + 1) });
  return CONTINUE;
}

async function editRoot(report: Report): Promise<Next> {
  const { parts, alert, messageRefs, save, channel } = report;
  const message = slackMessage(alertMessage(report));
  const shown = fingerprint(message);
  if (messageRefs.shown === shown) return { kind: 'done' };
  const news = urgentNews(report);
  // If the answer is lost we don't know what Slack shows, and going back to the old state must not look unchanged.
  if (messageRefs.shown !== '') await save({ shown: '' });
  const edit = { channel, ts: messageRefs.ts ?? '', isUrgent: news !== messageRefs.standing, message, about: alert.id };
  const result = await editMessage(parts, edit);
  if (result.kind === 'wait') return result;
  if (result.kind === 'refused') {
    return replaceRoot(report, 'edit an alert', result.code);
  }
  await save({ shown, standing: news });
  return CONTINUE;
}

async function putNextNote(report: Report): Promise<Next> {
  const { parts, alert, messageRefs, save, channel } = report;
  const note = listNotes(report, parts.findOnCall(alert.subject)).find((one) => isDue(messageRefs, one));
  if (note === undefined) return { kind: 'done' };
  const place = { parts: posting(report), about: alert.id, messageRefs, save, channel, threadTs: messageRefs.ts ?? '' };
  const result = await putNote(place, note);
  if (result.kind === 'wait') return result;
  return result.kind === 'refused' ? replaceRoot(report, 'post in the thread', result.code) : CONTINUE;
}

/** Does the next thing that is due. Silenced alerts are not posted; messages from before the silence are edited. */
async function proceed(report: Report): Promise<Next> {
  const { alert, subject, messageRefs } = report;
  if (postedTs(messageRefs.ts) === undefined) {
    const isSilent = subject.silence !== undefined || (alert.wasSilenced && alert.resolvedAt !== undefined);
    return isSilent && !isPostOpen(messageRefs.root) ? { kind: 'done' } : postRoot(report);
  }
  return editOrReply(
    () => editRoot(report),
    () => putNextNote(report),
  );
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
    return { run, link: await linkTo(engine, workspaceUrl, run) };
  };
}

/**
 * The handler for `engine.alerts.consume`: brings an alert's messages up to date. It reloads the alert before each call
 * to Slack, so that many changes make one edit. After a 429 it waits. It throws ExternalError for an outage and
 * RefusedError for a refusal; the engine then calls it again, after refusals only a limited number of times.
 */
export function createAlertReporter(parts: AlertReporterParts): (id: string) => Promise<void> {
  const { engine, clock, signal, opsChannel: channel } = parts;
  const findLastChange = createLastChangeFinder(parts);
  return async (id) => {
    if (channel === undefined) return;
    const messageRefs: MessageRefFields = await engine.alerts.messageRefs.load(id);
    const save = async (fields: MessageRefFields) => {
      Object.assign(messageRefs, fields);
      await engine.alerts.messageRefs.save(id, fields);
    };
    for (;;) {
      throwIfStopping(signal, `The report of alert ${id}`);
      const alert = await engine.alerts.alert(id);
      const subject = await engine.alerts.subject(alert.subject);
      const isFirstOrLast = alert.resolvedAt !== undefined || postedTs(messageRefs.root) === undefined;
      const maxAgeMs = isFirstOrLast ? FRESH_RUNS_CACHE_MS : RUNS_CACHE_MS;
      const lastChange = await findLastChange(alert.subject, maxAgeMs);
      const isAdopted = (await engine.adopted()).includes(alert.subject);
      const next = await proceed({ parts, channel, alert, subject, messageRefs, save, lastChange, isAdopted });
      if (next.kind === 'done') return;
      if (next.kind === 'wait') await clock.sleep(Math.min(next.waitMs, RELOAD_MS), signal);
    }
  };
}
