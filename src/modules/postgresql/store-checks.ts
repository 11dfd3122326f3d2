import { formatBytes } from '../../core/text.ts';
import { matchesHost } from '../../inventory/index.ts';
import { listHosts, listProblems, matchNodes, testEach, type Check } from '../shared/checks.ts';
import { quote, type Report } from '../shared/facts.ts';
import { cause, fail, unknown, warn, type Assessment, type Finding, type Findings } from '../shared/findings.ts';
import { testNetwork } from '../shared/network.ts';
import { SERVER_COUNT } from '../shared/roles.ts';
import type { Cluster, Etcd, Raft, Setup } from './cluster.ts';

/** Where Patroni keeps its state: `raft` inside Patroni itself, or `etcd3`, an etcd on each server. */
const STORES = ['raft', 'etcd3'] as const;

const NO_STORE = unknown('No node reported whether Patroni uses RAFT or etcd');

/** The store a node uses, by its files. Ports prove nothing: etcd may be unused. */
const readStore = ({ facts }: Setup): string | undefined => facts.store ?? facts['patroni.store'];

/** The stores in use, RAFT first. */
export const listStores = ({ setups }: Cluster) => STORES.filter((store) => setups.map(readStore).includes(store));

/** The store as one of its nodes sees it. */
interface View {
  leader: string | undefined;
  /** The node itself works, whatever it reports about the others. */
  isHealthy: boolean;
  outsiders: { name: string }[];
  findings: Findings;
}

function viewRaft({ host, label, facts: { partners, leader } }: Raft, { servers }: Cluster): View {
  const named = partners.map(({ address, connected }) => ({
    name: servers.find((server) => matchesHost(server.host, address))?.host.name ?? address,
    connected,
  }));
  const others = servers.filter((server) => server.host !== host);
  const { missing, outsiders } = matchNodes(others, named, (server, { name }) => server.host.name === name);
  // An outsider votes, too: while it is away, the loss of one node costs the majority.
  const away = [...missing, ...named.filter(({ connected }) => !connected).map(({ name }) => name)];
  const hasLeader = leader !== 'None';
  const findings = [
    away.length > 0 && fail(`${label} is not connected to ${away.join(', ')}`),
    !hasLeader && fail(`${label} has no leader`),
  ];
  return { leader: hasLeader ? leader : undefined, isHealthy: hasLeader, outsiders, findings };
}

const QUOTA_PERCENT_WARN = 80;

const isOutOfSpace = ({ known }: Etcd): boolean => known.alarms?.includes('NOSPACE') === true;

/** Whether etcd is out of space or close to it, with the numbers of its fullest node. */
export function testEtcdSpace(etcds: readonly Etcd[]): Finding | undefined {
  const [fullest] = etcds
    .flatMap(({ known: { size, quota } }) => (size === undefined || quota === undefined ? [] : { size, quota }))
    .sort((a, b) => b.size / b.quota - a.size / a.quota);
  const usage = fullest ? `: it has ${formatBytes(fullest.size)}, its quota is ${formatBytes(fullest.quota)}` : '';
  const repair = { name: 'compact-etcd' };
  if (etcds.some(isOutOfSpace)) return cause(`etcd is out of space and refuses writes${usage}`, { repair });
  const isClose = fullest !== undefined && fullest.size * 100 >= fullest.quota * QUOTA_PERCENT_WARN;
  return isClose ? warn(`etcd is running out of space${usage}`, { repair }) : undefined;
}

function viewEtcd(etcd: Etcd, { servers, etcds }: Cluster): View {
  const {
    label,
    facts: { members, leader, health, alarms },
  } = etcd;
  // The alarm is the whole cluster's: the node still votes, and a restart doesn't clear it.
  const works = health === 'true' || isOutOfSpace(etcd);
  const { missing, outsiders } = matchNodes(
    servers,
    members,
    ({ host }, { name, address, voter }) => voter && (name === host.name || matchesHost(host, address)),
  );
  const hasLeader = leader !== 'none';
  const findings = [
    missing.length > 0 && fail(`${label} does not list as voters: ${missing.join(', ')}`),
    outsiders.map(
      ({ name, voter }) => voter && warn(`${label} counts ${name} for its majority, whose health is unknown`),
    ),
    !hasLeader && fail(`${label} has no leader`),
    !works && fail(`${label} is unhealthy${alarms === undefined ? '' : `: ${quote(alarms)}`}`),
    testEtcdSpace(etcds),
  ];
  return { leader: hasLeader ? leader : undefined, isHealthy: hasLeader && works, outsiders, findings };
}

/** Whether each node of a store is healthy, and all follow one leader. */
function assessStore<Node extends Report<unknown>>(
  store: string,
  nodes: Node[],
  view: (node: Node) => View,
): Assessment {
  const views: View[] = [];
  const healthy: Node[] = [];
  const { findings, value } = testEach(nodes, (node) => {
    const seen = view(node);
    views.push(seen);
    if (seen.isHealthy) healthy.push(node);
    return seen.findings;
  });
  const leaders = [...new Set(views.flatMap(({ leader }) => leader ?? []))];
  return {
    findings: [findings, leaders.length > 1 && fail(`${store} has more than one leader: ${leaders.join(', ')}`)],
    value,
    passText: `All ${SERVER_COUNT} ${store} nodes are healthy, the leader is ${leaders.join('')}`,
    faulty: listHosts(nodes.filter((node) => !healthy.includes(node))),
    outsiders: views.flatMap(({ outsiders }) => outsiders.map(({ name }) => name)),
  };
}

export const STORE_CHECKS: Check<Cluster>[] = [
  // PySyncObj: status of syncobj_admin; etcd.io, Monitoring: /health, and maintenance/status
  {
    id: 'dcs-quorum',
    title: "Patroni's RAFT or etcd is healthy",
    failure: "Patroni's RAFT or etcd is unhealthy",
    criterion: `all three nodes use the same store, see each other in it and report the same leader; etcd warns from ${QUOTA_PERCENT_WARN}% of its quota`,
    gates: ['failover', 'restart'],
    isBeyondDeploy: true,
    assess(cluster) {
      const { patronis, setups, rafts, etcds } = cluster;
      const stores = listStores(cluster);
      if (stores.length === 0 && patronis.some(({ state }) => state === 'answers'))
        return { findings: NO_STORE, value: '-' };
      const assessment =
        stores[0] === 'etcd3'
          ? assessStore('etcd', etcds, (etcd) => viewEtcd(etcd, cluster))
          : assessStore('RAFT', rafts, (raft) => viewRaft(raft, cluster));
      const moved = listHosts(setups.filter((setup) => readStore(setup) === 'etcd3'));
      const halfWay =
        stores.length > 1 && fail(`The migration to etcd is only done on ${moved.join(', ')} (migrate postgresql)`);
      return { ...assessment, findings: [assessment.findings, halfWay, testNetwork(cluster.networks)] };
    },
  },

  // Patroni, release notes of 3.0.0: RAFT support is deprecated
  {
    id: 'dcs-supported',
    title: 'Patroni uses etcd, not RAFT',
    failure: 'Patroni uses RAFT, which is deprecated',
    criterion: 'Patroni uses etcd; RAFT, which Patroni has deprecated since 3.0, is a warning',
    isSetting: true,
    upkeep: 'end of life',
    isBeyondDeploy: true,
    assess(cluster) {
      const { setups } = cluster;
      const [store] = listStores(cluster);
      if (store === undefined) {
        const problems = listProblems(setups);
        return { findings: problems.length === setups.length ? problems : NO_STORE, value: '-' };
      }
      const canMigrate = setups.some(({ facts }) => facts.store !== undefined);
      const advice = canMigrate ? '; to move to etcd, run migrate postgresql' : '';
      return {
        findings: store === 'raft' && warn(`Patroni uses RAFT, which is deprecated${advice}`),
        value: store,
        passText: 'Patroni uses etcd',
      };
    },
  },
];
