import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { proxysql } from '../../../src/modules/proxysql/index.ts';
import { hasStopped, describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { installGaleraByHand, onHost } from '../mariadb/by-hand.ts';
import { CANARIES as MARIADB, SERVERS, readStatus } from '../mariadb/cluster.ts';
import { command, runFailover } from '../operator.ts';
import { ADMIN, ask, CANARIES, proxies } from './cluster.ts';

/** The user with which their ProxySQL monitors the nodes. */
const THEIRS = { user: 'watcher', password: 'theirsAlone' };

const CONFIG = `datadir="/var/lib/proxysql"
admin_variables=
{
    admin_credentials="admin:${CANARIES.ADMIN_PASSWORD}"
    mysql_ifaces="127.0.0.1:6032"
}
mysql_variables=
{
    interfaces="0.0.0.0:3306"
    monitor_username="${THEIRS.user}"
    monitor_password="${THEIRS.password}"
    monitor_galera_healthcheck_interval=1000
}
`;

/** Somebody else's hostgroups, rules and monitor; only the users admin and erpnext have our names. */
const CONFIGURATION = [
  'insert into mysql_galera_hostgroups (writer_hostgroup, backup_writer_hostgroup, reader_hostgroup, offline_hostgroup, active, max_writers, writer_is_also_reader, max_transactions_behind) values (100, 101, 102, 103, 1, 1, 0, 30)',
  ...Object.values(SERVERS).map(
    (address) => `insert into mysql_servers (hostgroup_id, hostname, port) values (100, '${address}', 3306)`,
  ),
  `insert into mysql_users (username, password, default_hostgroup) values ('erpnext', '${MARIADB.APP_PASSWORD}', 100)`,
  ...[7, 8].map(
    (rule) =>
      `insert into mysql_query_rules (rule_id, active, match_digest, destination_hostgroup, apply) values (${rule}, 1, '^SELECT', 100, 1)`,
  ),
  ...['MYSQL SERVERS', 'MYSQL USERS', 'MYSQL QUERY RULES'].flatMap((area) => [
    `LOAD ${area} TO RUNTIME`,
    `SAVE ${area} TO DISK`,
  ]),
];

const PROXY_BY_HAND = [
  'set -e; export DEBIAN_FRONTEND=noninteractive; apt-get update -q',
  'apt-get install -qy --no-install-recommends proxysql mariadb-client',
  `systemctl stop proxysql; rm -f /var/lib/proxysql/proxysql.db; cat >/etc/proxysql.cnf <<'END'\n${CONFIG}END`,
  'systemctl start proxysql',
  `for _ in {1..100}; do ${ADMIN} -e 'select 1' >/dev/null 2>&1 && break; sleep 0.1; done`,
  `${ADMIN} <<'END'\n${CONFIGURATION.join(';\n')};\nEND`,
].join('\n');

/** These proxies have no load balancer. */
const HEALTHY = 'ok: 10 pass, 1 warn';

describe('proxysql that somebody else installed, played by fake-proxysql, its credentials imported', () => {
  let real: LiveDeployment;

  beforeAll(async () => {
    real = await openLiveDeployment({ empty: ['mariadb', 'proxysql'] });
    await installGaleraByHand(real);
    const grant = `create user ${THEIRS.user}@'10.0.0.%' identified by '${THEIRS.password}'`;
    await onHost(real, 'maria-01', `mariadb -e "${grant}"`);
    await Promise.all(proxies.map((host) => onHost(real, host, PROXY_BY_HAND)));
    await untilHealthy();
  });

  afterAll(async () => {
    await real.close();
  });

  /** Also waits out the monitor's errors from the minute before the nodes were up. */
  const untilHealthy = () =>
    until('healthy proxies', 600_000, async () => {
      const results = await real.ask(proxysql);
      return results.every(({ check, answer }) => answer === 'pass' || check === 'load-balancer') || undefined;
    });

  /** The node behind each proxy, as applications see it. */
  const writers = () => Promise.all(proxies.map((proxy) => ask(real, proxy, 'select @@wsrep_node_address')));

  it('passes status and validate', async () => {
    expect(describeOutcome(await command(real, 'status proxysql'))).toBe(HEALTHY);
    expect(describeOutcome(await command(real, 'validate proxysql'))).toBe(HEALTHY);
  });

  it.each(['failover', 'drill'] as const)('survives a %s without losing a write', async (verb) => {
    await untilHealthy();
    const [before] = await writers();
    const moved = await runFailover(real, verb, 'proxysql');
    expect(moved.outcome).toMatch(/^ok/);
    expect(moved.checks).toMatchObject({ outage: 'pass', 'lost-writes': 'pass' });
    expect(moved.facts).toMatchObject({ lost: '0', 'lost-by-all': '0' });
    expect(Number(moved.facts.acknowledged)).toBeGreaterThan(100);
    expect(new Set(await writers()).size).toBe(1);
    expect(await readStatus(real, 'wsrep_cluster_size')).toEqual(['3', '3', '3']);
    process.stdout.write(`${verb} from ${before}: ${moved.facts['outage-seconds']} s without a write\n`);
  });

  it('refuses a deploy with the reason, and changes nothing', async () => {
    const rules = async () => onHost(real, 'proxysql-01', `${ADMIN} -e 'select * from mysql_query_rules'`);
    const before = await rules();
    const refused = await real.when(await real.run('operator', 'deploy proxysql'), hasStopped);
    expect(describeOutcome(refused)).toMatch(/^refused: .*ProxySQL on this host was not installed by KeyBuzz/);
    expect(await rules()).toBe(before);
  });
});
