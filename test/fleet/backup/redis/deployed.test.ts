import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { openLiveDeployment } from '../../deployment.ts';
import { attempt, CREDENTIALS, onlySources, STORE, succeed } from '../backups.ts';
import { describeBackups, describeRepository } from './backup-faults.ts';
import type { Cluster } from './cluster.ts';
import { describeCrashes, describeOutages } from './restore-faults.ts';

describe('backups of a deployed Redis', () => {
  let cluster: Cluster;

  beforeAll(async () => {
    const real = await openLiveDeployment({
      deployed: ['redis'],
      hosts: [STORE],
      credentials: CREDENTIALS,
      platform: onlySources('redis'),
    });
    cluster = {
      real,
      stop: 'systemctl stop redis-sentinel redis-server',
      async rebuild() {
        await succeed(real, 'deploy redis');
      },
    };
  });

  afterAll(() => cluster.real.close());

  describeBackups(() => cluster, 'deployed');
  describeRepository(() => cluster, 'deployed');
  describeCrashes(() => cluster, 'deployed');

  it('leaves a deploy of redis nothing to change', async () => {
    expect(await attempt(cluster.real, 'deploy redis')).toBe('ok: Nothing to change.');
  });

  describeOutages(() => cluster, 'deployed');
});
