import { afterAll, beforeAll, describe } from '@jest/globals';
import { PROXIES } from '../../redis/moves.ts';
import { IMPORTS, startRedis, startServers } from '../../running/redis-setup.ts';
import { INSTALL_DOCKER, openRunningFleet } from '../../running/running-fleet.ts';
import { CREDENTIALS, onlySources, STORE, succeed } from '../backups.ts';
import { describeBackups, describeRepository } from './backup-faults.ts';
import { NODES, type Cluster } from './cluster.ts';
import { describeCrashes, describeOutages } from './restore-faults.ts';

describe('backups of an adopted Redis in containers', () => {
  let cluster: Cluster;

  beforeAll(async () => {
    const options = { credentials: CREDENTIALS, platform: onlySources('redis') };
    const real = await openRunningFleet([...NODES, ...Object.keys(PROXIES), STORE], IMPORTS, options);
    cluster = {
      real,
      stop: 'docker stop redis-sentinel redis',
      async rebuild() {
        await Promise.all(NODES.map((host) => real.sh(host, INSTALL_DOCKER)));
        await startServers(real);
      },
    };
    await startRedis(real);
    // Docker starts such containers at boot, even if they were stopped.
    await real.sh('redis-02', 'docker update --restart always redis redis-sentinel');
    await succeed(real, 'adopt redis');
    await succeed(real, 'deploy redis');
  });

  afterAll(() => cluster.real.close());

  describeBackups(() => cluster, 'adopted');
  describeRepository(() => cluster, 'adopted');
  describeCrashes(() => cluster, 'adopted');
  describeOutages(() => cluster, 'adopted');
});
