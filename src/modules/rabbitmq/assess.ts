import * as z from 'zod';
import { count } from '../../core/text.ts';
import type { CheckResult, HostAnswer } from '../contract/checks.ts';
import {
  assessChecks,
  parseGroups,
  assessDisk,
  listOutsiders,
  matchNodes,
  readNumber,
  type Findings,
  type Assessment,
  type Problem,
  parseJsonFact,
  definePrograms,
  readStatus,
  type HostStatus,
} from '../shared/assess.ts';
import { SERVER_COUNT, type Site } from '../shared/roles.ts';
import { CHECKS, DISK_PERCENT_MAX, DISK_PERCENT_WARN, SPREAD_SHARE_MAX } from './checks.ts';

/** Assesses each node that responds. What several of them report is shown only once. */
function assessServers(
  { servers }: Cluster,
  assess: (status: HostStatus, found: Findings) => void,
): Findings & { clean: number } {
  const findings = assessEach(servers, 'broker', assess);
  return { ...findings, faults: [...new Set(findings.faults)], warnings: [...new Set(findings.warnings)] };
}

/** Assesses how each node sees the cluster. */
function assessNodes(
  cluster: Cluster,
  assess: (status: ServerStatus, nodes: readonly NodeStatus[], found: Findings) => void,
): Findings & { clean: number } {
  return assessServers(cluster, (status, found) => {
    const server = cluster.servers.find(({ host }) => host === status.host);
    if (server?.nodes === undefined) found.unknowns.push(`${status.host.name} did not report the nodes of the cluster`);
    else assess(server, server.nodes, found);
  });
}

const formatRatio = ({ clean }: { clean: number }): string => `${clean}/${SERVER_COUNT}`;

function assessAgreement(cluster: Cluster): Assessment {
  const findings = assessNodes(cluster, ({ host }, nodes, found) => {
    const { missing, outsiders } = matchNodes(cluster.servers, nodes, (server, { name }) => server.host.name === name);
    // Also outsiders: they count for the majority.
    const stopped = nodes.filter(({ running }) => !running).map(({ name }) => name);
    if (missing.length > 0) found.faults.push(`${host.name} is not in a cluster with ${missing.join(', ')}`);
    if (stopped.length > 0) found.faults.push(`${host.name} reports ${stopped.join(', ')} as down`);
    listOutsiders(outsiders, found);
  });
  return { ...findings, value: formatRatio(findings), passText: `All ${SERVER_COUNT} nodes see each other` };
}

function assessPartitions(cluster: Cluster): Assessment {
  const findings = assessNodes(cluster, (_, nodes, found) => {
    const partitioned = nodes.filter(({ partitions = [] }) => partitions.length > 0).map(({ name }) => name);
    if (partitioned.length > 0) found.faults.push(`Network partition on ${partitioned.join(', ')}`);
  });
  return { ...findings, value: formatRatio(findings), passText: 'No node has lost contact with another' };
}

function assessService(cluster: Cluster): Assessment {
  const drained = new Set<string>();
  const findings = assessNodes(cluster, ({ host, facts }, nodes, found) => {
    for (const { name, being_drained: isDrained } of nodes) {
      if (isDrained !== true) continue;
      drained.add(name);
      found.faults.push(`${name} is drained (run rabbitmq-upgrade revive there)`);
    }
    if (facts.amqp === undefined) found.unknowns.push(`${host.name} did not report whether it accepts connections`);
    else if (facts.amqp !== 'listens') found.faults.push(`${host.name} does not accept connections`);
  });
  const serving = cluster.servers.filter(
    ({ host, facts }) => facts.broker === 'answers' && facts.amqp === 'listens' && !drained.has(host.name),
  );
  const passText = `All ${SERVER_COUNT} nodes accept connections`;
  return { ...findings, value: `${serving.length}/${SERVER_COUNT}`, passText };
}

/** Assesses one of the nodes' own health checks; `describeProblem` says what its failure on a host means. */
function assessHealth(
  cluster: Cluster,
  fact: string,
  describeProblem: (name: string) => string,
  passText: string,
): Assessment {
  const findings = assessServers(cluster, ({ host: { name }, facts }, found) => {
    const answer = facts[`broker.${fact}`];
    if (answer === undefined) found.unknowns.push(`${name} did not report the result of its own health check`);
    else if (answer !== 'holds') found.faults.push(describeProblem(name));
  });
  return { ...findings, value: formatRatio(findings), passText };
}

function assessReplicas(cluster: Cluster): Assessment {
  let [highest, incomplete] = [0, 0];
  const findings = assessServers(cluster, (status, found) => {
    const [all, short] = [readNumber(status, 'queues.count'), readNumber(status, 'queues.short')];
    const [few, names] = [readNumber(status, 'queues.few'), status.facts['queues.named'] ?? ''];
    const classic = readNumber(status, 'queues.classic');
    if (all === undefined || short === undefined || few === undefined || classic === undefined) {
      found.unknowns.push(`${status.host.name} did not report its queues`);
      return;
    }
    highest = Math.max(highest, all + classic);
    incomplete = Math.max(incomplete, short + few + classic);
    if (short > 0) found.faults.push(`${count(short, 'queue')} with replicas offline: ${names}`);
    else if (few > 0) found.warnings.push(`${count(few, 'queue')} with fewer than ${SERVER_COUNT} replicas: ${names}`);
    if (classic > 0) found.warnings.push(`${count(classic, 'classic queue')} may stop when one node fails`);
  });
  const value = `${Math.max(0, highest - incomplete)}/${highest}`;
  return { ...findings, value, passText: `All replicas of ${count(highest, 'quorum queue')} are online` };
}

function assessSpread(cluster: Cluster): Assessment {
  const ledQueues = new Map<string, number>(cluster.servers.map(({ host }) => [host.name, 0]));
  let all = 0;
  const findings = assessServers(cluster, (status, found) => {
    const queues = readNumber(status, 'queues.count');
    if (queues === undefined) found.unknowns.push(`${status.host.name} did not report its queue leaders`);
    // All nodes read the same store; one that knows fewer queues fails other checks.
    else if (queues >= all) {
      all = queues;
      const groups = parseGroups(status.facts['queues.leaders'] ?? '');
      for (const name of ledQueues.keys()) {
        ledQueues.set(name, Number(groups.find((group) => group.get('host') === name)?.get('leads') ?? 0));
      }
    }
  });
  const counts = [...ledQueues.values()];
  const [most, fewest] = [Math.max(...counts), Math.min(...counts)];
  const leaderCounts = [...ledQueues].map(([name, number]) => `${name} ${number}`).join(', ');
  if (most - fewest > Math.max(1, all * SPREAD_SHARE_MAX)) {
    findings.warnings.push(
      `Queue leaders are not balanced (${leaderCounts}): run rabbitmq-queues rebalance quorum on one node`,
    );
  }
  return { ...findings, value: counts.join(','), passText: `Queue leaders: ${leaderCounts}` };
}

function assessType(cluster: Cluster): Assessment {
  const findings = assessServers(cluster, (status, found) => {
    const { 'vhost.name': name, 'vhost.type': type } = status.facts;
    if (name === undefined || type === undefined) {
      found.unknowns.push(`${status.host.name} did not report the applications' virtual host`);
    } else if (type === 'missing') found.faults.push(`The virtual host ${name} is missing`);
    else if (type !== 'quorum') found.faults.push(`New queues in the virtual host ${name} are ${type} queues`);
  });
  return { ...findings, value: formatRatio(findings), passText: 'Applications get quorum queues by default' };
}

function assessFlags(cluster: Cluster): Assessment {
  const versions = new Set<string>();
  const findings = assessServers(cluster, (status, found) => {
    const { 'broker.rabbitmq_version': version, 'broker.flags-off': off } = status.facts;
    if (version === undefined || off === undefined) {
      found.unknowns.push(`${status.host.name} did not report its version and feature flags`);
      return;
    }
    versions.add(version);
    if (off !== 'none') found.warnings.push(`Feature flags off on ${status.host.name}: ${off}`);
  });
  const value = [...versions].join(',') || 'unknown';
  if (versions.size > 1) findings.faults.push(`The nodes run different versions: ${value}`);
  return { ...findings, value, passText: `All nodes run ${value} with every stable feature flag on` };
}

/** Why applications can't log in through a HAProxy that is running. */
function problemBehind({ host: { name }, facts }: HostStatus): Problem | undefined {
  const through = `through HAProxy on ${name}`;
  switch (facts.entry) {
    case 'wrong-password':
      return { kind: 'unknowns', text: `Wrong password for RabbitMQ ${through}` };
    case 'refuses':
      return { kind: 'faults', text: `RabbitMQ rejects connections ${through}` };
    case 'closed':
      return { kind: 'faults', text: `HAProxy on ${name} routes to no node (see its log for failed health checks)` };
    case 'silent':
      // Without statistics, HAProxy itself may be the problem.
      return facts['entry.up'] === undefined
        ? undefined
        : { kind: 'faults', text: `RabbitMQ is not responding ${through}` };
    default:
      return undefined;
  }
}

function assessEntry(cluster: Cluster): Assessment {
  const names = new Set(cluster.servers.flatMap(({ facts }) => facts['broker.cluster_name'] ?? []));
  let routing = 0;
  const findings = assessEach(
    cluster.proxies.filter((status) => problemBehind(status) === undefined),
    'entry',
    ({ host, facts }, found) => {
      const { 'entry.cluster': name, 'entry.up': up = '' } = facts;
      const proxy = `HAProxy on ${host.name}`;
      if (name === undefined) found.unknowns.push(`${proxy} did not report which cluster it routes to`);
      else if (names.size > 0 && !names.has(name)) {
        found.faults.push(`${proxy} routes to ${name}, not to ${[...names].join(', ')}`);
      } else routing += 1;
      // An adopted HAProxy may have no statistics, or its own names for the nodes.
      const routes = up.split(',');
      if (up === '') return;
      const down = cluster.servers.map((server) => server.host.name).filter((server) => !routes.includes(server));
      if (down.length === SERVER_COUNT) {
        if (routes.length < SERVER_COUNT) found.faults.push(`${proxy} only routes to ${routes.join(', ')}`);
      } else if (down.length > 0) found.faults.push(`${proxy} does not route to ${down.join(', ')}`);
    },
    cluster.servers,
  );
  for (const { kind, text } of cluster.proxies.flatMap((status) => problemBehind(status) ?? [])) {
    findings[kind].push(text);
  }
  const proxies = cluster.proxies.map(({ host }) => host.name).join(' and ');
  const hasStatistics = cluster.proxies.every(({ facts }) => (facts['entry.up'] ?? '') !== '');
  const passText = `${proxies} route to ${hasStatistics ? 'all nodes' : 'the cluster; not checked: to which nodes'}`;
  return { ...findings, value: `${routing}/${cluster.proxies.length}`, passText };
}

const ASSESSMENTS: Record<string, (cluster: Cluster) => Assessment> = {
  'nodes-agree': assessAgreement,
  partitions: assessPartitions,
  'in-service': assessService,
  alarms: (cluster) =>
    assessHealth(
      cluster,
      'alarms',
      (name) => `${name} is low on memory or disk space, so publishers are blocked`,
      'No node is low on memory or disk space',
    ),
  'virtual-hosts': (cluster) =>
    assessHealth(
      cluster,
      'vhosts',
      (name) => `A virtual host is not running on ${name} (run rabbitmqctl restart_vhost there)`,
      'All virtual hosts are running',
    ),
  'quorum-critical': (cluster) =>
    assessHealth(
      cluster,
      'critical',
      (name) => `Queues would lose their majority without ${name}`,
      'Queues keep their majority if any one node fails',
    ),
  'queue-members': assessReplicas,
  'leader-spread': assessSpread,
  'default-type': assessType,
  'feature-flags': assessFlags,
  entry: assessEntry,
  disk: ({ servers }) => assessDisk(servers, { warn: DISK_PERCENT_WARN, most: DISK_PERCENT_MAX }),
};

/** One result per check, in the order of CHECKS. */
export function assessRabbitmq(site: Site<'servers' | 'proxies'>, answers: readonly HostAnswer[]): CheckResult[] {
  const cluster = readCluster(site, answers);
  return assessChecks(CHECKS, ASSESSMENTS, cluster);
}

/** The fields of GET /api/nodes that we use; a stopped node only has a name. */
const NodesAnswer = z.array(
  z.object({
    name: z.string(),
    running: z.boolean(),
    partitions: z.array(z.string()).optional(),
    being_drained: z.boolean().optional(),
  }),
);

/** A node as seen by another one, with its host's name. */
type NodeStatus = z.infer<typeof NodesAnswer>[number];

/** A server and how its node sees the cluster; undefined when that answer is missing or malformed. */
interface ServerStatus extends HostStatus {
  nodes: NodeStatus[] | undefined;
}

/** The cluster as its nodes report it. */
interface Cluster {
  servers: ServerStatus[];
  proxies: HostStatus[];
}

/** `rabbit@queue-01` and `rabbit@queue-01.example.org` run on `queue-01`. */
function parseHost(node: string): string {
  return node.slice(node.indexOf('@') + 1).replace(/\..*/, '');
}

/** Combines the hosts' answers. */
function readCluster(site: Site<'servers' | 'proxies'>, answers: readonly HostAnswer[]): Cluster {
  return {
    servers: site.servers.map((host): ServerStatus => {
      const status = readStatus(host, answers);
      const nodes = parseJsonFact(status.facts['broker.nodes'], NodesAnswer);
      // A node that accepts clients is running, even when its management API is closed.
      const isRunning = status.facts.broker === 'stopped' && status.facts.amqp === 'listens';
      const facts = isRunning ? { ...status.facts, broker: 'refuses' } : status.facts;
      return { ...status, facts, nodes: nodes?.map((node) => ({ ...node, name: parseHost(node.name) })) };
    }),
    proxies: site.proxies.map((host) => readStatus(host, answers)),
  };
}

/** The programs that a status script reports about. */
const { assessEach } = definePrograms({ broker: 'RabbitMQ', entry: 'HAProxy' });
