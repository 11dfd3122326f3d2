import { formatDuration } from '../../core/text.ts';
import { gravestAnswer, measured } from '../../jobs/run/results.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { BACKUP } from '../../modules/backup/index.ts';
import { isPassing } from '../../modules/contract/checks.ts';
import type { Message } from '../message/message.ts';
import { bold, code, quoted, say, type Text } from '../message/rich-text.ts';
import { workMs } from './progress.ts';
import { capitalise, chooseWords } from './words.ts';

/** What a run's backups, restore tests or scratch copy came to; no lines for other runs. */
export function describeBackups({ plan, steps }: RunState): Text[] {
  if (plan.module !== BACKUP && plan.verb !== 'restore') return [];
  const commands = steps
    .flatMap(({ hosts }) => hosts)
    .flatMap(({ host, facts: { 'open-copy': command } }) =>
      command === undefined ? [] : [say`It is kept for 24 h. As root on ${host}: ${code(command)}`],
    );
  return [...measured(steps).map(({ text }) => quoted(text)), ...commands];
}

/** The result of a finished `backup`, `validate backup` or `restore --copy`; undefined for other runs. */
export function backupResult(state: RunState): Message | undefined {
  if (state.plan.module !== BACKUP || state.plan.steps.some(({ risk }) => risk !== 'safe')) return undefined;
  const { noun, done } = chooseWords(state);
  const worst = gravestAnswer(measured(state.steps).map(({ answer }) => answer));
  const lines = describeBackups(state);
  if (!isPassing(worst)) return { mark: 'failed', title: [bold(`${capitalise(noun)} failed`)], lines };
  const title = say`${bold(done)} in ${formatDuration(workMs(state))}`;
  return { mark: worst === 'pass' ? 'healthy' : 'degraded', title, lines };
}
