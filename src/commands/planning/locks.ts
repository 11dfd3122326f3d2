import type { Host } from '../../inventory/index.ts';
import { hostsOfModule, type Module } from '../../modules/contract/module.ts';
import {
  isChange,
  listStages,
  stepsOfStage,
  targetsOfStep,
  type Plan,
  type Stage,
} from '../../modules/contract/plan.ts';
import type { PlanSources } from './stages.ts';

/** Listing a module's hosts is slow, and `update all` needs them several times for each host. */
const deployableBySources = new WeakMap<PlanSources, { module: Module; hosts: string[] }[]>();

/** The deployable modules that use this host, in their order. */
export function modulesOn(host: Pick<Host, 'name'>, sources: PlanSources): Module[] {
  const deployable =
    deployableBySources.get(sources) ??
    sources.modules
      .filter((module) => module.isAdopted ?? 'deploy' in module.operations)
      .map((module) => ({ module, hosts: hostsOfModule(module, sources.inventory) }));
  deployableBySources.set(sources, deployable);
  return deployable.filter(({ hosts }) => hosts.includes(host.name)).map(({ module }) => module);
}

/** The locks of these modules. `base` runs on every host and would lock all clusters, so only its own lock counts. */
export function locksOn(modules: readonly Module[]): string[] {
  const own = modules.flatMap(({ name, locks, isPerHost }) => (isPerHost === true ? [name] : locks));
  return [...new Set(own)].sort();
}

/** The lock for a change that belongs to no module's host. */
const FALLBACK_LOCK = 'base';

/**
 * Returns a plan in which every stage with a change has locks. A stage for which the planner has named none gets the
 * locks of the hosts that it changes.
 */
export function withLocks(plan: Plan, sources: PlanSources): Plan {
  const stages = listStages(plan).map((stage): Stage => {
    const changes = stepsOfStage(plan, stage).filter(isChange);
    if (stage.locks.length > 0 || changes.length === 0) return stage;
    const locks = locksOn(changes.flatMap(targetsOfStep).flatMap((name) => modulesOn({ name }, sources)));
    return { ...stage, locks: locks.length > 0 ? locks : [FALLBACK_LOCK] };
  });
  const locks = [...new Set([...plan.locks, ...stages.flatMap((stage) => stage.locks)])].sort();
  return { ...plan, locks, ...(plan.stages && { stages }) };
}
