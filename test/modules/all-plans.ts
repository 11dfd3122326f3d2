import { planRestore, planWithSource } from '../../src/commands/planning/backups.ts';
import { planEnroll, type ModuleRequest, type PlanSources } from '../../src/commands/planning/plan.ts';
import { planReboot } from '../../src/commands/planning/reboot.ts';
import { planUpdate } from '../../src/commands/planning/rolling.ts';
import { planLogs, planRestart, planServices } from '../../src/commands/planning/services.ts';
import { withAdopted } from '../../src/modules/contract/adopted.ts';
import { listVerbs, type Module } from '../../src/modules/contract/module.ts';
import type { Plan } from '../../src/modules/contract/plan.ts';
import { MODULES } from '../../src/modules/index.ts';
import { inventory } from '../commands/fakes.ts';
import { planRequest } from '../commands/plans.ts';
import { inventory as withOffSite } from './backup/store.ts';

const ADOPTABLE = MODULES.filter(({ adoption }) => adoption !== undefined).map(({ name }) => name);

const deployed: PlanSources = { inventory, modules: MODULES };
const adopted: PlanSources = { ...deployed, modules: withAdopted(MODULES, ADOPTABLE) };

const TAKES_SOURCE = ['status', 'validate', 'backup'];

function planVerbs(module: Module, sources: PlanSources): Plan[] {
  return listVerbs(module)
    .filter((verb) => verb !== 'plan')
    .map((verb) => ({ verb, module: module.name, source: '' }))
    .map((request) => (TAKES_SOURCE.includes(request.verb) ? planWithSource : planRequest)(request, sources).plan);
}

function planOnHosts(sources: PlanSources): Plan[] {
  return [
    ...['redis-01', 'minio-01', 'maria-01', 'k8s-worker-01'].map((host) =>
      planReboot({ host, isHard: false }, sources),
    ),
    planRestart({ host: 'minio-01', service: 'minio' }, sources),
  ].map(({ plan }) => plan);
}

function planTheRest(): Plan[] {
  const requests: ModuleRequest[] = [
    { verb: 'deploy', module: 'all' },
    { verb: 'validate', module: '' },
    { verb: 'deploy', module: 'lb', prune: true },
    { verb: 'adopt', module: 'redis', undo: true },
    { verb: 'failover', module: 'postgresql', emergency: 'db-master-01' },
  ];
  return [
    ...requests.map((request) => planRequest(request, deployed)),
    planReboot({ host: 'db-master-01', isHard: true }, deployed),
    planUpdate({ target: 'redis' }, deployed),
    planServices('redis-01', deployed),
    planLogs({ host: 'redis-01', service: 'redis-server' }, deployed),
    planEnroll('redis-01', deployed),
    planRestore('postgresql', { at: 1_764_349_230, isCopy: false }, deployed),
    planRestore('off-site', { at: undefined, isCopy: false }, { ...deployed, inventory: withOffSite }),
    planRestore('redis', { at: undefined, isCopy: false }, deployed),
    planRestore('rabbitmq', { at: undefined, isCopy: false }, deployed),
    planRestore('minio', { at: undefined, isCopy: false }, deployed),
    planRestore('temporal-db-01', { at: undefined, isCopy: false }, deployed),
    planRestore('postgresql', { at: undefined, isCopy: true }, deployed),
  ].map(({ plan }) => plan);
}

/** Every plan for the default inventory: where KeyBuzz has deployed the modules, and where it has adopted them. */
export const ALL_PLANS = {
  deployed: [...MODULES.flatMap((module) => planVerbs(module, deployed)), ...planOnHosts(deployed), ...planTheRest()],
  adopted: [
    ...adopted.modules.filter(({ isAdopted }) => isAdopted).flatMap((module) => planVerbs(module, adopted)),
    ...planOnHosts(adopted),
  ],
};
