import { viewRun } from '../../commands/index.ts';
import { findPosted, type DeliveryState, type Engine, type RunState } from '../../jobs/index.ts';
import { appliesChanges, isChange } from '../../modules/contract/plan.ts';
import { answerMessage } from '../../presenters/answer-message.ts';
import { messageFor, smallPrint, type Message, type Part } from '../../presenters/message/message.ts';
import type { Approvers } from '../../presenters/run/plan.ts';
import { code, say } from '../../presenters/message/rich-text.ts';
import { runMessage } from '../../presenters/run/messages.ts';
import { deliver, type DeliveryParts } from '../delivery/deliver.ts';
import { directMessage, type SharedPlace, type Thread, type ThreadReply } from '../delivery/thread.ts';
import { buildThread } from './run-thread.ts';

/** Whether the policy lets a Slack user use a command. */
export type MayUse = (userId: string, command: string) => boolean;

export interface ReporterParts extends DeliveryParts {
  engine: Pick<Engine, 'run' | 'events' | 'output' | 'messageRefs'>;
  /** Runs that were not started in Slack are reported here. Without an ops channel, they are not reported. */
  opsChannel: string | undefined;
  /** Who is asked to approve a run. */
  findApprovers: (state: RunState) => Approvers;
  mayUse: MayUse;
}

/**
 * Most read-only runs end within this time after their first post. An edit that only shows progress would make the edit
 * with their result wait for Slack's rate limit.
 */
const QUIET_MS = 2000;

/**
 * Lists where a run can be reported, best first: its own channel, the ops channel, and a direct message to the
 * requester. A break-glass run starts in the ops channel and outside of any thread, so that everybody sees it.
 */
function listPlaces({ breakGlass, origin, person, plan }: RunState, opsChannel = ''): SharedPlace[] {
  // The answer to a read may have been meant for a private channel, so it never moves to the ops channel.
  const fallback = origin.via === 'slack' && !plan.steps.some(isChange) ? '' : opsChannel;
  const channels = breakGlass === undefined ? [origin.channel, fallback] : [opsChannel, origin.channel];
  if (!channels.some(Boolean)) return [];
  return [...new Set([...channels, person.slack ?? ''])].filter(Boolean).map((channel) => ({
    kind: 'shared',
    channel,
    threadTs: channel === origin.channel && breakGlass === undefined ? origin.thread : undefined,
    isThreadOptional: channel === opsChannel,
  }));
}

/**
 * A read from the terminal is not reported. In the ops channel, a status would look like an alert, and not everyone
 * there may read a service's log. An assistant's proposal is reported only once it needs people, because proposals that
 * fail their preflight checks could flood the channel.
 */
function belongsInSlack(state: RunState): boolean {
  const { origin, proposal, approval, pause } = state;
  if (proposal !== undefined) return approval !== undefined || pause !== undefined;
  return origin.via === 'slack' || appliesChanges(state);
}

/** Explains why a run is not reported in its first place. Returns nothing if the run has not moved. */
function explainMove(state: RunState, { movedBecause, place }: DeliveryState, [first]: SharedPlace[]): Part[] {
  if (movedBecause === undefined || first === undefined) return [];
  const channel = { kind: 'channel', id: first.channel } as const;
  const why = ['not_in_channel', 'channel_not_found'].includes(movedBecause)
    ? say`KeyBuzz can't post in ${channel}. Type ${code('/invite @KeyBuzz')} there.`
    : say`KeyBuzz can't post in ${channel} (${code(movedBecause)}).`;
  const isHiddenFromApprovers = place === state.person.slack && state.status === 'waiting-approval';
  const text = isHiddenFromApprovers
    ? say`${why} Ask an approver to review ${code(`runs ${state.runId}`)} and approve it.`
    : why;
  return [smallPrint(text)];
}

/** The thread in which everybody can follow a run. */
function sharedThread(parts: ReporterParts, state: RunState, delivery: DeliveryState, replies: ThreadReply[]): Thread {
  const { runId, plan, status, seq } = state;
  const places = listPlaces(state, parts.opsChannel);
  const message: Message =
    status === 'ended' && !plan.steps.some(isChange) ? answerMessage(viewRun(state)) : runMessage(viewRun(state));
  const explained = { ...message, parts: [...(message.parts ?? []), ...explainMove(state, delivery, places)] };
  return {
    places,
    root: { key: 'root', message: explained },
    replies,
    news: ['ended', 'paused', 'waiting-approval'].includes(status) ? `event ${seq}` : undefined,
    quietMs: QUIET_MS,
    leftBehind: { title: say`KeyBuzz can't report ${code(plan.title)} here. Type ${code(`/keybuzz runs ${runId}`)}.` },
    version: seq,
  };
}

/** The answer to a read, which only the requester sees. It is a direct message if the bot is not in the channel. */
function privateAnswer({ mayUse }: ReporterParts, state: RunState): Thread {
  const user = state.person.slack ?? '';
  const message = messageFor(answerMessage(viewRun(state)), (command) => mayUse(user, command));
  return {
    places: [{ kind: 'ephemeral', channel: state.origin.channel, user }, directMessage(user)],
    root: { key: 'answer', message },
    replies: [],
  };
}

async function listReplies({ engine, findApprovers }: ReporterParts, state: RunState): Promise<ThreadReply[]> {
  const replies = buildThread(state.runId, await engine.events(state.runId), findApprovers, state);
  return replies.map(({ file, ...reply }) => ({ ...reply, file: file && { ...file, read: () => file.read(engine) } }));
}

/** Returns the handler for `engine.consumeReports`, which brings the messages of a run up to date. */
export function createReporter(parts: ReporterParts): (runId: string) => Promise<void> {
  const { engine } = parts;
  return (runId) => {
    // A delivery that waits rebuilds its thread again and again, and reading a long log takes time.
    let cached: { seq: number; replies: ThreadReply[] } | undefined;
    return deliver(parts, { refs: engine.messageRefs, id: runId }, async (delivery) => {
      const state = await engine.run(runId);
      const { seq, origin, status } = state;
      const isPosted = findPosted(delivery) !== undefined;
      if (origin.isPrivate === true) return status === 'ended' && !isPosted ? privateAnswer(parts, state) : undefined;
      if (delivery.place === undefined && !belongsInSlack(state)) return undefined;
      if (!isPosted || delivery.version >= seq) return sharedThread(parts, state, delivery, []);
      if (cached?.seq !== seq) cached = { seq, replies: await listReplies(parts, state) };
      return sharedThread(parts, state, delivery, cached.replies);
    });
  };
}
