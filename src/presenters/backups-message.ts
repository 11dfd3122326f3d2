import { formatAge, formatBytes } from '../core/text.ts';
import { worstStatus } from '../jobs/run/results.ts';
import type { StepState } from '../jobs/run/state.ts';
import { OFF_SITE } from '../modules/backup/sources.ts';
import type { BackupOverview, CheckResult } from '../modules/contract/checks.ts';
import { paragraph, smallPrint, type Message } from './message/message.ts';
import { bold, join, mark, quoted, say, time, type Text } from './message/rich-text.ts';
import { ANSWER_MARKS } from './run/checklist-message.ts';

type Source = BackupOverview['sources'][number];

const at = (seconds: number) => time(new Date(seconds * 1000).toISOString());

/**
 * Says how much data a restore would lose. Times are whole seconds, so a complete backup may seem to be one second
 * behind.
 */
function describeLoss(seconds = Infinity): string {
  if (seconds === Infinity) return 'would lose everything';
  return `would lose ${seconds <= 1 ? 'nothing' : formatAge(seconds)}`;
}

function sourceLines({ name, answer, problem, lossSeconds, newest, testedAt }: Source): Text[] {
  if (answer === 'unknown' && newest === undefined)
    return [say`${mark(ANSWER_MARKS[answer])} ${bold(name)}: ${quoted(problem)}`];
  const facts = [
    ...(name === OFF_SITE ? [] : [[describeLoss(lossSeconds)]]),
    ...(newest === undefined ? [] : [say`full backup ${at(newest.at)}, ${formatBytes(newest.bytes)}`]),
    testedAt === undefined ? ['needs a restore test'] : say`restore tested ${at(testedAt)}`,
  ];
  return [
    say`${mark(ANSWER_MARKS[answer])} ${bold(name)}: ${join(facts, ' · ')}`,
    ...(problem === '' ? [] : [quoted(problem)]),
  ];
}

function describeOffSite(sources: readonly Source[]): string {
  const age = sources.find(({ name }) => name === OFF_SITE)?.lossSeconds;
  if (age === undefined) return 'There is no off-site copy: if the backup host is lost, so are the backups.';
  return `If the backup host is lost, too, so are the backups of the last ${formatAge(age)}.`;
}

function describeAttention(sources: readonly Source[]): string {
  const bad = sources.filter(({ answer }) => answer !== 'pass').length;
  return bad === 0 ? '' : `${bad} of ${sources.length} ${bad === 1 ? 'needs' : 'need'} attention`;
}

/**
 * Finds the overview of restorable backups in the results of the module `backup`. Returns undefined if the backup host
 * could not be checked.
 */
export function findOverview(results: readonly CheckResult[]): BackupOverview | undefined {
  return results.find(({ backups }) => backups !== undefined)?.backups;
}

/** Says when a source was last backed up. The step is the one that has checked the module `backup`. */
export function describeLastBackup({ checks, isAbsent }: StepState, name: string): Text {
  if (isAbsent === true) return ['backups are not deployed yet'];
  const { newest, answer = 'unknown' } = findOverview(checks)?.sources.find((one) => one.name === name) ?? {};
  if (newest === undefined) return [answer === 'unknown' ? answer : 'none yet'];
  return say`${at(newest.at)}${answer === 'pass' ? '' : ', needs attention'}`;
}

/** Sums up the backups for the daily digest, such as "Backups: would lose 4 s · all restores tested". */
export function summarizeBackups({ sources }: BackupOverview): string {
  const local = sources.filter(({ name }) => name !== OFF_SITE);
  const loss = describeLoss(Math.max(...local.map(({ lossSeconds = Infinity }) => lossSeconds)));
  return `Backups: ${describeAttention(sources) || `${loss} · all restores tested`}`;
}

/**
 * Adds a line for each backup source to the answer of `status backup`. If `subject` names a source, only that source is
 * shown, with the times to which it can be restored.
 */
export function withBackups(status: Message, { sources, notBackedUp }: BackupOverview, subject: string): Message {
  const chosen = sources.find(({ name }) => name === subject);
  const attention = describeAttention(sources);
  const windows =
    chosen?.windows.map(([from, until]) =>
      from === until ? say`• Backup of ${at(from)}` : say`• Restorable from ${at(from)} until ${at(until)}`,
    ) ?? [];
  const onlyWarns = status.mark === 'healthy' && worstStatus(sources.map(({ answer }) => answer)) === 'warn';
  return {
    ...status,
    ...(onlyWarns && { mark: 'degraded', title: [bold(`Backups: ${attention}`)] }),
    parts: [
      ...paragraph(...(chosen === undefined ? sources : [chosen]).flatMap(sourceLines), ...windows),
      smallPrint([describeOffSite(sources)]),
      smallPrint([`Not backed up: ${notBackedUp.join(', ')}`]),
    ],
  };
}
