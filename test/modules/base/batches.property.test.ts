import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { loadInventory, select, type Inventory } from '../../../src/inventory/index.ts';
import { BATCH_HOSTS_MAX, splitIntoBatches } from '../../../src/modules/base/batches.ts';
import { MODULES } from '../../../src/modules/index.ts';

const inventory = loadInventory(join(import.meta.dirname, '../../../inventory/servers.tsv'));

const roles = MODULES.flatMap((module) => Object.values(module.roles ?? {}));
const inBatches = (fleet: Inventory) => splitIntoBatches(fleet, roles);

/** Any part of the fleet, in any order. */
const anyFleet = fc
  .shuffledSubarray(inventory.hosts, { minLength: 1 })
  .map((hosts): Inventory => ({ ...inventory, hosts }));

/** Prefixes of host names of which a batch may have only one. */
const QUORUMS = [
  'redis-',
  'queue-',
  'minio-',
  'maria-',
  'proxysql-',
  'haproxy-',
  'k8s-master-',
  'k8s-worker-',
  'mail-mx-',
];

describe('the batches of a deploy', () => {
  it('hold every host exactly once, and at most ten', () => {
    fc.assert(
      fc.property(anyFleet, (fleet) => {
        const batches = inBatches(fleet);
        const names = batches.flat().map(({ name }) => name);
        expect([...names].sort()).toEqual(fleet.hosts.map(({ name }) => name).sort());
        for (const batch of batches) expect(batch.length).toBeLessThanOrEqual(BATCH_HOSTS_MAX);
        for (const batch of batches) expect(batch).not.toHaveLength(0);
      }),
    );
  });

  it('never hold two members of one quorum', () => {
    fc.assert(
      fc.property(anyFleet, (fleet) => {
        for (const batch of inBatches(fleet)) {
          for (const prefix of [...QUORUMS, 'db-']) {
            expect(batch.filter(({ name }) => name.startsWith(prefix)).length).toBeLessThanOrEqual(1);
          }
        }
      }),
    );
  });

  it('hold at most a quarter of many workers', () => {
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 60 }), (count) => {
        const [worker] = select(inventory, { subrole: 'worker' });
        if (worker === undefined) throw new Error('no worker');
        const hosts = Array.from({ length: count }, (_, index) => ({ ...worker, name: `worker-${index}` }));
        const most = Math.max(...inBatches({ ...inventory, hosts }).map((batch) => batch.length));
        expect(most).toBeLessThanOrEqual(Math.max(1, count / 4));
      }),
    );
  });

  it('end with the orchestrator alone, wherever it is in the file', () => {
    fc.assert(
      fc.property(anyFleet, (fleet) => {
        const batches = inBatches(fleet);
        if (fleet.hosts.some(({ name }) => name === 'install-01')) {
          expect(batches.at(-1)?.map(({ name }) => name)).toEqual(['install-01']);
        }
      }),
    );
  });

  it('start with a reserve server, and are seven for the whole fleet', () => {
    const batches = inBatches(inventory);
    expect(batches[0]?.[0]?.name).toBe('app-01');
    expect(batches).toHaveLength(7);
  });
});
