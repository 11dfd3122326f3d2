import { listNames, withoutFullStop } from '../../core/text.ts';
import { findOrchestrator, select, type Host, type Inventory } from '../../inventory/index.ts';
import type { CheckResult, CheckSpec, HostReport } from '../contract/checks.ts';
import type { Probe, Roles } from '../contract/module.ts';
import { readReport, text } from './facts.ts';
import { attempt, toCheckResult, warn, type Finding } from './findings.ts';
import { describePorts, listOpenPorts, listPortNumbers } from './ports.ts';

/** The check that every module with a port `from peers` or `from cluster` gets. */
export const CLUSTER_PORTS: CheckSpec = {
  id: 'cluster-ports',
  title: 'Cluster ports are closed to other hosts',
  failure: 'Cluster ports are open to other hosts',
  criterion:
    "a host outside the cluster gets no connection to a TCP port that only the cluster's hosts need; otherwise a warning",
  isBeyondDeploy: true,
};

const FIX = 'Close them with the firewall rule in docs/ports.md, or with `deploy base` if KeyBuzz manages these hosts.';

/** What status-ports.sh reports about a host: the ports that accept a connection. */
const TRIED = text.regex(/^(?:\d{1,5}(?:,\d{1,5})*)?$/);

/** A host, and its TCP ports that only the cluster may use. */
interface Target {
  host: Host;
  ports: number[];
}

/** The hosts to try, and a host that has no business with them: the orchestrator if possible. */
function planAttempts(roles: Roles, inventory: Inventory): { targets: Target[]; outsider: Host | undefined } {
  const members = new Set(Object.values(roles).flatMap(({ hosts }) => select(inventory, hosts)));
  const opened = [...members].map((host) => ({
    host,
    ports: listOpenPorts(host, Object.values(roles), inventory).filter(
      (port) => port.isClusterOnly && port.protocol === 'tcp',
    ),
  }));
  const admitted = new Set(opened.flatMap(({ ports }) => ports.flatMap(({ sources }) => sources)));
  const candidates = [findOrchestrator(inventory) ?? [], inventory.hosts].flat();
  return {
    targets: opened.flatMap(({ host, ports }) =>
      ports.length === 0 ? [] : { host, ports: ports.flatMap(listPortNumbers) },
    ),
    outsider: candidates.find((host) => !members.has(host) && !admitted.has(host.privateIp)),
  };
}

/** The probe for the check `cluster-ports`. There is none if every host of the inventory belongs to the cluster. */
export function listClusterPortProbes(roles: Roles, inventory: Inventory): Probe[] {
  const { targets, outsider } = planAttempts(roles, inventory);
  if (outsider === undefined) return [];
  const inputs = { TARGETS: targets.map(({ host, ports }) => `${host.privateIp}=${ports.join(',')}`) };
  return [{ host: outsider.name, script: 'base/status-ports.sh', inputs, timeoutSeconds: 10 }];
}

/** One finding for all hosts on which the same ports are open. */
function describeOpen(outsider: Host, open: ReadonlyMap<string, string[]>): Finding[] {
  return [...open].map(([list, names]) => {
    const ports = describePorts(list.split(','));
    const found = `${outsider.name} is outside the cluster, but can connect to ${ports} on ${listNames(names)}`;
    return warn(found, { fix: FIX });
  });
}

/**
 * The result of the check `cluster-ports`. It is a warning at worst, also when the ports could not be tried: an open port
 * or a lost orchestrator is no reason to refuse a failover.
 */
export function assessClusterPorts(roles: Roles, inventory: Inventory, reports: readonly HostReport[]): CheckResult {
  const { targets, outsider } = planAttempts(roles, inventory);
  if (outsider === undefined) {
    const findings = warn('The cluster ports were not tried: the inventory has no host outside the cluster');
    return toCheckResult(CLUSTER_PORTS, { findings, value: 'unknown' });
  }
  const shape = Object.fromEntries(targets.map(({ host }) => [host.privateIp, TRIED]));
  const { facts } = readReport({ key: 'open', facts: shape }, outsider, reports);
  const open = new Map<string, string[]>();
  const untried = targets.flatMap(({ host: { name, privateIp } }) =>
    attempt(() => {
      const ports = facts[privateIp] ?? '';
      if (ports !== '') {
        open.set(ports, [...(open.get(ports) ?? []), name]);
        return undefined;
      }
      // A node that is down looks like a node with a firewall, so the node's own status has to tell them apart.
      const own = reports.findLast(({ host }) => host === name);
      return own?.outcome === 'unknown' ? warn(withoutFullStop(own.reason)) : undefined;
    }),
  );
  const findings = [
    describeOpen(outsider, open),
    untried.map((reason) => warn(`Cluster ports were not tried: ${reason.text}`)),
  ];
  const value = open.size > 0 ? 'open' : untried.length > 0 ? 'unknown' : 'closed';
  return toCheckResult(CLUSTER_PORTS, { findings, value, passText: `${outsider.name} can't connect to any of them` });
}
