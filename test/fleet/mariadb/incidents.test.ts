import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { proxysql } from '../../../src/modules/proxysql/index.ts';
import { findMessages, messageWith, readable } from '../../helpers/slack/messages.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { describeLong } from '../../long/options.ts';
import { approveAll, command } from '../operator.ts';
import { powerOn } from '../power.ts';
import { expectRoomRequired, on } from '../volumes/volume.ts';
import { START_GARBD } from './arbitrator.ts';
import { ask, askRoot, HEALTHY, PROBE_HOST, readStatus, SERVERS, servers } from './cluster.ts';
import { holdSessions, STALLED } from './faults.ts';
import { ALL_DOWN, damage, expectRefusal, expectVerdict, failPower, repair, withWitness } from './incidents.ts';

const DATA = '/opt/keybuzz/mariadb/data';
const MONITOR = { KEYBUZZ_MONITOR: 'mariadb', KEYBUZZ_MONITOR_MS: '5000' };

const CUT_OFF_UNTIL_STOPPED = `
ip route add blackhole ${SERVERS['maria-01']}; ip route add blackhole ${SERVERS['maria-02']}
systemctl kill --signal=KILL --kill-whom=main mariadb
systemctl restart --no-block mariadb
until [[ $(systemctl show -p SubState --value mariadb) == start ]] && journalctl -Iu mariadb | grep -q 'Non-primary view'; do sleep 0.5; done
systemd-run sh -c "tail --pid=$(systemctl show -p MainPID --value mariadb) -f /dev/null; ip route flush type blackhole"`;

const STOP_WAITING_NODE =
  'systemctl stop --no-block mariadb; systemctl kill -s KILL mariadb || true; systemctl stop mariadb';

describeLong('incidents of MariaDB', () => {
  let real: LiveDeployment;

  const write = (value: string) => ask(real, 'maria-02', `insert into kept (host) values ('${value}')`);
  const everywhere = (sql: string) => Promise.all(servers.map((host) => askRoot(real, host, sql)));
  const countRows = (value: string) => everywhere(`select count(*) from erpnext.kept where host = '${value}'`);

  beforeAll(async () => {
    real = await openLiveDeployment({ deployed: ['mariadb'], empty: ['proxysql'] });
    await ask(real, 'maria-01', 'create table kept (id int primary key auto_increment, host varchar(20))');
    await write('first');
  });

  afterAll(async () => {
    await real.close();
  });

  it("comes back after a power failure by the alert's button, with every acknowledged row", async () => {
    await real.worker.end('SIGKILL');
    const monitor = await real.start('worker', MONITOR);
    await withWitness(real, async () => {
      await failPower(real.fleet, 'maria-03', () => write('late'));
      // Galera recovers by itself if the last two nodes meet before the third is there.
      await powerOn(real.fleet, ['maria-03', 'maria-01']);
      await on(real.fleet, 'maria-01', "until journalctl -b -u mariadb | grep -q 'memb_num = 2'; do sleep 0.5; done");
      await powerOn(real.fleet, ['maria-02']);
      const findAlert = () =>
        [messageWith(real.slack, 'mariadb-1', 'retry')].find((one) => readable(one).includes(ALL_DOWN));
      await real.slack.waitFor(findAlert, 120_000, 'the alert');
      // Like a node that has only just begun to start, it has no open port.
      await on(real.fleet, 'maria-02', STOP_WAITING_NODE);
      for (const text of ['restart maria-01 mariadb', 'reboot maria-02', 'deploy mariadb']) {
        await expectRefusal(real, text, `${ALL_DOWN}. Type \`repair mariadb\`.`);
      }
      const alert = await real.slack.waitFor(findAlert, 120_000, 'the alert');
      const click = await real.slack.person('operator').click(alert, 'keybuzz_retry');
      const run = await approveAll(real, await real.startedBy(click));
      expect(describeOutcome(run)).toBe(HEALTHY);
      const thread = findMessages(real.slack, run.runId).map(readable).join('\n');
      expect(thread).toMatch(/starts the cluster with the newest data; its last write is \d+/);
      expect(thread).toMatch(/maria-03.*its last write is \d+/s);
    });
    expect(await countRows('late')).toEqual(['1', '1', '1']);
    await monitor.end('SIGKILL');
    await real.start('worker');
  });

  it('comes back after a clean stop by a deploy, and refuses to start one node alone', async () => {
    for (const host of servers) await on(real.fleet, host, 'systemctl stop mariadb');
    for (const text of ['restart maria-03 mariadb', 'reboot maria-02']) {
      await expectRefusal(real, text, 'MariaDB is stopped on all nodes');
    }
    expect(describeOutcome(await command(real, 'deploy mariadb'))).toBe(HEALTHY);
    expect(await countRows('first')).toEqual(['1', '1', '1']);
  });

  it('rebuilds a node with damaged data on a volume, and keeps that data', async () => {
    await expectRefusal(real, 'repair mariadb maria-02', 'MariaDB on maria-02 has not failed to start');
    await withWitness(real, async () => {
      await on(
        real.fleet,
        'maria-02',
        `systemctl stop mariadb; mount --bind ${DATA} ${DATA}; ${damage(DATA)}; ! systemctl start mariadb`,
      );
      const cause = "MariaDB on maria-02 can't start: its data is damaged";
      await expectVerdict(real, new RegExp(`^degraded: ${cause}.*\\[repair mariadb maria-02]$`));
      await expectRefusal(real, 'deploy mariadb', cause);
      await expectRoomRequired(real, 'mariadb', 'maria-02');
      expect(describeOutcome(await repair(real, 'maria-02'))).toBe(HEALTHY);
    });
    expect(await countRows('first')).toEqual(['1', '1', '1']);
    expect(await on(real.fleet, 'maria-02', `ls ${DATA}.damaged-*/erpnext`)).toContain('kept.ibd');
  });

  // Only a reboot ends with the module's checks, of which `cluster-ports` warns.
  it.each([
    ['restart maria-03 mariadb', /^ok: \d+ pass$/],
    ['reboot maria-03', /^ok: \d+ pass, 1 warn$/],
  ])('%s stops a node that waits for its cluster, and ignores SIGTERM', async (text, outcome) => {
    await on(real.fleet, 'maria-03', CUT_OFF_UNTIL_STOPPED);
    expect(describeOutcome(await command(real, text))).toMatch(outcome);
    await expectVerdict(real, 'healthy');
  });

  it('gets a quorum again when all nodes run without one', async () => {
    await withWitness(real, async () => {
      // The cluster waits for an arbitrator that had most of the votes.
      await askRoot(real, 'maria-01', "insert into mysql.wsrep_allowlist values ('10.0.0.250')");
      await on(real.fleet, PROBE_HOST, `${START_GARBD} -o pc.weight=10`);
      const hasJoined = async () => (await readStatus(real, 'wsrep_cluster_size')).join() === '4,4,4' || undefined;
      await until('the arbitrator', 60_000, hasJoined, 500);
      await on(real.fleet, PROBE_HOST, 'systemctl kill --signal=KILL --kill-whom=main arbitrator');
      await expectVerdict(
        real,
        'down: MariaDB runs on maria-01, maria-02 and maria-03, but no node has quorum. [repair mariadb]',
      );
      expect(describeOutcome(await repair(real))).toBe(HEALTHY);
    });
  });

  it('takes back a seed with an empty disk, which never starts a cluster', async () => {
    await withWitness(real, async () => {
      await real.fleet.reset('maria-01');
      await on(real.fleet, 'maria-01', 'rm /etc/ssh/ssh_host_*; ssh-keygen -A; systemctl restart ssh');
      expect(describeOutcome(await command(real, 'enroll maria-01'))).toMatch(/^ok/);
      await expectVerdict(real, 'degraded: MariaDB is down on maria-01. [deploy mariadb]');
      for (const host of ['maria-02', 'maria-03']) await on(real.fleet, host, 'systemctl stop mariadb');
      await expectRefusal(real, 'deploy mariadb', ALL_DOWN);
      await expectRefusal(real, 'restart maria-02 mariadb', ALL_DOWN);
      await repair(real);
      const run = await command(real, 'deploy mariadb');
      expect(describeOutcome(run)).toBe(HEALTHY);
      expect(run.approval?.changes.filter(({ kind }) => ['cluster', 'database'].includes(kind))).toEqual([]);
    });
    expect(await countRows('first')).toEqual(['1', '1', '1']);
  });

  it('has no free connection, says who holds them, and refuses a deploy', async () => {
    await on(real.fleet, 'maria-01', holdSessions('maria-01', 200));
    await askRoot(real, 'maria-01', 'set global max_connections = 240');
    expect((await real.ask(mariadb)).find(({ check }) => check === 'connections')).toMatchObject({
      answer: 'warn',
      text: expect.stringMatching(
        /^MariaDB on maria-01 uses 20\d of 240 connections, most for erpnext from 10.0.0.170 \(200\)/,
      ),
    });
    const full = 'MariaDB on maria-01 has no free connection';
    try {
      await askRoot(real, 'maria-01', 'set global max_connections = 200');
      await expectVerdict(real, `degraded: ${full}. Most are held by erpnext from 10.0.0.170 (200)`);
      await askRoot(real, 'maria-01', 'set global max_connections = 150');
      await expectVerdict(real, new RegExp(`^degraded: ${full}. Most are held by 10.0.0.170 \\(200\\).*\\[]$`));
      await expectRefusal(real, 'deploy mariadb', full);
    } finally {
      await on(real.fleet, 'maria-01', 'systemctl stop hold');
    }
    await expectVerdict(real, 'healthy');
  });

  it('is down while all writes wait for one node', async () => {
    await on(real.fleet, 'maria-03', STALLED.make);
    try {
      await expectVerdict(real, /^down: All writes wait for maria-03.*\[]$/);
    } finally {
      await on(real.fleet, 'maria-03', STALLED.undo);
    }
  });

  it.each([
    ['read_only', 'ON', 'OFF'],
    ['wsrep_reject_queries', 'ALL', 'NONE'],
  ])('is down with %s on all nodes, and so is ProxySQL', async (name, value, normal) => {
    expect(describeOutcome(await command(real, 'deploy proxysql'))).toMatch(/^ok/);
    await everywhere(`set global ${name} = '${value}'`);
    try {
      await expect(write('refused')).rejects.toThrow('ERROR');
      await expectVerdict(real, new RegExp(`^down: MariaDB refuses writes: ${name} is set on .*\\[]$`));
      await expectVerdict(real, 'down: No MariaDB node is online as the writer. Type `status mariadb`', proxysql);
    } finally {
      await everywhere(`set global ${name} = '${normal}'`);
    }
  });

  it('is down while all transactions are read-only', async () => {
    await everywhere('set global tx_read_only = 1');
    try {
      await expect(write('refused')).rejects.toThrow('READ ONLY');
      await expectVerdict(real, /^down: MariaDB refuses writes: transaction_read_only is set on .*\[]$/);
    } finally {
      await everywhere('set global tx_read_only = 0');
    }
  });

  it('quotes an unknown error of a node that keeps crashing, and offers no repair', async () => {
    const file = '/etc/mysql/mariadb.conf.d/99-typo.cnf';
    await on(real.fleet, 'maria-03', `printf '[mysqld]\\nmax_conections=9\\n' >${file}; ! systemctl restart mariadb`);
    await expectVerdict(real, /^degraded: MariaDB on maria-03 can't start: “.*unknown variable.*\[services maria-03]$/);
  });
});
