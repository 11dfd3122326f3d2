import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { describeLong } from '../../long/options.ts';
import { command } from '../operator.ts';
import { expectRepair, expectStatus, switchWal, WAL_IS_GONE } from '../postgresql/incidents.ts';
import { CONTAINERS, NODES, HOSTS, IMPORTS, startPostgresql, type RunningPostgresql } from './postgresql-setup.ts';
import { openRunningFleet } from './running-fleet.ts';

describeLong('incidents of PostgreSQL in containers', () => {
  let real: RunningPostgresql;

  beforeAll(async () => {
    real = await startPostgresql(await openRunningFleet(HOSTS, IMPORTS), CONTAINERS);
    expect(describeOutcome(await command(real, 'adopt postgresql'))).toMatch(/^ok/);
    await expectStatus(real, 'writes pass', 'pooler pass');
  });

  afterAll(() => real.close());

  it('rebuilds a replica whose WAL is gone, and keeps its container and old data', async () => {
    const primary = await real.primary();
    const replica = NODES.find((host) => host !== primary) ?? '';
    const readContainer = () => real.sh(replica, "docker inspect -f '{{.Id}}' patroni");
    const container = await readContainer();
    await real.sh(replica, 'docker stop -t 60 patroni');
    const drop = `select pg_drop_replication_slot('${replica.replaceAll('-', '_')}')`;
    await real.sql(primary, `${switchWal(12)}; checkpoint; ${drop}; checkpoint`);
    await real.sh(replica, 'docker start patroni');
    await expectStatus(real, `degraded: ${replica} ${WAL_IS_GONE}`, `button: repair postgresql ${replica}`);
    await expectRepair(real, 'repair postgresql');
    expect(await real.sql(replica, 'table orders')).toBe('42');
    expect(await real.sh(replica, 'cat /opt/keybuzz/postgres/data.removed-*/PG_VERSION')).toBe('17');
    expect(await readContainer()).toBe(container);
  });

  it('drops an inactive slot', async () => {
    const edit = 'patronictl -c /etc/patroni/patroni.yml edit-config --quiet --force -s slots.old_backup.type=physical';
    await real.sh(await real.primary(), `docker exec patroni ${edit}`);
    await expectStatus(real, 'Slot old_backup is inactive');
    await expectRepair(real, 'repair postgresql old_backup');
    await expectStatus(real, 'No slot is inactive');
  });

  it('has restarted no bystander and leaked no password', () => real.expectNoHarm());
});
