import { listNames } from '../core/text.ts';
import type { CheckStatus } from '../modules/contract/checks.ts';
import type { Message } from '../presenters/message/message.ts';
import type { Text } from '../presenters/message/rich-text.ts';
import { ANSWER_MARKS } from '../presenters/run/checklist-message.ts';
import { EXIT } from './exit-code.ts';

/** One result of `doctor`. `unknown`: it couldn't be checked. */
export interface Finding {
  check: string;
  answer: CheckStatus;
  text: string;
  /** Empty when there is nothing to do. */
  fix: string;
}

/** The reply of `doctor`; docs/json.md describes it. */
export interface Diagnosis {
  kind: 'doctor';
  checks: readonly Finding[];
  next: string;
}

const isOpen = ({ answer }: Finding): boolean => answer === 'fail' || answer === 'unknown';

/** The next step is the first fix, so findings come in the order in which to fix them. */
export function buildDiagnosis(checks: readonly Finding[], otherwise = 'keybuzz status'): Diagnosis {
  const next = checks.filter(isOpen).find(({ fix }) => fix !== '')?.fix ?? otherwise;
  return { kind: 'doctor', checks, next };
}

/** What couldn't be checked is never ok. */
export function exitCodeOfDiagnosis({ checks }: Diagnosis): number {
  return checks.some(isOpen) ? EXIT.failed : EXIT.ok;
}

/** The verdict, a line for each finding, and the next step. */
export function doctorMessage({ checks, next }: Diagnosis): Message {
  const failed = checks.filter(({ answer }) => answer === 'fail');
  const open = [...new Set((failed.length > 0 ? failed : checks.filter(isOpen)).map(({ check }) => check))];
  const verdict = failed.length > 0 ? 'Setup is incomplete:' : "Couldn't check";
  const rows = checks.map(({ check, answer, text, fix }): Text[] => [
    [{ kind: 'mark', mark: ANSWER_MARKS[answer] }, ` ${check}`],
    [(fix === next ? text : `${text} ${fix}`).replaceAll('\n', ' ')],
  ]);
  return {
    mark: open.length === 0 ? 'healthy' : 'failed',
    title: [open.length === 0 ? 'KeyBuzz is set up' : `${verdict} ${listNames(open)}`],
    parts: [
      { kind: 'table', columns: [], rows },
      { kind: 'lines', lines: [[`Next: ${next}`]] },
    ],
  };
}

/** One finding, as `setup` shows it after a step. */
export function findingMessage({ check, answer, text, fix }: Finding): Message {
  const [first, ...more] = `${text} ${fix}`.trim().split('\n');
  return { mark: ANSWER_MARKS[answer], title: [`${check}: ${first}`], lines: more.map((line) => [line]) };
}

/** The last lines of `setup`. */
export function setupMessage(diagnosis: Diagnosis, changes: readonly string[]): Message {
  const verdict = doctorMessage(diagnosis);
  const isRunning = diagnosis.checks.some(({ check, answer }) => check === 'services' && answer === 'pass');
  const title = [...verdict.title, isRunning && diagnosis.checks.some(isOpen) ? '. KeyBuzz runs anyway' : ''];
  const unchanged = changes.length === 0 ? [['Nothing was changed.']] : [];
  return { ...verdict, title, lines: [...unchanged, [`Next: ${diagnosis.next}`]], parts: [] };
}
