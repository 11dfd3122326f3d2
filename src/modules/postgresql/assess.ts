import { unescape } from 'node:querystring';
import type { Platform } from '../../inventory/index.ts';
import type { CheckResult, HostAnswer } from '../contract/checks.ts';
import {
  assessChecks,
  parseGroups,
  assessDisk,
  listErrors,
  type Findings,
  type Assessment,
  listOutsiders,
  matchNodes,
  readNumber,
  type HostStatus,
} from '../shared/assess.ts';
import { SERVER_COUNT, type Site } from '../shared/roles.ts';
import { assessPassword, assessUnit } from './assess-setup.ts';
import { assessDcs, assessQuorum } from './assess-store.ts';
import { CHECKS, DISK_PERCENT_MAX, DISK_PERCENT_WARN, LAG_BYTES_MAX, ARCHIVED_HOURS_MAX } from './checks.ts';
import { assessEach, patroniName, reportMissingPrimary, unknownRoles, readCluster, type Cluster } from './cluster.ts';
import { ENTRY_PORTS } from './ports.ts';

const REPLICA_COUNT = SERVER_COUNT - 1;

const primaryName = ({ primary }: Cluster): string => primary?.host.name ?? 'none';

function assessOnePrimary(cluster: Cluster): Assessment {
  const unknowns = [...listErrors(cluster.servers), ...unknownRoles(cluster)];
  const findings: Findings = { faults: [], unknowns, warnings: [] };
  if (cluster.primary === undefined) reportMissingPrimary(cluster, findings);
  const value = cluster.primaries.length > 1 ? `${cluster.primaries.length}-primaries` : primaryName(cluster);
  return { ...findings, value, passText: `The primary is ${primaryName(cluster)}` };
}

function assessMembersAgree(cluster: Cluster): Assessment {
  const votes = new Map<string, string[]>();
  const findings = assessEach(cluster.servers, 'patroni', (status, found) => {
    const view = cluster.servers.find((server) => server.host === status.host)?.cluster;
    if (view === undefined) {
      found.unknowns.push(`Patroni on ${status.host.name} did not report the nodes of its cluster`);
      return;
    }
    const { missing, outsiders } = matchNodes(
      cluster.servers,
      view.members,
      (node, { name }) => patroniName(cluster, node) === name,
    );
    if (missing.length > 0) found.faults.push(`Patroni on ${status.host.name} does not list ${missing.join(', ')}`);
    listOutsiders(outsiders, found);
    const primary = view.members.find(({ role }) => role.endsWith('leader'))?.name ?? 'none';
    votes.set(primary, [...(votes.get(primary) ?? []), status.host.name]);
  });
  if (votes.size > 1) {
    const opinions = [...votes].map(([primary, by]) => `${primary} according to ${by.join(' and ')}`);
    findings.faults.push(`The nodes disagree on the primary: ${opinions.join(', ')}`);
  }
  if (votes.has('none')) findings.faults.push(`Patroni on ${votes.get('none')?.join(' and ')} reports no primary`);
  const value = [...votes.keys()].join(',') || 'none';
  if (votes.size === 1 && cluster.primary !== undefined && patroniName(cluster, cluster.primary) !== value) {
    findings.faults.push(`Patroni reports ${value} as the primary, but it is ${primaryName(cluster)}`);
  }
  return { ...findings, value, passText: `All ${SERVER_COUNT} nodes report ${value} as the primary` };
}

/** A row of pg_stat_replication: a replica, a backup tool or a logical subscriber. */
interface Stream {
  name: string;
  isStreaming: boolean;
  isSynchronous: boolean;
  /** In bytes; NaN when the primary doesn't know it. */
  lag: number;
}

/** The primary's streams: `name=db-slave-01,state=streaming,sync=sync,lag=0`, separated by spaces. */
function readStreams({ primary }: Cluster): Stream[] {
  return parseGroups(primary?.facts['postgresql.replicas'] ?? '').map((fields) => ({
    name: unescape(fields.get('name') ?? '') || 'an unnamed stream',
    isStreaming: fields.get('state') === 'streaming',
    isSynchronous: ['sync', 'quorum'].includes(fields.get('sync') ?? ''),
    lag: Number.parseInt(fields.get('lag') ?? '', 10),
  }));
}

/** Tells the streams to our replicas from the others. */
function matchReplicas(cluster: Cluster, streams: readonly Stream[]) {
  const replicas = cluster.servers.filter((node) => node !== cluster.primary);
  return matchNodes(replicas, streams, (node, { name }) => patroniName(cluster, node) === name);
}

/** Checks every server, so that an unreachable replica doesn't pass as a healthy one. */
function checkServers(cluster: Cluster): Findings & { clean: number } {
  const findings = assessEach(cluster.servers, 'postgresql', () => undefined);
  if (cluster.primary === undefined) reportMissingPrimary(cluster, findings);
  return findings;
}

function assessReplicas(cluster: Cluster): Assessment {
  const findings = checkServers(cluster);
  const streams = readStreams(cluster).filter(({ isStreaming }) => isStreaming);
  const { ours, outsiders, missing } = matchReplicas(cluster, streams);
  listOutsiders(outsiders, findings);
  const streaming = new Set(ours.map(({ name }) => name));
  const value = `${streaming.size}/${REPLICA_COUNT}`;
  if (cluster.primary !== undefined && missing.length > 0) {
    const names = [...streaming].join(', ') || 'none';
    findings.faults.push(`Replicas streaming from ${primaryName(cluster)}: ${names} (${value})`);
  }
  const timelines = new Map<string, string[]>();
  for (const { host, facts } of cluster.servers) {
    const { postgresql, 'postgresql.timeline': timeline } = facts;
    if (postgresql !== 'answers') continue;
    if (timeline === undefined) findings.unknowns.push(`${host.name} did not report its timeline`);
    else timelines.set(timeline, [...(timelines.get(timeline) ?? []), host.name]);
  }
  if (timelines.size > 1) {
    const groups = [...timelines].map(([timeline, on]) => `${on.join(' and ')} on ${timeline}`);
    findings.faults.push(`The nodes are on different timelines: ${groups.join(', ')}`);
  }
  return { ...findings, value, passText: `${REPLICA_COUNT} replicas are streaming from ${primaryName(cluster)}` };
}

function assessLag(cluster: Cluster): Assessment {
  const findings = checkServers(cluster);
  const { ours, missing } = matchReplicas(cluster, readStreams(cluster));
  const lags = ours.map(({ name, lag }) => {
    if (Number.isNaN(lag)) findings.unknowns.push(`${primaryName(cluster)} did not report the lag of ${name}`);
    else if (lag >= LAG_BYTES_MAX) findings.faults.push(`${name} is ${Math.round(lag / 1024 / 1024)} MB behind`);
    return lag;
  });
  if (cluster.primary !== undefined && missing.length > 0) {
    findings.faults.push(`Not connected to ${primaryName(cluster)}: ${missing.join(', ')}`);
  }
  const value = lags.length === 0 ? 'unknown' : String(Math.max(...lags));
  return { ...findings, value, passText: `The replicas are at most ${value} bytes behind` };
}

function assessSynchronous(cluster: Cluster, { postgresql }: Platform): Assessment {
  if (!postgresql.synchronous) {
    const passText = 'Synchronous replication is turned off in platform.yaml';
    return { faults: [], unknowns: [], warnings: [], value: 'off', passText };
  }
  const findings: Findings = { faults: [], unknowns: [], warnings: [] };
  const streams = readStreams(cluster).filter(({ isSynchronous, isStreaming }) => isSynchronous && isStreaming);
  const { ours, outsiders } = matchReplicas(cluster, streams);
  const names = ours.map(({ name }) => name);
  const setting = cluster.primary?.facts['postgresql.synchronous'];
  const primary = primaryName(cluster);
  if (cluster.primary === undefined) reportMissingPrimary(cluster, findings);
  else if (setting === undefined) findings.unknowns.push(`${primary} did not report synchronous_standby_names`);
  else if (setting !== 't') findings.faults.push(`Commits on ${primary} don't wait for a replica, so they can be lost`);
  else if (names.length === 0 && outsiders.length > 0) {
    const awaited = outsiders.map(({ name }) => name).join(', ');
    findings.faults.push(`Commits on ${primary} wait only for ${awaited}, so a failover can lose them`);
  } else if (names.length === 0)
    findings.faults.push(`Commits on ${primary} wait for a synchronous replica, but none is streaming`);
  const value = names.join(',') || 'none';
  return { ...findings, value, passText: `Commits wait for ${value}` };
}

function assessPause(cluster: Cluster): Assessment {
  const findings = assessEach(cluster.servers, 'patroni', (status, found) => {
    const server = cluster.servers.find(({ host }) => host === status.host);
    const { name } = status.host;
    if (server?.cluster === undefined || server.patroni === undefined) {
      found.unknowns.push(`Patroni on ${name} did not report whether it is paused`);
      return;
    }
    if (server.cluster.pause === true) {
      found.faults.push(`Patroni on ${name} is paused and won't fail over (patronictl resume)`);
    }
    if (server.cluster.scheduled_switchover !== undefined) {
      found.faults.push(`Patroni on ${name} reports a scheduled switchover`);
    }
    if (server.patroni.pending_restart === true) {
      found.warnings.push(
        `PostgreSQL on ${name} needs a restart to apply a setting (patronictl restart, replicas first)`,
      );
    }
  });
  return { ...findings, value: `${findings.clean}/${SERVER_COUNT}`, passText: 'Patroni is not paused' };
}

const ASSESSMENTS: Record<string, (cluster: Cluster, platform: Platform) => Assessment> = {
  'one-primary': assessOnePrimary,
  'members-agree': assessMembersAgree,
  replicas: assessReplicas,
  'replication-lag': assessLag,
  'synchronous-replica': assessSynchronous,
  'not-paused': assessPause,
  'dcs-quorum': assessQuorum,
  'dcs-supported': assessDcs,
  password: assessPassword,
  unit: assessUnit,
  'write-entry': (cluster) => assessEndpoint(cluster, 'write'),
  'read-entry': (cluster) => assessAbsent(cluster, 'read') ?? assessReads(cluster),
  pooler: (cluster) => assessAbsent(cluster, 'pooler') ?? assessEndpoint(cluster, 'pooler'),
  pgvector: assessVectors,
  disk: ({ servers }) => assessDisk(servers, { warn: DISK_PERCENT_WARN, most: DISK_PERCENT_MAX }),
  backup: assessBackup,
};

/** One result per check, in the order of CHECKS. */
export function assessPostgresql(site: Site<'servers' | 'proxies'>, answers: readonly HostAnswer[]): CheckResult[] {
  const cluster = readCluster(site, answers);
  return assessChecks(CHECKS, ASSESSMENTS, cluster, site.platform);
}

/** The name of the server with this address; the address itself when it is none of ours. */
function nameOfNode({ servers }: Cluster, address: string): string {
  return servers.find(({ host }) => host.privateIp === address)?.host.name ?? address;
}

/** Passes for an endpoint that no proxy has, in a cluster that we didn't deploy; otherwise undefined. */
function assessAbsent({ proxies }: Cluster, endpoint: 'read' | 'pooler'): Assessment | undefined {
  const reachable = proxies.filter(({ error }) => error === '');
  if (reachable.length === 0 || reachable.some(({ facts }) => facts[endpoint] !== 'absent')) return undefined;
  const passText = `This cluster has no ${endpoint === 'read' ? 'separate port for reads' : 'PgBouncer'}`;
  return { faults: [], unknowns: listErrors(proxies), warnings: [], value: 'unused', passText };
}

/**
 * Assesses an endpoint on each proxy. Without a node to route to, it accepts connections and closes them: only one that
 * doesn't listen counts as stopped.
 */
function assessProxies(
  cluster: Cluster,
  endpoint: 'write' | 'read' | 'pooler',
  assess: (status: HostStatus, found: Findings) => void,
  others: readonly HostStatus[] = [],
): Findings & { clean: number } {
  const lacking = cluster.proxies.filter(({ facts }) => facts[endpoint] === 'absent');
  const present = cluster.proxies.filter((proxy) => !lacking.includes(proxy));
  const findings = assessEach(present, endpoint, assess, others);
  findings.faults.push(...lacking.map(({ host }) => `Port ${ENTRY_PORTS[endpoint]} is not set up on ${host.name}`));
  const closed = cluster.proxies.filter(({ facts }) => facts[endpoint] === 'stopped').map(({ host }) => host.name);
  return { ...findings, stopped: (findings.stopped ?? []).filter(({ host }) => closed.includes(host)) };
}

/** Whether each proxy routes this endpoint to the primary. */
function assessEndpoint(cluster: Cluster, endpoint: 'write' | 'pooler'): Assessment {
  const { primary } = cluster;
  const program = endpoint === 'write' ? 'HAProxy' : 'PgBouncer';
  const assess = ({ host, facts }: HostStatus, found: Findings) => {
    const node = facts[`${endpoint}.node`];
    const recovery = facts[`${endpoint}.recovery`];
    if (node === undefined || recovery === undefined) {
      found.unknowns.push(`${host.name} did not report where ${program} routes to`);
    } else if (recovery !== 'f' || (primary !== undefined && node !== primary.host.privateIp)) {
      found.faults.push(`${program} on ${host.name} routes to ${nameOfNode(cluster, node)}, not to the primary`);
    }
  };
  const findings = assessProxies(cluster, endpoint, assess, cluster.servers);
  findings.unknowns.push(...unknownRoles(cluster));
  if (primary === undefined) reportMissingPrimary(cluster, findings);
  const names = cluster.proxies.map(({ host }) => host.name).join(' and ');
  const routing = cluster.primaries.length === 0 ? 0 : findings.clean;
  const value = `${routing}/${cluster.proxies.length}`;
  return { ...findings, value, passText: `${program} on ${names} routes to ${primaryName(cluster)}` };
}

/** Whether each proxy routes port 5433 to a replica. */
function assessReads(cluster: Cluster): Assessment {
  const nodes = new Set<string>();
  const findings = assessProxies(cluster, 'read', ({ host, facts }, found) => {
    const { 'read.node': node, 'read.recovery': recovery } = facts;
    if (node === undefined || recovery === undefined) {
      found.unknowns.push(`${host.name} did not report where HAProxy routes reads to`);
      return;
    }
    const name = nameOfNode(cluster, node);
    if (name === node || recovery !== 't') {
      found.faults.push(`HAProxy on ${host.name} routes reads to ${name}, not to a replica`);
    }
    nodes.add(name);
  });
  const value = [...nodes].join(',') || 'none';
  return { ...findings, value, passText: `Reads go to ${[...nodes].join(' and ')}` };
}

/** Whether pgvector works on the primary. */
function assessVectors(cluster: Cluster): Assessment {
  const findings: Findings = { faults: [], unknowns: [], warnings: [] };
  const { primary } = cluster;
  const name = primaryName(cluster);
  const installed = primary?.facts['postgresql.vector'];
  const distance = primary?.facts['postgresql.distance'];
  if (primary === undefined) reportMissingPrimary(cluster, findings);
  else if (installed === undefined) findings.unknowns.push(`Can't query the application database on ${name}`);
  else if (installed !== '1') findings.faults.push(`pgvector is not installed in the application database on ${name}`);
  else if (distance === undefined) findings.unknowns.push(`pgvector on ${name} did not compute the test distance`);
  else if (distance !== '5') findings.faults.push(`pgvector on ${name} computes a distance of ${distance}, not 5`);
  return { ...findings, value: distance ?? '-', passText: 'pgvector computes the right distance' };
}

/** "12 min" or "3 h". */
function formatAge(seconds: number): string {
  return seconds < 3600 ? `${Math.floor(seconds / 60)} min` : `${Math.floor(seconds / 3600)} h`;
}

/** Whether the primary archives its WAL; the value is the last archive's age. */
function assessBackup(cluster: Cluster): Assessment {
  const findings: Findings = { faults: [], unknowns: [], warnings: [] };
  const { primary } = cluster;
  const name = primaryName(cluster);
  const archive = primary?.facts['postgresql.archive'];
  const seconds = primary && readNumber(primary, 'postgresql.archived-seconds-ago');
  const age = seconds === undefined ? 'none' : formatAge(seconds);
  const passText = `The last WAL was archived ${age} ago`;
  if (primary === undefined) reportMissingPrimary(cluster, findings);
  else if (archive === undefined) findings.unknowns.push(`${name} did not report whether it archives WAL`);
  else if (archive === 'off') findings.warnings.push(`There is no backup: WAL archiving is off on ${name}`);
  else if (archive === 'failing') findings.faults.push(`WAL archiving is failing on ${name}`);
  else if (seconds === undefined) findings.warnings.push(`${name} has not archived any WAL yet`);
  else if (seconds >= ARCHIVED_HOURS_MAX * 3600) findings.warnings.push(passText);
  return { ...findings, value: archive === undefined ? '-' : age.replace(' ', ''), passText };
}
