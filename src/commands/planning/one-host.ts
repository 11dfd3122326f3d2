import { DefectError } from '../../core/errors.ts';
import type { Risk, Step } from '../../modules/contract/plan.ts';
import { hostServices } from '../../modules/services/index.ts';
import { expandTask, type ScriptTask } from '../../modules/shared/steps.ts';
import { locksOn, modulesOn } from './locks.ts';
import type { Command, PlannedRun, PlanSources } from './plan.ts';
import { checksAround } from './reboot.ts';

/** A command for one host. `subject` is what messages call its target, and defaults to the host's name. */
type HostCommand = Command & { host: string; subject?: string };

/** A script of src/modules/services/scripts. A name such as `base/boot-id.sh` selects the script of another module. */
type HostTask = Omit<ScriptTask, 'on' | 'mode' | 'risk'>;

const module = hostServices.name;

/** Throws DefectError unless the inventory has the host, because a step without a host would succeed without doing anything. */
function hostStep(host: string, { inventory }: PlanSources, task: Omit<ScriptTask, 'on'>): Step {
  const on = inventory.hosts.filter(({ name }) => name === host);
  if (on.length === 0) {
    const fix = "Make the command's parameter a required host.";
    throw new DefectError(`The step \`${task.id}\` has no host.`, { code: 'KEYBUZZ_STEP_WITHOUT_HOST', fix });
  }
  // The script may come across the password of any module on the host.
  return expandTask({ redactsAll: true, ...task, on }, { name: module, inputs: {} });
}

/** Plans one script that only reads on a host. */
export function planHostRead({ host, ...command }: HostCommand, sources: PlanSources, task: HostTask): PlannedRun {
  const steps = [hostStep(host, sources, { ...task, mode: 'read', risk: 'none' })];
  return { plan: { subject: host, ...command, module, steps, locks: [] } };
}

/**
 * Plans one script that changes a host. The run holds the locks of the host's modules, and their checks must pass again
 * afterwards if they passed before. `surround` may add steps directly before and after the script.
 */
export function planHostChange(
  { host: name, ...command }: HostCommand,
  sources: PlanSources,
  task: HostTask & { risk: Exclude<Risk, 'none'> },
  surround = (step: Step): Step[] => [step],
): PlannedRun {
  const modules = modulesOn({ name }, sources);
  // The module `base` is not checked, because checking it would suppress its alerts for all hosts.
  const checked = [...modules.filter(({ isPerHost }) => isPerHost !== true), hostServices];
  const checks = checked.map((one) => checksAround(one, { name }, command.verb));
  const steps = [
    ...checks.map(({ before }) => before),
    ...surround(hostStep(name, sources, task)),
    ...checks.map(({ after }) => after),
  ];
  const host = { name, goesDown: false };
  return { plan: { subject: name, ...command, module, steps, locks: locksOn(modules), host, isRefusable: true } };
}
