import { matchesHost } from '../../inventory/index.ts';
import type { HostAnswer } from '../contract/checks.ts';
import {
  parseGroups,
  matchNodes,
  definePrograms,
  readStatus,
  type Findings,
  type HostStatus,
} from '../shared/assess.ts';
import type { Site } from '../shared/roles.ts';

const PORTS = { redis: '6379', sentinel: '26379' };

/** The cluster as its nodes report it. */
export interface Cluster {
  servers: HostStatus[];
  proxies: HostStatus[];
  /** The servers whose Redis reports the role master. */
  primaries: HostStatus[];
  /** The primary, when there is exactly one. */
  primary: HostStatus | undefined;
}

/** Combines the hosts' answers. */
export function readCluster(site: Site<'servers' | 'proxies'>, answers: readonly HostAnswer[]): Cluster {
  const servers = site.servers.map((host) => readStatus(host, answers));
  const primaries = servers.filter((status) => status.facts['redis.role'] === 'master');
  return {
    servers,
    proxies: site.proxies.map((host) => readStatus(host, answers)),
    primaries,
    primary: primaries.length === 1 ? primaries[0] : undefined,
  };
}

/** The programs that a status script reports about. */
export const { findProblem, assessEach } = definePrograms({ redis: 'Redis', sentinel: 'Sentinel', proxy: 'HAProxy' });

/** Adds why there is no single primary: a fault when every node responded, else unknown. */
export function reportMissingPrimary(cluster: Cluster, findings: Findings): void {
  const problems = cluster.servers
    .map((status) => findProblem(status, 'redis'))
    .filter((problem) => problem !== undefined);
  const names = cluster.primaries.map((status) => status.host.name).join(', ');
  if (cluster.primaries.length > 1) findings.faults.push(`Redis has several primaries: ${names}`);
  else if (problems.some((problem) => problem.kind === 'unknowns')) {
    // Unreachable hosts may already be reported.
    if (findings.unknowns.length === 0) findings.unknowns.push('The primary is unknown');
  } else findings.faults.push('Redis has no primary');
}

/** Why the roles of some reachable servers are unknown: their Redis hangs, or has another password. */
export function unknownRoles(cluster: Cluster): string[] {
  const reachable = cluster.servers.filter(({ error }) => error === '');
  return reachable.flatMap((status) => {
    const problem = findProblem(status, 'redis');
    if (problem !== undefined) return status.facts.redis === 'stopped' ? [] : [problem.text];
    const role = status.facts['redis.role'];
    return role === 'master' || role === 'slave' ? [] : [`${status.host.name} did not report its role`];
  });
}

/** A replica or Sentinel as another one lists it. */
export interface Peer {
  /** `10.0.0.124:6379` */
  name: string;
  address: string;
  fields: ReadonlyMap<string, string>;
}

/** Parses `ip=10.0.0.124,port=6379,...`, separated by spaces. */
export function parsePeers(text: string): Peer[] {
  return parseGroups(text).map((fields) => {
    const address = fields.get('ip') ?? '';
    return { name: `${address}:${fields.get('port') ?? ''}`, address, fields };
  });
}

/** Compares peers with our nodes. The port tells a node from a second instance or a `redis-cli --rdb` on its host. */
export function matchPeers(nodes: readonly HostStatus[], peers: readonly Peer[], program: keyof typeof PORTS) {
  return matchNodes(
    nodes,
    peers,
    ({ host }, { address, fields }) => matchesHost(host, address) && fields.get('port') === PORTS[program],
  );
}

/** The primary's host name, or `none`. */
export const primaryName = (cluster: Cluster): string => cluster.primary?.host.name ?? 'none';

/** The name of the server with this address; the address itself when it is not in the inventory. */
export function nameAt({ servers }: Cluster, address: string): string {
  return servers.find(({ host }) => host.privateIp === address)?.host.name ?? address;
}
