import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { hasStopped, describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { command, runFailover } from '../operator.ts';
import { installGaleraByHand, onHost } from './by-hand.ts';
import { askRoot, findChosen, HEALTHY, servers, readStatus } from './cluster.ts';

describe('mariadb that somebody else installed, its credentials imported', () => {
  let real: LiveDeployment;

  const on = (host: string, shell: string) => onHost(real, host, shell);

  beforeAll(async () => {
    real = await openLiveDeployment({ empty: ['mariadb'] });
    await installGaleraByHand(real);
  });

  afterAll(async () => {
    await real.close();
  });

  it('passes status and validate', async () => {
    expect(describeOutcome(await command(real, 'status mariadb'))).toBe(HEALTHY);
    expect(describeOutcome(await command(real, 'validate mariadb'))).toBe(HEALTHY);
  });

  it('refuses to stop a node with a long-running transaction, and changes nothing', async () => {
    const chosen = await findChosen(real);
    const hold = '(echo "start transaction with consistent snapshot;"; sleep 600) | mariadb';
    await on(chosen, `systemd-run -q --unit=hold bash -c '${hold}'`);
    const old = 'select count(*) from information_schema.innodb_trx where trx_started < now() - interval 15 second';
    await until('an old transaction', 600_000, async () => (await askRoot(real, chosen, old)) === '1' || undefined);
    const refused = await real.when(await real.run('operator', 'failover mariadb'), hasStopped);
    expect(describeOutcome(refused)).toContain(`Transactions older than 15 s on ${chosen}: 1`);
    await on(chosen, 'systemctl stop hold');
    expect(await findChosen(real)).toBe(chosen);
    expect(await readStatus(real, 'wsrep_cluster_size')).toEqual(['3', '3', '3']);
  });

  it.each(['failover', 'drill'] as const)('survives a %s without losing a write', async (verb) => {
    const chosen = await findChosen(real);
    const moved = await runFailover(real, verb, 'mariadb');
    expect(moved.outcome).toMatch(/^ok/);
    expect(moved.checks).toMatchObject({ outage: 'pass', 'lost-writes': 'pass', rejoin: 'pass' });
    expect(await readStatus(real, 'wsrep_cluster_size')).toEqual(['3', '3', '3']);
    process.stdout.write(`${verb} of ${chosen}: ${moved.facts['outage-seconds']} s without a write\n`);
  });

  it('rejoins by a full copy when the others no longer have the writes that it missed, and reports that', async () => {
    const small = `sed -i 's/gcache.size=64M/gcache.size=8M/' /etc/mysql/mariadb.conf.d/70-own.cnf && systemctl restart mariadb`;
    for (const host of servers) await on(host, small);
    const chosen = await findChosen(real);
    const stays = servers.find((host) => host !== chosen) ?? 'none';
    await on(stays, `mariadb -e "create table erpnext.flood (id int primary key, text longtext)"`);
    // More than gcache holds, once the node is gone. Then many small writes: a donor must still have the newest.
    const size = `mariadb -NBe "select variable_value from information_schema.global_status where variable_name = 'wsrep_cluster_size'"`;
    const write = (id: number, times: number) =>
      `echo "replace into erpnext.flood values (${id}, repeat(uuid(), ${times}));"`;
    const writes = `for n in {1..60}; do ${write(1, 8000)}; done; for n in {1..400}; do ${write(2, 1)}; done`;
    await on(
      stays,
      `cat >/run/flood <<'EOT'\nuntil [[ $(${size}) == 2 ]]; do sleep 0.1; done\n{ ${writes}; } | mariadb\nEOT`,
    );
    await on(stays, 'systemd-run -q --unit=flood -p RemainAfterExit=yes bash /run/flood');
    const moved = await runFailover(real, 'drill', 'mariadb');
    await on(stays, 'systemctl stop flood && mariadb -e "drop table erpnext.flood"');
    const isDone = moved.outcome.startsWith('ok');
    expect(isDone ? '' : await on(chosen, 'journalctl --no-pager -q -n 150 -u mariadb')).toBe('');
    expect(moved.checks).toMatchObject({ 'lost-writes': 'pass', rejoin: 'warn' });
    expect(JSON.stringify(await real.events(moved.run))).toContain('needed a full copy to rejoin (SST)');
    expect(await readStatus(real, 'wsrep_cluster_size')).toEqual(['3', '3', '3']);
  });

  it('refuses a deploy with the reason, and changes nothing', async () => {
    const refused = await real.when(await real.run('operator', 'deploy mariadb'), hasStopped);
    expect(describeOutcome(refused)).toMatch(/^refused: maria-01: MariaDB on this host was not installed by KeyBuzz/);
  });

  it('is adopted without a restart, and stays healthy', async () => {
    const before = await real.starts(servers, 'mariadb.service');
    expect(describeOutcome(await command(real, 'adopt mariadb'))).toMatch(/^ok/);
    expect(await on('maria-01', 'cat /var/lib/keybuzz/services')).toBe('3306 systemd mariadb.service\n');
    expect(describeOutcome(await command(real, 'status mariadb'))).toMatch(/^ok/);
    expect(await real.starts(servers, 'mariadb.service')).toEqual(before);
  });
});
