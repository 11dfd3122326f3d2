import { select } from '../../inventory/index.ts';
import type { Module } from '../../modules/contract/module.ts';
import type { PlanSources } from './stages.ts';

/** The modules in which a host has a role, even if the inventory has too few hosts for KeyBuzz to check them. */
export function modulesWithRole(host: string, { inventory, modules }: PlanSources): Module[] {
  const hosts = select(inventory, { name: host });
  return modules.filter(({ roles = {} }) =>
    Object.values(roles).some((role) => select({ hosts }, role.hosts).length > 0),
  );
}

/** The name of the role in which a host listens on a port, by the name of each module that the host serves. */
export function findServingRoles(host: string, { inventory, modules }: PlanSources): Record<string, string> {
  const hosts = select(inventory, { name: host });
  const roles = modules.flatMap((module) =>
    Object.entries(module.roles ?? {})
      .filter(([, role]) => role.ports !== undefined && select({ hosts }, role.hosts).length > 0)
      .map(([role]) => [module.name, role] as const),
  );
  return Object.fromEntries(roles);
}
