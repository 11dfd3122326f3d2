import type { AccessRequest } from '../policy/rules.ts';
import type { PlanSources } from './stages.ts';

/**
 * What the policy must allow for a command on a lock: work on the module of that name, or else on the only module that
 * takes the lock. A lock that several modules or none take needs a rule for all modules.
 */
export function requestOnLock(
  verb: string,
  lock: string,
  { modules, inventory }: PlanSources,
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
