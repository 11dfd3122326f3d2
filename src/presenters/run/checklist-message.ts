import type { CheckStatus } from '../../modules/contract/checks.ts';
import { blockedSentence, NOT_DEPLOYED, type Checklist } from './checklist.ts';
import { paragraph, type Message } from '../message/message.ts';
import { bold, mark, say, type Mark, type Text } from '../message/rich-text.ts';

/** The mark, such as a green tick, that stands for each status of a check. */
export const ANSWER_MARKS: Readonly<Record<CheckStatus, Mark>> = {
  fail: 'failed',
  unknown: 'unknown',
  warn: 'degraded',
  pass: 'healthy',
};

/** Shows the platform's checklist, with a paragraph for each section. */
export function checklistMessage(checklist: Checklist): Message {
  const { lines, passing, isComplete } = checklist;
  const sections = [...new Set(lines.map(({ section }) => section))].map((name): Text[] => {
    const rows = lines.filter(({ section }) => section === name);
    return [
      [bold(name)],
      ...rows.map(({ title, answer, evidence }) => {
        const sign = evidence === NOT_DEPLOYED ? 'not-deployed' : ANSWER_MARKS[answer];
        return say`${mark(sign)} ${title}: ${evidence}`;
      }),
    ];
  });
  return {
    mark: isComplete ? 'healthy' : 'degraded',
    title: say`${bold('Platform checklist')}: ${passing} of ${lines.length} passed`,
    lines: [[blockedSentence(checklist)]],
    parts: sections.flatMap((section) => paragraph(...section)),
  };
}
