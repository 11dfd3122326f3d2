import { CommandError } from '../../core/errors.ts';
import type { Module } from '../../modules/contract/module.ts';
import type { Plan, Step } from '../../modules/contract/plan.ts';
import { locksOn, modulesOn } from './locks.ts';
import { describeMembership } from './reboot.ts';
import type { PlanSources } from './stages.ts';

/** Throws CommandError when the module can't replace a primary on this host. */
function refuseUnlessPossible({ name, isAdopted }: Module, lost: string, steps: readonly Step[]): void {
  const code = 'KEYBUZZ_EMERGENCY_NOT_OFFERED';
  if (steps.length === 0) {
    const fix = `Type \`status ${name}\` to see its nodes.`;
    throw new CommandError(`\`${lost}\` can't be the primary of ${name}.`, { code, fix });
  }
  if (isAdopted === true) {
    throw new CommandError(`Can't use \`--emergency\` on ${name}: it is not tested on adopted modules.`, {
      code,
      fix: `If \`status ${name}\` shows no primary, power off ${lost} in Hetzner's console, then promote a replica by hand.`,
    });
  }
}

/**
 * Plans a forced promotion after a primary's host was lost; `steps` are those of the module. As they power that host off,
 * the run holds the locks of all clusters on it. Throws CommandError when the module can't do it.
 */
export function planEmergency(
  module: Module,
  lost: string,
  steps: readonly Step[],
  sources: PlanSources,
): { plan: Plan } {
  refuseUnlessPossible(module, lost, steps);
  const affected = modulesOn({ name: lost }, sources);
  const locks = [...new Set([...locksOn(affected), ...module.locks])].sort();
  const partOf = describeMembership(lost, affected, locks);
  const explained = (step: Step): Step =>
    step.kind === 'hetzner' ? { ...step, work: step.work.map((work) => ({ ...work, partOf })) } : step;
  const plan: Plan = {
    title: `failover ${module.name} --emergency ${lost}`,
    verb: 'failover',
    subject: module.name,
    module: module.name,
    locks,
    host: { name: lost, goesDown: true },
    steps: steps.map(explained),
  };
  return { plan };
}
