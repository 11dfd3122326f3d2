import type { Refusal } from '../contract/module.ts';
import { listHosts, nameNodes, reportOn } from '../shared/checks.ts';
import { findUnwritable } from '../shared/disk.ts';
import { cause, type Findings } from '../shared/findings.ts';
import { nameAt } from '../shared/primary.ts';
import type { Repair } from '../shared/repairs.ts';
import type { Cluster } from './cluster.ts';
import type { Server } from './nodes.ts';
import { findConfirmedPrimary, findLastPrimary, findLatestEpoch, hasReplica, mayHaveData } from './primary.ts';

const SEE_STATUS = 'Type `status redis` to see all checks.';

/** True unless a node is unreachable, not installed or empty, or has a fault that would keep it from starting. */
function canStart({ state = '', known, problem, disk }: Server): boolean {
  const hasFault = problem?.isCause === true || (disk.known.unmounted ?? findUnwritable(disk)) !== undefined;
  return (
    ['answers', 'stopped', 'silent'].includes(state) && known.installed !== false && known.written !== 0 && !hasFault
  );
}

/** True if a node can start, and we have seen that it has data. Only a person may make any other node the primary. */
const isSafeChoice = (server: Server): boolean =>
  canStart(server) && (server.known.role ?? server.known.written) !== undefined;

/** Returns the node that is known to have the newest data: the only node with data, or else the last primary. */
function findNewest(cluster: Cluster): Server | undefined {
  const [only, ...others] = cluster.servers.filter(mayHaveData);
  if (others.length === 0) return only;
  // Another primary with a replica accepts writes. Somebody may have promoted it by hand while the Sentinels were down.
  return cluster.primaries.some((primary) => hasReplica(primary, cluster)) ? undefined : findLastPrimary(cluster);
}

/** Returns the node that the repair starts as the primary. That is the node that the operator has typed, or else the newest. */
function findFirst(cluster: Cluster, target: string): Server | undefined {
  return target === '' ? findNewest(cluster) : reportOn(cluster.servers, target);
}

/** Describes a node for an operator who has to choose: "redis-02 last wrote its data at 2027-01-09 08:12:03 UTC". */
function describeNode(server: Server, cluster: Cluster): string {
  const { host, known, problem } = server;
  if (known.role === 'master') return `${host.name} runs as a primary`;
  if (known.master_host !== undefined) return `${host.name} runs as a replica of ${nameAt(cluster, known.master_host)}`;
  if (!mayHaveData(server)) return `${host.name} has no data`;
  if (!canStart(server)) return problem?.isCause ? problem.text : `${host.name} can't start`;
  if (known.written === undefined) return `The data directory of ${host.name} is unknown`;
  const time = new Date(known.written * 1000).toISOString().slice(0, 19).replace('T', ' ');
  return `${host.name} last wrote its data at ${time} UTC`;
}

function askOperator(cluster: Cluster, newest: Server | undefined): Refusal {
  const doubt =
    newest === undefined
      ? "KeyBuzz can't tell which node was the primary last."
      : `${newest.host.name} was the primary last, but KeyBuzz can't be sure that it would start with its data.`;
  const nodes = cluster.servers.map((server) => `${describeNode(server, cluster)}.`);
  const comeBack = newest === undefined ? 'Choose' : `Bring ${newest.host.name} back. If it is lost, choose`;
  return {
    reason: [doubt, ...nodes].join(' '),
    fix: `${comeBack} the node with the newest data, and type \`repair redis <host>\`. The other nodes will copy its data.`,
  };
}

/** Finds a cluster whose nodes must not start by themselves: it has no confirmed primary, or a restore has stopped halfway. */
export function testStopped(cluster: Cluster): Findings {
  const { servers } = cluster;
  const restoring = servers.filter(({ known }) => known.restoring);
  if (restoring.length > 0) {
    const fix = 'Resume its run. If that was abandoned, restore to the same time again.';
    return cause(`A restore is unfinished on ${nameNodes(restoring)}`, { fix });
  }
  if (findConfirmedPrimary(cluster) !== undefined || !servers.some(canStart)) return undefined;
  const repair = { name: 'start' };
  if (servers.every(({ state }) => state === 'stopped')) {
    return cause('Redis is stopped on all nodes', { isOutage: true, repair });
  }
  // A primary that the worker can't reach may still serve its clients.
  const isPrimaryUnknown = cluster.missingPrimary.some(({ answer }) => answer === 'unknown');
  const isServing = cluster.proxies.some(({ state }) => state === 'answers');
  return isPrimaryUnknown && isServing ? undefined : cause('Redis has no confirmed primary', { repair });
}

/**
 * Starts a cluster that has no confirmed primary. Everything is stopped first. Then the primary starts, then its replicas, and the
 * Sentinels start last. In any other order, a node with old data could become the primary, and the others would copy it.
 */
export const START_ALL: Repair<'servers', Cluster> = {
  name: 'start',
  takes: 'host',
  refuse(cluster, target) {
    const confirmed = findConfirmedPrimary(cluster);
    if (confirmed !== undefined)
      return { reason: `${confirmed.host.name} is running as the primary.`, fix: SEE_STATUS };
    if (cluster.servers.some(({ known }) => known.restoring))
      return { reason: 'A restore is unfinished.', fix: SEE_STATUS };
    const [newest, first] = [findNewest(cluster), findFirst(cluster, target)];
    if (newest !== undefined && isSafeChoice(newest)) {
      const fix = `Type \`repair redis\` to start ${newest.host.name} as the primary.`;
      return first === newest ? undefined : { reason: `${newest.host.name} was the primary last, not ${target}.`, fix };
    }
    return target !== '' && first !== undefined && canStart(first) ? undefined : askOperator(cluster, newest);
  },
  choose(cluster, target) {
    const first = findFirst(cluster, target);
    return {
      hosts: listHosts(cluster.servers.filter(({ hostProblem }) => hostProblem === undefined)),
      inputs: {
        PRIMARY: first?.host.privateIp ?? '',
        PRIMARY_HOST: first?.host.name ?? '',
        REPLICAS: listHosts(cluster.servers.filter((server) => server !== first && canStart(server))),
        EPOCH: String(findLatestEpoch(cluster) + 1),
      },
    };
  },
  tasks({ servers }) {
    const task = (id: string, title: string) => ({
      id,
      title,
      script: 'repair-start.sh',
      on: servers,
      inputs: { ACTION: id },
      timeoutSeconds: 3600,
    });
    return [
      task('stop-sentinels', 'Stop the Sentinels'),
      task('stop-nodes', 'Stop Redis and save the new roles'),
      task('start-primary', 'Start the primary'),
      {
        ...task('start-replicas', 'Start the other nodes as its replicas'),
        effect: 'The replicas copy the data of the primary, and then writes work again',
        // A container may start in the role of its arguments. Two of them could form a cluster of their own.
        order: 'one-by-one',
      },
      task('start-sentinels', 'Start the Sentinels'),
    ];
  },
};
