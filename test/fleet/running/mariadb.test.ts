import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { readBlock } from '../../docs/markdown.ts';
import { watchedWhile } from '../canary.ts';
import { itLong } from '../../long/options.ts';
import { PROBE_HOST, servers } from '../mariadb/cluster.ts';
import { command, interrupt, planLosses, runFailover, runStatus } from '../operator.ts';
import { askRoot, expectAdopted, expectRefused, IMPORTS, listFindings, startGalera, readStarts } from './mariadb.ts';
import { openRunningFleet, type RunningFleet } from './running-fleet.ts';

describe('MariaDB in the containers of the running fleet', () => {
  let real: RunningFleet;

  beforeAll(async () => {
    real = await openRunningFleet(servers, IMPORTS);
    await startGalera(real);
  });

  afterAll(async () => {
    await real.close();
  });

  it('refuses to reboot the node that bootstraps, even before it is adopted', async () => {
    const before = await readStarts(real, servers);
    expect(describeOutcome(await command(real, 'reboot maria-01'))).toMatch(
      /^refused.*could split the Galera cluster/s,
    );
    expect(await readStarts(real, servers)).toEqual(before);
  });

  it('is adopted although its first node bootstraps, and then refuses deploy', async () => {
    await expectAdopted(real, 'mariadb', servers, ['restart-safe: fail', 'cluster-ports: warn']);
    await expectRefused(real, 'deploy mariadb', 'deploy mariadb: it was adopted');
  });

  // The failover and the drill below then rejoin a node through this rule, by IST and by SST.
  it('no longer warns of its open ports once each node has the firewall rule of the docs', async () => {
    await Promise.all(servers.map((host) => real.sh(host, readBlock('ports.md', 'NODES='))));
    expect(await listFindings(real, 'mariadb')).toEqual(['restart-safe: fail']);
  });

  it('passes the write test of validate, which fails only because of that node', async () => {
    const run = await command(real, 'validate mariadb');
    expect(run.steps.map(({ status }) => status)).toEqual(['ok', 'failed']);
    expect(describeOutcome(run)).toContain('maria-01 starts with --wsrep-new-cluster');
  });

  it.each(['failover', 'drill'] as const)('survives a %s of one other node, and loses no write', async (verb) => {
    const before = await readStarts(real, servers);
    const seen = await watchedWhile(real.fleet, [...servers, PROBE_HOST], async () => {
      const { outcome, checks, facts } = await runFailover(real, verb, 'mariadb');
      process.stdout.write(`${verb}: ${facts['outage-seconds']} s without a write, ${facts.lost} lost\n`);
      expect(outcome).toMatch(/^ok/);
      // Nothing recovers the position of a killed container, so it needs a full copy.
      const rejoin = verb === 'drill' ? 'warn' : 'pass';
      expect(checks).toMatchObject({ outage: 'pass', 'lost-writes': 'pass', rejoin });
    });
    expect(seen).toEqual([]);
    const after = await readStarts(real, servers);
    expect(servers.filter((_, at) => after[at] !== before[at]).join()).toMatch(/^maria-0[23]$/);
    expect(after.join()).not.toContain('keybuzz');
  });

  itLong('survives a restart of another node, within the outage that it reports', async () => {
    expect(await interrupt(real, 'mariadb', 'restart maria-02 mariadb')).toMatchObject({ 'lost-writes': 'pass' });
  });

  itLong(
    'names the rows that Galera does not replicate, in the status and in a plan that stops their node',
    async () => {
      const replicated = async () => (await runStatus(real, 'mariadb')).find(({ check }) => check === 'replicated');
      // The applications' user can't see this database.
      const sql = `create database old; create table old.unused (i int primary key) engine = Aria;
      create table old.legacy (i int primary key) engine = MyISAM; insert into old.legacy values (1), (2), (3)`;
      await askRoot(real, 'maria-02', sql);
      const counts = servers.map((host) =>
        askRoot(real, host, 'set wsrep_sync_wait = 1; select count(*) from old.legacy'),
      );
      expect(await Promise.all(counts)).toEqual(['0', '3', '0']);
      expect(await replicated()).toMatchObject({
        answer: 'warn',
        text: 'Galera does not replicate the rows that maria-02 has in the MyISAM table old.legacy',
      });
      expect(await planLosses(real, 'restart maria-02 mariadb')).toEqual(['maria-02: MyISAM table old.legacy']);
      expect(await planLosses(real, 'restart maria-03 mariadb')).toEqual([]);

      await askRoot(real, 'maria-02', "set global wsrep_mode = 'REPLICATE_MYISAM'");
      expect(await replicated()).toMatchObject({ answer: 'pass' });
      await askRoot(real, 'maria-02', "set global wsrep_mode = ''; drop database old");
    },
  );

  itLong('refuses a drill when every node would bootstrap', async () => {
    const before = await readStarts(real, servers);
    for (const host of servers) await real.sh(host, 'echo wsrep_new_cluster >>/opt/keybuzz/mariadb/conf/my.cnf');
    expect(describeOutcome(await command(real, 'drill mariadb'))).toMatch(/^refused.*could split the Galera cluster/s);
    expect(await readStarts(real, servers)).toEqual(before);
  });

  it('is listed by services, and has a log', () => real.expectListedWithLog('maria-02', 'mariadb'));

  it('has left the data, Docker and other containers alone', async () => {
    expect(await askRoot(real, 'maria-02', 'show tables from orders; select id from orders.kept')).toBe('kept\n7');
    await real.expectNoHarm();
  });
});
