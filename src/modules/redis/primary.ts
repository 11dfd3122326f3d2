import type { Refusal } from '../contract/module.ts';
import type { Choice } from '../contract/plan.ts';
import type { Nodes, Sentinel, Server } from './nodes.ts';

// This file answers the question "Who is the Redis primary?". A script is told the answer, and only checks that most Sentinels
// still agree with it. Decision 0105 explains the rules.

/** A replica that has heard nothing from its primary for this many seconds is not connected. The primary sends data every second. */
export const LINK_IDLE_SECONDS_MAX = 10;

/** True if the replica is connected to this primary. The link's status is not enough: it stays `up` for a minute after a crash. */
function hearsFrom({ known }: Server, primary: Server): boolean {
  const { master_host: followed, master_link_status: link, master_last_io_seconds_ago: silence = Infinity } = known;
  return followed === primary.host.privateIp && link === 'up' && silence < LINK_IDLE_SECONDS_MAX;
}

/** True if another node is connected to this node as its replica. */
export const hasReplica = (server: Server, { servers }: Nodes): boolean =>
  servers.some((other) => hearsFrom(other, server));

/** False only for a stopped node that is known to have no data. */
export const mayHaveData = ({ known, disk }: Server): boolean =>
  known.written !== 0 || disk.known.unmounted !== undefined;

/** True if the Sentinel's file has a primary, and the running Sentinel doesn't know of a later failover than its file. */
export const hasSaved = ({ known }: Sentinel): boolean =>
  known['saved-primary'] !== undefined && known['saved-epoch'] !== undefined && known.saved !== false;

/** Returns the number of the latest failover that any Sentinel has saved. Sentinel calls that number the `config-epoch`. */
export const findLatestEpoch = ({ sentinels }: Nodes): number =>
  Math.max(0, ...sentinels.map(({ known }) => known['saved-epoch'] ?? 0));

/**
 * Returns the node that was the primary last, whether it runs or not. A failover needs the votes of most Sentinels, so the files of
 * any majority of them include the latest failover. Returns undefined if too few Sentinels have saved their state.
 */
export function findLastPrimary(nodes: Nodes): Server | undefined {
  const saved = nodes.sentinels.filter(hasSaved);
  if (2 * saved.length <= nodes.servers.length) return undefined;
  const latest = saved.filter(({ known }) => known['saved-epoch'] === findLatestEpoch(nodes));
  const [address, ...others] = new Set(latest.map(({ known }) => known['saved-primary']));
  return others.length === 0 ? nodes.servers.find(({ host }) => host.privateIp === address) : undefined;
}

/**
 * Returns the running primary from which the other nodes may copy their data. While there is such a primary, any node may start.
 * Otherwise only `repair redis` starts nodes.
 *
 * The primary must be the last primary according to the Sentinels. If the Sentinels can't tell, the primary must have a connected
 * replica, or be the only node with data.
 */
export function findConfirmedPrimary(nodes: Nodes): Server | undefined {
  const { servers } = nodes;
  // If we can't query the primary, for example at `maxclients`, its connected replicas prove that it runs.
  const running = servers.filter(
    (server) =>
      server.known.role === 'master' ||
      (server.state !== 'stopped' && server.known.role === undefined && hasReplica(server, nodes)),
  );
  const last = findLastPrimary(nodes);
  if (last !== undefined) return running.find((server) => server === last);
  return running.find(
    (server) => hasReplica(server, nodes) || !servers.some((other) => other !== server && mayHaveData(other)),
  );
}

/** Returns the first node if the cluster is new: no Sentinel knows a primary, and no other node has data. */
function findSeed({ servers: [seed, ...others], sentinels }: Nodes): Server | undefined {
  const isKnown = sentinels.some(({ known }) => (known.ip ?? known['saved-primary']) !== undefined);
  return isKnown || others.some(mayHaveData) ? undefined : seed;
}

/** Chooses the primary that a deploy connects new or stopped nodes to. PRIMARY is empty if the deploy must start nothing. */
export function chooseForDeploy(nodes: Nodes): Choice {
  const primary = findConfirmedPrimary(nodes) ?? findSeed(nodes);
  return { inputs: { PRIMARY: primary?.host.privateIp ?? '' } };
}

/** Chooses the node that a failover or drill takes out, which is the primary. */
export function chooseForFailover(nodes: Nodes): Choice | Refusal {
  const primary = findConfirmedPrimary(nodes);
  if (primary !== undefined) return { hosts: [primary.host.name] };
  return {
    reason: 'Redis has no confirmed primary, so there can be no failover.',
    fix: 'Type `status redis` to see all checks.',
  };
}
