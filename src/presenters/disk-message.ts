import { count, listNames } from '../core/text.ts';
import type { RunState } from '../jobs/run/state.ts';
import { ENROLL_ALL } from './message/actions.ts';
import { paragraph, type Message } from './message/message.ts';
import { bold, say } from './message/rich-text.ts';
import { ANSWER_MARKS } from './run/checklist-message.ts';
import { findChecked, findDiskResult } from './run/host-checks.ts';

const DISKS_SHOWN = 8;

/** The answer to `disk`: the fullest file system of each host, fullest first. */
export function diskMessage(state: RunState): Message {
  const { answer = 'unknown', text = '', vitals = {} } = findDiskResult(state) ?? {};
  const disks = Object.entries(vitals)
    .flatMap(([host, { disk }]) => (disk === undefined ? [] : { host, ...disk }))
    .sort((a, b) => b.percent - a.percent);
  const unchecked = Object.keys(vitals).filter((host) => vitals[host]?.disk === undefined);
  const lines = answer === 'pass' ? [] : [[text]];
  const [fullest] = disks;
  if (fullest === undefined) {
    const actions = findChecked(state, 'base')?.isUnenrolled === true ? [ENROLL_ALL] : [];
    return { mark: 'unknown', title: [bold('Disks: status unknown')], lines, actions };
  }
  const worst = disks.find(({ isFailing }) => isFailing) ?? fullest;

  const rows = disks.slice(0, DISKS_SHOWN).map(({ host, path, percent }) => [[bold(`${percent}%`)], [host], [path]]);
  const rest = disks.slice(DISKS_SHOWN);
  const notes = [
    ...rest.slice(0, 1).map(({ percent }) => say`${count(rest.length, 'more host')}: at most ${percent}%`),
    ...(unchecked.length > 0 ? [say`Not checked: ${listNames(unchecked)}`] : []),
  ];
  return {
    mark: ANSWER_MARKS[answer],
    title:
      worst.isFailing === true
        ? [bold(`A disk of ${worst.host} needs attention`)]
        : say`${bold(`The fullest disk is at ${fullest.percent}%`)}: ${fullest.path} on ${fullest.host}`,
    lines,
    parts: [
      ...(rows.length > 1 ? [{ kind: 'table', columns: ['USED', 'HOST', 'MOUNT'], rows } as const] : []),
      ...paragraph(...notes),
    ],
    actions: [{ id: 'status', value: worst.host, label: `Check ${worst.host}` }],
  };
}
