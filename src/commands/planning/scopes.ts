import { APPS_MODULE } from '../../modules/contract/apps.ts';
import { hostsOfModule } from '../../modules/contract/module.ts';
import {
  hasSeveralStages,
  isChange,
  listStages,
  scopeOfStage,
  stepsOfStage,
  targetsOfStep,
  type Plan,
  type Scope,
  type Stage,
} from '../../modules/contract/plan.ts';
import { hostServices } from '../../modules/services/index.ts';
import { modulesOn } from './locks.ts';
import { findServingRoles, modulesWithRole } from './roles.ts';
import type { PlanSources } from './stages.ts';

/** The modules that depend on a host, which a restart, a reboot or an update disturbs. */
function listDisturbed(host: string, sources: PlanSources): string[] {
  const users = modulesOn({ name: host }, sources).filter(({ isPerHost }) => isPerHost !== true);
  return [...users, ...modulesWithRole(host, sources)].map(({ name }) => name);
}

/**
 * The modules that serve on a host which another module changes, as `base` and `backup` do. The list is empty if that
 * module only changes its own part of a shared host: its ports in HAProxy, or the apps in Kubernetes.
 */
function listOwners(host: string, module: string, sources: PlanSources): string[] {
  const serving = Object.keys(findServingRoles(host, sources));
  return module === APPS_MODULE || serving.includes(module) ? [] : serving;
}

function listScopesOfStage(plan: Plan, stage: Stage, sources: PlanSources): Scope[] {
  const steps = stepsOfStage(plan, stage);
  const isStatus = hasSeveralStages(plan) && !steps.some(isChange);
  const own = { ...scopeOfStage(plan, stage), ...(isStatus && { verb: 'status' }) };
  const on = (host: string, modules: string[]) => modules.map((module) => ({ ...own, module, hosts: [host] }));
  const ofOwners = (hosts: string[]) =>
    [...new Set(hosts)].flatMap((one) => on(one, listOwners(one, stage.module, sources)));
  const host = stage.turn?.host ?? plan.host?.name;
  const disturbed = host === undefined ? [] : on(host, listDisturbed(host, sources));
  const module = sources.modules.find(({ name }) => name === stage.module);
  const checked = steps.flatMap((step) => (step.kind === 'checks' ? (step.hosts ?? []) : []));

  if (module === undefined || module.name === hostServices.name) {
    // The steps that modules add to the work on a host count as work on that host, wherever they run.
    if (host !== undefined) return [...disturbed, ...on(host, [stage.module])];
    // A log exposes a module's data, and a host with a replaced key receives the module's passwords.
    const exposed = steps.filter((step) => step.kind !== 'enroll' || !step.onlyNew).flatMap(targetsOfStep);
    return [{ ...own, hosts: [...own.hosts, ...checked] }, ...ofOwners(exposed)];
  }
  const isOnNamedHosts = steps.every((step) => step.kind === 'checks' && step.hosts !== undefined);
  if (isOnNamedHosts && checked.length > 0) return [{ ...own, hosts: checked }];
  return [
    { ...own, hosts: [...own.hosts, ...(plan.app === undefined ? hostsOfModule(module, sources.inventory) : [])] },
    ...disturbed,
    ...ofOwners(steps.filter(isChange).flatMap(targetsOfStep)),
  ];
}

/**
 * Adds the scopes that follow from a plan's steps, so that no command can forget a module whose hosts it touches. `verb`
 * is the name by which the policy must grant them.
 */
export function withScopes(plan: Plan, sources: PlanSources, verb = plan.verb): Plan {
  const found = listStages(plan).flatMap((stage) => listScopesOfStage({ ...plan, verb }, stage, sources));
  const merged = new Map<string, Scope>();
  for (const scope of [...(plan.scopes ?? []), ...found]) {
    const key = `${scope.verb} ${scope.module} ${scope.risk}`;
    const hosts = new Set([...(merged.get(key)?.hosts ?? []), ...scope.hosts]);
    merged.set(key, { ...scope, hosts: [...hosts].sort() });
  }
  return { ...plan, scopes: [...merged.values()] };
}
