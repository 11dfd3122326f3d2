import { postgresql } from '../../../src/modules/postgresql/index.ts';
import { describeMissingVolumes } from './missing.ts';

describeMissingVolumes({
  options: { deployed: ['postgresql'] },
  setUp: 'migrate postgresql',
  nodes: [
    { module: postgresql, unit: 'patroni', host: 'db-slave-01', directory: '/opt/keybuzz/postgresql/data' },
    { module: postgresql, unit: 'etcd', host: 'db-slave-02', directory: '/opt/keybuzz/postgresql/etcd' },
  ],
});
