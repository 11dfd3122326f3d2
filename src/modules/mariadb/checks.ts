import type { CheckSpec } from '../contract/checks.ts';

/** Share of time in which flow control paused the writes, percent; it should be close to 0. */
export const PAUSED_PERCENT_WARN = 10;
export const PAUSED_PERCENT_MAX = 20;

/** Queue length that shows a slow node or network, when reached at both ends of half a second. */
export const QUEUE_WARN = 2;

/** Share of a node's writes that lost a conflict with another node's, percent. */
export const CONFLICT_PERCENT_WARN = 1;

/** Seconds of writes that gcache must hold, so that a node can rejoin without a full copy: twice a maintenance. */
export const COVER_SECONDS = 1200;

/** Disk usage at which the check warns and fails, percent. */
export const DISK_PERCENT_WARN = 85;
export const DISK_PERCENT_MAX = 95;

const STATUS_DOC = 'mariadb.com/kb, Galera Cluster Status Variables';
const SYSTEM_DOC = 'mariadb.com/kb, Galera Cluster System Variables';
const PROXY_RULE = 'ProxySQL, MySQL_Monitor.cpp: such a node gets no clients';
const OWN_LIMIT = 'our own choice, see README.md of this module';

/** In the order in which `assessMariadb` returns the results. */
export const CHECKS: readonly CheckSpec[] = [
  {
    id: 'primary',
    title: 'All nodes have quorum',
    failure: 'A MariaDB node has no quorum',
    criterion: 'wsrep_cluster_status is Primary on all nodes',
    source: `${STATUS_DOC}: wsrep_cluster_status`,
  },
  {
    id: 'cluster-size',
    title: 'All nodes are connected',
    failure: 'The MariaDB cluster is missing a node',
    criterion: 'each node lists all three nodes; an arbitrator does not count',
    source: `${STATUS_DOC}: wsrep_incoming_addresses`,
  },
  {
    id: 'one-cluster',
    title: 'All nodes see the same cluster',
    failure: 'MariaDB nodes do not see the same cluster',
    criterion: 'wsrep_cluster_state_uuid and wsrep_cluster_conf_id are the same on all nodes',
    source: `${STATUS_DOC}: wsrep_cluster_state_uuid, wsrep_cluster_conf_id`,
  },
  {
    id: 'synced',
    title: 'All nodes are in sync',
    failure: 'A MariaDB node is out of sync',
    criterion: 'wsrep_local_state is 4 (Synced) on all nodes',
    source: `${STATUS_DOC}: wsrep_local_state; ${PROXY_RULE}`,
  },
  {
    id: 'ready',
    title: 'All nodes accept queries',
    failure: 'A MariaDB node does not accept queries',
    criterion: 'wsrep_on, wsrep_ready and wsrep_connected are ON on all nodes',
    source: `${STATUS_DOC}: wsrep_ready, wsrep_connected`,
    isVital: true,
  },
  {
    id: 'in-service',
    title: 'No node is taken out of service',
    failure: 'A MariaDB node is taken out of service',
    criterion: 'on all nodes wsrep_desync is OFF and its count 0, wsrep_reject_queries is NONE, and read_only is OFF',
    source: `${SYSTEM_DOC}: wsrep_desync, wsrep_reject_queries; ${PROXY_RULE}`,
  },
  {
    id: 'caught-up',
    title: 'All nodes have the latest writes',
    failure: 'A MariaDB node does not have the latest writes',
    criterion: 'on all nodes a read with wsrep_sync_wait = 1, which waits for all earlier writes, takes less than 8 s',
    source: `${SYSTEM_DOC}: wsrep_sync_wait`,
  },
  {
    id: 'flow-control',
    title: 'No node slows down the cluster',
    failure: 'A node slows down the MariaDB cluster',
    criterion: `flow control pauses less than ${PAUSED_PERCENT_WARN}% of the time (fails from ${PAUSED_PERCENT_MAX}%)`,
    source: `${STATUS_DOC}: wsrep_flow_control_paused_ns; the limits are ${OWN_LIMIT}`,
  },
  {
    id: 'queues',
    title: 'Replication queues are short',
    failure: 'A MariaDB node has a long replication queue',
    criterion: `fewer than ${QUEUE_WARN} writes stay queued on a node for half a second; otherwise a warning`,
    source: `${STATUS_DOC}: wsrep_local_recv_queue, wsrep_local_send_queue; the limit is ${OWN_LIMIT}`,
  },
  {
    id: 'settings',
    title: 'All nodes have the right settings',
    failure: 'MariaDB nodes have wrong or different settings',
    criterion:
      'binlog_format is ROW, innodb_autoinc_lock_mode 2, and the cluster name equal; different versions are a warning',
    source: 'mariadb.com/kb, Configuring MariaDB Galera Cluster: mandatory options',
    isSetting: true,
  },
  {
    id: 'ist-cover',
    title: 'Nodes can rejoin without a full copy',
    failure: 'A MariaDB node would need a full copy to rejoin',
    criterion: `gcache holds ${COVER_SECONDS / 60} min of writes at the average rate; otherwise a warning`,
    source: `galeracluster.com, State Transfers: gcache; the limit is ${OWN_LIMIT}`,
  },
  {
    id: 'certification',
    title: 'Few write conflicts',
    failure: 'MariaDB has many write conflicts',
    criterion: `less than ${CONFLICT_PERCENT_WARN}% of each node's writes failed certification; otherwise a warning`,
    source: `${STATUS_DOC}: wsrep_local_cert_failures; the limit is ${OWN_LIMIT}`,
  },
  {
    id: 'app-database',
    title: 'Applications can log in',
    failure: "Applications can't log in to MariaDB",
    criterion: 'the application user can log in to all nodes and see its database',
    source: 'the platform: ERPNext',
  },
  {
    id: 'bootstrap',
    title: 'The cluster runs or can be bootstrapped',
    failure: "MariaDB is down and can't be bootstrapped safely",
    criterion: 'a node has quorum; or all are stopped, and only the one with the newest data can bootstrap the cluster',
    source: 'mariadb.com/kb, Galera Cluster Recovery: safe_to_bootstrap, wsrep_recover',
  },
  {
    id: 'restart-safe',
    title: 'All nodes rejoin after a restart',
    failure: 'A restart could split the MariaDB cluster',
    criterion: "no node starts with --wsrep-new-cluster, an empty gcomm:// or one of Bitnami's bootstrap variables",
    source: `${SYSTEM_DOC}: wsrep_cluster_address`,
    isSetting: true,
  },
  {
    id: 'disk',
    title: 'Enough disk space',
    failure: 'A MariaDB disk is almost full or read-only',
    criterion: `the data's file system is mounted, writable and less than ${DISK_PERCENT_WARN}% full (fails from ${DISK_PERCENT_MAX}%)`,
    source: `a node leaves the cluster when its disk is full; the limit is ${OWN_LIMIT}`,
    isCause: true,
  },
];
