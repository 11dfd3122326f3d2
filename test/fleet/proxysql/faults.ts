import type { InjectedFault, FaultTable } from '../injected.ts';
import { SERVERS } from '../mariadb/cluster.ts';
import { ADMIN, CANARIES, PROXIES } from './cluster.ts';

/** Runs statements on a proxy's admin interface, in order. */
const admin = (...statements: string[]): string => statements.map((one) => `${ADMIN} -e "${one}"`).join(' && ');

const root = (statement: string): string => `mariadb -e "${statement}"`;

const APPLY_SERVERS = ['load mysql servers to runtime', 'save mysql servers to disk'];
const APPLY_RULES = ['load mysql query rules to runtime', 'save mysql query rules to disk'];
const APPLY_USERS = ['load mysql users to runtime', 'save mysql users to disk'];

const credentials = (value: string): string =>
  admin(
    `update global_variables set variable_value = '${value}' where variable_name = 'admin-admin_credentials'`,
    'load admin variables to runtime',
  );
const OURS = `admin:${CANARIES.ADMIN_PASSWORD}`;

/** A listener that accepts connections and closes them. */
const listener = (address: string, port: number): string => {
  const program = `$s = IO::Socket::INET->new(LocalAddr => "${address}", LocalPort => ${port}, Listen => 9) or die; close $c while $c = $s->accept`;
  const start = `systemd-run -q --expand-environment=no --unit=listener perl -MIO::Socket::INET -e '${program}'`;
  return `${start} && until ss -Hltn "src ${address}:${port}" | grep -q .; do sleep 0.05; done`;
};

const BALANCER = '10.0.0.20';

/** The monitor's errors count for a minute: the next fault need not wait for that. */
const FORGET = admin('delete from monitor.mysql_server_galera_log where error is not null');

const on = 'proxysql-02';

/** Faults of ProxySQL, each injected as root on a proxy or on a node behind it. */
const FAULTS: readonly InjectedFault[] = [
  {
    title: 'a proxy stopped',
    on,
    make: 'systemctl stop proxysql',
    undo: 'systemctl start proxysql',
    turns: {
      admin: 'fail',
      'galera-hostgroups': 'fail',
      backends: 'fail',
      'one-writer': 'fail',
      agree: 'fail',
      saved: 'fail',
      'no-stale-reads': 'fail',
      entry: 'fail',
      monitor: 'fail',
    },
  },
  {
    title: 'the default admin password enabled',
    on,
    turns: { admin: 'fail' },
    make: credentials(`${OURS};admin:admin`),
    undo: credentials(OURS),
  },
  {
    title: 'the admin port open to other hosts',
    on,
    turns: { 'admin-closed': 'fail' },
    make: listener(PROXIES[on], 6032),
    undo: 'systemctl stop listener',
  },
  {
    title: 'two writers allowed',
    on,
    turns: { 'galera-hostgroups': 'fail' },
    make: admin('update mysql_galera_hostgroups set max_writers = 2', ...APPLY_SERVERS),
    undo: admin('update mysql_galera_hostgroups set max_writers = 1', ...APPLY_SERVERS),
  },
  {
    title: 'a desynced MariaDB node',
    on: 'maria-03',
    turns: { backends: 'fail' },
    make: root('set global wsrep_desync = ON'),
    undo: root('set global wsrep_desync = OFF'),
  },
  {
    title: 'a proxy cut off from a node',
    on,
    turns: { backends: 'fail', agree: 'fail', monitor: 'warn' },
    make: `ip route add blackhole ${SERVERS['maria-03']}`,
    undo: `ip route del blackhole ${SERVERS['maria-03']} && ${FORGET}`,
  },
  {
    title: "a proxy that does not list the other's writer",
    on,
    make: admin(`delete from mysql_servers where hostname = '${SERVERS['maria-01']}'`, ...APPLY_SERVERS),
    undo: admin(
      `insert into mysql_servers (hostgroup_id, hostname, port) values (10, '${SERVERS['maria-01']}', 3306)`,
      ...APPLY_SERVERS,
    ),
    turns: { backends: 'fail', 'one-writer': 'fail', agree: 'fail', entry: 'unknown' },
  },
  {
    title: 'a user on only one proxy',
    on,
    turns: { agree: 'fail' },
    make: admin(
      "insert into mysql_users (username, password, default_hostgroup) values ('x', 'x', 10)",
      ...APPLY_USERS,
    ),
    undo: admin("delete from mysql_users where username = 'x'", ...APPLY_USERS),
  },
  {
    title: 'a query rule changed in memory only',
    on,
    turns: { saved: 'fail' },
    make: admin("update mysql_query_rules set match_digest = 'x'"),
    undo: admin("update mysql_query_rules set match_digest = '.'"),
  },
  {
    title: 'a query rule that routes to the readers',
    on,
    turns: { agree: 'fail', 'no-stale-reads': 'fail' },
    make: admin('update mysql_query_rules set destination_hostgroup = 30', ...APPLY_RULES),
    undo: admin('update mysql_query_rules set destination_hostgroup = 10', ...APPLY_RULES),
  },
  {
    title: "the applications' user locked",
    on: 'maria-01',
    turns: { entry: 'fail' },
    make: root("alter user erpnext@'10.0.0.0/255.255.0.0' account lock"),
    undo: root("alter user erpnext@'10.0.0.0/255.255.0.0' account unlock"),
  },
  {
    title: "another host at the load balancer's address",
    on: 'install-01',
    turns: { 'load-balancer': 'fail' },
    make: `ip address add ${BALANCER}/32 dev enp7s0 && ${listener(BALANCER, 3306)}`,
    undo: `systemctl stop listener && ip address del ${BALANCER}/32 dev enp7s0`,
  },
];

export const PROXYSQL_TABLE: FaultTable = {
  module: 'proxysql',
  note: 'Tested with `fake-proxysql` (test/fleet/host/fakes) in place of ProxySQL, in front of real Galera nodes.',
  unusual: { 'load-balancer': 'warn' },
  faults: FAULTS,
  fixtures: [],
};
