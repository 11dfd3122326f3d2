import { DefectError } from '../../core/errors.ts';
import { hasEffect, isChange, riskAtLeast, type Risk, type Step } from '../../modules/contract/plan.ts';
import type { PlannedRun } from './plan.ts';

/**
 * Throws DefectError if a wrong risk would let a step get around its approval, the change freeze or the rules for
 * assistants. `commandRisk` is the risk that the command declares.
 */
export function assertRisks({ plan: { title, steps }, previewOnly }: PlannedRun, commandRisk: Risk): void {
  const refuse = (step: Step, fault: string) =>
    new DefectError(`The step \`${step.id}\` of \`${title}\` ${fault}.`, {
      code: 'KEYBUZZ_RISK_INVALID',
      fix: 'Correct the risk of the step or of its command.',
    });
  for (const step of steps) {
    if (isChange(step) && step.risk === 'none') throw refuse(step, 'is a change without a risk');
    // The engine only asks for an approval if the plan has a change.
    if (riskAtLeast(step.risk, 'disruptive') && !steps.some(isChange)) throw refuse(step, `is a ${step.risk} read`);
    // The resolver runs a command without risk on a guess, and assistants may use such a command freely.
    if (hasEffect(step) && commandRisk === 'none' && !previewOnly) throw refuse(step, 'does more than read');
    // The help promises that a safe command interrupts nothing.
    if (commandRisk === 'safe' && riskAtLeast(step.risk, 'disruptive')) throw refuse(step, 'is not safe');
  }
}
