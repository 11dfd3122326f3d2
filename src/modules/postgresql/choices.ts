import type { Refusal } from '../contract/module.ts';
import type { Choice } from '../contract/plan.ts';
import { patroniName, type Cluster, type Member, type Patroni } from './cluster.ts';
import { isBarred } from './replication-checks.ts';
import { listStores } from './store-checks.ts';

// These decisions compare the nodes. A script is told the result, and only checks that the result still holds.

const SEE_STATUS = 'Type `status postgresql` to see all checks.';

/**
 * Chooses Patroni's store (RAFT or etcd) for a new node. A new node uses the store of the existing nodes, and only a new cluster uses
 * the store of platform.yaml. While a migration is unfinished, a new node joins etcd, because only the nodes in etcd may elect a
 * primary. STORE is empty if no checked node has a store, and another node could not be checked.
 */
export function chooseForDeploy(cluster: Cluster): Choice | Refusal {
  const [problem] = cluster.missingPrimary;
  if (problem !== undefined && cluster.primaries.length > 1) {
    return { reason: `${problem.text}.`, fix: 'Log in to the hosts, and decide which primary has the data to keep.' };
  }
  const store = listStores(cluster).at(-1);
  const isNew = store === undefined && cluster.setups.every((setup) => setup.problem === undefined);
  return isNew ? {} : { inputs: { STORE: store ?? '' } };
}

/** Chooses the node that a failover or drill takes out, which is the primary. */
export function chooseForFailover({ primary, missingPrimary }: Cluster): Choice | Refusal {
  if (primary !== undefined) return { hosts: [primary.host.name] };
  return { reason: `${missingPrimary[0]?.text}, so there can be no failover.`, fix: SEE_STATUS };
}

/** A replica that could be promoted. `lsn` is how far its WAL goes, and `lag` is how many bytes more the primary has reported. */
interface Candidate {
  host: string;
  member: Member;
  timeline: number;
  lsn: number;
  lag: number;
  isSynchronous: boolean;
}

/** Returns nothing for a node that can't be promoted, or that doesn't report how far it is. */
function toCandidate(cluster: Cluster, patroni: Patroni): Candidate[] {
  const { host, known } = patroni;
  const { state, timeline, xlog } = known.patroni ?? {};
  const member = known.cluster?.members.find(({ name }) => name === patroniName(cluster, host));
  const lsn = Math.max(xlog?.received_location ?? -1, xlog?.replayed_location ?? -1);
  if (state !== 'running' || timeline === undefined || lsn < 0 || member?.lag === undefined || isBarred(patroni))
    return [];
  const isSynchronous = member.role === 'sync_standby' || member.role === 'quorum_standby';
  return [{ host: host.name, member, timeline, lsn, lag: member.lag, isSynchronous }];
}

/**
 * True if the best candidate has every acknowledged write. That is certain if a synchronous replica is among the candidates. With
 * quorum commit, a write may exist on only one replica of the quorum, so every such replica must be a candidate.
 */
function hasAllCommits(patronis: readonly Patroni[], candidates: readonly Candidate[]): boolean {
  const isCandidate = ({ name }: Member) => candidates.some(({ member }) => member.name === name);
  const quorum = patronis
    .flatMap(({ known }) => known.cluster?.members ?? [])
    .filter(({ role }) => role === 'quorum_standby');
  return quorum.every(isCandidate) && candidates.some(({ isSynchronous }) => isSynchronous);
}

/** Writes a position in the WAL as PostgreSQL does, such as `1/6B374D48`. */
const formatLsn = (lsn: number): string =>
  `${Math.floor(lsn / 2 ** 32).toString(16)}/${(lsn % 2 ** 32).toString(16)}`.toUpperCase();

/**
 * Chooses which of the `remaining` hosts replaces a lost primary. That is the replica with the newest timeline and the most WAL.
 * The script checks that none of the RIVALS is ahead of that replica. Rivals are the candidates, and the nodes whose status is unknown.
 */
export function choosePromotion(cluster: Cluster, remaining: readonly string[]): Choice | Refusal {
  const patronis = cluster.patronis.filter(({ host }) => remaining.includes(host.name));
  const candidates = patronis
    .flatMap((patroni) => toCandidate(cluster, patroni))
    .sort((a, b) => b.timeline - a.timeline || b.lsn - a.lsn || Number(b.isSynchronous) - Number(a.isSynchronous));
  const [best] = candidates;
  if (best === undefined) return { reason: 'No replica reports its LSN and lag.', fix: SEE_STATUS };
  const [loss, why] = hasAllCommits(patronis, candidates)
    ? [
        'no acknowledged write is lost',
        `Commits waited for a synchronous replica, and ${best.host} has all of its writes.`,
      ]
    : [
        'acknowledged writes may be lost',
        `Commits may not have waited for ${best.host}. The missing bytes may be lost, and so may all writes since that report.`,
      ];
  const unknown = patronis.flatMap(({ host, problem }) => (problem === undefined ? [] : host.name));
  const lsn = formatLsn(best.lsn);
  return {
    inputs: {
      CHOSEN: best.host,
      RIVALS: [...candidates.map(({ host }) => host), ...unknown],
      PROMOTION: `promoted at ${lsn}, ${best.lag} bytes behind: ${loss}`,
      EXPLANATION: `${best.host} has the writes up to ${lsn}, ${best.lag} bytes less than the primary last reported. ${why}`,
    },
  };
}
