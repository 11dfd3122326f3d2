import { minio } from '../../../src/modules/minio/index.ts';
import { describeMissingVolumes } from './missing.ts';

describeMissingVolumes({
  options: { deployed: ['minio'] },
  nodes: [{ module: minio, unit: 'minio', host: 'minio-02', directory: '/opt/keybuzz/minio/data/drive1' }],
});
