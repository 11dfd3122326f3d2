import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { openLiveDeployment } from '../../deployment.ts';
import { CANARIES } from '../../postgresql/cluster.ts';
import { attempt, CREDENTIALS, markTime, onlySources, sh, STORE, succeed } from '../backups.ts';
import {
  awaitHealthy,
  describeLostSlot,
  describeRestore,
  describeStream,
  NODES,
  type Cluster,
} from '../cluster-faults.ts';
import { ask } from '../point-in-time.ts';

describe('backups of a deployed PostgreSQL cluster', () => {
  let cluster: Cluster;

  beforeAll(async () => {
    const real = await openLiveDeployment({
      deployed: ['postgresql'],
      hosts: [STORE],
      credentials: CREDENTIALS,
      platform: onlySources('postgresql'),
    });
    cluster = {
      real,
      admin: (host, sql) => sh(real, host, `runuser -u postgres -- psql -XAtqc "${sql}"`),
      async rebuild() {
        await Promise.all(NODES.map((host) => real.fleet.reset(host)));
        await succeed(real, 'deploy postgresql');
      },
    };
  });

  afterAll(() => cluster.real.close());

  describeStream(() => cluster, 'deployed');

  it('keeps its access when postgresql is deployed again', async () => {
    const { real } = cluster;
    expect(await attempt(real, 'deploy postgresql')).toBe('ok: Nothing to change.');
    await succeed(real, `restart ${STORE} keybuzz-stream@postgresql`);
    await succeed(real, `reboot ${STORE}`);
    await succeed(real, 'validate backup');
    expect(await attempt(real, 'deploy backup')).toBe('ok: Nothing to change.');
  });

  describeLostSlot(() => cluster, 'deployed');
  describeRestore(() => cluster, 'deployed');

  it('restores a paused Patroni with etcd, to a time when its roles had other passwords', async () => {
    const { real, admin } = cluster;
    expect(await attempt(real, 'migrate postgresql')).toMatch(/^ok/);
    const primary = await awaitHealthy(cluster);
    await succeed(real, 'backup postgresql');
    const { POSTGRES_PASSWORD: postgres, REPLICATION_PASSWORD: replicator, APP_PASSWORD: keybuzz } = CANARIES;
    const roles = Object.entries({ postgres, replicator, keybuzz });
    await admin(primary, roles.map(([role]) => `alter role ${role} password 'old'`).join(';'));
    const at = await markTime();
    await admin(primary, roles.map(([role, password]) => `alter role ${role} password '${password}'`).join(';'));
    await ask(real, 'truncate notes');
    await sh(real, primary, 'patronictl -c /etc/patroni/config.yml pause --wait');
    await succeed(real, `restore postgresql ${at}`);
    expect(await attempt(real, 'status postgresql')).toMatch(/^ok: \d+ pass, 1 warn$/);
    expect(await ask(real, 'table notes')).toContain('first');
  });
});
