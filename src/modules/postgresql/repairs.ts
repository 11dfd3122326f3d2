import { formatBytes, listNames } from '../../core/text.ts';
import { matchesHost } from '../../inventory/index.ts';
import type { Refusal } from '../contract/module.ts';
import { reportOn } from '../shared/checks.ts';
import { refuseUnwritable } from '../shared/disk.ts';
import type { Finding } from '../shared/findings.ts';
import type { Repair } from '../shared/repairs.ts';
import { patroniName, type Cluster, type Server } from './cluster.ts';
import { DAMAGE_FIX, isDamaged } from './damage-check.ts';
import { findLeader, listDetached } from './replication-checks.ts';
import { findSlotOwner } from './space-checks.ts';
import { listStores, testEtcdSpace } from './store-checks.ts';

/** Patroni's own keys would soon fill a smaller one again. */
const QUOTA_BYTES_MIN = 1024 ** 2;

const SEE_STATUS = 'Type `status postgresql` to see all checks.';

const refusal = (reason: string, fix = SEE_STATUS): Refusal => ({ reason: `${reason}.`, fix });

function refuseFor(problems: readonly (Finding | undefined)[]): Refusal | undefined {
  const problem = problems.find((one) => one !== undefined);
  return problem && refusal(problem.text, 'Fix that first, then try again.');
}

/** Whether the other two nodes keep the primary in its role while the target's Patroni is stopped. */
function hasMajorityWithout(cluster: Cluster, primary: Server, target: string): boolean {
  const isOther = ({ host }: Pick<Server, 'host'>) => host.name !== target;
  const others = cluster.patronis.filter(isOther);
  if (others.some((patroni) => findLeader(patroni) !== patroniName(cluster, primary.host))) return false;
  if (listStores(cluster)[0] === 'etcd3')
    return cluster.etcds.filter(isOther).every(({ facts }) => facts.health === 'true');
  return cluster.rafts
    .filter(isOther)
    .every(({ facts }) =>
      facts.partners.some(
        ({ address, connected }) => connected && others.some(({ host }) => matchesHost(host, address)),
      ),
    );
}

/** Why the target itself must not be rebuilt. */
function refuseTarget(cluster: Cluster, primary: Server, target: string): Refusal | undefined {
  if (primary.host.name === target) return refusal(`${target} is the primary, and only a replica can be rebuilt`);
  const detached = listDetached(cluster);
  if (!detached.includes(target)) {
    if (!isDamaged(reportOn(cluster.servers, target))) return refusal(`${target} is streaming, so it needs no rebuild`);
    if (detached.length === 0) return undefined;
    return refusal(`${target} is the only replica that streams`, `Repair ${listNames(detached)} first.`);
  }
  if ((reportOn(cluster.servers, target)?.known.position ?? 0) > primary.facts.position) {
    return refusal(`${target} has newer data than the primary`, 'Decide on the hosts whose data to keep.');
  }
  if (reportOn(cluster.setups, target)?.known.rebuilding === true) return undefined;
  // Without Patroni, nothing shows that the data is at fault.
  return refuseFor([reportOn(cluster.patronis, target)?.problem]);
}

/** Why the rest of the cluster can't give the target a copy now. */
function refuseSource(cluster: Cluster, primary: Server, target: string): Refusal | undefined {
  const { patronis } = cluster;
  if (isDamaged(primary)) {
    return refusal(`The primary ${primary.host.name} has damaged pages, so its data can't be copied`, DAMAGE_FIX);
  }
  const copying = patronis.find(({ known }) => known.patroni?.state === 'creating replica');
  if (copying !== undefined)
    return refusal(`${copying.host.name} is copying the primary's data`, 'Wait until it is done.');
  if (patronis.some(({ host, facts }) => host.name !== target && facts.cluster.pause === true)) {
    return refusal('Patroni is paused, so it would copy nothing', 'Run patronictl resume, then try again.');
  }
  if (hasMajorityWithout(cluster, primary, target)) return undefined;
  return refusal(`Patroni has no working majority without ${target}`);
}

function refuseRebuild(cluster: Cluster, target: string): Refusal | undefined {
  const { primary, missingPrimary } = cluster;
  if (primary === undefined) return refuseFor(missingPrimary);
  return (
    refuseTarget(cluster, primary, target) ??
    refuseUnwritable(cluster.disks.filter(({ host }) => host.name === target)) ??
    refuseSource(cluster, primary, target)
  );
}

function refuseDrop(cluster: Cluster, slot: string): Refusal | undefined {
  const { primary, missingPrimary, patronis } = cluster;
  if (primary === undefined) return refuseFor(missingPrimary);
  const owner = findSlotOwner(cluster, slot);
  if (owner !== undefined) return refusal(`The node ${owner} needs the slot ${slot} to catch up`);
  if (!primary.facts['idle-slots'].some(({ name }) => name === slot)) {
    return refusal(`${primary.host.name} has no inactive slot ${slot}`);
  }
  // Unless nodes are named after their hosts, the slot may be that of a node that is down.
  const hasOwnNames = patronis.some(({ host }) => patroniName(cluster, host) !== host.name);
  return refuseFor(patronis.filter(({ host }) => hasOwnNames || host === primary.host).map(({ problem }) => problem));
}

function refuseCompaction({ etcds }: Cluster): Refusal | undefined {
  if (etcds.some(({ facts }) => facts.leader === 'none')) return refusal('etcd has no leader');
  if (testEtcdSpace(etcds) === undefined) return refusal('etcd has enough space');
  const quota = Math.min(...etcds.map(({ facts }) => facts.quota));
  if (quota >= QUOTA_BYTES_MIN) return undefined;
  return refusal(
    `A quota of ${formatBytes(quota)} is too small for Patroni`,
    'Raise ETCD_QUOTA_BACKEND_BYTES and restart etcd on each host in turn, then type `repair postgresql`.',
  );
}

/** README.md describes them. */
export const REPAIRS: Repair<'servers' | 'proxies', Cluster>[] = [
  {
    name: 'rebuild',
    takes: 'host',
    refuse: refuseRebuild,
    tasks: (_, { hosts }) => [
      {
        id: 'rebuild',
        title: "Move the replica's data aside",
        effect: 'The replica restarts without data; the old data is kept',
        script: 'repair-replica.sh',
        on: hosts,
        timeoutSeconds: 3600,
      },
      {
        id: 'copy',
        title: "Copy the primary's data",
        risk: 'safe',
        script: 'repair-copy.sh',
        on: hosts,
        timeoutSeconds: 3600,
      },
    ],
  },
  {
    name: 'drop-slot',
    takes: 'slot',
    refuse: refuseDrop,
    choose: ({ primaryName }) => ({ hosts: [primaryName] }),
    tasks: ({ servers }, { slot }) => [
      {
        id: 'drop-slot',
        title: 'Drop the replication slot',
        risk: 'destructive',
        effect: 'Its consumer must start again from a new copy',
        script: 'repair-slot.sh',
        on: servers,
        inputs: { SLOT: slot },
        timeoutSeconds: 120,
      },
    ],
  },
  {
    name: 'compact-etcd',
    refuse: refuseCompaction,
    tasks: ({ servers }) => [
      {
        id: 'compact-etcd',
        title: 'Compact etcd and clear its alarm',
        effect: 'Each etcd node pauses in turn',
        script: 'repair-etcd.sh',
        on: [servers[0]],
        timeoutSeconds: 1800,
      },
    ],
  },
];
