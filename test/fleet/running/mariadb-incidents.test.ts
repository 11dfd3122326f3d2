import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { describeLong } from '../../long/options.ts';
import { servers } from '../mariadb/cluster.ts';
import {
  ALL_DOWN,
  damage,
  expectRefusal,
  expectVerdict,
  failPower,
  repair,
  withWitness,
} from '../mariadb/incidents.ts';
import { command } from '../operator.ts';
import { powerOn } from '../power.ts';
import { askRoot, IMPORTS, startGalera } from './mariadb.ts';
import { openRunningFleet, type RunningFleet } from './running-fleet.ts';

const DATA = '/opt/keybuzz/mariadb/data';

describeLong('incidents of MariaDB in the containers of the running fleet', () => {
  let real: RunningFleet;
  let containers: string[];

  const listContainers = () => Promise.all(servers.map((host) => real.sh(host, 'docker ps -aq')));

  beforeAll(async () => {
    real = await openRunningFleet(servers, IMPORTS);
    await startGalera(real);
    expect(describeOutcome(await command(real, 'adopt mariadb'))).toMatch(/^ok/);
    containers = await listContainers();
  });

  afterAll(async () => {
    await real.close();
  });

  it('rebuilds a node with damaged data, and keeps that data', async () => {
    await withWitness(real, async () => {
      // A container that Docker starts again takes a full copy by itself.
      await real.sh('maria-02', 'docker update --restart no mariadb');
      await real.sh('maria-02', `docker stop -t 60 mariadb; ${damage(DATA)}; docker start mariadb`);
      await expectVerdict(real, /MariaDB on maria-02 can't start: its data is damaged.*\[repair mariadb maria-02]$/);
      await repair(real);
      await real.sh('maria-02', 'docker update --restart unless-stopped mariadb');
    });
    expect(await askRoot(real, 'maria-02', 'select id from orders.kept')).toBe('7');
    expect(await real.sh('maria-02', `ls ${DATA}.damaged-*/orders`)).toContain('kept.ibd');
  });

  it('starts on the node that always bootstraps if that has the newest data', async () => {
    await withWitness(real, async () => {
      for (const host of ['maria-03', 'maria-02', 'maria-01']) await real.sh(host, 'docker stop -t 60 mariadb');
      await repair(real);
    });
    expect(await askRoot(real, 'maria-03', "show status like 'wsrep_cluster_size'")).toMatch(/\t3$/);
  });

  it('comes back after a power failure, without that node if it is behind', async () => {
    await withWitness(real, async () => {
      await failPower(real.fleet, 'maria-01', async () => {
        await askRoot(real, 'maria-02', 'insert into orders.kept values (8)');
        // With their last view on both disks, these two might recover by themselves.
        await real.sh('maria-02', `rm ${DATA}/gvwstate.dat`);
      });
      await powerOn(real.fleet, servers);
      await expectVerdict(real, `down: ${ALL_DOWN}. [repair mariadb]`);
      await expectRefusal(real, 'restart maria-02 mariadb', ALL_DOWN);
      await repair(real);
    });
    expect(await askRoot(real, 'maria-03', 'select id from orders.kept')).toBe('7\n8');
    expect(await real.sh('maria-01', "docker inspect -f '{{.State.Status}}' mariadb")).toBe('exited');
    expect(await listContainers()).toEqual(containers);
  });
});
