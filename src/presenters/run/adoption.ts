import { count } from '../../core/text.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { findModule } from '../../modules/index.ts';
import { paragraph, type Message, type Part } from '../message/message.ts';
import { bold, code, say, type Text } from '../message/rich-text.ts';
import { firstProblem } from './health.ts';
import { newestOfRun } from './results.ts';
import { wordsOf } from './words.ts';

function problemsOf(state: RunState) {
  return newestOfRun(state).results.filter(({ answer }) => answer === 'fail' || answer === 'unknown');
}

/** What is wrong with the services that a run adopts; nothing for other runs. */
export function adoptionFindings(state: RunState): Part[] {
  const problems = state.plan.verb === 'adopt' ? problemsOf(state) : [];
  if (problems.length === 0) return [];
  const lines = problems.map(({ text }): Text => {
    const more = text.split('; ').length - 1;
    return [`• ${firstProblem(text)}${more === 0 ? '' : ` (and ${more} more)`}`];
  });
  return paragraph([bold(`${count(problems.length, 'problem')} found`), " · adopting doesn't fix them"], ...lines);
}

/** How a successful `adopt` ended, and what to do next. */
export function adoptionResult(state: RunState): Message {
  const { module } = state.plan;
  const title = say`${bold(wordsOf(state).done)}: no service was changed`;
  const problems = problemsOf(state);
  if (problems.length === 0) return { mark: 'healthy', title };
  const repair = findModule(module)?.adoption?.repair;
  const next = problems.some(({ check }) => check === repair?.check)
    ? say`Before the first failover, type ${code(`deploy ${module}`)} to repair its HAProxy.`
    : say`Type ${code(`status ${module}`)} for details.`;
  return { mark: 'degraded', title, lines: [say`It has ${count(problems.length, 'problem')}. ${next}`] };
}
