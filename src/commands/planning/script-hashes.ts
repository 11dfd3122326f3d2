import type { CloudWork } from '../../modules/contract/cloud.ts';
import type { Plan, Step } from '../../modules/contract/plan.ts';

/** The plan with the hash of every script in it, so that an approval covers exactly what will run. */
export function withScriptHashes(plan: Plan, hashScript: (script: string) => string): Plan {
  const hashed = <Part extends { script: string }>(part: Part) => ({ ...part, scriptHash: hashScript(part.script) });
  const hashWork = (work: CloudWork) =>
    'bootScript' in work ? { ...work, bootScript: hashed(work.bootScript) } : work;
  const hashStep = (step: Step): Step => {
    if (step.kind === 'hetzner') return { ...step, work: step.work.map(hashWork) };
    if (step.kind !== 'script') return step;
    return { ...hashed(step), ...(step.confirm && { confirm: hashed(step.confirm) }) };
  };
  return { ...plan, steps: plan.steps.map(hashStep) };
}
