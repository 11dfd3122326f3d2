import { findOrchestrator } from '../../inventory/index.ts';
import { BACKUP } from '../../modules/backup/index.ts';
import { listSources } from '../../modules/backup/sources.ts';
import { hostsOfModule, type Module } from '../../modules/contract/module.ts';
import type { Plan } from '../../modules/contract/plan.ts';
import { SERVICES_MODULE } from '../../modules/contract/services.ts';
import { checksStep } from '../../modules/shared/steps.ts';
import type { PlannedRun } from './plan.ts';
import { findServingRoles } from './roles.ts';
import { buildStage, planOfStages, type PlanSources } from './stages.ts';

/** Checks a host, its services, the modules that it serves and its backup, as far as the person may see them. */
export function planHostStatus(host: string, sources: PlanSources, isAllowed: (plan: Plan) => boolean): PlannedRun {
  const { inventory, modules } = sources;
  const roles = findServingRoles(host, sources);
  const source = listSources(modules, inventory).find(({ hosts }) => hosts.some(({ name }) => name === host))?.name;
  const names = ['base', SERVICES_MODULE, ...Object.keys(roles), ...(source === undefined ? [] : [BACKUP])];
  const related = modules.filter(
    (module) => names.includes(module.name) && hostsOfModule(module, inventory).length > 0,
  );

  const checks = checksStep('checks', 'Check health', [], 0);
  const planChecks = (checked: Module[]) =>
    planOfStages(
      { title: `status ${host}`, verb: 'status', subject: host },
      checked.map((module) => buildStage(module, [module.isPerHost ? { ...checks, hosts: [host] } : checks])),
    );
  const allowed = related.filter((module) => isAllowed(planChecks([module])));
  const hidden = related
    .filter((module) => module.name !== BACKUP && !allowed.includes(module))
    .map(({ name }) => name);

  // If the person may see nothing of the host, the plan keeps all modules, so that the policy refuses it.
  const plan = planChecks(allowed.some(({ name }) => name !== BACKUP) ? allowed : related);
  const isOrchestrator = findOrchestrator(inventory)?.name === host;
  const membership = { roles, hidden, isOrchestrator, ...(source && { source }) };
  return { plan: { ...plan, hasIndependentStages: true, membership } };
}

/** Plans to read the disk usage of a host, or of all hosts if `host` is empty. */
export function planDisk(host: string): PlannedRun {
  const step = { ...checksStep('checks', 'Check the disks', [], 0), ...(host !== '' && { hosts: [host] }) };
  const command = { title: `disk ${host}`.trim(), verb: 'disk', subject: host || 'all hosts' };
  return { plan: { ...command, module: 'base', steps: [step], locks: [] } };
}
