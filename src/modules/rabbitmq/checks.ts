import { count, listNames } from '../../core/text.ts';
import {
  currentSettingsCheck,
  eachNodeIn,
  listHosts,
  matchNodes,
  testEach,
  testPeers,
  type Check,
} from '../shared/checks.ts';
import { diskCheck } from '../shared/disk.ts';
import { compareVersions, attempt, cause, fail, warn, type Findings } from '../shared/findings.ts';
import { SERVER_COUNT } from '../shared/roles.ts';
import type { Cluster, Haproxy, Server } from './cluster.ts';
import { ALARMS_CHECK, BACKLOG_CHECK } from './load-checks.ts';
import { testStopped } from './repairs.ts';

const eachNode = eachNodeIn<Cluster>();

/** The node that leads most queues may lead this share of all queues more than the one that leads fewest. */
const SPREAD_SHARE_MAX = 0.2;

/** Whether a HAProxy with statistics routes to all nodes. If it has its own names for them, they are only counted. */
function testRoutes({ label, facts: { up = '' } }: Haproxy, servers: readonly Server[]): Findings {
  if (up === '') return [];
  const routes = up.split(',');
  const down = listHosts(servers).filter((name) => !routes.includes(name));
  if (down.length < SERVER_COUNT) return down.length > 0 && fail(`${label} does not route to ${down.join(', ')}`);
  return routes.length < SERVER_COUNT && fail(`${label} only routes to ${routes.join(', ')}`);
}

/** A node that is cut off sees no majority either, so each one that runs must report the same queue. */
function testMajority(servers: readonly Server[]): Findings {
  const [first = [], ...others] = servers
    .filter(({ known }) => known.amqp === true)
    .map(({ known }) => known['queues.lost'] ?? []);
  const lost = first.filter((name) => others.every((names) => names.includes(name)));
  return lost.length > 0 && cause(`No majority of replicas is online for ${listNames(lost)}`, { isOutage: true });
}

/** Unless it pauses, the last node still accepts logins, but it confirms no message of a quorum queue. */
function testMinority(servers: readonly Server[]): Findings {
  const unreachable = servers.flatMap(({ known }) => known['broker.unreachable'] ?? []);
  const [, second] = servers.filter(
    ({ label, problem, hostProblem }) =>
      problem?.stopped !== undefined || (hostProblem !== undefined && unreachable.includes(label)),
  );
  return second && fail('Too few nodes are left for a majority', { isOutage: true });
}

/**
 * Without pause_minority, a partition outlasts its cause until the smaller side restarts. Of two equal ones the last
 * gives way, as an adopted HAProxy sends clients to the first.
 */
function testLastingPartition(servers: readonly Server[]): Findings {
  if (servers.some(({ problem, known }) => (problem ?? known['broker.unreachable']) !== undefined)) return undefined;
  const countLost = ({ label, known }: Server) =>
    known['broker.nodes']?.find(({ name }) => name === label)?.partitions?.length ?? 0;
  const host = servers
    .filter(countLost)
    .sort((a, b) => countLost(a) - countLost(b))
    .at(-1)?.label;
  if (host === undefined) return undefined;
  const fix = 'Restart RabbitMQ there. Queues and bindings that only this node knows are lost.';
  return cause(`${host} has not rejoined after a network partition`, {
    fix,
    stopped: { service: 'RabbitMQ', host, isHung: true },
  });
}

export const CHECKS: Check<Cluster>[] = [
  // rabbitmq.com/docs/clustering: cluster status.
  {
    id: 'nodes-agree',
    title: 'All nodes see each other',
    failure: 'RabbitMQ nodes do not all see each other',
    criterion: 'each of the three nodes lists all three, and no node of the cluster is down',
    gates: ['failover', 'restart'],
    assess({ servers }) {
      const outsiders: string[] = [];
      const { findings, value } = testEach(servers, ({ label, facts: { 'broker.nodes': nodes } }) => {
        const peers = matchNodes(servers, nodes, ({ host }, { name }) => host.name === name);
        outsiders.push(...peers.outsiders.map(({ name }) => name));
        // Also outsiders: they count for the majority.
        const down = nodes.filter(({ running }) => !running).map(({ name }) => name);
        return [
          peers.missing.length > 0 && fail(`${label} is not in a cluster with ${peers.missing.join(', ')}`),
          down.length > 0 && fail(`${label} reports ${down.join(', ')} as down`),
        ];
      });
      return { findings, value, outsiders, passText: `All ${SERVER_COUNT} nodes see each other` };
    },
  },
  // rabbitmq.com/docs/partitions: Detecting Network Partitions.
  eachNode('servers', {
    id: 'partitions',
    title: 'No network partition',
    failure: 'RabbitMQ has a network partition',
    criterion: 'no node has lost contact with another (partitions of GET /api/nodes)',
    gates: ['failover'],
    isBeyondDeploy: true,
    test({ facts }, { servers }) {
      const names = facts['broker.nodes']
        .filter(({ partitions = [] }) => partitions.length > 0)
        .map(({ name }) => name);
      return names.length > 0 && [fail(`Network partition on ${names.join(', ')}`), testLastingPartition(servers)];
    },
    passText: 'No node has lost contact with another',
  }),
  // rabbitmq.com/docs/monitoring: port-listener; rabbitmq.com/docs/upgrade: Maintenance Mode.
  {
    id: 'in-service',
    title: 'All nodes are in service',
    failure: 'A RabbitMQ node is out of service',
    criterion: 'each node accepts AMQP connections and is not drained for maintenance',
    gates: ['failover', 'restart'],
    isBeyondDeploy: true,
    assess(cluster) {
      const { servers } = cluster;
      const drained: string[] = [];
      const { findings } = testEach(servers, ({ label, facts }) => {
        const names = facts['broker.nodes'].filter((node) => node.being_drained === true).map(({ name }) => name);
        drained.push(...names);
        return [
          names.map((name) => fail(`${name} is drained (run rabbitmq-upgrade revive there)`)),
          attempt(() => !facts.amqp && fail(`${label} does not accept connections`)),
        ];
      });
      const serving = servers.filter(
        ({ host, problem, known }) => problem === undefined && known.amqp === true && !drained.includes(host.name),
      );
      return {
        findings: [testStopped(cluster), findings, testMinority(servers)],
        value: { ok: serving.length, of: servers.length },
        passText: `All ${SERVER_COUNT} nodes accept connections`,
      };
    },
  },
  ALARMS_CHECK,
  BACKLOG_CHECK,
  // rabbitmq.com/docs/monitoring: virtual-hosts.
  {
    id: 'virtual-hosts',
    title: 'All virtual hosts are running',
    failure: 'A RabbitMQ virtual host is not running',
    criterion: 'every virtual host is running on each node',
    isVital: true,
    gates: ['failover'],
    isBeyondDeploy: true,
    assess({ servers, proxies }) {
      const { findings, value } = testEach(
        servers,
        ({ label, facts }) =>
          !facts['broker.vhosts'] &&
          fail(`A virtual host is not running on ${label} (run rabbitmqctl restart_vhost there)`),
      );
      // For a minute after a node has vanished, the others' management API waits for it. A login shows that one serves.
      const isServing = servers.some(({ known }) => known.amqp) && proxies.some(({ state }) => state === 'answers');
      return { findings, value: { ...value, ok: Math.max(value.ok, Number(isServing)) } };
    },
  },
  // rabbitmq.com/docs/monitoring: node-is-quorum-critical.
  eachNode('servers', {
    id: 'quorum-critical',
    title: 'One node can fail safely',
    failure: 'If one more RabbitMQ node fails, queues stop',
    criterion: 'check_if_node_is_quorum_critical is negative on each node: no queue would lose its majority without it',
    gates: ['failover', 'restart'],
    isBeyondDeploy: true,
    test: ({ label, facts }) => !facts['broker.critical'] && fail(`Queues would lose their majority without ${label}`),
    passText: 'Queues keep their majority if any one node fails',
  }),
  // rabbitmq.com/docs/quorum-queues: Managing Quorum Queue Members.
  {
    id: 'queue-members',
    title: 'Queues are fully replicated',
    failure: 'RabbitMQ queues are not fully replicated',
    criterion: 'every replica of each quorum queue is online; fewer than 3 replicas or a classic queue are a warning',
    gates: ['failover'],
    isBeyondDeploy: true,
    assess({ servers }) {
      let [all, incomplete] = [0, 0];
      const { findings } = testEach(servers, ({ facts }) => {
        const { 'queues.short': short, 'queues.few': few, 'queues.classic': classic, 'queues.named': names } = facts;
        all = Math.max(all, facts['queues.count'] + classic);
        incomplete = Math.max(incomplete, short + few + classic);
        return [
          short > 0
            ? fail(`${count(short, 'queue')} with replicas offline: ${names}`)
            : few > 0 && warn(`${count(few, 'queue')} with fewer than ${SERVER_COUNT} replicas: ${names}`),
          classic > 0 && warn(`${count(classic, 'classic queue')} may stop when one node fails`),
        ];
      });
      return {
        findings: [testMajority(servers), findings],
        value: { ok: Math.max(0, all - incomplete), of: all },
        passText: `All replicas of ${count(all, 'quorum queue')} are online`,
      };
    },
  },
  // rabbitmq.com/docs/quorum-queues: Rebalancing Replicas. The limit is our own judgement: see README.md.
  {
    id: 'leader-spread',
    title: 'Queue leaders are balanced',
    failure: 'RabbitMQ queue leaders are not balanced',
    criterion: `leaders per node differ by at most ${SPREAD_SHARE_MAX * 100}% of all queues, or by 1; else a warning`,
    isBeyondDeploy: true,
    assess({ servers }) {
      let all = 0;
      let leaders: Server['facts']['queues.leaders'];
      // All nodes read the same store; one that knows fewer queues fails other checks.
      const { findings } = testEach(servers, ({ facts }) => {
        if (facts['queues.count'] >= all) [all, leaders] = [facts['queues.count'], facts['queues.leaders']];
        return [];
      });
      const countLed = ({ host }: Server) => leaders?.find((leader) => leader.host === host.name)?.leads ?? 0;
      const counts = servers.map(countLed);
      const listed = servers.map((server) => `${server.label} ${countLed(server)}`).join(', ');
      const isUneven = Math.max(...counts) - Math.min(...counts) > Math.max(1, all * SPREAD_SHARE_MAX);
      const advice = 'run rabbitmq-queues rebalance quorum on one node';
      return {
        findings: [findings, isUneven && warn(`Queue leaders are not balanced (${listed}): ${advice}`)],
        value: counts.join(','),
        passText: `Queue leaders: ${listed}`,
      };
    },
  },
  // rabbitmq.com/docs/vhosts: Default Queue Type.
  eachNode('servers', {
    id: 'default-type',
    title: 'New queues are quorum queues',
    failure: 'New RabbitMQ queues are not quorum queues',
    criterion: "the applications' virtual host exists, and its default queue type is quorum",
    isSetting: true,
    manualFix:
      "Once your apps support quorum queues, set the default with `rabbitmqctl update_vhost_metadata`. If they use another virtual host, set `ADOPTED_VHOST` in KeyBuzz's `rabbitmq.env`.",
    test({ facts: { 'vhost.name': name, 'vhost.type': type } }) {
      if (type === 'missing') return fail(`The virtual host ${name} is missing`);
      return type !== 'quorum' && fail(`New queues in the virtual host ${name} are ${type} queues`);
    },
    passText: 'Applications get quorum queues by default',
  }),
  // rabbitmq.com/docs/feature-flags: enable all before an upgrade.
  {
    id: 'feature-flags',
    title: 'One version, all feature flags on',
    failure: 'RabbitMQ versions differ, or a feature flag is off',
    criterion:
      'all nodes run the same version; different patch releases, or a stable feature flag that is off, are a warning',
    isBeyondDeploy: true,
    assess({ servers }) {
      const versions = new Set<string>();
      const { findings } = testEach(
        servers,
        ({ label, facts: { 'broker.flags-off': off, 'broker.rabbitmq_version': version } }) => {
          versions.add(version);
          return off !== 'none' && warn(`Feature flags off on ${label}: ${off}`);
        },
      );
      const value = [...versions].join(',') || 'unknown';
      return {
        findings: [findings, compareVersions(versions, `The nodes run different versions: ${value}`)],
        value,
        passText: `All nodes run ${value} with every stable feature flag on`,
      };
    },
  },
  // AMQP 0-9-1: connection.open; and our own measurement: see README.md.
  {
    id: 'entry',
    title: 'HAProxy routes to all nodes',
    failure: 'HAProxy does not route to all RabbitMQ nodes',
    criterion: 'applications can log in to their virtual host through each HAProxy, which sees all 3 nodes up',
    manualFix:
      "If HAProxy's health check expects `000a`, delete its `tcp-check` lines and restart it, one proxy at a time.",
    isVital: true,
    gates: ['failover'],
    assess({ servers, proxies }) {
      const names = [...new Set(servers.flatMap(({ known }) => known['broker.cluster_name'] ?? []))];
      const testCluster = ({ label, facts: { cluster } }: Haproxy) =>
        names.length > 0 &&
        !names.includes(cluster) &&
        fail(`${label} routes to ${cluster}, not to ${names.join(', ')}`);
      const { findings } = testEach(proxies, (proxy) => [
        attempt(() => testCluster(proxy)),
        testRoutes(proxy, servers),
      ]);
      // A HAProxy that lacks a node still serves applications.
      const { value, faulty } = testPeers(proxies, testCluster);
      const hosts = listHosts(proxies).join(' and ');
      const hasStatistics = proxies.every(({ facts: { up = '' } }) => up !== '');
      return {
        findings: [servers.map(({ hostProblem }) => hostProblem), findings],
        value,
        faulty,
        passText: `${hosts} route to ${hasStatistics ? 'all nodes' : 'the cluster; not checked: to which nodes'}`,
      };
    },
  },
  currentSettingsCheck('RabbitMQ', 'rabbitmq'),
  // rabbitmq.com/docs/disk-alarms.
  diskCheck('RabbitMQ'),
];
