import type { Choice } from '../core/errors.ts';
import { toCommand, type Action } from './message/actions.ts';
import type { Part } from './message/message.ts';
import { command as typed, say } from './message/rich-text.ts';

/** The length of the longest command that a button can carry. */
export const VALUE_CHARS_MAX = 300;

function actionFor(command: string): Action {
  // A rejection needs a reason, so its button opens a form.
  const reject: Action = { id: 'reject', value: command.split(' ')[1] ?? '', label: 'Reject…' };
  return toCommand(reject) === command ? reject : { id: 'retry', value: command, label: 'Run it' };
}

/** A row for each choice: the whole command, and a button that runs it. */
export function choiceRows(choices: readonly Choice[]): Part[] {
  return choices
    .filter(({ command }) => command.length <= VALUE_CHARS_MAX)
    .map(({ command, summary }) => ({
      kind: 'row',
      text: summary === '' ? say`${typed(command)}` : say`${typed(command)} · ${summary}`,
      action: actionFor(command),
    }));
}
