import { select } from '../../inventory/index.ts';
import { BACKUP } from '../../modules/backup/index.ts';
import { listSources } from '../../modules/backup/sources.ts';
import { hostsOfModule, type Module } from '../../modules/contract/module.ts';
import type { Plan } from '../../modules/contract/plan.ts';
import { SERVICES_MODULE } from '../../modules/contract/services.ts';
import { checksStep } from '../../modules/shared/steps.ts';
import type { PlannedRun } from './plan.ts';
import { buildStage, planOfStages, type PlanSources } from './stages.ts';

/** By module, the name of the role in which the host serves it. */
function findRoles(name: string, { inventory, modules }: PlanSources): Record<string, string> {
  const hosts = select(inventory, { name });
  const roles = modules.flatMap((module) =>
    Object.entries(module.roles ?? {})
      .filter(([, role]) => role.ports !== undefined && select({ hosts }, role.hosts).length > 0)
      .map(([role]) => [module.name, role] as const),
  );
  return Object.fromEntries(roles);
}

/** Checks a host, and as far as the person may see them: its services, the modules that it serves, and its backup. */
export function planHostStatus(host: string, sources: PlanSources, isAllowed: (plan: Plan) => boolean): PlannedRun {
  const { inventory, modules } = sources;
  const roles = findRoles(host, sources);
  const source = listSources(modules, inventory).find(({ hosts }) => hosts.some(({ name }) => name === host))?.name;
  const related = [SERVICES_MODULE, ...Object.keys(roles), ...(source === undefined ? [] : [BACKUP])];

  const checks = checksStep('checks', 'Check health', [], 0);
  const planChecks = (checked: Module[]) =>
    planOfStages(
      { title: `status ${host}`, verb: 'status', subject: host },
      checked.map((module) => buildStage(module, [module.isPerHost ? { ...checks, hosts: [host] } : checks])),
    );
  const isShown = (module: Module) =>
    related.includes(module.name) && hostsOfModule(module, inventory).length > 0 && isAllowed(planChecks([module]));

  const plan = planChecks(modules.filter((module) => module.name === 'base' || isShown(module)));
  return { plan: { ...plan, hasIndependentStages: true, membership: { roles, ...(source && { source }) } } };
}

/** Reads the disk usage of a host; of all hosts when `host` is empty. */
export function planDisk(host: string): PlannedRun {
  const step = { ...checksStep('checks', 'Check the disks', [], 0), ...(host !== '' && { hosts: [host] }) };
  const command = { title: `disk ${host}`.trim(), verb: 'disk', subject: host || 'all hosts' };
  return { plan: { ...command, module: 'base', steps: [step], locks: [] } };
}
