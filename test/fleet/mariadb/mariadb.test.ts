import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { filesWithCanary, watchedWhile } from '../canary.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { describeFaults } from '../injected.ts';
import { isLong, itLong } from '../../long/options.ts';
import { command, interrupt, runFailover, resume } from '../operator.ts';
import { previewWith } from '../preview-with.ts';
import { describeProxysql } from '../proxysql/suite.ts';
import {
  readAnswers,
  ask,
  askRoot,
  findChosen,
  HEALTHY,
  OWN_TABLES,
  PROBE_HOST,
  servers,
  readStatus,
  untilHealthy,
} from './cluster.ts';
import { LAGGING, MARIADB_TABLE } from './faults.ts';
import { installForeignNode, joinAsForeignNode } from './foreign-node.ts';
import { ALL_DOWN, expectRefusal, repair } from './incidents.ts';
import { expectFailedOver } from './moved.ts';

/** Everything that a deploy must not restart. */
const UNITS = 'mariadb.service';

/** Makes the last part of Debian's start script outlast a step of the deploy, and note whether our user came meanwhile. */
const SLOW_UPGRADE = `check_root_accounts() {
  sleep 8
  mariadb -N -e "select count(*) from mysql.user where user = 'erpnext'" >/run/mysqld/users-during-upgrade
}`;

describe('mariadb and proxysql, driven by Slack messages alone, on real hosts', () => {
  let real: LiveDeployment;

  beforeAll(async () => {
    real = await openLiveDeployment({ empty: ['mariadb', 'proxysql'] });
  });

  afterAll(async () => {
    await real.close();
  });

  const on = async (host: string, shell: string) => (await real.fleet.exec(host, shell)).stdout;

  it('is deployed without showing a credential (in long runs, despite a broken host)', async () => {
    await on('maria-03', `cat >/etc/default/mariadb <<'END'\n${SLOW_UPGRADE}\nEND`);
    const seen = await watchedWhile(real.fleet, servers, async () => {
      if (isLong) {
        await on('maria-02', 'mv /etc/apt/sources.list /etc/apt/sources.list.aside');
        const run = await command(real, 'deploy mariadb');
        expect(describeOutcome(run)).toMatch(/maria-02: Could not install mariadb-server/);
        expect(await on('maria-01', 'systemctl is-active mariadb')).toBe('inactive\n');
        await on('maria-02', 'mv /etc/apt/sources.list.aside /etc/apt/sources.list');
        expect(describeOutcome(await resume(real, run))).toBe(HEALTHY);
      } else {
        expect(describeOutcome(await command(real, 'deploy mariadb'))).toBe(HEALTHY);
      }
    });
    expect(seen).toEqual([]);
  });

  it("creates no user while Debian's upgrade still runs on a node, as the two can deadlock", async () => {
    const read = async () => (await on('maria-03', 'cat /run/mysqld/users-during-upgrade')).trim() || undefined;
    const users = await until('the end of the upgrade', 60_000, read);
    await on('maria-03', 'rm /etc/default/mariadb');
    expect(users).toBe('0');
  });

  it("has three nodes that accept the applications' writes and return them on every node", async () => {
    expect(await readStatus(real, 'wsrep_cluster_size')).toEqual(['3', '3', '3']);
    await ask(real, 'maria-01', 'create table kept (id int primary key auto_increment, host varchar(20))');
    for (const host of servers) await ask(real, host, `insert into kept (host) values ('${host}')`);
    for (const host of servers) {
      const read = 'set session wsrep_sync_wait = 1; select group_concat(host order by host) from kept';
      expect(await ask(real, host, read)).toBe(servers.join(','));
    }
  });

  it('refuses a MariaDB on another host that tries to join, although no firewall stops it', async () => {
    await installForeignNode(real, PROBE_HOST);
    expect(await joinAsForeignNode(real, PROBE_HOST)).toBe('refused');
  });

  it('changes and restarts nothing on a second deploy, and needs no approval', async () => {
    const before = await real.starts(servers, UNITS);
    const again = await command(real, 'deploy mariadb');
    expect(describeOutcome(again)).toBe('ok: Nothing to change.');
    expect((await real.events(again)).filter(({ type }) => type === 'host.started')).toEqual([]);
    expect(await real.starts(servers, UNITS)).toEqual(before);
  });

  it.each([
    ['cluster', "This node belongs to the cluster keybuzz-galera, not to other, and a cluster can't be renamed."],
    ['database', "MariaDB has its data in erpnext, not in other, and a database can't be renamed."],
  ])('refuses another mariadb.%s in the plan', async (key, reason) => {
    const facts = { reason, fix: `Correct mariadb.${key} in platform.yaml.` };
    expect(await previewWith(real.fleet, mariadb, `mariadb: { ${key}: other }`)).toEqual({
      exitCode: 69,
      changes: [],
      facts,
    });
  });

  itLong("replaces Galera's default timeouts with ours without a restart", async () => {
    const file = '/etc/mysql/mariadb.conf.d/90-keybuzz.cnf';
    const readState = async () => ({
      file: await on('maria-02', `cat ${file}`),
      options: await askRoot(real, 'maria-02', 'select @@wsrep_provider_options'),
      starts: await real.starts(servers, UNITS),
    });
    const before = await readState();
    await on('maria-02', `sed -i 's/;evs[^"]*//' ${file}`);
    for (const setting of ['suspect_timeout = 5', 'keepalive_period = 1', 'join_retrans_period = 1']) {
      await askRoot(real, 'maria-02', `set global wsrep_provider_evs_${setting}`);
    }
    expect(describeOutcome(await command(real, 'deploy mariadb'))).toBe(HEALTHY);
    expect(await readState()).toEqual(before);
  });

  itLong('has left no credential in a file', async () => {
    for (const host of servers) expect(await filesWithCanary(real.fleet, host)).toEqual([]);
  });

  it('passes status and validate, and leaves no rows behind', async () => {
    expect(describeOutcome(await command(real, 'status mariadb'))).toBe(HEALTHY);
    expect(describeOutcome(await command(real, 'validate mariadb'))).toBe(HEALTHY);
    expect(await ask(real, 'maria-01', OWN_TABLES)).toBe('0');
  });

  itLong('restarts one node at a time for a changed setting, and repairs the users', async () => {
    await on('maria-02', 'sed -i s/max_connections.*/max_connections=99/ /etc/mysql/mariadb.conf.d/90-keybuzz.cnf');
    await askRoot(real, 'maria-01', `alter user erpnext@'10.0.0.0/255.255.0.0' identified by 'another'`);
    const before = await real.starts(servers, UNITS);
    const done = await command(real, 'deploy mariadb');
    expect(describeOutcome(done)).toBe(HEALTHY);
    const changes = (await real.events(done)).flatMap((event) => (event.type === 'host.finished' ? event.changes : []));
    expect(changes.map(({ host, kind, target }) => `${host} ${kind} ${target}`)).toEqual([
      'maria-02 file /etc/mysql/mariadb.conf.d/90-keybuzz.cnf',
      'maria-02 service mariadb.service',
      'maria-01 account erpnext',
    ]);
    const after = await real.starts(servers, UNITS);
    expect(after.map((text, index) => text === before[index])).toEqual([true, false, true]);
  });

  describeFaults(MARIADB_TABLE, {
    inCi: ['an empty gcomm:// left in the configuration'],
    open: () => ({ fleet: real.fleet, ask: () => real.ask(mariadb) }),
  });

  itLong('stops one node and brings it back by IST without losing a write, while the others serve', async () => {
    const chosen = await findChosen(real);
    const moved = await runFailover(real, 'failover', 'mariadb');
    await expectFailedOver(real, moved, chosen);
    expect(moved.checks).toMatchObject({ leave: 'pass' });
    const { 'outage-seconds': outage, lost, [`outage-${chosen}`]: away } = moved.facts;
    process.stdout.write(`failover: ${outage} s without a write, ${away} s on ${chosen}, ${lost} lost\n`);
  });

  itLong('reboots the host of a node without losing a write', async () => {
    await interrupt(real, 'mariadb', 'reboot maria-03');
  });

  itLong(
    'brings a killed node back by IST without losing a write, though the worker dies while it is down',
    async () => {
      const chosen = await findChosen(real);
      const moving = runFailover(real, 'drill', 'mariadb');
      await until('a killed node', 600_000, async () => {
        return (await on(chosen, 'systemctl is-failed mariadb')).trim() === 'failed' || undefined;
      });
      await real.worker.end('SIGKILL');
      await real.start('worker');
      const moved = await moving;
      await expectFailedOver(real, moved, chosen);
      expect(moved.checks).toMatchObject({ takeover: 'pass' });
      const { 'outage-seconds': outage, lost, [`outage-${chosen}`]: away } = moved.facts;
      process.stdout.write(`drill: ${outage} s without a write, ${away} s on ${chosen}, ${lost} lost\n`);
    },
  );

  describeProxysql(() => real);

  itLong.each([
    ['cluster-size', 'a node is down', 'systemctl stop mariadb', 'systemctl start mariadb'],
    [
      'synced',
      'a node is desynced, as a donor is',
      'mariadb -e "set global wsrep_desync = ON"',
      'mariadb -e "set global wsrep_desync = OFF"',
    ],
    ['caught-up', 'a node lags', LAGGING.begin, LAGGING.end],
  ])('fails the preflight check %s when %s, and changes nothing', async (check, _, begin, end) => {
    await untilHealthy(real);
    await on('maria-03', begin);
    const starts = await real.starts(['maria-01', 'maria-02'], UNITS);
    const refused = await command(real, 'drill mariadb');
    await on('maria-03', end);
    expect(describeOutcome(refused)).toMatch(/^refused/);
    expect((await readAnswers(real, refused))[check]).toBe('fail');
    expect(await real.starts(['maria-01', 'maria-02'], UNITS)).toEqual(starts);
  });

  itLong('refuses a deploy after a crash of all, and is repaired once the positions are approved', async () => {
    const rows = await ask(real, 'maria-01', 'select count(*) from kept');
    for (const host of servers) await real.fleet.killUnit(host, 'mariadb.service');
    for (const host of servers) await on(host, 'rm -r /run/systemd/system/mariadb.service.d; systemctl daemon-reload');
    const bootstrap = (await real.ask(mariadb)).find(({ check }) => check === 'bootstrap');
    expect(bootstrap).toMatchObject({ answer: 'fail', cause: ALL_DOWN });
    await expectRefusal(real, 'deploy mariadb', ALL_DOWN);
    const run = await repair(real);
    expect(run.approval?.changes.filter(({ detail }) => /its last write is \d/.test(detail))).toHaveLength(4);
    expect(describeOutcome(run)).toBe(HEALTHY);
    for (const host of servers) expect(await ask(real, host, 'select count(*) from kept')).toBe(rows);
  });

  itLong('removes the module after two approvals, keeps the data, and has nothing to do a second time', async () => {
    expect(describeOutcome(await command(real, 'remove mariadb'))).toMatch(/^ok/);
    for (const host of servers) {
      const left = await on(
        host,
        'ls /opt/keybuzz/mariadb /etc/mysql/mariadb.conf.d; systemctl is-enabled mariadb; ss -Hltn',
      );
      expect(left).toMatch(/data\.removed-\d{8}T\d{6}Z/);
      expect(left).toMatch(/^disabled$/m);
      expect(left).not.toMatch(/90-keybuzz|:3306|:4567/m);
    }
    expect(describeOutcome(await command(real, 'remove mariadb'))).toBe('ok: Nothing to change.');
  });
});
