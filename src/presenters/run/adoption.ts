import { describeLeftOut, hasMissedModule, listLeftOutModules } from '../../jobs/run/left-out.ts';
import { hasTouched } from '../../jobs/run/next-action.ts';
import { groupChecks, mainSteps } from '../../jobs/run/results.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { isPassing } from '../../modules/contract/checks.ts';
import { moduleOfStep } from '../../modules/contract/plan.ts';
import { findModule } from '../../modules/index.ts';
import { paragraph, type Fact, type Message, type Part } from '../message/message.ts';
import { bold, code, quoted, say, type Text } from '../message/rich-text.ts';
import { listFindings } from './health.ts';
import { newestOfRun } from './results.ts';
import { chooseWords } from './words.ts';

function listProblems(state: RunState) {
  return groupChecks(newestOfRun(state)).filter(({ answer }) => answer === 'fail' || answer === 'unknown');
}

/** What is wrong with the services that a run adopts; nothing for other runs. */
export function adoptionFindings(state: RunState): Part[] {
  const problems = state.plan.verb === 'adopt' ? listProblems(state) : [];
  if (problems.length === 0) return [];
  const lines = problems.flatMap(({ text }) => listFindings(text)).map((line) => [line]);
  return paragraph([bold('What is wrong'), " · adopting doesn't fix it"], ...lines);
}

/** Says what the changes of an adoption are, since "22 changes" reads like a deploy. Nothing for other runs. */
export function adoptionScope({ plan }: RunState): Part[] {
  if (!plan.steps.some((step) => step.kind === 'adopt' && !step.isUndo)) return [];
  return paragraph(['KeyBuzz only records what it has found. No service is changed or restarted.']);
}

/** The modules that `adopt all` goes without, each with its next step. */
export function leftOutModules(state: RunState): Part[] {
  const lines = describeLeftOut(listLeftOutModules(state)).map((line) => quoted(`• ${line}`));
  return lines.length === 0 ? [] : paragraph([bold('Left out')], ...lines);
}

/** The modules that a run has adopted, and those that are still to come. */
function splitModules(state: RunState): { adopted: string[]; remaining: string[] } {
  const list = (isDone: boolean) =>
    mainSteps(state).flatMap(({ step, progress }) =>
      step.kind === 'adopt' && (progress.status === 'ok') === isDone ? step.module : [],
    );
  return { adopted: list(true), remaining: list(false) };
}

const adoptsAll = ({ plan }: RunState): boolean => plan.verb === 'adopt' && plan.module === '';

/** For those who approve `adopt all`: what it has found, and not adopted yet. */
export function adoptionFacts(state: RunState): Fact[] {
  return adoptsAll(state) ? [{ label: 'Modules', value: [splitModules(state).remaining.join(', ')] }] : [];
}

/** How far an `adopt all` has come; empty before its first change, and for other runs. */
export function describeAdoptionProgress(state: RunState): string {
  if (!adoptsAll(state) || !hasTouched(state)) return '';
  const { adopted, remaining } = splitModules(state);
  return `Adopted: ${adopted.join(', ') || 'none'}. Not adopted: ${remaining.join(', ') || 'none'}.`;
}

/** What to do about a module's failed checks; nothing without any. */
function adviseAfterAdoption({ plan, steps }: RunState, module: string): Text[] {
  const failed = steps
    .filter(({ id }) => moduleOfStep(plan, id) === module)
    .flatMap(({ checks }) => checks.filter(({ answer }) => !isPassing(answer)));
  if (failed.length === 0) return [];
  const repair = findModule(module)?.adoption?.repair;
  const next =
    repair !== undefined && failed.some(({ check }) => check === repair.check)
      ? say`Before the first failover, type ${code(`deploy ${module}`)} to ${repair.purpose}.`
      : say`Type ${code(`status ${module}`)} for details.`;
  return [say`Some checks${module === plan.module ? '' : ` of ${module}`} fail. ${next}`];
}

/** How a successful `adopt` ended, and what to do next. */
export function adoptionResult(state: RunState): Message {
  const modules = mainSteps(state).flatMap(({ step }) => (step.kind === 'adopt' ? step.module : []));
  const { done } = chooseWords({ plan: { ...state.plan, subject: modules.join(', ') } });
  const lines = modules.flatMap((module) => adviseAfterAdoption(state, module));
  return {
    mark: lines.length > 0 || hasMissedModule(state) ? 'degraded' : 'healthy',
    title: say`${bold(done)}: no service was changed`,
    lines,
    parts: leftOutModules(state),
  };
}
