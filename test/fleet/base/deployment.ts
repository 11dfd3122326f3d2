import { parsePlatform, type Inventory, type Platform } from '../../../src/inventory/index.ts';
import type { Closer, RunState } from '../../../src/jobs/index.ts';
import { createBase } from '../../../src/modules/base/index.ts';
import type { CheckResult } from '../../../src/modules/contract/checks.ts';
import type { Module } from '../../../src/modules/contract/module.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { createInventory } from '../../../src/modules/inventory/index.ts';
import { startDns } from '../host/dns.ts';
import type { Fleet } from '../host/fleet.ts';
import { openInProcess } from '../in-process.ts';
import { planSteps } from '../../modules/operations.ts';

/** The machine's own address when install-01 is one of the hosts. */
export const OWN_ADDRESS = '10.0.0.254';

/** Another domain, and a resolver that the hosts can reach. */
export const TEST_PLATFORM = parsePlatform(
  `{ domain: keybuzz.test, hosts: { resolvers: [${OWN_ADDRESS}] } }`,
  'platform.yaml',
);

/** What one deploy does differently from TEST_PLATFORM. */
interface Changes {
  hosts?: Partial<Platform['hosts']>;
  rollbackSeconds?: number;
}

const inventoryModule = createInventory(MODULES);

/** The module base with the ports of all modules, and without their locks, as it is alone here. */
export function baseWith({ hosts, rollbackSeconds }: Changes = {}): Module {
  const base = createBase(
    MODULES.map((module) => ({ ...module, locks: [] })),
    rollbackSeconds,
  );
  const platform = { ...TEST_PLATFORM, hosts: { ...TEST_PLATFORM.hosts, ...hosts } };
  return {
    ...base,
    operations: { deploy: (inventory) => planSteps(base, 'deploy', { ...inventory, platform }) },
  };
}

/** A worker in this process over real hosts, with the modules base and inventory. */
export interface BaseDeployment {
  fleet: Fleet;
  inventory: Inventory;
  credentialsDirectory: string;
  /** Deploys with these changes and approves if needed. Resolves to the state in which the run ended or paused. */
  deploy(changes?: Changes): Promise<RunState>;
  /** Runs a verb of a module that stands in for base. */
  run(verb: string, module: Module): Promise<RunState>;
  /** Resumes a paused run, with the settings of its plan. */
  resume(runId: string): Promise<RunState>;
  abandon(runId: string): Promise<RunState>;
  status(module: 'base' | 'inventory'): Promise<CheckResult[]>;
  close: Closer;
}

/** Opens it on freshly reset hosts. */
export async function openBaseDeployment(hosts: readonly string[]): Promise<BaseDeployment> {
  const base = baseWith();
  const real = await openInProcess({ hosts, modules: [inventoryModule, base], platform: TEST_PLATFORM });
  const dns = await startDns(OWN_ADDRESS);
  return {
    ...real,
    deploy: (changes) => real.run('deploy', baseWith(changes)),
    status: (module) => real.status(module === 'base' ? base : inventoryModule),
    async close() {
      await dns.close();
      await real.close();
    },
  };
}
