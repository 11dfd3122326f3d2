import type { Inventory } from '../../inventory/index.ts';
import type { Module } from '../../modules/contract/module.ts';
import type { AccessRequest } from '../policy/rules.ts';

/** Serialises enrollments: all of them write the one known_hosts file. */
export const KNOWN_HOSTS_LOCK = 'known-hosts';

/** Every lock that a run can take, sorted. */
export function lockNames(modules: readonly Pick<Module, 'locks'>[]): string[] {
  return [...new Set([...modules.flatMap(({ locks }) => locks), KNOWN_HOSTS_LOCK])].sort();
}

/**
 * What the policy must allow for a command on a lock: work on the module of that name, or else on the only module that
 * takes the lock. A lock that several modules or none take needs a rule for all modules.
 */
export function requestOnLock(
  verb: string,
  lock: string,
  { modules, inventory }: { modules: readonly Module[]; inventory: Inventory },
): AccessRequest & { module: string } {
  const named = modules.filter(({ name, locks }) => name === lock && locks.includes(lock));
  const owners = named.length > 0 ? named : modules.filter(({ locks }) => locks.includes(lock));
  const [owner] = owners;
  const hosts = owners.flatMap((module) => module.hosts(inventory).map(({ name }) => name));
  return {
    verb,
    module: owner === undefined || owners.length > 1 ? '' : owner.name,
    targets: [...new Set(hosts)].sort(),
  };
}
