import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { loadInventory, parsePlatform, type Inventory } from '../../../src/inventory/index.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { openOwnWorker } from '../in-process.ts';
import { command } from '../operator.ts';
import { onHost } from './by-hand.ts';
import { askRoot, HEALTHY, readStatus, SERVERS, servers, untilHealthy } from './cluster.ts';
import { installForeignNode, joinAsForeignNode } from './foreign-node.ts';

const FOREIGN = 'mail-mx-01';
const FOREIGN_ADDRESS = '10.0.0.161';
const SPARE = 'app-01';
const SPARE_ADDRESS = '10.0.0.180';
const FILE = '/etc/mysql/mariadb.conf.d/90-keybuzz.cnf';

describe('a deployed Galera without base, and a MariaDB on another host', () => {
  let real: LiveDeployment;

  beforeAll(async () => {
    real = await openLiveDeployment({ deployed: ['mariadb'], hosts: [FOREIGN, SPARE] });
    await installForeignNode(real, FOREIGN);
  });

  afterAll(async () => {
    await real.close();
  });

  const readAllowlist = (host: (typeof servers)[number] = 'maria-02') =>
    askRoot(real, host, 'select ip from mysql.wsrep_allowlist order by ip');
  const OWN_NODES = Object.values(SERVERS).join('\n');

  /** Deploys with a worker whose inventory differs from the repository's. */
  async function deployWith(change: (inventory: Inventory) => Inventory): Promise<string> {
    const inventory = change(loadInventory(real.buildEnvironment('worker').KEYBUZZ_INVENTORY ?? ''));
    const worker = await openOwnWorker({ ...real, inventory }, MODULES);
    try {
      return describeOutcome(await worker.perform({ verb: 'deploy', module: 'mariadb', override: 'no base' }));
    } finally {
      await worker.close();
    }
  }

  it('refuses the foreign node', async () => {
    expect(await joinAsForeignNode(real, FOREIGN)).toBe('refused');
    expect(await readStatus(real, 'wsrep_cluster_size')).toEqual(['3', '3', '3']);
  });

  it('lets it in without the allowlist, as version 1.0.0 did, and a deploy then reports the node', async () => {
    for (const host of servers) await onHost(real, host, `sed -i /^wsrep_allowlist/d ${FILE}`);
    await askRoot(real, 'maria-01', 'delete from mysql.wsrep_allowlist');
    expect(await joinAsForeignNode(real, FOREIGN)).toBe('joined');
    const run = await command(real, 'deploy mariadb');
    expect(describeOutcome(run)).toMatch(/^paused: .*Galera has a node that is neither in the inventory/);
    await real.decide('operator', run, 'abandon');
    await onHost(real, FOREIGN, 'systemctl stop mariadb');
    await untilHealthy(real);
  });

  it('is closed by the next deploy, without a restart', async () => {
    const before = await real.starts(servers, 'mariadb.service');
    expect(describeOutcome(await command(real, 'deploy mariadb'))).toBe(HEALTHY);
    expect(await real.starts(servers, 'mariadb.service')).toEqual(before);
    expect(await joinAsForeignNode(real, FOREIGN)).toBe('refused');
  });

  it('admits an address that is added to mariadb.otherNodes while all nodes are stopped, until it is removed there', async () => {
    for (const host of servers) await onHost(real, host, 'systemctl stop mariadb');
    const platform = parsePlatform(`mariadb: { gcache: 128M, otherNodes: [${FOREIGN_ADDRESS}] }`, 'platform.yaml');
    expect(await deployWith((inventory) => ({ ...inventory, platform }))).toBe(HEALTHY);
    for (const host of servers) expect(await readAllowlist(host)).toBe(`${FOREIGN_ADDRESS}\n${OWN_NODES}`);
    expect(await joinAsForeignNode(real, FOREIGN)).toBe('joined');
    await onHost(real, FOREIGN, 'systemctl stop mariadb');
    expect(describeOutcome(await command(real, 'deploy mariadb'))).toBe(HEALTHY);
    for (const host of servers) expect(await readAllowlist(host)).toBe(OWN_NODES);
  });

  it('admits a host that replaces a lost node in the inventory, and no longer that node', async () => {
    await real.fleet.stop('maria-03');
    const replace = (inventory: Inventory): Inventory => ({
      ...inventory,
      hosts: inventory.hosts
        .filter(({ name }) => name !== 'maria-03')
        .map((host) => (host.name === SPARE ? { ...host, role: 'db', subrole: 'mariadb' } : host)),
    });
    expect(await deployWith(replace)).toBe(HEALTHY);
    expect(await readAllowlist()).toBe(OWN_NODES.replace(SERVERS['maria-03'], SPARE_ADDRESS));
  });
});
