import { describe, expect, it, jest } from '@jest/globals';
import * as checks from '../../../src/jobs/steps/checks.ts';
import type { WorkerContext } from '../../../src/jobs/steps/worker-context.ts';
import type { Module } from '../../../src/modules/contract/module.ts';
import { postgresql } from '../../../src/modules/postgresql/index.ts';
import * as postgresqlCluster from '../../modules/postgresql/cluster.ts';

const askChecks = jest.fn<typeof checks.askChecks>();
jest.unstable_mockModule('../../../src/jobs/steps/checks.ts', () => ({ ...checks, askChecks }));
const { guardRestart } = await import('../../../src/jobs/worker/restart-guard.ts');

type Cluster = Pick<typeof postgresqlCluster, 'buildInventory' | 'withFaults'>;
type Fault = Parameters<Cluster['withFaults']>[number];

/** Makes a function that guards the restart of a host's service on this port, in a cluster with some faults. */
function guardFor(module: Module, cluster: Cluster, port: number) {
  const inventory = cluster.buildInventory();
  const context = { modules: [module], inventory } as unknown as WorkerContext;
  return (host: string, ...faults: Fault[]) => {
    const hosts = cluster.withFaults(...faults);
    askChecks.mockResolvedValue({ results: module.assess(inventory, hosts), hosts });
    return guardRestart(context, { host, ports: [port] }, new AbortController().signal);
  };
}

describe("a restart while Patroni's store is unhealthy on one node", () => {
  const guard = guardFor(postgresql, postgresqlCluster, 5432);
  const leaderless: Fault = ['db-slave-02', { 'raft.leader': 'None' }];

  it('is refused on another node, even if PostgreSQL hangs there', async () => {
    await expect(guard('db-slave-01', leaderless)).rejects.toThrow('db-slave-02 has no leader');
    const hanging: Fault = ['db-slave-01', { postgresql: 'silent' }];
    await expect(guard('db-slave-01', leaderless, hanging)).rejects.toThrow('db-slave-02 has no leader');
  });

  it('is allowed on that node', async () => {
    await expect(guard('db-slave-02', leaderless)).resolves.toBeUndefined();
  });
});
