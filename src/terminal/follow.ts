import { formatDuration } from '../core/text.ts';
import type { RunState, StepState } from '../jobs/index.ts';
import { nameHost } from '../jobs/run/preview.ts';
import { listTurns } from '../jobs/run/turns.ts';
import { isChange, isRolling, isRollback } from '../modules/contract/plan.ts';
import { answerMessage } from '../presenters/answer-message.ts';
import type { Action } from '../presenters/message/actions.ts';
import type { Message } from '../presenters/message/message.ts';
import { join, say } from '../presenters/message/rich-text.ts';
import { approvalMessage, isDiffLong, planMessage, describeRisk, type Approvers } from '../presenters/run/plan.ts';
import { pausedMessage, resultMessage, runMessage } from '../presenters/run/messages.ts';
import { stepDetail, stepMs } from '../presenters/run/progress.ts';
import type { RunView } from '../presenters/run/view.ts';
import { plainLine, renderMessage } from './render-message.ts';
import { clip, escapeControl, paint, type Style } from './text.ts';

export interface FollowOptions {
  style: Style;
  approvers: Approvers;
  /** Show all checks of `status`. */
  withChecks: boolean;
  /** Show the whole diff of a plan. */
  withDiff: boolean;
}

/** The line for a step that has ended between two states. There is no line for any other step. */
function stepLines(before: StepState | undefined, after: StepState, style: Style): string[] {
  const { status, title, reason } = after;
  if (status === before?.status || status === 'pending' || status === 'running') return [];
  const lastedMs = stepMs(after);
  const took = lastedMs >= 1_000 ? ` in ${formatDuration(lastedMs)}` : '';
  const signs = { ok: '✓', failed: '✗', unknown: '?' } as const;
  const colours = { ok: 'green', failed: 'red', unknown: 'yellow' } as const;
  const detail = status === 'ok' ? '' : `: ${reason || stepDetail(after)}`;
  return [
    `${paint(signs[status], colours[status], style)} ${clip(escapeControl(`${title}${took}${detail}`), style.columns - 2)}`,
  ];
}

/** Returns a line for each host of a rolling run whose turn has ended between the two states. */
function turnLines(before: RunState, after: RunState, style: Style): string[] {
  const earlier = listTurns(before);
  return listTurns(after).flatMap(({ host, status, problem }, at) => {
    if (status === earlier[at]?.status || (status !== 'done' && status !== 'failed')) return [];
    if (problem === undefined) return [`${paint('✓', 'green', style)} ${host}`];
    return [`${paint('✗', 'red', style)} ${clip(escapeControl(nameHost(host, problem.reason)), style.columns - 2)}`];
  });
}

/** Offers the diff if the plan was shown without it. */
const diffAction = (state: RunState, command: string): Action[] =>
  isDiffLong(state) ? [{ id: 'retry', value: `${command} --diff`, label: 'Full diff' }] : [];

/** The question that a run waits for people to answer. Undefined if the run is not waiting for people. */
export function findQuestion(state: RunView, approvers: Approvers): Message | undefined {
  if (state.status === 'paused') return pausedMessage(state);
  if (state.status !== 'waiting-approval') return undefined;
  const { lines = [], actions = [], ...message } = approvalMessage(state, approvers);
  const people = approvers.mention.filter((part) => typeof part !== 'string' && part.kind === 'person');
  return {
    ...message,
    lines: [
      ...lines,
      ...(approvers.isAlone || people.length === 0
        ? []
        : [
            say`Can approve: ${join(
              people.map((one) => [one]),
              ', ',
            )}`,
          ]),
    ],
    actions: actions.flatMap((action) => (action.id === 'plan' ? diffAction(state, `runs ${state.runId}`) : [action])),
  };
}

/** The answer to `plan`: what a deploy would change, and how to go on. */
function planAnswer(state: RunView, withDiff: boolean): Message {
  const { command } = state;
  return {
    ...planMessage(state, withDiff),
    lines: [[describeRisk(state)]],
    actions: [
      { id: 'retry', value: state.plan.title, label: 'Apply' },
      ...(withDiff ? [] : diffAction(state, command)),
    ],
  };
}

/** The answer or result of a run that has ended. */
export function endMessage(
  state: RunView,
  { withChecks, withDiff }: Pick<FollowOptions, 'withChecks' | 'withDiff'>,
): Message {
  const { plan, previewOnly, preview, ending } = state;
  if (!plan.steps.some(isChange)) return answerMessage(state, withChecks);
  const hasPlan = previewOnly && ending?.ending === 'ok' && preview !== undefined && preview.changes.length > 0;
  return hasPlan ? planAnswer(state, withDiff) : resultMessage(state);
}

/**
 * The lines for what happened between two states of a run: finished steps, its plan, a question, and its result. Many
 * events may lie between the two states.
 */
export function progressLines(before: RunState, after: RunView, options: FollowOptions): string[] {
  const { style, approvers, withDiff } = options;
  const { preview, status, approval, steps } = after;
  const messages: Message[] = [];
  const isPlanned = preview?.locked === false && preview.changes.length > 0 && before.preview?.hash !== preview.hash;
  const isReplanned = approval?.hasChanged === true && before.approval?.id !== approval.id;
  if ((isPlanned || isReplanned) && !after.isQuestion) messages.push(planMessage(after, withDiff));
  const isNew = before.status !== status || before.approval?.id !== approval?.id;
  const question = isNew ? findQuestion(after, approvers) : undefined;
  if (question !== undefined) messages.push(question);
  if (isNew && status === 'ended') messages.push(endMessage(after, options));
  const shown = messages.map((message) => renderMessage(message, style));
  if (after.isQuestion) return shown.flat();
  return [
    ...(isRolling(after.plan)
      ? turnLines(before, after, style)
      : steps.flatMap((step, at) =>
          isRollback(after.plan.steps[at]) || after.presenter.hidesStep?.(step)
            ? []
            : stepLines(before.steps[at], step, style),
        )),
    ...shown.flatMap((lines) => ['', ...lines]),
  ];
}

/** The status line that shows what the run is doing now. The next status line overwrites it. */
export function currentLine(state: RunView, style: Style): string {
  const { title, lines: [detail = title] = [] } = runMessage(state);
  return `${paint('›', 'cyan', style)} ${clip(plainLine(isRolling(state.plan) ? title : detail, style), style.columns - 3)}`;
}
