import type { Refusal } from '../contract/module.ts';
import type { Choice } from '../contract/plan.ts';
import { withDanger } from '../shared/checks.ts';
import type { Cluster, Node, Startup } from './cluster.ts';

/** Whether the node is part of a primary component. */
export const hasQuorum = ({ known }: Startup): boolean => known['mariadb.wsrep_cluster_status'] === 'Primary';

/** True if a node has the state "Synced". */
export const isInSync = ({ wsrep_local_state: state }: Node['known']): boolean => state === '4';

/** False only for a node that is known never to have been in a cluster. */
export const mayHaveData = ({ known }: Startup): boolean => known['mariadb.position'] !== 'none';

/** Returns the cluster's ID and the number of a node's last write, as far as they are known. By default, the node must be stopped. */
export function readPosition(
  { known }: Startup,
  position = known['mariadb.position'],
): { uuid: string | undefined; seqno: number | undefined } {
  const [, uuid, seqno] = /^([0-9a-f-]{36}):(-?\d{1,15})$/.exec(position ?? '') ?? [];
  return { uuid: uuid ?? known['mariadb.uuid'], seqno: seqno === undefined ? undefined : Number(seqno) };
}

/** Whether the nodes have the data of more than one cluster. */
export function areMixed(nodes: readonly Startup[]): boolean {
  return new Set(nodes.flatMap((node) => readPosition(node).uuid ?? [])).size > 1;
}

/** Why a node on a reachable host may have quorum or newer data, for all that it reports. */
export function findDoubt({ host: { name }, known }: Startup): string | undefined {
  if (known['disk.unmounted'] !== undefined) return `${name} may have newer data on its missing volume`;
  if (known['mariadb.position'] === 'copying') return `${name} is receiving a full copy`;
  if (known['mariadb.position'] === 'restoring') return `${name} has an unfinished restore`;
  if (known['mariadb.position'] === 'unconfigured') return `${name} has data, but no configuration for it`;
  const state = known.mariadb === 'stopped' ? known['mariadb.position'] : known['mariadb.wsrep_cluster_status'];
  return state === undefined ? `MariaDB on ${name} did not report whether it has quorum` : undefined;
}

/**
 * The node on which a deploy starts the cluster without losing a write: the one that Galera marked as the last to leave,
 * or the seed if none has data. Undefined unless all nodes are ours and stopped, and leave no doubt.
 */
export function findFirstNode({ startups }: Cluster): Startup | undefined {
  const isUnfit = (node: Startup) => (findDoubt(node) ?? node.known['mariadb.adopted']) !== undefined;
  if (startups.some(isUnfit) || areMixed(startups)) return undefined;
  const [only, ...others] = startups.filter((node, at) =>
    mayHaveData(node) ? node.known['mariadb.safe-to-bootstrap'] === '1' : at === 0,
  );
  if (only === undefined || others.length > 0) return undefined;
  const { seqno: last = -Infinity } = readPosition(only);
  const isCovered = (node: Startup) => !mayHaveData(node) || (readPosition(node).seqno ?? Infinity) <= last;
  return startups.every((node) => node === only || isCovered(node)) ? only : undefined;
}

/** Tells the steps of a deploy which node bootstraps the cluster. FIRST_NODE is empty if the cluster is running. */
export const chooseForDeploy = (cluster: Cluster): Choice => ({
  inputs: { FIRST_NODE: findFirstNode(cluster)?.host.name ?? '' },
});

/** True if the node starts a new cluster whenever it starts, or has not reported its settings. */
const mayBootstrap = ({ known }: Startup): boolean => known['mariadb.bootstrap-setting'] !== 'none';

/**
 * Returns the node with the newest data, on which a repair starts the cluster. The result is undefined while the last write of
 * any node is unknown. If several nodes have the same data, we prefer a node that is set to start a new cluster, because that
 * node can't join a cluster that another node has started.
 */
export function findNewestNode({ startups }: Cluster): Startup | undefined {
  const withData = startups.filter(({ known }) => known['mariadb.last-write'] !== 'none');
  const lastWrite = (node: Startup) => readPosition(node, node.known['mariadb.last-write'] ?? '').seqno ?? Number.NaN;
  if (withData.map(lastWrite).some(Number.isNaN)) return undefined;
  return withData.sort((a, b) => lastWrite(b) - lastWrite(a) || Number(mayBootstrap(b)) - Number(mayBootstrap(a)))[0];
}

/**
 * Chooses the node that a failover or drill takes out. That is the node with the lowest index, among those that would rejoin after
 * a restart. Galera gives out new indexes whenever a node joins, so repeated failovers test different nodes.
 */
export function chooseForFailover({ nodes, startups }: Cluster): Choice | Refusal {
  const index = ({ known }: Node) => Number(known.wsrep_local_index);
  const running = nodes.filter((node) => index(node) >= 0).sort((a, b) => index(a) - index(b));
  const rejoins = ({ host }: Node) => startups.some((node) => node.host === host && !mayBootstrap(node));
  // If no node would rejoin, the chosen host refuses, and names the setting that has to be removed.
  const node = running.find(rejoins) ?? running[0];
  if (node !== undefined) return { hosts: [node.host.name] };
  return { reason: 'MariaDB is not responding on any node.', fix: 'Type `status mariadb` to see all checks.' };
}

/** Marks the nodes of a cluster that was stopped cleanly: started as usual, none of them bootstraps it. */
export function markDanger(cluster: Cluster): Cluster {
  const first = findFirstNode(cluster);
  if (first === undefined || !mayHaveData(first)) return cluster;
  const nodes = cluster.nodes.map((node) =>
    withDanger(node, `MariaDB is stopped on all nodes, so ${node.host.name} would have no cluster to join`),
  );
  return { ...cluster, nodes };
}
