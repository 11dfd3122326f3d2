import { afterAll, beforeAll, describe, expect } from '@jest/globals';
import { SERVERS } from '../../postgresql/cluster.ts';
import { CONTAINERS, startPostgresql, HOSTS, IMPORTS } from '../../running/postgresql-setup.ts';
import { INSTALL_DOCKER, openRunningFleet } from '../../running/running-fleet.ts';
import { CREDENTIALS, onlySources, STORE, succeed, VOLUME } from '../backups.ts';
import { describeLostSlot, describeRestore, describeStream, type Cluster } from '../cluster-faults.ts';

const RESTIC = `restic -r ${VOLUME}/pushed/postgresql -p ${VOLUME}/sources/postgresql.key --no-lock`;

describe('backups of an adopted PostgreSQL cluster in containers', () => {
  let cluster: Cluster;

  beforeAll(async () => {
    const hosts = await openRunningFleet([...HOSTS, STORE], IMPORTS, {
      credentials: CREDENTIALS,
      platform: onlySources('postgresql'),
    });
    const real = await startPostgresql(hosts, CONTAINERS);

    /** Test hosts all have the same image, so the backup host loads the saved one in their place. */
    async function rebuildNode([host, address]: [string, string]): Promise<void> {
      const saved = (tag: string, path: string) => `${RESTIC} dump --host ${host} --tag ${tag} latest ${path}`;
      expect(await real.sh(STORE, `${saved('image', 'image.tar')} | docker load`)).toMatch(/^Loaded image/);
      const settings = await real.sh(
        STORE,
        `${saved('software', '/var/lib/keybuzz/software/configuration.tar')} | tar -xO`,
      );
      expect(CONTAINERS.server(host, address)).toContain(settings);
      expect(settings).toContain(host);
      await real.fleet.reset(host);
      await real.sh(host, `${INSTALL_DOCKER}\n${CONTAINERS.server(host, address)}`);
    }

    cluster = {
      real,
      admin: (host, sql) => real.sql(host, sql, 'postgres'),
      async rebuild() {
        await Promise.all(Object.entries(SERVERS).map(rebuildNode));
        await real.primary();
      },
    };
    await succeed(real, 'adopt postgresql');
  });

  afterAll(() => cluster.real.close());

  describeStream(() => cluster, 'adopted');
  describeLostSlot(() => cluster, 'adopted');
  describeRestore(() => cluster, 'adopted');
});
