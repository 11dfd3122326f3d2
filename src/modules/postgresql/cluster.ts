import * as z from 'zod';
import { matchesHost } from '../../inventory/index.ts';
import type { HostAnswer } from '../contract/checks.ts';
import {
  parseJsonFact,
  definePrograms,
  listErrors,
  readStatus,
  type Findings,
  type HostStatus,
} from '../shared/assess.ts';
import type { Site } from '../shared/roles.ts';

/** What we read of Patroni's GET /cluster. */
const ClusterAnswer = z.object({
  members: z.array(z.object({ name: z.string(), role: z.string(), host: z.string().optional() })),
  pause: z.boolean().optional(),
  scheduled_switchover: z.unknown().optional(),
});

/** What we read of Patroni's GET /patroni. */
const PatroniAnswer = z.object({
  pending_restart: z.boolean().optional(),
  patroni: z.object({ name: z.string().optional() }).optional(),
});

/** A server with its Patroni's answers; undefined when they are missing or malformed. */
interface ServerStatus extends HostStatus {
  cluster: z.infer<typeof ClusterAnswer> | undefined;
  patroni: z.infer<typeof PatroniAnswer> | undefined;
}

/** The cluster as its nodes report it. */
export interface Cluster {
  servers: ServerStatus[];
  proxies: HostStatus[];
  /** The servers whose PostgreSQL is not in recovery. */
  primaries: ServerStatus[];
  /** The primary, when there is exactly one. */
  primary: ServerStatus | undefined;
}

/** Combines the hosts' answers. */
export function readCluster(site: Site<'servers' | 'proxies'>, answers: readonly HostAnswer[]): Cluster {
  const servers = site.servers.map((host): ServerStatus => {
    const status = readStatus(host, answers);
    const { 'patroni.cluster': cluster, 'patroni.patroni': patroni } = status.facts;
    return {
      ...status,
      cluster: parseJsonFact(cluster, ClusterAnswer),
      patroni: parseJsonFact(patroni, PatroniAnswer),
    };
  });
  const primaries = servers.filter((status) => status.facts['postgresql.recovery'] === 'f');
  return {
    servers,
    proxies: site.proxies.map((host) => readStatus(host, answers)),
    primaries,
    primary: primaries.length === 1 ? primaries[0] : undefined,
  };
}

/** A node's name in Patroni and in pg_stat_replication; a cluster that we didn't install may not use host names. */
export function patroniName({ servers }: Cluster, { host, patroni }: ServerStatus): string {
  const listed = servers.flatMap(({ cluster }) => cluster?.members ?? []);
  const atHost = listed.find((member) => member.host !== undefined && matchesHost(host, member.host));
  return patroni?.patroni?.name ?? atHost?.name ?? host.name;
}

/** The programs that a status script reports about. */
export const { findProblem, assessEach } = definePrograms({
  patroni: 'Patroni',
  postgresql: 'PostgreSQL',
  raft: 'RAFT',
  etcd: 'etcd',
  write: 'HAProxy',
  read: 'HAProxy',
  pooler: 'PgBouncer',
});

/** Adds why there is no single primary: a fault when every node responded, else unknown. */
export function reportMissingPrimary(cluster: Cluster, findings: Findings): void {
  const names = cluster.primaries.map((status) => status.host.name).join(', ');
  const unknowns = [...listErrors(cluster.servers), ...unknownRoles(cluster)];
  if (cluster.primaries.length > 1) findings.faults.push(`There is more than one primary: ${names}`);
  else if (unknowns.length > 0) {
    // Without this condition, the same cause would be reported twice.
    if (findings.unknowns.length === 0) findings.unknowns.push(...unknowns);
  } else findings.faults.push('There is no primary');
}

/** Why the roles of some reachable servers are unknown: their PostgreSQL does not respond. */
export function unknownRoles(cluster: Cluster): string[] {
  const reachable = cluster.servers.filter(({ error }) => error === '');
  return reachable.flatMap((status) => {
    const problem = findProblem(status, 'postgresql');
    if (problem !== undefined) return status.facts.postgresql === 'stopped' ? [] : [problem.text];
    const recovery = status.facts['postgresql.recovery'];
    return recovery === 't' || recovery === 'f' ? [] : [`${status.host.name} did not report whether it is in recovery`];
  });
}
