import type { Logger } from 'pino';
import { viewRun } from '../../commands/index.ts';
import type { Engine, RunState } from '../../jobs/index.ts';
import { isChange } from '../../modules/contract/plan.ts';
import { answerMessage } from '../../presenters/answer-message.ts';
import type { Message, Part } from '../../presenters/message/message.ts';
import type { Approvers } from '../../presenters/run/plan.ts';
import { code, say } from '../../presenters/message/rich-text.ts';
import { runMessage } from '../../presenters/run/messages.ts';
import { GONE, isPlaceRefused, slackRefusal } from '../connection/slack-errors.ts';
import { slackMessage, type SlackMessage } from '../views/slack-message.ts';
import {
  editMessage,
  claim,
  fingerprint,
  postedTs,
  postOnce,
  type PostingParts,
  type MessageRefFields,
} from './messages.ts';
import { isDue, putNote } from './note.ts';
import { replyPrivately, type MayUse } from './private-reply.ts';
import { CONTINUE, editOrReply, RELOAD_MS, throwIfStopping, type Next } from './report-loop.ts';
import { buildThread, type Note } from './run-thread.ts';

export interface ReporterParts extends PostingParts {
  engine: Pick<Engine, 'run' | 'events' | 'output' | 'messageRefs'>;
  /** Where runs are reported that were not started in Slack; undefined: those are not reported. */
  opsChannel: string | undefined;
  /** Who is asked to approve a run. */
  findApprovers: (state: RunState) => Approvers;
  mayUse: MayUse;
  logger: Logger;
  signal: AbortSignal;
}

/**
 * How long after the first post only urgent edits are made. Most read-only runs end within it, and their last edit
 * would otherwise have to wait behind one that said nothing new. Until then the run is reloaded more often.
 */
const FIRST_EDIT_MS = 2000;
const FAST_RELOAD_MS = 50;

/**
 * Until when (epoch ms) only urgent edits are made. It follows from the stored refs, since the run's next event may
 * start a new report. A clock that was set back doesn't make it longer.
 */
function firstEditAtMs({ rootMs = '0' }: MessageRefFields, nowMs: number): number {
  return Math.min(Number(rootMs), nowMs) + FIRST_EDIT_MS;
}

/** One run's report: its newest state, and what was posted in Slack. */
interface Report {
  parts: ReporterParts;
  state: RunState;
  messageRefs: MessageRefFields;
  /** Where it is reported. */
  channel: string;
  save: (fields: MessageRefFields) => Promise<void>;
  /** What its thread should contain, as of `state`. */
  thread: () => Promise<Note[]>;
}

/** Why the report isn't where the command was typed; nothing when it is. */
function movedNote({ parts, state, messageRefs: { moved = '', place } }: Report): Part[] {
  if (moved === '') return [];
  const [id = ''] = chooseChannels(state, parts.opsChannel);
  const channel = { kind: 'channel', id } as const;
  const why = ['not_in_channel', 'channel_not_found'].includes(moved)
    ? say`KeyBuzz can't post in ${channel}. Type ${code('/invite @KeyBuzz')} there.`
    : say`KeyBuzz can't post in ${channel} (${code(moved)}).`;
  const isHiddenFromApprovers = place === state.person.slack && state.status === 'waiting-approval';
  const text = isHiddenFromApprovers
    ? say`${why} Ask an approver to review ${code(`runs ${state.runId}`)} and approve it.`
    : why;
  return [{ kind: 'note', text }];
}

/** The run's own message, as it should look now. */
function rootMessage(report: Report): SlackMessage {
  const { state } = report;
  const isAnswer = state.status === 'ended' && !state.plan.steps.some(isChange);
  const message: Message = isAnswer ? answerMessage(viewRun(state)) : runMessage(viewRun(state));
  return slackMessage({ ...message, parts: [...(message.parts ?? []), ...movedNote(report)] });
}

/**
 * Where a run can be reported, best first: its own channel, the ops channel, a direct message to the requester.
 * Break-glass runs start in the ops channel, where everybody sees them.
 */
function chooseChannels({ breakGlass, origin, person }: RunState, opsChannel = ''): string[] {
  const channels = breakGlass === undefined ? [origin.channel, opsChannel] : [opsChannel, origin.channel];
  return channels.some(Boolean) ? [...new Set([...channels, person.slack ?? ''])].filter(Boolean) : [];
}

/**
 * In the ops channel a status would look like an alert, and not everyone there may read a service's log. A proposal
 * appears once it needs people: those that fail their preflight checks could flood the channel.
 */
function belongsInSlack({ origin, plan, previewOnly, proposal, approval, pause }: RunState): boolean {
  if (proposal !== undefined) return approval !== undefined || pause !== undefined;
  return origin.via === 'slack' || (!previewOnly && plan.steps.some(isChange));
}

/** People wait for the end, and for questions. */
function isUrgent({ state }: Report): boolean {
  return state.status === 'ended' || state.status === 'paused' || state.status === 'waiting-approval';
}

/** Keeps a message that is left behind from showing an old state for ever, if Slack still allows that. */
async function closeRoot({ parts, state, channel }: Report, ts: string): Promise<void> {
  const title = say`KeyBuzz can't report ${code(state.plan.title)} here. Type ${code(`/keybuzz runs ${state.runId}`)}.`;
  try {
    await parts.clients.background.chat.update({ channel, ts, ...slackMessage({ title }) });
  } catch (error) {
    parts.logger.warn({ err: error, run: state.runId, channel }, 'an outdated message stays');
  }
}

/** Continues the report in the next place. Throws RefusedError when there is none, or it would not help. */
async function moveOn(report: Report, what: string, code: string): Promise<Next> {
  const { parts, state, messageRefs, save, channel } = report;
  if (!isPlaceRefused(code)) throw slackRefusal(what, code);
  const { place = '', moved = '', ts = '' } = messageRefs;
  const places = chooseChannels(state, parts.opsChannel);
  const next = places[places.indexOf(place || channel) + 1];
  if (next === undefined) {
    // The next try starts over, since people may fix any of the places.
    if (ts === '') await save({ channel: '', place: '', moved: '' });
    throw slackRefusal(`${what} in ${places.join(', ')}`, code);
  }
  parts.logger.warn({ run: state.runId, channel, code, next }, 'report moves on');
  await claim(parts, messageRefs, { runId: state.runId, slot: 'root', value: '' });
  // Its thread moves, too: nobody can answer a question there any more.
  const forgotten = Object.fromEntries(Object.keys(messageRefs).map((field) => [field, '']));
  await save({ ...forgotten, channel: next, place: next, moved: moved || code });
  if (ts !== '') await closeRoot(report, ts);
  return CONTINUE;
}

async function postRoot(report: Report): Promise<Next> {
  const { parts, state, messageRefs, save, channel } = report;
  const message = rootMessage(report);
  const key = `root-${messageRefs.generation ?? '0'}`;
  // The thread of the command exists only in its channel, and break-glass runs are for everybody to see.
  const isInThread = channel === state.origin.channel && state.breakGlass === undefined;
  const threadTs = isInThread ? state.origin.thread : undefined;
  const request = { runId: state.runId, slot: 'root', key, channel, threadTs, isUrgent: true, message };
  const result = await postOnce(parts, messageRefs, request);
  if (result.kind === 'wait') return result;
  if (result.kind === 'refused') return moveOn(report, 'post a message', result.code);
  // A message found again may show an older state: it is edited next.
  const shown = result.isFound ? {} : { shown: fingerprint(message) };
  const rootMs = String(parts.clock.nowMs());
  await save({
    root: result.ts,
    ts: result.ts,
    rootMs,
    channel: result.channel,
    thread: result.threadTs ?? '',
    ...shown,
  });
  return CONTINUE;
}

/** Lets a new message replace one that is gone or can't be edited any more. */
async function replaceRoot({ parts, state, messageRefs, save }: Report, code: string): Promise<Next> {
  parts.logger.warn({ run: state.runId, code }, 'the message is gone, posting a new one');
  await claim(parts, messageRefs, { runId: state.runId, slot: 'root', value: '' });
  await save({ ts: '', root: '', shown: '', generation: String(Number(messageRefs.generation ?? '0') + 1) });
  return CONTINUE;
}

async function editRoot(report: Report): Promise<Next> {
  const { parts, state, messageRefs, save, channel } = report;
  const message = rootMessage(report);
  const shown = fingerprint(message);
  if (messageRefs.shown === shown) return { kind: 'done' };
  const nowMs = parts.clock.nowMs();
  const waitMs = isUrgent(report) ? 0 : firstEditAtMs(messageRefs, nowMs) - nowMs;
  if (waitMs > 0) return { kind: 'wait', waitMs };
  // If the answer is lost we don't know what Slack shows, and going back to the old state must not look unchanged.
  if (messageRefs.shown !== '') await save({ shown: '' });
  const edit = { channel, ts: messageRefs.ts ?? '', isUrgent: isUrgent(report), message, about: state.runId };
  const result = await editMessage(parts, edit);
  if (result.kind === 'wait') return result;
  if (result.kind === 'refused') {
    if (GONE.has(result.code)) return replaceRoot(report, result.code);
    return moveOn(report, 'edit a message', result.code);
  }
  await save({ shown });
  return CONTINUE;
}

/** Posts the next message that the thread lacks, or updates one that has changed. */
async function putNextNote(report: Report): Promise<Next> {
  const { parts, state, messageRefs, save, channel, thread } = report;
  if (Number(messageRefs.noted ?? '0') >= state.seq) return { kind: 'done' };
  const note = (await thread()).find((one) => isDue(messageRefs, one));
  if (note === undefined) return { kind: 'done' };
  const { thread: ownThread = '', ts = '' } = messageRefs;
  const threadTs = ownThread === '' ? ts : ownThread;
  const place = { parts, about: state.runId, messageRefs, save, channel, threadTs };
  const result = await putNote(place, note);
  if (result.kind === 'wait') return result;
  if (result.kind === 'refused') {
    if (GONE.has(result.code)) return replaceRoot(report, result.code);
    return moveOn(report, 'post a reply', result.code);
  }
  return CONTINUE;
}

/** Does the next thing that is due: posts or edits the run's message, or one of its thread. */
async function proceed(report: Report): Promise<Next> {
  if (postedTs(report.messageRefs.ts) === undefined) return postRoot(report);
  return editOrReply(
    () => editRoot(report),
    () => putNextNote(report),
  );
}

/**
 * The handler for `engine.consumeReports`: brings a run's messages up to date. It reloads the run before each call to
 * Slack, so that many events make one edit. After a 429 it waits. It throws ExternalError for an outage and
 * RefusedError for a refusal; the engine then calls it again, after refusals only a limited number of times.
 */
export function createReporter(parts: ReporterParts): (runId: string) => Promise<void> {
  const { engine, clock, signal, findApprovers } = parts;
  return async (runId) => {
    const messageRefs: MessageRefFields = await engine.messageRefs.load(runId);
    const save = async (fields: MessageRefFields) => {
      Object.assign(messageRefs, fields);
      await engine.messageRefs.save(runId, fields);
    };
    // Cached: a waiting report needs the thread again and again, and a log is long.
    let cached: { seq: number; thread: Note[] } | undefined;
    const threadAt = async (state: RunState) => {
      const { seq } = state;
      cached =
        cached?.seq === seq
          ? cached
          : { seq, thread: buildThread(runId, await engine.events(runId), findApprovers, state) };
      return cached.thread;
    };
    for (;;) {
      throwIfStopping(signal, `The report of run ${runId}`);
      const state = await engine.run(runId);
      if (state.origin.isPrivate === true) return replyPrivately(parts, state, messageRefs);
      if (messageRefs.root === undefined && !belongsInSlack(state)) return;
      const channel = [messageRefs.channel, ...chooseChannels(state, parts.opsChannel)].find(Boolean);
      if (channel === undefined) return;
      const thread = () => threadAt(state);
      const next = await proceed({ parts, state, messageRefs, save, channel, thread });
      if (next.kind === 'done') {
        if (Number(messageRefs.noted ?? '0') < state.seq) await save({ noted: String(state.seq) });
        return;
      }
      const nowMs = clock.nowMs();
      const reloadMs = nowMs < firstEditAtMs(messageRefs, nowMs) ? FAST_RELOAD_MS : RELOAD_MS;
      if (next.kind === 'wait') await clock.sleep(Math.min(next.waitMs, reloadMs), signal);
    }
  };
}
