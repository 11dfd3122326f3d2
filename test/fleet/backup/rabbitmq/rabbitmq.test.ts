import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { openLiveDeployment } from '../../deployment.ts';
import { servers, SHARED_CORES } from '../../rabbitmq/cluster.ts';
import { describeInTurn } from '../../turns.ts';
import { attempt, CREDENTIALS, onlySources, sh, STORE, succeed } from '../backups.ts';
import { describeDefinitions, type Cluster } from './definitions.ts';
import { correctProxies, startNodes, startRabbitmq, HOSTS, IMPORTS } from '../../running/rabbitmq.ts';
import { INSTALL_DOCKER, openRunningFleet } from '../../running/running-fleet.ts';

describeInTurn('deployed')('backups of a deployed RabbitMQ', () => {
  let cluster: Cluster;

  beforeAll(async () => {
    const real = await openLiveDeployment({
      deployed: ['rabbitmq'],
      hosts: [STORE],
      credentials: CREDENTIALS,
      platform: onlySources('rabbitmq'),
    });
    cluster = {
      real,
      async rebuild() {
        await Promise.all(servers.map((host) => sh(real, host, `systemctl set-environment ${SHARED_CORES}`)));
        await succeed(real, 'deploy rabbitmq');
      },
    };
  });

  afterAll(() => cluster.real.close());

  describeDefinitions(() => cluster);

  it('has nothing to deploy afterwards', async () => {
    expect(await attempt(cluster.real, 'deploy rabbitmq')).toBe('ok: Nothing to change.');
  });
});

describeInTurn('adopted')('backups of an adopted RabbitMQ in containers', () => {
  let cluster: Cluster;

  beforeAll(async () => {
    const real = await openRunningFleet([...HOSTS, STORE], IMPORTS, {
      credentials: CREDENTIALS,
      platform: onlySources('rabbitmq'),
    });
    cluster = {
      real,
      async rebuild() {
        await Promise.all(servers.map((host) => real.sh(host, INSTALL_DOCKER)));
        await startNodes(real);
      },
    };
    await startRabbitmq(real);
    await correctProxies(real);
    await succeed(real, 'adopt rabbitmq');
  });

  afterAll(() => cluster.real.close());

  describeDefinitions(() => cluster);
});
