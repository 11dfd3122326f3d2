import { joinReasons } from '../../core/text.ts';
import type { LeftOutModule } from '../../modules/contract/coverage.ts';
import { BOT_ITSELF, listStages, stageOfStep, type Stage } from '../../modules/contract/plan.ts';
import type { Problem } from './events.ts';
import { findLeftOut, hasTouched } from './next-action.ts';
import { joinFixes, type Preview } from './preview.ts';
import type { RunState } from './state.ts';

type Findings = Pick<Preview, 'changes' | 'problems'> & { leftOut: Problem[] };

function isAbsent({ steps }: RunState, stage: Stage): boolean {
  return steps.some((step) => stage.steps.includes(step.id) && step.isAbsent === true);
}

/** A stage that was left out stays so, as the approval doesn't cover it. One that has begun must be finished. */
function findObstacle(state: RunState, stage: Stage, problems: readonly Problem[]): Problem | undefined {
  const [step = ''] = stage.steps;
  const earlier = findLeftOut(state, step);
  if (earlier !== undefined || hasTouched(state, stage)) return earlier;
  const at = { step, host: BOT_ITSELF };
  if (isAbsent(state, stage)) return { ...at, reason: 'Not installed.', fix: 'Use `deploy` if you need it.' };
  if (state.steps.some(({ id, isUnenrolled }) => id === step && isUnenrolled === true)) {
    return { ...at, reason: 'No host is enrolled yet.', fix: 'Type `enroll all` first.' };
  }
  const own = problems.filter((problem) => stage.steps.includes(problem.step));
  return own.length === 0 ? undefined : { ...at, reason: joinReasons(own), fix: joinFixes(own) };
}

/** Takes the independent stages that have a problem out of a preview, so that the others can go ahead. */
export function leaveOutStages(state: RunState, findings: Findings): Findings {
  const { plan } = state;
  if (plan.hasIndependentStages !== true) return findings;
  const leftOut = listStages(plan).flatMap((stage) => findObstacle(state, stage, findings.problems) ?? []);
  const dropped = leftOut.flatMap(({ step }) => stageOfStep(plan, step)?.steps ?? []);
  const isKept = ({ step }: { step: string }) => !dropped.includes(step);
  return { changes: findings.changes.filter(isKept), problems: findings.problems.filter(isKept), leftOut };
}

/** The modules that a run goes without. */
export function listLeftOutModules(state: RunState): LeftOutModule[] {
  const found = listStages(state.plan).flatMap((stage) => {
    const problem = findLeftOut(state, stage.steps[0] ?? '');
    return problem === undefined ? [] : { ...problem, module: stage.module, isMissed: !isAbsent(state, stage) };
  });
  return [...found, ...(state.plan.leftOut ?? [])];
}

/** True if the run has left out a module that may well be running, so that someone has to look into it. */
export function hasMissedModule(state: RunState): boolean {
  return listLeftOutModules(state).some(({ isMissed }) => isMissed);
}

/** A line for each reason: "minio, k3s: Not installed. Use `deploy` if you need it." */
export function describeLeftOut(modules: readonly LeftOutModule[]): string[] {
  const explain = ({ reason, fix }: LeftOutModule) => `${reason} ${fix}`.trim();
  return [...new Set(modules.map(explain))].map((text) => {
    const names = modules.filter((one) => explain(one) === text).map(({ module }) => module);
    return `${names.join(', ')}: ${text}`;
  });
}
