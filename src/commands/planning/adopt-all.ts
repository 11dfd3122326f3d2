import { ConfigError, RefusedError } from '../../core/errors.ts';
import { describeLeftOut } from '../../jobs/run/left-out.ts';
import type { LeftOutModule } from '../../modules/contract/coverage.ts';
import type { Module } from '../../modules/contract/module.ts';
import type { Plan } from '../../modules/contract/plan.ts';
import { isUnused } from '../../modules/shared/roles.ts';
import { planRequest, type PlannedRun } from './plan.ts';
import { buildStage, planOfStages, type PlanSources } from './stages.ts';

interface AdoptionSources extends PlanSources {
  /** Names of the modules that KeyBuzz has deployed or adopted. */
  managed: readonly string[];
  /** Whether the person may start a run of this plan. */
  isAllowed: (plan: Plan) => boolean;
}

/** The plan of `adopt <module>`, or why there is no point in asking its hosts. */
function planAdoption({ name, roles = {} }: Module, sources: AdoptionSources): Plan | Omit<LeftOutModule, 'module'> {
  if (isUnused(roles, sources.inventory)) {
    return { reason: 'Not in the inventory.', fix: 'If you run it, add its hosts to servers.tsv.' };
  }
  if (sources.managed.includes(name)) return { reason: 'Already managed by KeyBuzz.', fix: '' };
  try {
    const { plan } = planRequest({ verb: 'adopt', module: name }, sources);
    if (sources.isAllowed(plan)) return plan;
    return { reason: 'Not allowed for the requester.', fix: 'See policy.yaml.', isMissed: true };
  } catch (error) {
    if (error instanceof ConfigError) return { reason: error.message, fix: error.fix, isMissed: true };
    throw error;
  }
}

/** `adopt all`: a stage for each module that may be running; the preview finds out which are. Throws RefusedError. */
export function planAdoptAll(sources: AdoptionSources): PlannedRun {
  const candidates = sources.modules
    .filter(({ adoption }) => adoption !== undefined)
    .map((module) => ({ module, outcome: planAdoption(module, sources) }));
  const staged = candidates.flatMap(({ module, outcome }) =>
    'steps' in outcome ? buildStage(module, outcome.steps) : [],
  );
  const leftOut = candidates.flatMap(({ module, outcome }) =>
    'steps' in outcome ? [] : { module: module.name, ...outcome },
  );
  if (staged.length === 0) {
    const fix = describeLeftOut(leftOut).join(' ');
    throw new RefusedError('Nothing to adopt.', { code: 'KEYBUZZ_NOTHING_TO_ADOPT', fix });
  }
  const plan = planOfStages({ title: 'adopt all', verb: 'adopt', subject: 'the running modules' }, staged);
  return { plan: { ...plan, hasIndependentStages: true, leftOut } };
}
