import { worstStatus } from '../../jobs/run/results.ts';
import type { RunState, StepState } from '../../jobs/run/state.ts';
import { isPassing, type CheckStatus, type CheckResult } from '../../modules/contract/checks.ts';
import { CHECKLIST_SECTIONS, type ChecklistLine as ModuleLine, type Module } from '../../modules/contract/module.ts';
import { count, listNames } from '../../core/text.ts';
import { listDependents } from '../../modules/contract/order.ts';
import { listStages } from '../../modules/contract/plan.ts';
import { MODULES } from '../../modules/index.ts';
import { assessHealth } from './health.ts';

/** One line of the platform's checklist, with its result. */
export interface ChecklistLine {
  section: string;
  title: string;
  answer: CheckStatus;
  /** What was found, and where. */
  evidence: string;
  /** When the result was found, in ISO 8601. It is missing if nothing was checked. */
  at?: string;
}

/** A module with failed required checks, and the modules that can't be deployed because of it. */
export interface Blocking {
  module: string;
  /** The IDs of the module's required checks that don't pass. */
  checks: string[];
  blocks: string[];
}

/** The platform's checklist as a run of `validate` found it. */
export interface Checklist {
  lines: ChecklistLine[];
  /** The number of lines that pass. A warning counts as passing, and `unknown` does not. */
  passing: number;
  isComplete: boolean;
  blocking: Blocking[];
}

/** The evidence of a line whose module is not deployed. */
export const NOT_DEPLOYED = 'not deployed yet';

interface Finding {
  answer: CheckStatus;
  evidence: string;
  at?: string | undefined;
}

function findStep({ plan, steps }: RunState, module: string): StepState | undefined {
  const stage = listStages(plan).find((one) => one.module === module);
  return steps.find(({ id }) => stage?.steps.includes(id));
}

/**
 * Sums up a module's results in one sentence. With `isNamed`, the sentence quotes the only check instead of counting.
 */
function sumUp(module: Pick<Module, 'title' | 'checks'>, results: readonly CheckResult[], isNamed: boolean): string {
  const passed = results.filter(({ answer }) => isPassing(answer));
  const [bad, ...more] = results.filter(({ answer }) => !isPassing(answer));
  const cause = more.length === 0 ? (bad?.text ?? '') : assessHealth(module, { results, unreachable: [] }).cause;
  const shown = passed.filter(({ answer }) => isNamed || answer === 'warn').map(({ text }) => text);
  const summary = isNamed ? [] : [`${passed.length} of ${count(results.length, 'check')} passed`];
  return [...summary, ...(cause === '' ? shown : [cause])].join('; ');
}

function findChecks(
  step: StepState,
  module: Pick<Module, 'title' | 'checks'>,
  checks: readonly string[] | undefined,
): Finding {
  if (step.endedAt === undefined) return { answer: 'unknown', evidence: 'not checked yet' };
  const at = step.endedAt;
  if (step.isAbsent === true) return { answer: 'unknown', evidence: NOT_DEPLOYED, at };
  const missing = (check: string): CheckResult => ({ check, answer: 'unknown', value: '', text: 'not checked' });
  const results =
    checks?.map((check) => step.checks.find((one) => one.check === check) ?? missing(check)) ?? step.checks;
  if (results.length === 0) return { answer: 'unknown', evidence: 'no results', at };
  const answer = worstStatus(results.map((one) => one.answer));
  return { answer, evidence: sumUp(module, results, checks?.length === 1), at };
}

/** The result of a check that only the worker can do. */
function findEvidence(state: RunState, check: string): Finding {
  const step = findStep(state, '');
  const result = step?.checks.find((one) => one.check === check);
  if (result === undefined) return { answer: 'unknown', evidence: 'not checked yet' };
  return { answer: result.answer, evidence: result.text, at: step?.endedAt };
}

/**
 * Finds one module's result for a line of the checklist. The result is `unknown` if the run has not checked the module.
 */
function findInModule(state: RunState, module: Module, { section, checks }: ModuleLine): Finding {
  const step = findStep(state, module.name);
  if (step === undefined) return { answer: 'unknown', evidence: 'not in the inventory' };
  return section === 'failovers' ? findEvidence(state, `failover-${module.name}`) : findChecks(step, module, checks);
}

/** Lists the modules whose required checks don't pass, each with the modules that depend on it. */
function listBlocking(state: RunState): Blocking[] {
  const stages = listStages(state.plan).filter(({ module }) => module !== '');
  const graph = stages.map(({ module, requires }) => ({ name: module, requires }));
  return stages.flatMap(({ module, requiredChecks }) => {
    const step = findStep(state, module);
    if (step?.endedAt === undefined || step.isAbsent === true) return [];
    const answers = new Map(step.checks.map(({ check, answer }) => [check, answer]));
    const checks = requiredChecks.filter((check) => !isPassing(answers.get(check) ?? 'unknown'));
    const blocks = listDependents(graph, module);
    return checks.length === 0 ? [] : [{ module, checks, blocks }];
  });
}

interface FoundLine extends Pick<ModuleLine, 'section' | 'title'> {
  found: Finding[];
}

/** Finds the lines of the checklist, sorted by section and then by module. */
function findLines(state: RunState, modules: readonly Module[]): FoundLine[] {
  const lines = modules.flatMap((module) =>
    (module.checklist ?? []).map((line): FoundLine => {
      const parts = line.modules === undefined ? [module] : modules.filter(({ name }) => line.modules?.includes(name));
      const found = parts.map((part) => {
        const finding = findInModule(state, part, line);
        return parts.length === 1 || finding.evidence === NOT_DEPLOYED
          ? finding
          : { ...finding, evidence: `${part.title}: ${finding.evidence}` };
      });
      return { section: line.section, title: line.title, found };
    }),
  );
  lines.push({ section: 'base', title: 'Credentials', found: [findEvidence(state, 'credentials')] });
  return Object.keys(CHECKLIST_SECTIONS).flatMap((section) => lines.filter((line) => line.section === section));
}

/** The checklist of a `validate` run so far. */
export function buildChecklist(state: RunState, modules: readonly Module[] = MODULES): Checklist {
  const lines = findLines(state, modules).map(({ section, title, found }): ChecklistLine => {
    const at = found.flatMap((one) => one.at ?? []).sort()[0];
    return {
      section: CHECKLIST_SECTIONS[section],
      title,
      answer: worstStatus(found.map(({ answer }) => answer)),
      evidence: [...new Set(found.map(({ evidence }) => evidence))].join('; '),
      ...(at === undefined ? {} : { at }),
    };
  });
  const passing = lines.filter(({ answer }) => isPassing(answer)).length;
  return { lines, passing, isComplete: passing === lines.length, blocking: listBlocking(state) };
}

/**
 * Names the blocked modules: "Can't deploy apps yet: k3s and postgresql are unhealthy." It is empty if there are none.
 */
export function blockedSentence({ blocking }: Pick<Checklist, 'blocking'>): string {
  const blockers = blocking.filter(({ blocks }) => blocks.length > 0).map(({ module }) => module);
  if (blockers.length === 0) return '';
  const blocked = [...new Set(blocking.flatMap(({ blocks }) => blocks))];
  return `Can't deploy ${listNames(blocked)} yet: ${listNames(blockers)} ${blockers.length === 1 ? 'is' : 'are'} unhealthy.`;
}
