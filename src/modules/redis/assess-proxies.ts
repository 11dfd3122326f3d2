import {
  countFindings,
  listErrors,
  readNumber,
  type Assessment,
  type Findings,
  type HostStatus,
  type Problem,
} from '../shared/assess.ts';
import { UPDATE_STALE_SECONDS, UPDATE_UNKNOWN_SECONDS_MAX } from './checks.ts';
import { assessEach, nameAt, primaryName, reportMissingPrimary, unknownRoles, type Cluster } from './cluster.ts';

/** Why Redis does not respond through a HAProxy that runs. HAProxy rejects connections unless it sees one primary. */
function problemBehind({ host: { name }, facts }: HostStatus): Problem | undefined {
  if (facts.proxy === 'wrong-password') return { kind: 'unknowns', text: `Wrong password for Redis behind ${name}` };
  if (facts.proxy !== 'silent' || facts['proxy.up'] === undefined) return undefined;
  return { kind: 'faults', text: `HAProxy on ${name} has no single primary to route to` };
}

/** Whether both HAProxy route to the primary right now. */
export function assessProxies(cluster: Cluster): Assessment {
  const { proxies, servers, primary } = cluster;
  const primaryId = primary?.facts['redis.run_id'];
  const assess = ({ host, facts }: HostStatus, found: Findings) => {
    const runId = facts['proxy.run_id'];
    if (primaryId === undefined || runId === primaryId) return;
    const target = servers.find((status) => status.facts['redis.run_id'] === runId)?.host.name ?? 'another node';
    if (runId === undefined) found.unknowns.push(`HAProxy on ${host.name} did not report where it routes to`);
    else found.faults.push(`HAProxy on ${host.name} routes to ${target}, not to the primary`);
  };
  const findings = assessEach(
    proxies.filter((status) => problemBehind(status) === undefined),
    'proxy',
    assess,
    servers,
  );
  for (const { kind, text } of proxies.flatMap((status) => problemBehind(status) ?? [])) findings[kind].push(text);
  findings.unknowns.push(...unknownRoles(cluster));
  if (primary === undefined) reportMissingPrimary(cluster, findings);
  else if (primaryId === undefined) findings.unknowns.push(`${primaryName(cluster)} did not report its run_id`);
  const routing = cluster.primaries.length === 0 ? 0 : findings.clean;
  const names = proxies.map((status) => status.host.name).join(' and ');
  return { ...findings, value: `${routing}/${proxies.length}`, passText: `${names} route to ${primaryName(cluster)}` };
}

/** By the fact `proxy.entry`, as the end of "HAProxy on haproxy-01 ...". */
const ENTRY_FAULTS = new Map([
  ['lacks-nodes', "can't follow a failover: its backend does not have all Redis nodes"],
  ['ignores-role', "can't follow a failover: it does not check which node is the primary"],
  ['ignores-replicas', 'would send writes to an old primary that restarts: it does not check for a connected replica'],
  ['keeps-sessions', 'would leave clients on the old primary after a failover: it does not close their connections'],
  ['stale', 'has not loaded its current configuration file'],
]);

/** A stopped HAProxy is unknown, not a fault: the repair would not help. */
function assessEndpoint({ host: { name }, facts }: HostStatus, found: Findings): void {
  const { proxy, 'proxy.entry': entry = '' } = facts;
  const fault = ENTRY_FAULTS.get(entry);
  if (fault !== undefined) found.faults.push(`HAProxy on ${name} ${fault}`);
  else if (entry === 'follows') return;
  else if (proxy === 'stopped') found.unknowns.push(`HAProxy is not running on ${name}`);
  else found.unknowns.push(`Could not find the backend of port 6379 on ${name}`);
}

/** Whether both HAProxy would route to another primary, wherever they route now. */
export function assessEntry({ proxies }: Cluster): Assessment {
  const findings: Findings = { faults: [], unknowns: listErrors(proxies), warnings: [] };
  for (const status of proxies.filter(({ error }) => error === '')) assessEndpoint(status, findings);
  const following = proxies.filter(({ facts }) => facts['proxy.entry'] === 'follows').length;
  return {
    ...findings,
    value: `${following}/${proxies.length}`,
    passText: 'Each HAProxy would move all clients to a new primary',
  };
}

function assessResult(status: HostStatus, cluster: Cluster, found: Findings): void {
  const updater = `redis-update-master on ${status.host.name}`;
  const age = readNumber(status, 'updater.age');
  const { 'updater.master': address, 'updater.reason': reason = 'unknown reason' } = status.facts;
  if (age === undefined) found.faults.push(`${updater} has no result yet`);
  else if (age > UPDATE_STALE_SECONDS) found.faults.push(`${updater} has had no result for ${age} s`);
  else if (status.facts['updater.state'] !== 'ok') {
    const since = readNumber(status, 'updater.since') ?? 0;
    const text = `${updater} has not found the primary for ${since} s: ${reason}`;
    (since > UPDATE_UNKNOWN_SECONDS_MAX ? found.faults : found.warnings).push(text);
  } else if (cluster.primary !== undefined && address !== cluster.primary.host.privateIp) {
    const reported = address === undefined ? 'no node' : nameAt(cluster, address);
    found.faults.push(`${updater} reports ${reported} as the primary, not ${primaryName(cluster)}`);
  }
}

/** Whether both HAProxy know the primary. One that we did not deploy has no timer, only its health check. */
export function assessUpdater(cluster: Cluster): Assessment {
  const unknowns = listErrors([...cluster.proxies, ...cluster.servers]);
  const findings: Findings & { clean: number } = { faults: [], unknowns, warnings: [], clean: 0 };
  for (const status of cluster.proxies.filter(({ error }) => error === '')) {
    const countBefore = countFindings(findings);
    const { name } = status.host;
    const timer = status.facts['updater.timer'];
    if (timer === undefined) findings.unknowns.push(`${name} did not report the state of redis-update-master`);
    else if (timer === 'active') assessResult(status, cluster, findings);
    else if (timer === 'absent' && status.facts['proxy.ours'] === 'no') {
      assessEndpoint(status, findings);
    } else findings.faults.push(`The timer of redis-update-master on ${name} is ${timer}`);
    if (countFindings(findings) === countBefore) findings.clean += 1;
  }
  findings.unknowns.push(...unknownRoles(cluster));
  if (cluster.primary === undefined) reportMissingPrimary(cluster, findings);
  const value = `${findings.clean}/${cluster.proxies.length}`;
  return { ...findings, value, passText: `Each HAProxy tracks ${primaryName(cluster)} as the primary` };
}
