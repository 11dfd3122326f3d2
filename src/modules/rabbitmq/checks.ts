import type { CheckSpec } from '../contract/checks.ts';

/** Used percent of the data's file system from which `disk` warns, and from which it fails. */
export const DISK_PERCENT_WARN = 85;
export const DISK_PERCENT_MAX = 95;

/** The node that leads most queues may lead this share of all queues more than the one that leads fewest. */
export const SPREAD_SHARE_MAX = 0.2;

const MONITORING = 'rabbitmq.com/docs/monitoring, Health Checks';
const QUORUM = 'rabbitmq.com/docs/quorum-queues';
const MEASURED = 'our own measurement (README.md of this module)';
const OWN_LIMIT = 'judgement, see README.md of this module';

/** The module's checks, in the order of `assessRabbitmq`'s results. */
export const CHECKS: readonly CheckSpec[] = [
  {
    id: 'nodes-agree',
    title: 'All nodes see each other',
    failure: 'RabbitMQ nodes do not all see each other',
    criterion: 'each of the three nodes lists all three, and no node of the cluster is down',
    source: 'rabbitmq.com/docs/clustering: cluster status; GET /api/nodes',
  },
  {
    id: 'partitions',
    title: 'No network partition',
    failure: 'RabbitMQ has a network partition',
    criterion: 'no node has lost contact with another (partitions of GET /api/nodes)',
    source: 'rabbitmq.com/docs/partitions: Detecting Network Partitions',
  },
  {
    id: 'in-service',
    title: 'All nodes are in service',
    failure: 'A RabbitMQ node is out of service',
    criterion: 'each node accepts AMQP connections and is not drained for maintenance',
    source: `${MONITORING}: port-listener; rabbitmq.com/docs/upgrade, Maintenance Mode`,
  },
  {
    id: 'alarms',
    title: 'No memory or disk alarm',
    failure: 'RabbitMQ is low on memory or disk space',
    criterion: 'no node is low on memory or disk space, which would block publishers on all nodes',
    source: `${MONITORING}: local-alarms; rabbitmq.com/docs/alarms`,
    isCause: true,
  },
  {
    id: 'virtual-hosts',
    title: 'All virtual hosts are running',
    failure: 'A RabbitMQ virtual host is not running',
    criterion: 'every virtual host is running on each node',
    source: `${MONITORING}: virtual-hosts`,
    isVital: true,
  },
  {
    id: 'quorum-critical',
    title: 'One node can fail safely',
    failure: 'If one more RabbitMQ node fails, queues stop',
    criterion: 'check_if_node_is_quorum_critical is negative on each node: no queue would lose its majority without it',
    source: `${MONITORING}: node-is-quorum-critical`,
  },
  {
    id: 'queue-members',
    title: 'Queues are fully replicated',
    failure: 'RabbitMQ queues are not fully replicated',
    criterion: 'every replica of each quorum queue is online; fewer than 3 replicas or a classic queue are a warning',
    source: `${QUORUM}: Managing Quorum Queue Members`,
  },
  {
    id: 'leader-spread',
    title: 'Queue leaders are balanced',
    failure: 'RabbitMQ queue leaders are not balanced',
    criterion: `leaders per node differ by at most ${SPREAD_SHARE_MAX * 100}% of all queues, or by 1; else a warning`,
    source: `${QUORUM}: Rebalancing Replicas; the limit is ${OWN_LIMIT}`,
  },
  {
    id: 'default-type',
    title: 'New queues are quorum queues',
    failure: 'New RabbitMQ queues are not quorum queues',
    criterion: "the applications' virtual host exists, and its default queue type is quorum",
    source: 'rabbitmq.com/docs/vhosts: Default Queue Type',
    isSetting: true,
  },
  {
    id: 'feature-flags',
    title: 'One version, all feature flags on',
    failure: 'RabbitMQ versions differ, or a feature flag is off',
    criterion: 'all nodes run the same version; a stable feature flag that is off is a warning, as it blocks upgrades',
    source: 'rabbitmq.com/docs/feature-flags: enable all before an upgrade',
  },
  {
    id: 'entry',
    title: 'HAProxy routes to all nodes',
    failure: 'HAProxy does not route to all RabbitMQ nodes',
    criterion: 'applications can log in to their virtual host through each HAProxy, which sees all 3 nodes up',
    source: `AMQP 0-9-1, connection.open; ${MEASURED}`,
  },
  {
    id: 'disk',
    title: 'Enough disk space',
    failure: 'A RabbitMQ disk is almost full or read-only',
    criterion: `the data's file system is mounted, writable and less than ${DISK_PERCENT_WARN}% full (fails at ${DISK_PERCENT_MAX}%)`,
    source: `rabbitmq.com/docs/disk-alarms; the limit is ${OWN_LIMIT}`,
    isCause: true,
  },
];
