import { matchesHost } from '../../inventory/index.ts';
import {
  eachNodeIn,
  listHosts,
  listResponding,
  matchNodes,
  measureEach,
  testEach,
  withTest,
  type Check,
} from '../shared/checks.ts';
import { diskCheck, testOutage } from '../shared/disk.ts';
import { attempt, cause, fail, grade, warn, type Findings } from '../shared/findings.ts';
import { testNetwork } from '../shared/network.ts';
import { tally } from '../shared/primary.ts';
import { SERVER_COUNT } from '../shared/roles.ts';
import type { Cluster, Node } from './cluster.ts';
import { isInSync } from './outage.ts';
import { REPLICATED_CHECK } from './replicated-check.ts';
import { STARTUP_CHECKS } from './startup-checks.ts';
import { CONNECTIONS_CHECK, testStalled, testWritable, WRITABLE } from './write-checks.ts';

// The criteria follow mariadb.com/kb, "Galera Cluster Status Variables" and "Galera Cluster System Variables".
// The limits are our own choice: see README.md.

const eachNode = eachNodeIn<Cluster>();

type FactName = Exclude<keyof Node['facts'], 'unreplicated'>;

/** Each fact is tested on its own, so that a missing one hides no fault. */
function expectValues({ host, facts }: Node, ...expected: (readonly [name: FactName, wanted: string])[]): Findings {
  return expected.map(([name, wanted]) =>
    attempt(() => facts[name] !== wanted && fail(`${host.name} has ${name} ${facts[name]}, not ${wanted}`)),
  );
}

/** Expects the same value from all nodes that respond. */
function expectEqual(nodes: readonly Node[], name: FactName, onDifference = fail): Findings {
  const { findings } = measureEach(nodes, ({ facts }) => facts[name]);
  const hostsByValue = tally(nodes, ({ known }) => known[name]?.toString());
  const values = [...hostsByValue].map(([value, hosts]) => `${value} on ${hosts.join(' and ')}`);
  return [findings, values.length > 1 && onDifference(`${name} differs: ${values.join(', ')}`)];
}

const round = (value: number): number => Math.round(value * 100) / 100;

/**
 * Parses wsrep_incoming_addresses. An arbitrator (garbd) is an empty item. A node adds all of its bind_address, as in
 * `10.0.0.170,127.0.0.1:3306`, so there can be more items than nodes.
 */
function parsePeers(addresses: string): string[] {
  const names = addresses.split(',').map((item) => item.replace(/:\d+$/, '') || 'an arbitrator');
  return names.filter((name) => name !== '127.0.0.1');
}

/** Identifies the group of connected nodes that this one is in. Without quorum, Galera gives it no ID. */
function identifyComponent({ host, known }: Node): string {
  if (known.wsrep_cluster_status !== 'Primary') return host.name;
  return [known.wsrep_cluster_state_uuid, known.wsrep_cluster_conf_id].join();
}

/** The hosts that this node is not connected to, and what else it lists. */
function comparePeers(node: Node, nodes: readonly Node[]): { missing: string[]; outsiders: string[] } {
  const listed = parsePeers(node.facts.wsrep_incoming_addresses);
  const { ours, outsiders, missing } = matchNodes(nodes, listed, ({ host }, name) => matchesHost(host, name));
  // A cluster that we didn't install may list `AUTO`, or the addresses of another network.
  const hasOurAddresses = ours.length > 0;
  const isAway = (other: Node) =>
    other.problem === undefined
      ? outsiders.length === 0 || identifyComponent(other) !== identifyComponent(node)
      : hasOurAddresses;
  // A node that is rejoining may not list itself yet.
  const away = listHosts(nodes.filter((other) => other.host.name !== node.host.name && isAway(other)));
  return { missing: missing.filter((name) => away.includes(name)), outsiders: hasOurAddresses ? outsiders : [] };
}

/** `wsrep_local_state` other than 4 (Synced). */
const STATES: Readonly<Record<string, string>> = {
  0: 'is not in a cluster',
  1: 'is joining the cluster',
  2: 'is sending a full copy to another node, or is desynced',
  3: 'has joined and is catching up',
};

function testQuorum({ host, label, facts: { wsrep_cluster_status: status } }: Node): Findings {
  if (status !== 'Disconnected') return status !== 'Primary' && fail(`${host.name} has no quorum (${status})`);
  // As after a write that it could not apply. Only a restart brings it back.
  return cause(`${label} is running, but has dropped out of the cluster`, {
    stopped: { service: 'MariaDB', host: host.name, isHung: true, hasLeft: true },
  });
}

const MEMBERSHIP_CHECKS: Check<Cluster>[] = [
  eachNode('nodes', {
    id: 'primary',
    title: 'All nodes have quorum',
    failure: 'A MariaDB node has no quorum',
    criterion: 'wsrep_cluster_status is Primary on all nodes',
    gates: ['failover', 'restart'],
    test: testQuorum,
    passText: `All ${SERVER_COUNT} nodes have quorum`,
  }),
  {
    id: 'cluster-size',
    title: 'All nodes are connected',
    failure: 'The MariaDB cluster is missing a node',
    criterion: 'each node lists all three nodes; an arbitrator does not count',
    gates: ['failover'],
    assess({ nodes, networks }) {
      const { findings, value, measured } = measureEach(
        nodes,
        (node) => comparePeers(node, nodes),
        ({ missing }, { host }) => missing.length > 0 && fail(`${host.name} is not connected to ${missing.join(', ')}`),
      );
      return {
        findings: [findings, testNetwork(networks)],
        value,
        outsiders: measured.flatMap(({ outsiders }) => outsiders),
        passText: `All ${SERVER_COUNT} nodes are connected`,
      };
    },
  },
  {
    id: 'one-cluster',
    title: 'All nodes see the same cluster',
    failure: 'MariaDB nodes do not see the same cluster',
    criterion: 'wsrep_cluster_state_uuid and wsrep_cluster_conf_id are the same on all nodes',
    gates: ['failover', 'restart'],
    assess({ nodes }) {
      const view = listResponding(nodes)[0]?.known.wsrep_cluster_conf_id ?? '-';
      return {
        findings: [expectEqual(nodes, 'wsrep_cluster_state_uuid'), expectEqual(nodes, 'wsrep_cluster_conf_id')],
        value: view,
        passText: `All nodes are in the same cluster (view ${view})`,
      };
    },
  },
  // ProxySQL sends no clients to a node in another state (MySQL_Monitor.cpp).
  eachNode('nodes', {
    id: 'synced',
    title: 'All nodes are in sync',
    failure: 'A MariaDB node is out of sync',
    criterion: 'wsrep_local_state is 4 (Synced) on all nodes',
    gates: ['failover', 'restart'],
    test: ({ host, known, facts: { wsrep_local_state: state } }) =>
      !isInSync(known) && fail(`${host.name} ${STATES[state] ?? `has wsrep_local_state ${state}`}`),
    passText: `All ${SERVER_COUNT} nodes are in sync`,
  }),
  eachNode('nodes', {
    id: 'ready',
    title: 'All nodes accept queries',
    failure: 'A MariaDB node does not accept queries',
    criterion: 'wsrep_on, wsrep_ready and wsrep_connected are ON on all nodes',
    isVital: true,
    gates: ['failover'],
    test: (node) => expectValues(node, ['wsrep_on', 'ON'], ['wsrep_ready', 'ON'], ['wsrep_connected', 'ON']),
  }),
  // ProxySQL sends no clients to such a node either.
  eachNode('nodes', {
    id: 'in-service',
    title: 'No node is taken out of service',
    failure: 'A MariaDB node is taken out of service',
    criterion:
      'on all nodes wsrep_desync is OFF and its count 0, wsrep_reject_queries is NONE, and read_only and transaction_read_only are OFF',
    gates: ['failover'],
    test: (node, { nodes }) => [
      testWritable(nodes),
      expectValues(node, ['wsrep_desync', 'OFF'], ['wsrep_desync_count', '0'], ...WRITABLE),
    ],
    passText: 'No node is desynced, read-only or rejecting queries',
  }),
  eachNode('nodes', {
    id: 'caught-up',
    title: 'All nodes have the latest writes',
    failure: 'A MariaDB node does not have the latest writes',
    criterion: 'on all nodes a read with wsrep_sync_wait = 1, which waits for all earlier writes, takes less than 8 s',
    gates: ['failover'],
    test: ({ host, facts }) => !facts['caught-up'] && fail(`${host.name} does not have the latest writes`),
  }),
];

/** Share of time in which flow control paused the writes, percent; it should be close to 0. */
const PAUSED_PERCENT = { warn: 10, fail: 20 };

/** Queue length that shows a slow node or network, when reached at both ends of half a second. */
const QUEUE_WARN = 2;

/** Seconds of writes that gcache must hold, so that a node can rejoin without a full copy: twice a maintenance. */
const COVER_SECONDS = 1200;

/** Share of a node's writes that lost a conflict with another node's, percent. */
const CONFLICT_PERCENT_WARN = 1;

/** Seconds of writes that gcache holds at the average rate since MariaDB's start. */
function measureCover({ facts }: Node): number {
  const written = facts.wsrep_replicated_bytes + facts.wsrep_received_bytes;
  return Math.floor((facts['gcache-bytes'] * Math.max(1, facts.uptime)) / Math.max(1, written));
}

const REPLICATION_CHECKS: Check<Cluster>[] = [
  // From wsrep_flow_control_paused_ns.
  {
    id: 'flow-control',
    title: 'No node slows down the cluster',
    failure: 'A node slows down the MariaDB cluster',
    criterion: `flow control pauses less than ${PAUSED_PERCENT.warn}% of the time (fails from ${PAUSED_PERCENT.fail}%)`,
    gates: ['failover'],
    assess({ nodes, disks }) {
      const { findings, measured } = measureEach(
        nodes,
        ({ facts }) => facts['paused-percent'],
        (percent, { host }) =>
          grade(percent, PAUSED_PERCENT, `Flow control paused ${host.name} for ${percent}% of the time`),
      );
      const value = `${Math.max(0, ...measured)}%`;
      return {
        findings: [findings, nodes.map((node) => testStalled(node, disks))],
        value,
        passText: `Flow control paused nodes for at most ${value} of the time`,
      };
    },
  },
  // From wsrep_local_recv_queue and wsrep_local_send_queue.
  {
    id: 'queues',
    title: 'Replication queues are short',
    failure: 'A MariaDB node has a long replication queue',
    criterion: `fewer than ${QUEUE_WARN} writes stay queued on a node for half a second; otherwise a warning`,
    assess({ nodes }) {
      const { findings, measured } = measureEach(
        nodes,
        ({ facts }) => facts.queue,
        (length, { host }) => length >= QUEUE_WARN && warn(`${length} writes are queued on ${host.name}`),
      );
      const value = String(Math.max(0, ...measured));
      return { findings, value, passText: `Longest replication queue: ${value}` };
    },
  },
  // mariadb.com/kb, Configuring MariaDB Galera Cluster: mandatory options.
  {
    id: 'settings',
    title: 'All nodes have the right settings',
    failure: 'MariaDB nodes have wrong or different settings',
    criterion:
      'binlog_format is ROW, innodb_autoinc_lock_mode 2, and the cluster name equal; different versions are a warning',
    isSetting: true,
    manualFix:
      "Correct it in MariaDB's file, then type `restart <host> <service>`. A restart by hand could split the cluster.",
    gates: ['failover'],
    assess({ nodes }) {
      const { findings, value } = testEach(nodes, (node) =>
        expectValues(node, ['binlog_format', 'ROW'], ['innodb_autoinc_lock_mode', '2']),
      );
      return {
        findings: [findings, expectEqual(nodes, 'wsrep_cluster_name'), expectEqual(nodes, 'version', warn)],
        value,
        passText: 'All nodes have the required settings, the same cluster name and the same version',
      };
    },
  },
  // galeracluster.com, State Transfers: gcache.
  {
    id: 'ist-cover',
    title: 'Nodes can rejoin without a full copy',
    failure: 'A MariaDB node would need a full copy to rejoin',
    criterion: `gcache holds ${COVER_SECONDS / 60} min of writes at the average rate; otherwise a warning`,
    assess({ nodes }) {
      const { findings, measured } = measureEach(
        nodes,
        measureCover,
        (seconds, { host }) =>
          seconds < COVER_SECONDS &&
          warn(`gcache on ${host.name} holds ${seconds} s of writes, less than ${COVER_SECONDS} s`),
      );
      const value = measured.length > 0 ? `${Math.floor(Math.min(...measured) / 3600)}h` : 'unknown';
      return { findings, value, passText: `Every gcache holds at least ${COVER_SECONDS / 60} min of writes` };
    },
  },
  {
    id: 'certification',
    title: 'Few write conflicts',
    failure: 'MariaDB has many write conflicts',
    criterion: `less than ${CONFLICT_PERCENT_WARN}% of each node's writes failed certification; otherwise a warning`,
    assess({ nodes }) {
      const { findings, measured } = measureEach(
        nodes,
        ({ facts }) => (facts.wsrep_local_cert_failures * 100) / Math.max(1, facts.wsrep_replicated),
        (percent, { host }) =>
          percent >= CONFLICT_PERCENT_WARN && warn(`${round(percent)}% of the writes on ${host.name} had conflicts`),
      );
      const value = `${round(Math.max(0, ...measured))}%`;
      return { findings, value, passText: `At most ${value} of the writes on a node had conflicts` };
    },
  },
];

/** A deploy leaves a running node alone, and doesn't undo what was set at runtime or in other files. */
const beyondDeploy = (check: Check<Cluster>): Check<Cluster> => ({ ...check, isBeyondDeploy: true });

export const CHECKS: Check<Cluster>[] = [
  ...[...MEMBERSHIP_CHECKS, ...REPLICATION_CHECKS, REPLICATED_CHECK, CONNECTIONS_CHECK].map(beyondDeploy),
  // ERPNext depends on it.
  eachNode('nodes', {
    id: 'app-database',
    title: 'Applications can log in',
    failure: "Applications can't log in to MariaDB",
    criterion: 'the application user can log in to all nodes and see its database',
    isVital: true,
    gates: ['failover'],
    test: ({ host, facts }) => facts.databases !== 1 && fail(`Applications can't see their database on ${host.name}`),
    passText: 'Applications can log in and see their database on all nodes',
  }),
  ...STARTUP_CHECKS.map(beyondDeploy),
  // A node with a full disk drops out at the next write that needs space, so no other may leave.
  { ...withTest(diskCheck('MariaDB'), ({ disks }) => testOutage(disks)), gates: ['failover'] },
];
