import { ConfigError } from '../../core/errors.ts';
import { findOrchestrator, select, type Host, type Inventory, type Selector } from '../../inventory/index.ts';
import type { Port, Role, Roles } from '../contract/module.ts';

/** The nodes of a cluster: with three, one can be lost and two still form a majority. */
export const SERVER_COUNT = 3;

/** The inventory, with a module's hosts under the names of its roles. */
export type Site<RoleName extends string> = Inventory & Record<RoleName, [Host, ...Host[]]>;

/** The two HAProxy that several modules share, with the ports of one. */
export function haproxyRole(...ports: Port[]): Role {
  return { hosts: { role: 'lb', subrole: 'internal-haproxy' }, count: 2, ports: { haproxy: ports } };
}

/** `role redis, subrole master`. */
export function describeSelector(selector: Selector): string {
  return Object.entries(selector)
    .map(([field, value]) => `${field} ${value}`)
    .join(', ');
}

function isFilled({ hosts, count, isMinimum = false }: Role, inventory: Inventory): boolean {
  const found = select(inventory, hosts).length;
  return found === count || (isMinimum && found > count);
}

/** "3 hosts with role redis (it has 2)" for each role with too few or too many hosts in the inventory. */
export function missingHosts(roles: Roles, inventory: Inventory): string[] {
  return Object.values(roles)
    .filter((role) => !isFilled(role, inventory))
    .map(({ hosts, count, isMinimum = false }) => {
      const wanted = `${isMinimum ? 'at least ' : ''}${count} ${count === 1 ? 'host' : 'hosts'}`;
      return `${wanted} with ${describeSelector(hosts)} (it has ${select(inventory, hosts).length})`;
    });
}

/** Whether a platform does without a module: no host has its first role. Its other roles may be shared, as HAProxy is. */
export function isUnused(roles: Roles, inventory: Inventory): boolean {
  const [first] = Object.values(roles);
  return first !== undefined && select(inventory, first.hosts).length === 0;
}

/** Returns the hosts that have this role, in the role's order. */
export function selectMembers({ hosts, order = () => 0 }: Role, inventory: Inventory): Host[] {
  return select(inventory, hosts).sort(order);
}

/** Finds the hosts of a module's roles. Throws ConfigError when the inventory has too few or too many. */
export function findSite<R extends string>(
  module: string,
  roles: Readonly<Record<R, Role>>,
  inventory: Inventory,
): Site<R> {
  const missing = missingHosts(roles, inventory);
  if (missing.length > 0) {
    const advice = Object.values<Role>(roles).flatMap((role) => (isFilled(role, inventory) ? [] : (role.advice ?? [])));
    throw new ConfigError([`The module ${module} needs ${missing.join(', ')}.`, ...advice].join(' '), {
      code: 'KEYBUZZ_ROLES_MISSING',
      fix: `Correct ROLE, SUBROLE or DOCKER_STACK in ${inventory.file}.`,
    });
  }
  const members = Object.entries<Role>(roles).map(([name, role]) => [name, selectMembers(role, inventory)]);
  return { ...inventory, ...Object.fromEntries(members) } as Site<R>;
}

/** The same roles, for which one host each is enough. */
export function withAnySize<R extends string>(roles: Readonly<Record<R, Role>>): Record<R, Role> {
  const entries = Object.entries<Role>(roles).map(([name, role]) => [name, { ...role, count: 1, isMinimum: true }]);
  return Object.fromEntries(entries) as Record<R, Role>;
}

/** The hosts of all roles; one that has two of them is listed twice. */
export function listMembers<R extends string>(roles: Readonly<Record<R, Role>>, site: Site<R>): Host[] {
  return (Object.keys(roles) as R[]).flatMap((role) => site[role]);
}

/** The orchestrator. Throws ConfigError when the inventory has none. */
export function findProbeHost(module: string, inventory: Inventory): Host {
  const probeHost = findOrchestrator(inventory);
  if (probeHost !== undefined) return probeHost;
  throw new ConfigError(`The module ${module} needs 1 host with role orchestrator to run write probes (it has 0).`, {
    code: 'KEYBUZZ_ROLES_MISSING',
    fix: `Correct ROLE in ${inventory.file}.`,
  });
}
