import { count, formatDuration } from '../../core/text.ts';
import { hasTouched, isFailedOrUnknown } from '../../jobs/run/next-action.ts';
import type { RunEvent } from '../../jobs/run/events.ts';
import type { StepState } from '../../jobs/run/state.ts';
import { listTurns, type Turn } from '../../jobs/run/turns.ts';
import { isRolling } from '../../modules/contract/plan.ts';
import { paragraph, smallPrint, type Message } from '../message/message.ts';
import { bold, code, person, say, time, type Text } from '../message/rich-text.ts';
import { checklistMessage } from './checklist-message.ts';
import { planMessage } from './plan.ts';
import { runMessage } from './messages.ts';
import { STATUS_WORDS, stepMs } from './progress.ts';
import { TURN_WORDS } from './rolling.ts';
import type { RunView } from './view.ts';

function stepRow(step: StepState): Text[] {
  const { title, status, hosts } = step;
  const lastedMs = stepMs(step);
  return [
    [title],
    [STATUS_WORDS[status]],
    [Number.isNaN(lastedMs) ? '' : formatDuration(lastedMs)],
    [hosts.find(isFailedOrUnknown)?.reason ?? step.reason],
  ];
}

function turnRow({ host, status, problem, next }: Turn): Text[] {
  return [
    [host],
    [TURN_WORDS[status].toLowerCase()],
    [problem?.reason ?? (status === 'running' ? (next?.step.title ?? '') : '')],
  ];
}

/** Formats an event of the run's log as a row of a table. */
function eventRow({ seq, at, body }: RunEvent): Text[] {
  const about = [
    'step' in body ? body.step : '',
    'host' in body ? body.host : '',
    'outcome' in body ? STATUS_WORDS[body.outcome] : '',
    'ending' in body ? body.ending : '',
    'changes' in body ? count(body.changes.length, 'change') : '',
    'reason' in body ? body.reason : '',
  ];
  const who: Text = 'person' in body ? [person(body.person), ' '] : [];
  return [[`${seq}`], [time(at)], [body.type], [...who, about.filter((part) => part !== '').join(', ')]];
}

/** The answer to `runs <run>`. It shows the run's status, its plan or its steps, and its log. */
export function runDetails(state: RunView, events: readonly RunEvent[]): Message {
  const plan = hasTouched(state) || state.preview === undefined ? [] : (planMessage(state).parts ?? []);
  const shown = events.filter(({ body }) => body.type !== 'host.progress');
  const checklist = state.presenter.checklist?.(state);
  const message = runMessage(state);
  return {
    ...message,
    parts: [
      ...(message.parts ?? []),
      ...plan,
      ...((checklist && checklistMessage(checklist).parts) ?? []),
      isRolling(state.plan)
        ? { kind: 'table', columns: ['HOST', 'STATUS', ''], rows: listTurns(state).map(turnRow) }
        : { kind: 'table', columns: ['STEP', 'STATUS', 'TIME', ''], rows: state.steps.map(stepRow) },
      ...paragraph([bold('Log')]),
      { kind: 'table', columns: ['', 'AT', 'EVENT', ''], rows: shown.map(eventRow) },
      smallPrint(say`Newest hash of the log: ${code(state.head.slice(0, 12))}`),
    ],
  };
}
