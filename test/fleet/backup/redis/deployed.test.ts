import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { CREDENTIALS as REDIS } from '../../deployment.ts';
import { openLiveDeployment } from '../../operator.ts';
import { HOSTS } from '../../redis/moves.ts';
import { attempt, CREDENTIALS, onlySources, STORE, succeed } from '../backups.ts';
import { describeBackups, describeRepository } from './backup-faults.ts';
import type { Cluster } from './cluster.ts';
import { describeCrashes, describeOutages } from './restore-faults.ts';

describe('backups of a deployed Redis', () => {
  let cluster: Cluster;

  beforeAll(async () => {
    const credentials = { ...REDIS, ...CREDENTIALS };
    const real = await openLiveDeployment([...HOSTS, STORE], { credentials, platform: onlySources('redis') });
    cluster = {
      real,
      stop: 'systemctl stop redis-sentinel redis-server',
      async rebuild() {
        await succeed(real, 'deploy redis');
      },
    };
    await cluster.rebuild();
  });

  afterAll(() => cluster.real.close());

  describeBackups(() => cluster);
  describeRepository(() => cluster);
  describeCrashes(() => cluster);

  it('leaves a deploy of redis nothing to change', async () => {
    expect(await attempt(cluster.real, 'deploy redis')).toBe('ok: Nothing to change.');
  });

  describeOutages(() => cluster);
});
