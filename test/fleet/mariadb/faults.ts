import type { InjectedFault, Fixture, FaultTable } from '../injected.ts';
import { CANARIES, SERVERS, type Server } from './cluster.ts';

const sql = (statement: string): string => `mariadb -e "${statement}"`;

const PASSWORD = `MYSQL_PWD=${CANARIES.APP_PASSWORD}`;

/** As the applications do, on another node, with the password in the environment. */
const CLIENT = `mariadb --ssl-verify-server-cert=0 -u erpnext -h ${SERVERS['maria-01']} erpnext`;
const ELSEWHERE = `env ${PASSWORD} ${CLIENT}`;

/** Waits until the rows of a statement match, or the test times out. */
const until = (statement: string, row: string): string =>
  `until mariadb -N -B -e "${statement}" | grep -qP '${row}'; do sleep 0.05; done`;

const untilIs = (name: string, value: string): string => until(`show global status like '${name}'`, `\\t${value}$`);

const SYNCED = untilIs('wsrep_local_state', '4');

/** Counts a transaction as soon as it is sent to the other nodes, before its certification. */
const SENT = sql("show global status like 'wsrep_replicated'");

const RESTARTED = `systemctl restart mariadb && ${SYNCED}`;

/** A session that runs this and stays open, in its own unit. */
const held = (statement: string, database = ''): string =>
  `systemd-run -q --unit=hold sh -c '(echo "${statement};"; exec sleep 600) | mariadb ${database}'`;

/** Blocks the writes of other nodes to this table, and with them all later ones. */
const LOCKED = `${held('lock tables kept read', 'erpnext')} && ${until('show open tables from erpnext where in_use > 0', '\\tkept\\t')}`;

const writes = (rows: number, client = ELSEWHERE): string =>
  `yes "insert into kept (host) values (1);" | head -n ${rows} | ${client}`;

/** A node that does not apply the others' writes, but does not slow them down yet. */
export const LAGGING = { begin: `${LOCKED} && ${writes(3)}`, end: 'systemctl stop hold' };

/** The same node once flow control has stopped all writes. */
export const STALLED = {
  // systemd writes a unit's command to the journal, and the tests look for passwords there.
  make: `${LOCKED} && systemd-run -q --unit=flood --setenv=${PASSWORD} sh -c '${writes(400, CLIENT)}' && ${untilIs('wsrep_flow_control_active', 'true')}`,
  undo: `systemctl stop hold flood; ${untilIs('wsrep_local_recv_queue', '0')}`,
};

/** Opens idle sessions of the applications' user on the host's own node, in the unit `hold`. */
export function holdSessions(host: Server, count: number): string {
  const client = `mariadb --skip-ssl -u erpnext -h ${SERVERS[host]} -e "do sleep(600)"`;
  const start = `systemd-run -q --unit=hold --setenv=${PASSWORD} sh -c 'seq ${count} | xargs -P 0 -I {} ${client}'`;
  return `${start} && ${until("select count(*) from information_schema.processlist where user = 'erpnext'", `^${count}$`)}`;
}

/** Blackhole routes to the other nodes; the worker can still connect. */
const blackholes = (action: 'add' | 'del'): string =>
  [SERVERS['maria-01'], SERVERS['maria-02']].map((address) => `ip route ${action} blackhole ${address}`).join(' && ');

/** 64 MB in eight rows. */
const LARGE_WRITES = `create table erpnext.much (text longtext); ${"insert into erpnext.much values (repeat('x', 8388608)); ".repeat(8)}drop table erpnext.much`;

const on = 'maria-03';

/** Faults of MariaDB, each injected as root on a node. */
const FAULTS: readonly InjectedFault[] = [
  {
    title: 'a node stopped',
    on,
    make: 'systemctl stop mariadb',
    undo: `systemctl start mariadb && ${SYNCED}`,
    turns: {
      primary: 'fail',
      'cluster-size': 'fail',
      'one-cluster': 'fail',
      synced: 'fail',
      ready: 'fail',
      'in-service': 'fail',
      'caught-up': 'fail',
      'flow-control': 'fail',
      queues: 'fail',
      settings: 'fail',
      'ist-cover': 'fail',
      certification: 'fail',
      replicated: 'fail',
      'app-database': 'fail',
    },
  },
  {
    title: 'a node cut off from the others, which keep quorum',
    on,
    make: `${blackholes('add')} && ${untilIs('wsrep_cluster_status', 'non-Primary')}`,
    undo: `${blackholes('del')} && ${SYNCED}`,
    turns: {
      primary: 'fail',
      'cluster-size': 'fail',
      'one-cluster': 'fail',
      synced: 'fail',
      ready: 'fail',
      'caught-up': 'fail',
    },
  },
  {
    title: 'a desynced node',
    on,
    turns: { synced: 'fail', 'in-service': 'fail' },
    make: sql('set global wsrep_desync = ON'),
    undo: sql('set global wsrep_desync = OFF'),
  },
  {
    title: 'a read-only node',
    on,
    turns: { 'in-service': 'fail' },
    make: sql('set global read_only = 1'),
    undo: sql('set global read_only = 0'),
  },
  {
    title: 'a different cluster name',
    on,
    turns: { settings: 'fail' },
    make: sql("set global wsrep_cluster_name = 'theirs'"),
    undo: sql("set global wsrep_cluster_name = 'keybuzz-galera'"),
  },
  {
    title: 'a table locked on a node, which slows down writes on the others',
    on,
    ...STALLED,
    turns: { 'caught-up': 'fail', 'flow-control': 'fail', queues: 'warn' },
  },
  {
    title: 'all tables of a node locked, as for a backup',
    on,
    make: `${held('flush tables with read lock')} && ${untilIs('wsrep_local_state', '2')} && ${writes(100)}`,
    undo: `systemctl stop hold; ${SYNCED}`,
    turns: { synced: 'fail', 'in-service': 'fail', 'caught-up': 'fail', queues: 'warn' },
  },
  {
    // Only a restart resets these counters, not FLUSH STATUS.
    title: 'more writes since the start than gcache can hold for 20 min',
    on,
    make: `${RESTARTED} && ${sql(LARGE_WRITES)}`,
    undo: RESTARTED,
    turns: { 'ist-cover': 'warn' },
  },
  {
    title: 'two nodes writing the same row at once',
    on,
    turns: { certification: 'warn' },
    make: [
      sql('create table erpnext.one (id int primary key, n int); insert into erpnext.one values (1, 0)'),
      LOCKED,
      `${ELSEWHERE} -e "insert into kept (host) values (1); update one set n = 1"`,
      untilIs('wsrep_local_recv_queue', '[1-9]'),
      `sent=$(${SENT})`,
      `{ ${sql('update erpnext.one set n = 2')} & }`,
      `until [ "$(${SENT})" != "$sent" ]; do sleep 0.05; done`,
      'systemctl stop hold && wait',
      sql('drop table erpnext.one'),
    ].join(' && '),
    undo: RESTARTED,
  },
  {
    title: 'a MyISAM table with a row on one node',
    on,
    turns: { replicated: 'warn' },
    make: sql('create table erpnext.legacy (i int primary key) engine = MyISAM; insert into erpnext.legacy values (1)'),
    undo: sql('drop table erpnext.legacy'),
  },
  {
    title: "the applications' privileges revoked",
    on,
    turns: { 'app-database': 'fail' },
    make: sql("revoke all privileges on erpnext.* from erpnext@'10.0.0.0/255.255.0.0'"),
    undo: sql("grant all privileges on erpnext.* to erpnext@'10.0.0.0/255.255.0.0'"),
  },
  {
    title: 'an empty gcomm:// left in the configuration',
    on,
    turns: { 'restart-safe': 'fail' },
    make: "printf '[mysqld]\\nwsrep_cluster_address = gcomm://\\n' >/etc/mysql/mariadb.conf.d/99-new.cnf",
    undo: 'rm /etc/mysql/mariadb.conf.d/99-new.cnf',
  },
  {
    // MariaDB keeps using the files that it has open.
    title: 'a full data disk',
    on,
    turns: { disk: 'fail' },
    make: 'mount -t tmpfs -o size=400k tmpfs /opt/keybuzz/mariadb/data && dd if=/dev/zero of=/opt/keybuzz/mariadb/data/x bs=4k count=99 status=none',
    undo: 'umount /opt/keybuzz/mariadb/data',
  },
];

const FIXTURES: readonly Fixture[] = [
  { check: 'bootstrap', test: 'test/fleet/mariadb/mariadb.test.ts', because: "a crash of all nodes can't be undone" },
  { check: 'connections', test: 'test/fleet/mariadb/incidents.test.ts', because: 'it is one of the incidents' },
];

export const MARIADB_TABLE: FaultTable = {
  module: 'mariadb',
  unusual: { 'cluster-ports': 'warn' },
  faults: FAULTS,
  fixtures: FIXTURES,
};
