import { listNames } from '../../core/text.ts';
import { cause, type Findings } from '../shared/findings.ts';
import type { Repair } from '../shared/repairs.ts';
import {
  canStart,
  findElected,
  findLastPrimary,
  mayHaveForgotten,
  type Cluster,
  type Sentinel,
  type Server,
} from './cluster.ts';

const GUIDE = '"There is no primary" in the README of redis';

const mustWait = ({ problem }: Server | Sentinel): boolean => problem?.stopped?.danger !== undefined;

const areStopped = ({ servers }: Cluster): boolean => servers.every(({ state }) => state === 'stopped');

/** Says where to begin while some nodes must not start. A node's own fault, such as a damaged file, has its own advice. */
function testOrder(cluster: Cluster): Findings {
  const last = findLastPrimary(cluster);
  const down = cluster.servers.filter(({ problem }) => problem !== undefined);
  const [unconfirmed] = cluster.primaries;
  // The failure of a single node ends with a failover, unless the Sentinels have lost track of the primary.
  const failsOver = down.length < 2 && (last ?? unconfirmed) !== undefined;
  const isStuck = cluster.sentinels.some(mustWait) || (down.some(mustWait) && !failsOver);
  if (!isStuck || last?.problem?.isCause) return undefined;
  if (last === undefined && unconfirmed !== undefined) {
    const fix = 'Its data may be old. Before you start anything, see "Only one node is left" in the README of redis.';
    return cause(`Too few Sentinels confirm ${unconfirmed.host.name} as the primary`, { fix });
  }
  const text = `Redis is not responding on ${listNames(down.map(({ host }) => host.name))}, and has no primary`;
  if (last?.problem === undefined || mustWait(last)) return cause(text, { fix: `See ${GUIDE}.` });
  const { stopped } = last.problem;
  const fix = `First bring back Redis on ${last.host.name}, the last primary, then its Sentinel. If you can't, see ${GUIDE}.`;
  return { ...cause(text, { fix }), ...(stopped && { stopped }) };
}

/** Finds a cluster that is down because its nodes are stopped, or that a restore has left halfway. */
export function testStopped(cluster: Cluster): Findings {
  const restoring = cluster.servers.filter(({ known }) => known.restoring).map(({ host }) => host.name);
  if (restoring.length > 0) {
    const fix = 'Resume its run. If that was abandoned, restore to the same time again.';
    return cause(`A restore is unfinished on ${listNames(restoring)}`, { fix });
  }
  if (!areStopped(cluster)) return testOrder(cluster);
  if (!cluster.servers.some(canStart)) return undefined;
  return cause('Redis is stopped on all nodes', { isOutage: true, repair: { name: 'start' } });
}

/** In another order, a node with old data may come up as the primary, and the others would copy it. */
export const START_ALL: Repair<'servers', Cluster> = {
  name: 'start',
  refuse(cluster) {
    if (!areStopped(cluster)) {
      return { reason: 'Redis is no longer stopped on all nodes.', fix: 'Type `status redis` to see all checks.' };
    }
    const last = findElected(cluster);
    if (last === undefined) {
      const fix = 'Start the Sentinels, then type `repair redis`.';
      return { reason: 'No two Sentinels agree on the last primary.', fix };
    }
    if (mayHaveForgotten(cluster)) {
      return {
        reason: `The Sentinels name ${last.host.name} as the primary, but they can't save their state, and may have forgotten a failover.`,
        fix: `See ${GUIDE}.`,
      };
    }
    if (canStart(last) && !mustWait(last)) return undefined;
    return {
      reason: `The Sentinels name ${last.host.name} as the primary, but its files are missing, damaged or older than another node's.`,
      fix: `See ${GUIDE}.`,
    };
  },
  tasks({ servers }) {
    const task = { script: 'repair-start.sh', on: servers, timeoutSeconds: 900 };
    return [
      { ...task, id: 'start-primary', title: 'Start the last primary', inputs: { ROLE: 'primary' } },
      {
        ...task,
        id: 'start-replicas',
        title: 'Start the other nodes as its replicas',
        effect: 'Writes work again once a replica is connected',
        order: 'one-by-one',
        inputs: { ROLE: 'replica' },
      },
    ];
  },
};
