import { beforeAll, describe, expect, it } from '@jest/globals';
import { proxysql } from '../../../src/modules/proxysql/index.ts';
import { hasStopped, describeOutcome } from '../../helpers/slack/runs.ts';
import { filesWithCanary } from '../canary.ts';
import type { LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { describeFaults } from '../injected.ts';
import { itLong } from '../../long/options.ts';
import { OWN_TABLES, servers, readStatus } from '../mariadb/cluster.ts';
import { command, interrupt, planLosses, runFailover, type FailoverResult } from '../operator.ts';
import { previewWith } from '../preview-with.ts';
import { listMade, roll } from '../update/results.ts';
import { ask as askThrough, CANARIES, client, proxies, type Proxy } from './cluster.ts';
import { PROXYSQL_TABLE } from './faults.ts';

const UNITS = 'proxysql.service';

/** These proxies have no load balancer, so its check always warns. */
const HEALTHY = 'ok: 10 pass, 1 warn';

/** The proxies' hosts are still empty; MariaDB is deployed and healthy. */
export function describeProxysql(open: () => LiveDeployment): void {
  describe('proxysql, with fake-proxysql in front of a real Galera cluster', () => {
    let real: LiveDeployment;

    beforeAll(() => {
      real = open();
    });

    const on = async (host: string, shell: string) => (await real.fleet.exec(host, shell)).stdout;

    const ask = (proxy: Proxy, statement: string) => askThrough(real, proxy, statement);

    const admin = (proxy: Proxy, statement: string) =>
      client(real, proxy, `-h 127.0.0.1 -P 6032 -u admin -p${CANARIES.ADMIN_PASSWORD}`, statement);

    /** The checks that don't pass, apart from those for recent errors and for the missing load balancer. */
    const notPassing = async () => {
      const results = await real.ask(proxysql);
      return results
        .filter(({ check, answer }) => answer !== 'pass' && check !== 'load-balancer' && check !== 'monitor')
        .map(({ check }) => check);
    };

    const untilHealthy = () =>
      until('healthy proxies', 600_000, async () => (await notPassing()).length === 0 || undefined);

    it('routes both proxies to one writer, and keeps the admin interface local', async () => {
      expect(describeOutcome(await command(real, 'deploy proxysql'))).toBe(HEALTHY);
      const writers = await Promise.all(proxies.map((proxy) => ask(proxy, 'select @@wsrep_node_address')));
      expect(new Set(writers).size).toBe(1);
      await expect(client(real, 'proxysql-01', '-h 127.0.0.1 -P 6032 -u admin -padmin', 'select 1')).rejects.toThrow(
        /1045/,
      );
      expect(await on('proxysql-01', 'ss -Hltn sport = :6032')).toMatch(/127\.0\.0\.1:6032/);
    });

    itLong(
      'changes nothing and restarts nothing when it is deployed again, and left credentials in the listed files alone',
      async () => {
        const before = await real.starts(proxies, UNITS);
        expect(describeOutcome(await command(real, 'deploy proxysql'))).toBe('ok: Nothing to change.');
        expect(await real.starts(proxies, UNITS)).toEqual(before);
        const listed = proxysql.credentials.flatMap(({ files }) => files);
        for (const host of proxies) {
          const found = (await filesWithCanary(real.fleet, host)).map((line) => line.split(' '));
          expect(found.filter(([, path]) => !listed.includes(path ?? ''))).toEqual([]);
          expect(found.filter(([mode]) => (parseInt(mode ?? '7777', 8) & 0o137) !== 0)).toEqual([]);
          expect(found).not.toEqual([]);
        }
        for (const host of servers) expect(await filesWithCanary(real.fleet, host)).toEqual([]);
      },
    );

    it('refuses another mariadb.database in the plan, as applications would lose their login', async () => {
      const facts = {
        reason: expect.stringContaining('in erpnext, not in other'),
        fix: 'Correct mariadb.database in platform.yaml.',
      };
      expect(await previewWith(real.fleet, proxysql, 'mariadb: { database: other }', CANARIES)).toEqual({
        exitCode: 69,
        changes: [],
        facts,
      });
    });

    it('passes validate, and leaves no rows behind', async () => {
      expect(describeOutcome(await command(real, 'validate proxysql'))).toBe(HEALTHY);
      expect(await ask('proxysql-01', OWN_TABLES)).toBe('0');
    });

    describeFaults(PROXYSQL_TABLE, {
      inCi: ['a proxy stopped'],
      open: () => ({ fleet: real.fleet, ask: () => real.ask(proxysql) }),
    });

    itLong('repairs drift with LOAD and SAVE alone', async () => {
      const before = await real.starts(proxies, UNITS);
      await admin('proxysql-01', 'update mysql_query_rules set destination_hostgroup = 30');
      await admin('proxysql-01', 'load mysql query rules to runtime');
      await admin(
        'proxysql-02',
        "update global_variables set variable_value = '9000' where variable_name = 'mysql-monitor_galera_healthcheck_interval'",
      );
      const done = await command(real, 'deploy proxysql');
      expect(describeOutcome(done)).toBe(HEALTHY);
      const changes = (await real.events(done)).flatMap((event) =>
        event.type === 'host.finished' ? event.changes : [],
      );
      expect(changes.map(({ host, kind, target }) => `${host} ${kind} ${target}`)).toEqual([
        'proxysql-01 setting proxysql:mysql-query-rules',
        'proxysql-02 setting proxysql:mysql-variables',
      ]);
      expect(await real.starts(proxies, UNITS)).toEqual(before);
    });

    async function expectFailedOver(moved: FailoverResult): Promise<void> {
      expect(moved.outcome).toMatch(/^ok/);
      expect(moved.checks).toMatchObject({ outage: 'pass', 'lost-writes': 'pass' });
      expect(moved.facts).toMatchObject({ lost: '0', 'lost-by-all': '0' });
      expect(Number(moved.facts.acknowledged)).toBeGreaterThan(100);
      expect(await readStatus(real, 'wsrep_cluster_size')).toEqual(['3', '3', '3']);
      expect(await readStatus(real, 'wsrep_local_state')).toEqual(['4', '4', '4']);
      for (const host of [...servers, ...proxies]) expect(await on(host, 'ls -A /run/systemd/system')).toBe('');
      expect(await ask('proxysql-01', OWN_TABLES)).toBe('0');
    }

    it('fails over to another writer without losing a write', async () => {
      await untilHealthy();
      const moved = await runFailover(real, 'failover', 'proxysql');
      await expectFailedOver(moved);
      expect(moved.checks).toMatchObject({ switch: 'pass' });
      process.stdout.write(`failover: ${moved.facts['outage-seconds']} s without a write, ${moved.facts.lost} lost\n`);
    });

    itLong("names the writer's MyISAM rows once in each plan that moves it", async () => {
      await untilHealthy();
      const writer = await ask('proxysql-01', 'select @@wsrep_node_name');
      await ask('proxysql-01', 'create table legacy (i int primary key) engine = MyISAM');
      await ask('proxysql-01', 'insert into legacy values (1)');
      const lost = [`${writer}: MyISAM table erpnext.legacy`];
      for (const text of ['failover proxysql', 'drill proxysql', `restart ${writer} mariadb`]) {
        expect([text, await planLosses(real, text)]).toEqual([text, lost]);
      }
      // With another setting in its file, a deploy restarts the node.
      const file = '/etc/mysql/mariadb.conf.d/90-keybuzz.cnf';
      await on(writer, `echo 'max_connections = 99' >>${file}`);
      expect(await planLosses(real, 'deploy mariadb')).toEqual(lost);
      await on(writer, `sed -i '$d' ${file}`);
      await ask('proxysql-01', 'drop table legacy');
    });

    itLong('moves the writer before it restarts it, within the outage that it reports', async () => {
      await untilHealthy();
      const writer = await ask('proxysql-01', 'select @@wsrep_node_name');
      const checks = await interrupt(real, 'proxysql', `restart ${writer} mariadb`);
      expect(checks).toMatchObject({ switch: 'pass', 'lost-writes': 'pass' });
    });

    itLong('updates the proxies in turn, and reboots each once', async () => {
      await untilHealthy();
      for (const host of proxies) await on(host, 'touch /run/reboot-required');
      const made = listMade(await roll(real, 'update proxysql'));
      expect(made.filter((change) => change.endsWith('rebooted'))).toHaveLength(proxies.length);
    });

    itLong('survives a killed writer and then a killed proxy without losing a write', async () => {
      await untilHealthy();
      const moved = await runFailover(real, 'drill', 'proxysql');
      await expectFailedOver(moved);
      expect(moved.checks).toMatchObject({ takeover: 'pass', rejoin: 'pass', 'other-serves': 'pass' });
      process.stdout.write(`drill: ${moved.facts['outage-seconds']} s without a write, ${moved.facts.lost} lost\n`);
    });

    itLong('refuses while a node is down, and changes nothing', async () => {
      await untilHealthy();
      await on('maria-03', 'systemctl stop mariadb');
      await until('backends fails', 600_000, async () => (await notPassing()).includes('backends') || undefined);
      const refused = await command(real, 'drill proxysql');
      expect(describeOutcome(refused)).toMatch(/^refused/);
      expect((await real.events(refused)).map(({ type }) => type)).not.toContain('host.started');
      await on('maria-03', 'systemctl start mariadb');
      await untilHealthy();
    });

    itLong('refuses in the plan while the other proxy is down', async () => {
      await on('proxysql-02', 'systemctl stop proxysql');
      const refused = await real.when(await real.run('operator', 'drill proxysql'), hasStopped);
      expect(describeOutcome(refused)).toMatch(/The proxy on proxysql-02 reports no writer/);
      expect((await real.events(refused)).map(({ type }) => type)).not.toContain('approval.requested');
      await on('proxysql-02', 'systemctl start proxysql');
      await untilHealthy();
    });

    itLong('removes the proxies and all their passwords after two approvals', async () => {
      expect(describeOutcome(await command(real, 'remove proxysql'))).toMatch(/^ok/);
      for (const host of proxies) {
        expect(await on(host, 'systemctl is-enabled proxysql; ss -Hltn')).not.toMatch(/^enabled|:3306|:6032/m);
        expect(await filesWithCanary(real.fleet, host)).toEqual([]);
      }
      expect(describeOutcome(await command(real, 'remove proxysql'))).toBe('ok: Nothing to change.');
    });
  });
}
