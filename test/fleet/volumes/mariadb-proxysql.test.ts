import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { proxysql } from '../../../src/modules/proxysql/index.ts';
import { describeMissingVolumes } from './missing.ts';

describeMissingVolumes({
  options: { deployed: ['mariadb'], empty: ['proxysql'] },
  setUp: 'deploy proxysql',
  nodes: [
    { module: proxysql, unit: 'proxysql', host: 'proxysql-02', directory: '/var/lib/proxysql' },
    { module: mariadb, unit: 'mariadb', host: 'maria-02', directory: '/opt/keybuzz/mariadb/data' },
  ],
});
