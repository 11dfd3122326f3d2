import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { SERVER_PIN } from '../../../../src/modules/minio/pin.ts';
import { MINIO } from '../../../helpers/conda.ts';
import { describeWithConda } from '../../../helpers/tools.ts';
import { startMirror, type Mirror } from '../../host/mirror.ts';
import { ADD_NAMES, CANARIES, PROBE_HOST, servers, UNIT } from '../../minio/cluster.ts';
import { openLiveDeployment } from '../../operator.ts';
import { attempt, CREDENTIALS, onlySources, sh, STORE } from '../backups.ts';
import { describeObjects, type Cluster } from './objects.ts';

describeWithConda(MINIO)('backups of a deployed MinIO', () => {
  let cluster: Cluster;
  let mirror: Mirror;

  beforeAll(async () => {
    mirror = await startMirror([SERVER_PIN]);
    const real = await openLiveDeployment([...servers, PROBE_HOST, STORE], {
      credentials: { ...CREDENTIALS, 'minio.env': `ROOT_PASSWORD=${CANARIES.ROOT_PASSWORD}\n` },
      platform: mirror.downloads + onlySources('minio'),
    });
    const deploy = async () => {
      await Promise.all([...servers, PROBE_HOST].map((host) => sh(real, host, ADD_NAMES)));
      expect(await attempt(real, 'deploy minio')).toMatch(/^ok/);
    };
    cluster = {
      real,
      stop: `systemctl stop ${UNIT}`,
      async rebuild() {
        await Promise.all(servers.map((host) => real.fleet.reset(host)));
        await deploy();
      },
    };
    await deploy();
  });

  afterAll(async () => {
    await mirror.close();
    await cluster.real.close();
  });

  describeObjects(() => cluster);

  it('has nothing to deploy afterwards', async () => {
    expect(await attempt(cluster.real, 'deploy minio')).toBe('ok: Nothing to change.');
  });
});
