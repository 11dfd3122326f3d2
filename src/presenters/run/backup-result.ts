import { capitalise, formatDuration } from '../../core/text.ts';
import { worstStatus, measured } from '../../jobs/run/results.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { BACKUP } from '../../modules/backup/index.ts';
import { isPassing } from '../../modules/contract/checks.ts';
import type { Message } from '../message/message.ts';
import { bold, code, quoted, say, type Text } from '../message/rich-text.ts';
import { doneMessage } from './messages.ts';
import { workMs } from './progress.ts';
import type { RunView } from './view.ts';

/** A line for each backup, restore test or scratch copy of a run. */
function describeBackups({ steps }: RunState): Text[] {
  const commands = steps
    .flatMap(({ hosts }) => hosts)
    .flatMap(({ host, facts: { 'open-copy': command } }) =>
      command === undefined ? [] : [say`It is kept for 24 h. As root on ${host}: ${code(command)}`],
    );
  return [...measured(steps).map(({ text }) => quoted(text)), ...commands];
}

/**
 * The result of a run that has taken, tested or restored backups. If the run only takes or tests backups, a bad backup
 * makes the message say that the run has failed.
 */
export function backupResult(state: RunView): Message {
  const lines = describeBackups(state);
  const { module, steps } = state.plan;
  if (module !== BACKUP || steps.some(({ risk }) => risk !== 'safe')) return doneMessage(state, lines);
  const { noun, done } = state.words;
  const worst = worstStatus(measured(state.steps).map(({ answer }) => answer));
  if (!isPassing(worst)) return { mark: 'failed', title: [bold(`${capitalise(noun)} failed`)], lines };
  const title = say`${bold(done)} in ${formatDuration(workMs(state))}`;
  return { mark: worst === 'pass' ? 'healthy' : 'degraded', title, lines };
}
