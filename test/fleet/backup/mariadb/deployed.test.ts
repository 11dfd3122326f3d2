import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { openLiveDeployment } from '../../deployment.ts';
import { HEALTHY } from '../../mariadb/cluster.ts';
import { attempt, CREDENTIALS, listKept, onlySources, sh, STORE, succeed } from '../backups.ts';
import { cancelRestore } from '../crashes.ts';
import { postponeTimer } from '../hourly.ts';
import { OFF_SITE_LOGIN, START_OFF_SITE_STORE } from '../orchestrator.ts';
import { awaitStream, describeBinlog, describeStream, expectBinlogExpires } from './binlog.ts';
import { askRoot, expectRestored, readData, takeBackup, type Cluster } from './cluster.ts';
import { describeBackups, describeLoss, describeRestore, describeSetup } from './faults.ts';

describe('backups of a deployed MariaDB cluster', () => {
  let cluster: Cluster;

  beforeAll(async () => {
    const real = await openLiveDeployment({
      deployed: ['mariadb'],
      hosts: [STORE],
      credentials: { 'backup.env': CREDENTIALS['backup.env'] + OFF_SITE_LOGIN },
      platform: `${onlySources('mariadb')}  offSite: rest:http://127.0.0.1:8100/copy`,
    });
    cluster = {
      real,
      client: 'mariadb',
      app: { user: 'erpnext', from: '10.0.0.0/255.255.0.0', database: 'erpnext' },
      async install() {
        await succeed(real, 'deploy mariadb');
      },
    };
    await Promise.all([sh(real, STORE, START_OFF_SITE_STORE), postponeTimer(real, 'off-site')]);
  });

  afterAll(() => cluster.real.close());

  describeSetup(() => cluster);
  describeStream(() => cluster, 'deployed');
  describeBinlog(() => cluster);
  it('deletes the binlogs that follow no dump', () => expectBinlogExpires(cluster));
  describeBackups(() => cluster, 'deployed');
  describeRestore(() => cluster, 'deployed');

  it('starts no empty cluster after a cancelled restore, and restores a backup that lacks its socket logins', async () => {
    const { real } = cluster;
    const data = await readData(cluster);
    await askRoot(cluster, "drop user mysql@localhost; alter user root@localhost identified by 'as in a container'");
    const at = await takeBackup(cluster);
    const kept = listKept(await cancelRestore(real, `mariadb ${at}`, 'stop'));
    for (const verb of ['deploy', 'repair'])
      expect(await attempt(real, `${verb} mariadb`)).toMatch(/^refused.*restore/s);
    expect(listKept(await succeed(real, `restore mariadb ${at}`))).toEqual(kept);
    await expectRestored(cluster, data);
  });

  describeLoss(() => cluster, 'deployed');

  it('is as deploy mariadb leaves it, and streams again', async () => {
    await awaitStream(cluster);
    const settings = 'select @@binlog_expire_logs_seconds, @@slave_connections_needed_for_purge';
    expect(await askRoot(cluster, settings)).toBe('21600\t0');
    expect(await attempt(cluster.real, 'deploy mariadb')).toBe('ok: Nothing to change.');
    expect(await attempt(cluster.real, 'status mariadb')).toBe(HEALTHY);
  });
});
