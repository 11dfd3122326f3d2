import { describeLeftOut, hasMissedModule, listLeftOutModules } from '../../jobs/run/left-out.ts';
import { hasTouched } from '../../jobs/run/next-action.ts';
import { groupChecks, mainSteps, newestChecks } from '../../jobs/run/results.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { isPassing } from '../../modules/contract/checks.ts';
import type { Module } from '../../modules/contract/module.ts';
import { moduleOfStep } from '../../modules/contract/plan.ts';
import { adviseBeforeAdoption } from '../../modules/contract/remedy.ts';
import { findModule } from '../../modules/index.ts';
import { paragraph, type Fact, type Message, type Part } from '../message/message.ts';
import { bold, code, quoted, say, type Text } from '../message/rich-text.ts';
import { listFindings } from './health.ts';
import { changeParts } from './plan.ts';
import type { Presenter, RunView } from './view.ts';

function listAdopted(state: RunState): string[] {
  return mainSteps(state).flatMap(({ step }) => (step.kind === 'adopt' ? step.module : []));
}

/** Lists what the checks have found wrong with a module. Each finding is followed by its fix. */
function listProblems({ plan, steps }: RunState, module: Module): string[] {
  const results = newestChecks(steps.filter(({ id }) => moduleOfStep(plan, id) === module.name));
  return groupChecks(results.filter(({ answer }) => !isPassing(answer))).flatMap(({ text, checks }) => [
    ...listFindings(text),
    ...new Set(checks.map((result) => adviseBeforeAdoption(module, result))),
  ]);
}

/** The section of the plan that lists the faults of the modules which the run will adopt. */
function adoptionFindings(state: RunState): Part[] {
  const modules = listAdopted(state).flatMap((name) => findModule(name) ?? []);
  const lines = modules.flatMap((module) => listProblems(state, module)).map(quoted);
  return lines.length === 0 ? [] : paragraph([bold('What is wrong'), " · adopting doesn't fix it"], ...lines);
}

/** Explains that an adoption changes no service. Without this sentence, "22 changes" would read like a deploy. */
function adoptionScope({ plan }: RunState): Part[] {
  if (!plan.steps.some((step) => step.kind === 'adopt' && !step.isUndo)) return [];
  return paragraph(['KeyBuzz only records what it has found. No service is changed or restarted.']);
}

/** Lists the modules that `adopt all` leaves out, each with what to do about it. */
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

const adoptsAll = ({ plan }: RunState): boolean => plan.module === '';

/** Tells approvers which modules `adopt all` has found and not adopted yet. */
function adoptionFacts(state: RunState): Fact[] {
  return adoptsAll(state) ? [{ label: 'Modules', value: [splitModules(state).remaining.join(', ')] }] : [];
}

/**
 * Says which modules `adopt all` has adopted so far. Returns undefined before the first change, and for an adoption of
 * a single module.
 */
function describeAdoptionProgress(state: RunState): string | undefined {
  if (!adoptsAll(state) || !hasTouched(state)) return undefined;
  const { adopted, remaining } = splitModules(state);
  return `Adopted: ${adopted.join(', ') || 'none'}. Not adopted: ${remaining.join(', ') || 'none'}.`;
}

/** Advises on a module's failed checks, if there are any. */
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

/** The result of a successful `adopt`, with advice for each module that has failed checks. */
function adoptionResult(state: RunView): Message {
  const modules = listAdopted(state);
  const { done } = state.presenter.words(modules.join(', '));
  const lines = modules.flatMap((module) => adviseAfterAdoption(state, module));
  return {
    mark: lines.length > 0 || hasMissedModule(state) ? 'degraded' : 'healthy',
    title: say`${bold(done)}: no service was changed`,
    lines,
    parts: leftOutModules(state),
  };
}

/** The layout of `adopt`. */
export const ADOPTION: Omit<Presenter, 'words'> = {
  planParts: (run) => [...adoptionScope(run), ...leftOutModules(run), ...adoptionFindings(run), ...changeParts(run)],
  request: (run) => ({ facts: adoptionFacts(run) }),
  progress: describeAdoptionProgress,
  // The plan already names the modules that don't run.
  hidesStep: ({ isAbsent }) => isAbsent === true,
  done: adoptionResult,
};
