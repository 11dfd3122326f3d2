import { count } from '../../core/text.ts';
import { groupChecks } from '../../jobs/run/results.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { findModule } from '../../modules/index.ts';
import { paragraph, type Message, type Part } from '../message/message.ts';
import { bold, code, say, type Text } from '../message/rich-text.ts';
import { newestOfRun } from './results.ts';
import { chooseWords } from './words.ts';

function listProblems(state: RunState) {
  return groupChecks(newestOfRun(state).results).filter(({ answer }) => answer === 'fail' || answer === 'unknown');
}

/** What is wrong with the services that a run adopts; nothing for other runs. */
export function adoptionFindings(state: RunState): Part[] {
  const problems = state.plan.verb === 'adopt' ? listProblems(state) : [];
  if (problems.length === 0) return [];
  // A check lists its findings host by host: the first host's stand for the others.
  const lines = problems.flatMap(({ text }) => {
    const findings = text.split('; ');
    const kinds = findings.map((finding) => finding.replace(/-\d+\b/, ''));
    return [...new Set(kinds)].map((kind): Text => {
      const more = kinds.filter((one) => one === kind).length - 1;
      return [`• ${findings[kinds.indexOf(kind)] ?? ''}${more === 0 ? '' : ` (also on ${count(more, 'other host')})`}`];
    });
  });
  return paragraph([bold('What is wrong'), " · adopting doesn't fix it"], ...lines);
}

/** How a successful `adopt` ended, and what to do next. */
export function adoptionResult(state: RunState): Message {
  const { module } = state.plan;
  const title = say`${bold(chooseWords(state).done)}: no service was changed`;
  const problems = listProblems(state);
  if (problems.length === 0) return { mark: 'healthy', title };
  const repair = findModule(module)?.adoption?.repair;
  const next =
    repair !== undefined && problems.some(({ checks }) => checks.some(({ check }) => check === repair.check))
      ? say`Before the first failover, type ${code(`deploy ${module}`)} to ${repair.purpose}.`
      : say`Type ${code(`status ${module}`)} for details.`;
  return { mark: 'degraded', title, lines: [say`Some checks fail. ${next}`] };
}
