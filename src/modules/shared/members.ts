import { ConfigError } from '../../core/errors.ts';
import { select, type Host, type Inventory, type Selector } from '../../inventory/index.ts';
import type { Role, Roles } from '../contract/module.ts';

/** The hosts of a module by role, in the order of the inventory. */
export type Members<Of extends Roles> = Record<keyof Of, [Host, ...Host[]]>;

/** `role redis, subrole master`. */
function describe(selector: Selector): string {
  return Object.entries(selector)
    .map(([field, value]) => `${field} ${value}`)
    .join(', ');
}

/** "3 hosts with role redis (it has 2)" for each role with too few or too many hosts in the inventory. */
export function missingHosts(roles: Roles, inventory: Inventory): string[] {
  return Object.values(roles).flatMap(({ hosts, count, isMinimum = false }: Role) => {
    const found = select(inventory, hosts).length;
    if (found === count || (isMinimum && found > count)) return [];
    const wanted = `${isMinimum ? 'at least ' : ''}${count} ${count === 1 ? 'host' : 'hosts'}`;
    return [`${wanted} with ${describe(hosts)} (it has ${found})`];
  });
}

/**
 * Returns a function that finds the hosts of a module's roles. It throws ConfigError when the inventory lacks some of them;
 * `advice` is added to its message.
 */
export function memberFinder<Of extends Roles>(
  module: string,
  roles: Of,
  advice = '',
): (inventory: Inventory) => Members<Of> {
  return (inventory) => {
    const missing = missingHosts(roles, inventory);
    if (missing.length > 0) {
      throw new ConfigError(`The module ${module} needs ${missing.join(', ')}.${advice === '' ? '' : ` ${advice}`}`, {
        code: 'KEYBUZZ_ROLES_MISSING',
        fix: `Correct ROLE, SUBROLE or DOCKER_STACK in ${inventory.file}.`,
      });
    }
    const found = Object.entries(roles).map(([name, { hosts }]) => [name, select(inventory, hosts)]);
    return Object.fromEntries(found) as Members<Of>;
  };
}
