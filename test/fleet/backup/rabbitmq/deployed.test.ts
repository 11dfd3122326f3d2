import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { openLiveDeployment } from '../../operator.ts';
import { HOSTS, servers, SHARED_CORES } from '../../rabbitmq/cluster.ts';
import { attempt, CREDENTIALS, onlySources, sh, STORE, succeed } from '../backups.ts';
import { describeDefinitions, type Cluster } from './definitions.ts';

describe('backups of a deployed RabbitMQ', () => {
  let cluster: Cluster;

  beforeAll(async () => {
    const real = await openLiveDeployment([...HOSTS, STORE], {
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
    await cluster.rebuild();
  });

  afterAll(() => cluster.real.close());

  describeDefinitions(() => cluster);

  it('has nothing to deploy afterwards', async () => {
    expect(await attempt(cluster.real, 'deploy rabbitmq')).toBe('ok: Nothing to change.');
  });
});
