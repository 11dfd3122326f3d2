import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { MINIO } from '../../../helpers/conda.ts';
import { describeWithConda } from '../../../helpers/tools.ts';
import { openLiveDeployment } from '../../deployment.ts';
import { ADD_NAMES, servers, UNIT } from '../../minio/cluster.ts';
import { describeInTurn } from '../../turns.ts';
import { attempt, CREDENTIALS, onlySources, sh, STORE, formatAt, readSource } from '../backups.ts';
import { describeObjects, type Cluster } from './objects.ts';
import { RUN_CONTAINER, WAIT, IMPORTS, installMinio } from '../../running/minio-setup.ts';
import { openRunningFleet } from '../../running/running-fleet.ts';
import { withS3 } from './contents.ts';

const DRIVE = '/opt/keybuzz/minio/data';
const START = `${ADD_NAMES}; mount --mkdir -t tmpfs tmpfs ${DRIVE}; ${RUN_CONTAINER}; ${WAIT}`;

describeWithConda(MINIO)('the real MinIO', () => {
  describeInTurn('deployed')('backups of a deployed MinIO', () => {
    let cluster: Cluster;

    beforeAll(async () => {
      const real = await openLiveDeployment({
        deployed: ['minio'],
        hosts: [STORE],
        credentials: CREDENTIALS,
        platform: onlySources('minio'),
      });
      cluster = {
        real,
        stop: `systemctl stop ${UNIT}`,
        async rebuild() {
          await Promise.all(servers.map((host) => real.fleet.reset(host)));
          await Promise.all(servers.map((host) => sh(real, host, ADD_NAMES)));
          expect(await attempt(real, 'deploy minio')).toMatch(/^ok/);
        },
      };
    });

    afterAll(() => cluster.real.close());

    describeObjects(() => cluster);

    it('has nothing to deploy afterwards', async () => {
      expect(await attempt(cluster.real, 'deploy minio')).toBe('ok: Nothing to change.');
    });
  });

  describeInTurn('adopted')('backups of an adopted MinIO in containers', () => {
    let cluster: Cluster;

    beforeAll(async () => {
      const real = await openRunningFleet([...servers, STORE], IMPORTS, {
        credentials: CREDENTIALS,
        platform: onlySources('minio'),
      });
      await installMinio(real);
      const everywhere = (script: string) => Promise.all(servers.map((host) => real.sh(host, script)));
      cluster = {
        real,
        stop: 'docker stop storage',
        async rebuild() {
          await everywhere(`docker rm -f storage; umount ${DRIVE}`);
          await everywhere(START);
        },
      };
      await everywhere(START);
      expect(await attempt(real, 'adopt minio')).toMatch(/^ok/);
    });

    afterAll(() => cluster.real.close());

    describeObjects(() => cluster);

    it('restores nothing while a drive has no room', async () => {
      const { real } = cluster;
      await withS3(real, 's3 empty -X DELETE; s3 files/packed -X DELETE');
      await sh(real, 'minio-03', `mount -o remount,size=$(($(df --output=used ${DRIVE} | tail -n 1) + 512))k ${DRIVE}`);
      const at = formatAt((await readSource(real, 'minio')).newest?.at ?? 0);
      expect(await attempt(real, `restore minio ${at}`)).toMatch(/^failed: .*MinIO has no room/);
      await expect(withS3(real, 's3 empty')).rejects.toThrow('NoSuchBucket');
    });
  });
});
