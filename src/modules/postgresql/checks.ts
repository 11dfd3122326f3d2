import type { CheckSpec } from '../contract/checks.ts';

/** A replica must lag less than this; Patroni promotes none that lags more (`maximum_lag_on_failover`). */
export const LAG_BYTES_MAX = 1024 * 1024;

/** Used percent of the data's file system from which `disk` warns, and from which it fails. */
export const DISK_PERCENT_WARN = 85;
export const DISK_PERCENT_MAX = 95;

/** Hours since WAL was last archived, from which `backup` warns. */
export const ARCHIVED_HOURS_MAX = 26;

const PATRONI_DOC = 'patroni.readthedocs.io, Patroni REST API';
const POSTGRES_DOC = 'postgresql.org/docs, The Cumulative Statistics System';
const MEASURED = 'our own measurement (README.md of this module)';
const OWN_LIMIT = 'the limit is our own choice (README.md of this module)';

/** The module's checks, in the order of `assessPostgresql`'s results. */
export const CHECKS: readonly CheckSpec[] = [
  {
    id: 'one-primary',
    title: 'One primary',
    failure: 'PostgreSQL has no primary, or more than one',
    criterion: 'exactly one of the three nodes is not in recovery; stopped nodes do not count',
    source: 'postgresql.org/docs, Recovery Information Functions: pg_is_in_recovery',
  },
  {
    id: 'members-agree',
    title: 'All nodes agree on the primary',
    failure: 'PostgreSQL nodes disagree on the primary',
    criterion: 'Patroni lists all three nodes and the same primary on each of them, and that one is not in recovery',
    source: `${PATRONI_DOC}: GET /cluster`,
  },
  {
    id: 'replicas',
    title: 'Both replicas are streaming',
    failure: 'A PostgreSQL replica is not streaming',
    criterion: 'both replicas are streaming from the primary, and all three nodes are on the same timeline',
    source: `${POSTGRES_DOC}: pg_stat_replication, and received_tli of pg_stat_wal_receiver`,
  },
  {
    id: 'replication-lag',
    title: 'Replication lag is low',
    failure: 'PostgreSQL replication lag is high',
    criterion: 'both replicas are less than 1 MB behind the primary',
    source: 'Patroni, dynamic configuration: maximum_lag_on_failover',
  },
  {
    id: 'synchronous-replica',
    title: 'Synchronous replication is on',
    failure: 'PostgreSQL commits are not replicated synchronously',
    criterion: 'commits wait for a streaming replica, so a failover loses none; platform.yaml can turn this off',
    source: 'Patroni, replication modes: synchronous_mode',
    isSetting: true,
  },
  {
    id: 'not-paused',
    title: 'Patroni is not paused',
    failure: 'Patroni is paused, or a change is pending',
    criterion: 'no node reports a pause or a scheduled switchover; a pending restart is a warning',
    source: `${PATRONI_DOC}: pause and scheduled_switchover of GET /cluster, pending_restart of GET /patroni`,
  },
  {
    id: 'dcs-quorum',
    title: "Patroni's RAFT or etcd is healthy",
    failure: "Patroni's RAFT or etcd is unhealthy",
    criterion: 'all three nodes use the same store, see each other in it, are connected and report the same leader',
    source: 'PySyncObj: status of syncobj_admin; etcd.io, Monitoring: /health, and maintenance/status',
  },
  {
    id: 'dcs-supported',
    title: 'Patroni uses etcd, not RAFT',
    failure: 'Patroni uses RAFT, which is deprecated',
    criterion: 'Patroni uses etcd; RAFT, which Patroni has deprecated since 3.0, is a warning',
    source: 'Patroni, release notes of 3.0.0: RAFT support is deprecated',
    isSetting: true,
    upkeep: 'end of life',
  },
  {
    id: 'password',
    title: 'Patroni requires a password',
    failure: 'Patroni can be controlled without a password',
    criterion: "Patroni's file on each node has a password for the REST API, and for RAFT if that is the store",
    source: 'Patroni, Security Considerations',
    isSetting: true,
  },
  {
    id: 'unit',
    title: 'No systemd unit interferes with Patroni',
    failure: "A systemd unit can stop Patroni's container",
    criterion: "no enabled unit starts Patroni's container with docker run -d, which systemd takes for its end",
    source: `systemd.service(5), ExecStop=; ${MEASURED}`,
    isSetting: true,
  },
  {
    id: 'write-entry',
    title: 'HAProxy routes writes to the primary',
    failure: 'HAProxy does not route writes to the primary',
    criterion: 'a query through port 5432 of each HAProxy reaches the primary',
    source: `HAProxy checks GET /primary; ${MEASURED}`,
    isVital: true,
  },
  {
    id: 'read-entry',
    title: 'HAProxy routes reads to a replica',
    failure: 'HAProxy does not route reads to a replica',
    criterion: 'a query through port 5433 of each HAProxy reaches a replica; an adopted cluster may lack that port',
    source: `HAProxy checks GET /replica; ${MEASURED}`,
  },
  {
    id: 'pooler',
    title: 'PgBouncer routes to the primary',
    failure: 'PgBouncer does not route to the primary',
    criterion: 'a query through port 6432 of each PgBouncer reaches the primary; an adopted cluster may have none',
    source: `pgbouncer.org, config: pool_mode transaction; ${MEASURED}`,
  },
  {
    id: 'pgvector',
    title: 'pgvector works',
    failure: 'pgvector does not work',
    criterion:
      'it is installed in the application database, and computes the distance between [1,2,3] and [4,6,3] as 5',
    source: 'github.com/pgvector/pgvector, README: operator <->',
    isSetting: true,
  },
  {
    id: 'disk',
    title: 'Enough disk space',
    failure: 'A PostgreSQL disk is almost full or read-only',
    criterion: `the disk with the data is mounted, writable and less than ${DISK_PERCENT_WARN}% full; it fails at ${DISK_PERCENT_MAX}%`,
    source: `a full disk stops PostgreSQL and Patroni's store; ${OWN_LIMIT}`,
    isCause: true,
  },
  {
    id: 'backup',
    title: 'Backups are up to date',
    failure: 'PostgreSQL has no up-to-date backup',
    criterion: `the primary archives its WAL, the last within ${ARCHIVED_HOURS_MAX} h; no archive is a warning`,
    source: `${POSTGRES_DOC}: pg_stat_archiver; ${OWN_LIMIT}`,
    upkeep: 'backups',
  },
];
