import * as z from 'zod';
import type { HostReport } from '../contract/checks.ts';
import { DISK } from '../shared/disk.ts';
import { flag, groups, readReports, text, wholeNumber, type ReportOn } from '../shared/facts.ts';
import { NETWORK } from '../shared/network.ts';
import type { Site } from '../shared/roles.ts';
import { objectName } from '../shared/unreplicated.ts';
import { explainStartError, isFull, noFreeConnection } from './errors.ts';

/** status.py lists 12 tables for each engine, so a longer list is malformed. */
const TABLES_MAX = 100;

const MARIADB = {
  program: 'MariaDB',
  key: 'mariadb',
  explain: explainStartError,
  facts: {
    error: text.optional(),
    wsrep_cluster_status: text,
    wsrep_cluster_state_uuid: text,
    /** Not a number: without quorum it is 2^64 - 1. */
    wsrep_cluster_conf_id: text,
    wsrep_cluster_name: text,
    wsrep_incoming_addresses: text,
    wsrep_local_state: text,
    /** The node's place in the cluster's current view. Not a number: without quorum it may be 2^64 - 1. */
    wsrep_local_index: text,
    wsrep_on: text,
    wsrep_ready: text,
    wsrep_connected: text,
    wsrep_desync: text,
    wsrep_desync_count: text,
    wsrep_reject_queries: text,
    wsrep_local_cert_failures: wholeNumber,
    wsrep_replicated: wholeNumber,
    wsrep_replicated_bytes: wholeNumber,
    wsrep_received_bytes: wholeNumber,
    wsrep_last_committed: wholeNumber,
    threads_connected: wholeNumber,
    max_connections: wholeNumber,
    /** Who has the most connections, once few are left. */
    holders: text.optional(),
    read_only: text,
    transaction_read_only: text.default('OFF'),
    binlog_format: text,
    innodb_autoinc_lock_mode: text,
    version: text,
    /** Seconds. */
    uptime: wholeNumber,
    'gcache-bytes': wholeNumber,
    'caught-up': flag(),
    'paused-percent': wholeNumber,
    queue: wholeNumber,
    /** 1 if the applications' user sees its database. */
    databases: wholeNumber,
    /** The tables that have rows here, and whose engine Galera doesn't replicate. A name is `database.table`. */
    unreplicated: groups(z.object({ engine: text.regex(/^\w{1,64}$/), name: objectName }))
      .refine(({ length }) => length <= TABLES_MAX)
      .default([]),
    /** The node has looked at all of its tables for that list. */
    'all-tables': flag(),
  },
};

/** What a host can tell even when its MariaDB is stopped or refuses the applications' user. */
const STARTUP = {
  facts: {
    mariadb: text,
    'mariadb.wsrep_cluster_status': text.optional(),
    /** What makes it bootstrap a new cluster when it starts, or `none`. */
    'mariadb.bootstrap-setting': text,
    /** Of a stopped node: `<cluster's id>:<last write>`, `none`, or a word for why it is unknown. */
    'mariadb.position': text.optional(),
    /**
     * The position of a node without quorum, whether the node is stopped, starting or running. The value is
     * `<cluster's id>:<last write>`, `none` if the node has no data, or `unknown`.
     */
    'mariadb.last-write': text.optional(),
    'mariadb.safe-to-bootstrap': text.optional(),
    'mariadb.error': text.optional(),
    /** Of a node without quorum: the ID of the cluster that its data is from. */
    'mariadb.uuid': text.optional(),
    /** Of an adopted node without quorum: `yes`, or `unsupported` if repairs can't find its data. */
    'mariadb.adopted': text.optional(),
    /** Of a running node without quorum: the addresses of the nodes that it can't reach. */
    'mariadb.unreachable': text.optional(),
    'disk.unmounted': text.optional(),
  },
};

export type Node = ReportOn<typeof MARIADB>;
export type Startup = ReportOn<typeof STARTUP>;

/** Combines the hosts' answers. */
export function readCluster({ servers }: Site<'servers'>, reports: readonly HostReport[]) {
  return {
    nodes: readReports(MARIADB, servers, reports).map((node) =>
      isFull(node.known.error) ? { ...node, problem: noFreeConnection(node.host, node.known.holders) } : node,
    ),
    startups: readReports(STARTUP, servers, reports),
    networks: readReports(NETWORK, servers, reports),
    disks: readReports(DISK, servers, reports),
  };
}

/** The cluster as its nodes report it. */
export type Cluster = ReturnType<typeof readCluster>;
