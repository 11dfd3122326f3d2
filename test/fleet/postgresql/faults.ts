import type { InjectedFault, Fixture, FaultTable } from '../injected.ts';
import { CANARIES, PROXIES } from './cluster.ts';

const PATRONI = 'patronictl -c /etc/patroni/config.yml';
const patroni = (command: string): string => `${PATRONI} ${command} </dev/null`;
const setting = (pairs: string): string => patroni(`edit-config --quiet --force ${pairs}`);
const sql = (database: string, statement: string): string =>
  `runuser -u postgres -- psql -XAtqd ${database} -v ON_ERROR_STOP=1 -c "${statement}"`;

/** The process of a replica that applies what it received. */
const REPLAYING = `"$(${sql('postgres', "select pid from pg_stat_activity where backend_type = 'startup'")})"`;

/** Written by the primary. */
const TWO_MEBIBYTES = `PGPASSWORD=${CANARIES.APP_PASSWORD} psql -qh ${PROXIES['haproxy-01']} -U keybuzz -c "create table fill as
  select repeat('x', 1000) from generate_series(1, 2000)" -c 'drop table fill' keybuzz`;

/** The checks that fail while Patroni on one node does not respond. */
const MUTE_PATRONI = { 'members-agree': 'fail', 'not-paused': 'fail', 'dcs-quorum': 'fail' } as const;

export const DATA = '/opt/keybuzz/postgresql/data';

/** The table is empty, so no page of it is in PostgreSQL's cache. */
const READ_DAMAGED_PAGE = `file=$(${sql('keybuzz', "select pg_relation_filepath('flawed')")}) &&
  yes | head -c 8192 >>${DATA}/$file && ! ${sql('keybuzz', 'table flawed')}`;

/**
 * A file system of 400 KiB over the directory of the data, 90% full, with links to what is there: PostgreSQL works
 * where it was started, and Patroni finds everything. Unless /run/own is private, the last mount covers it too, and the
 * links point to themselves.
 */
const FULLER_DISK = `mkdir /run/own /run/small && mount --bind --make-private ${DATA} /run/own &&
  mount -t tmpfs -o size=400k tmpfs /run/small &&
  ln -s /run/own/* /run/small/ && dd if=/dev/zero of=/run/small/fill bs=4k count=90 status=none &&
  chown -h --reference=${DATA} /run/small /run/small/* && chmod 700 /run/small && mount --bind /run/small ${DATA} &&
  test -f ${DATA}/PG_VERSION`;
const OWN_DISK = `umount ${DATA} /run/small /run/own && rmdir /run/small /run/own`;

/**
 * Faults of PostgreSQL that don't depend on Patroni's store. Each is injected as root on the `primary`, or on a
 * `replica` that no commit waits for.
 */
export const FAULTS: readonly InjectedFault[] = [
  {
    title: 'a replica stopped',
    on: 'replica',
    make: 'systemctl stop patroni',
    undo: 'systemctl start patroni',
    turns: { ...MUTE_PATRONI, password: 'unknown', replicas: 'fail', 'replication-lag': 'fail' },
  },
  {
    title: "a replica's Patroni hangs, its PostgreSQL does not",
    on: 'replica',
    make: 'systemctl kill --kill-whom=main --signal=STOP patroni',
    undo: 'systemctl kill --kill-whom=main --signal=CONT patroni',
    turns: MUTE_PATRONI,
  },
  {
    title: 'Patroni paused',
    on: 'primary',
    make: patroni('pause --wait'),
    undo: patroni('resume --wait'),
    turns: { 'not-paused': 'fail' },
  },
  {
    title: "the primary's PostgreSQL stopped while Patroni is paused",
    on: 'primary',
    make: `${patroni('pause --wait')} && runuser -u postgres -- /usr/lib/postgresql/17/bin/pg_ctl -D /opt/keybuzz/postgresql/data -m fast -s stop`,
    undo: `${patroni('restart keybuzz-pg "$(hostname)" --force')} && ${patroni('resume --wait')}`,
    turns: {
      'one-primary': 'fail',
      'members-agree': 'fail',
      replicas: 'fail',
      'replication-lag': 'fail',
      'synchronous-replica': 'fail',
      'not-paused': 'fail',
      'write-entry': 'fail',
      pooler: 'fail',
      checksums: 'fail',
      pgvector: 'fail',
      candidates: 'fail',
      replicated: 'fail',
      wraparound: 'fail',
      connections: 'fail',
      writes: 'fail',
      slots: 'fail',
      archiver: 'fail',
    },
  },
  {
    title: 'a setting that needs a restart',
    on: 'primary',
    make: setting('-p max_connections=210'),
    undo: setting('-p max_connections=200'),
    turns: { 'not-paused': 'warn' },
  },
  {
    title: 'synchronous replication off',
    on: 'primary',
    make: setting('-s synchronous_mode=false'),
    undo: setting('-s synchronous_mode=true'),
    turns: { 'synchronous-replica': 'fail' },
  },
  {
    title: 'a replica that applies nothing, 2 MiB behind',
    on: 'replica',
    // Patroni resumes a replay that is only paused.
    make: `kill -STOP ${REPLAYING} && ${TWO_MEBIBYTES}`,
    undo: `kill -CONT ${REPLAYING}`,
    turns: { 'replication-lag': 'fail' },
  },
  {
    title: 'an unlogged table with a row',
    on: 'primary',
    make: sql('keybuzz', 'create unlogged table cache as select 1 as id'),
    undo: sql('keybuzz', 'drop table cache'),
    turns: { replicated: 'warn' },
  },
  {
    title: 'the extension vector dropped',
    on: 'primary',
    make: sql('keybuzz', 'drop extension vector'),
    undo: sql('keybuzz', 'create extension vector'),
    turns: { pgvector: 'fail' },
  },
  {
    title: 'a damaged page read on the primary',
    on: 'primary',
    make: `${sql('keybuzz', 'create table flawed ()')} && ${READ_DAMAGED_PAGE}`,
    undo: sql('keybuzz', 'drop table flawed; select pg_stat_reset()'),
    turns: { checksums: 'fail' },
  },
  {
    title: "a replica's disk 90% full",
    on: 'replica',
    make: FULLER_DISK,
    undo: OWN_DISK,
    turns: { disk: 'warn' },
  },
  {
    title: 'a HAProxy stopped',
    on: 'haproxy-01',
    make: 'systemctl stop haproxy',
    undo: 'systemctl start haproxy',
    turns: { 'write-entry': 'fail', 'read-entry': 'fail', pooler: 'fail' },
  },
  {
    title: 'a PgBouncer stopped',
    on: 'haproxy-01',
    make: 'systemctl stop pgbouncer',
    undo: 'systemctl start pgbouncer',
    turns: { pooler: 'fail' },
  },
  {
    title: 'a proxy that refuses SSH',
    on: 'haproxy-02',
    make: 'systemctl stop ssh "session-*.scope"',
    undo: 'systemctl start ssh',
    turns: { 'write-entry': 'unknown', 'read-entry': 'unknown', pooler: 'unknown' },
  },
];

const FIXTURES: readonly Fixture[] = [
  {
    check: 'dcs-supported',
    test: 'test/modules/postgresql/assess.test.ts',
    because: 'always warns about RAFT, never about etcd',
  },
  {
    check: 'unit',
    test: 'test/fleet/running/postgresql.test.ts',
    because: 'needs Patroni in a container',
  },
  {
    check: 'archiver',
    test: 'test/modules/postgresql/assess.test.ts',
    because: 'archiving starts with a restart of all nodes',
  },
];

/** The faults that have other effects with etcd3 than with RAFT. */
const ETCD_FAULTS: readonly InjectedFault[] = [
  {
    title: 'an etcd stopped',
    on: 'replica',
    make: 'systemctl stop etcd',
    undo: 'systemctl start etcd',
    turns: { 'dcs-quorum': 'fail' },
  },
  {
    title: 'a replica stopped, its etcd not',
    on: 'replica',
    make: 'systemctl stop patroni',
    undo: 'systemctl start patroni',
    turns: {
      'members-agree': 'fail',
      'not-paused': 'fail',
      password: 'unknown',
      replicas: 'fail',
      'replication-lag': 'fail',
    },
  },
];

export const POSTGRESQL_TABLE: FaultTable = {
  module: 'postgresql',
  unusual: { 'dcs-supported': 'warn', 'cluster-ports': 'warn' },
  faults: FAULTS,
  fixtures: FIXTURES,
};

export const ETCD_TABLE: FaultTable = {
  module: 'postgresql',
  variant: 'etcd3',
  unusual: { 'cluster-ports': 'warn' },
  faults: ETCD_FAULTS,
  fixtures: [],
};
