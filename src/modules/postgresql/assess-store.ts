import { matchesHost, type Platform } from '../../inventory/index.ts';
import {
  listErrors,
  parseGroups,
  listOutsiders,
  matchNodes,
  type Assessment,
  type Findings,
  type HostStatus,
} from '../shared/assess.ts';
import { SERVER_COUNT } from '../shared/roles.ts';
import { assessEach, type Cluster } from './cluster.ts';

/** Patroni's distributed configuration store: `raft` inside Patroni itself, or `etcd3`, an etcd on each server. */
type Store = Platform['postgresql']['store'];

const NO_STORE = 'No node reported whether Patroni uses RAFT or etcd';

/** The store a node uses, by the file that we wrote or that its Patroni runs with. Ports prove nothing: etcd may be unused. */
function readStore({ facts }: HostStatus): string | undefined {
  return facts.store ?? facts['patroni.store'];
}

/** The stores in use, RAFT first. */
function listStores(cluster: Cluster): Store[] {
  const used = cluster.servers.map(readStore);
  return (['raft', 'etcd3'] as const).filter((store) => used.includes(store));
}

function assessRaft({ servers }: Cluster, status: HostStatus, leaders: Set<string>, found: Findings): void {
  const { 'raft.partners': nodes, 'raft.leader': leader } = status.facts;
  const { name } = status.host;
  if (nodes === undefined || leader === undefined) {
    found.unknowns.push(`${name} did not report the state of RAFT`);
    return;
  }
  leaders.add(leader);
  const partners = parseGroups(nodes).map((fields) => {
    const address = fields.get('address') ?? '';
    const node = servers.find(({ host }) => matchesHost(host, address));
    return { name: node?.host.name ?? address, isConnected: fields.get('connected') === 'yes' };
  });
  const others = servers.filter((node) => node !== status);
  const { missing, outsiders } = matchNodes(others, partners, ({ host }, partner) => host.name === partner.name);
  listOutsiders(outsiders, found);
  // An outsider votes, too: while it is away, the loss of one node costs the majority.
  const away = [...missing, ...partners.flatMap((partner) => (partner.isConnected ? [] : [partner.name]))];
  if (away.length > 0) found.faults.push(`RAFT on ${name} is not connected to ${away.join(', ')}`);
  if (leader === 'None') found.faults.push(`RAFT on ${name} has no leader`);
}

function assessEtcd({ servers }: Cluster, status: HostStatus, leaders: Set<string>, found: Findings): void {
  const { 'etcd.members': nodes, 'etcd.leader': leader, 'etcd.health': health } = status.facts;
  const { name } = status.host;
  if (nodes === undefined || leader === undefined || health === undefined) {
    found.unknowns.push(`${name} did not report the state of etcd`);
    return;
  }
  leaders.add(leader);
  const listed = parseGroups(nodes).map((fields) => ({
    name: fields.get('name') ?? '',
    address: fields.get('address') ?? '',
    isVoter: fields.get('voter') === 'yes',
  }));
  const { missing, outsiders } = matchNodes(
    servers,
    listed,
    ({ host }, node) => node.isVoter && (node.name === host.name || matchesHost(host, node.address)),
  );
  listOutsiders(outsiders, found);
  if (missing.length > 0) found.faults.push(`etcd on ${name} does not list as voters: ${missing.join(', ')}`);
  for (const voter of outsiders.filter(({ isVoter }) => isVoter)) {
    found.warnings.push(`etcd on ${name} counts ${voter.name} for its majority, whose health is unknown`);
  }
  if (leader === 'none') found.faults.push(`etcd on ${name} has no leader`);
  if (health !== 'true') found.faults.push(`etcd on ${name} is unhealthy`);
}

/** Whether Patroni's store has all its nodes and one leader. */
export function assessQuorum(cluster: Cluster): Assessment {
  const stores = listStores(cluster);
  if (stores.length === 0 && cluster.servers.some(({ facts }) => facts.patroni === 'answers')) {
    return { faults: [], unknowns: [NO_STORE], warnings: [], value: '-', passText: '' };
  }
  const program = stores[0] === 'etcd3' ? 'etcd' : 'raft';
  const title = program === 'etcd' ? 'etcd' : 'RAFT';
  const leaders = new Set<string>();
  const assess = program === 'etcd' ? assessEtcd : assessRaft;
  const findings = assessEach(cluster.servers, program, (status, found) => {
    assess(cluster, status, leaders, found);
  });
  if (leaders.size > 1) findings.faults.push(`${title} has more than one leader: ${[...leaders].join(', ')}`);
  if (stores.length > 1) {
    const moved = cluster.servers.filter((status) => readStore(status) === 'etcd3').map(({ host }) => host.name);
    findings.faults.push(`The migration to etcd is only done on ${moved.join(', ')} (migrate postgresql)`);
  }
  const value = `${findings.clean}/${SERVER_COUNT}`;
  const passText = `All ${SERVER_COUNT} ${title} nodes are healthy, the leader is ${[...leaders].join('')}`;
  return { ...findings, value, passText };
}

/** Warns for as long as RAFT is used: it works, but Patroni has deprecated it. */
export function assessDcs(cluster: Cluster): Assessment {
  const findings: Findings = { faults: [], unknowns: [], warnings: [] };
  const [store] = listStores(cluster);
  const known = cluster.servers.filter((status) => status.error === '' && status.facts.raft !== undefined);
  if (known.length === 0) {
    const unreachable = listErrors(cluster.servers);
    findings.unknowns.push(...(unreachable.length > 0 ? unreachable : [NO_STORE]));
  } else if (store === 'raft') {
    const canMigrate = known.some(({ facts }) => facts.store !== undefined);
    const advice = canMigrate ? '; to move to etcd, run migrate postgresql' : '';
    findings.warnings.push(`Patroni uses RAFT, which is deprecated${advice}`);
  } else if (store === undefined) findings.unknowns.push(NO_STORE);
  return { ...findings, value: store ?? '-', passText: 'Patroni uses etcd' };
}
