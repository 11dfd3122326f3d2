import { nameNodes, type Check } from '../shared/checks.ts';
import { findUnwritable, type DiskReport } from '../shared/disk.ts';
import { attempt, cause, warn, type Findings } from '../shared/findings.ts';
import type { Cluster, Node } from './cluster.ts';
import { isFull } from './errors.ts';
import { isInSync } from './outage.ts';

/** Keep this equal to the threshold in status.py, from which on a node reports who holds its connections. */
const CONNECTIONS_PERCENT_WARN = 80;

/** Flow control that lasts this share of the time lets next to no write through. */
const STALLED_PERCENT = 90;

/** The settings of a node that accepts writes. */
export const WRITABLE = [
  ['wsrep_reject_queries', 'NONE'],
  ['read_only', 'OFF'],
  ['transaction_read_only', 'OFF'],
] as const;

/** An outage if every node that could serve is set to refuse writes. */
export function testWritable(nodes: readonly Node[]): Findings {
  const left = nodes.filter(({ state, known }) => state !== 'stopped' && known.wsrep_cluster_status !== 'non-Primary');
  const settings = left.flatMap(
    ({ known }) => WRITABLE.find(([name, wanted]) => (known[name] ?? wanted) !== wanted)?.[0] ?? [],
  );
  if (left.length === 0 || settings.length < left.length) return [];
  return cause(`MariaDB refuses writes: ${[...new Set(settings)].join(' or ')} is set on ${nameNodes(left)}`, {
    isOutage: true,
    fix: 'Find out who set it, then turn it off as root in MariaDB.',
  });
}

/** An outage if a node has applied nothing for seconds, and keeps the others waiting. */
export function testStalled({ host: { name }, known }: Node, disks: readonly DiskReport[]): Findings {
  const isStuck = known['caught-up'] === false && isInSync(known);
  if (!isStuck || (known['paused-percent'] ?? 0) < STALLED_PERCENT) return [];
  const [unwritable] = disks.filter(({ host }) => host.name === name).map(findUnwritable);
  if (unwritable !== undefined) {
    return { ...unwritable, text: `${unwritable.text}, and all writes wait for that node`, isOutage: true };
  }
  return cause(`All writes wait for ${name}, which does not apply them`, {
    isOutage: true,
    fix: `Look for a locked table or a full disk on ${name}.`,
  });
}

function testConnections({ label, problem, facts, known: { error, holders } }: Node): Findings {
  // Other checks report a node that is down, and a deploy may start it.
  if (problem !== undefined) return (problem.answer === 'unknown' || isFull(error)) && problem;
  const { threads_connected: used, max_connections: limit } = facts;
  const who = holders === undefined ? '' : `, most for ${holders}`;
  return used * 100 >= limit * CONNECTIONS_PERCENT_WARN && warn(`${label} uses ${used} of ${limit} connections${who}`);
}

export const CONNECTIONS_CHECK: Check<Cluster> = {
  id: 'connections',
  title: 'Enough free connections',
  failure: 'A MariaDB node has no free connection',
  criterion: `each running node uses less than ${CONNECTIONS_PERCENT_WARN}% of max_connections (fails without a free one)`,
  forbids: ['deploy'],
  assess({ nodes }) {
    const shares = nodes.map(({ known }) =>
      isFull(known.error) ? 1 : (known.threads_connected ?? 0) / (known.max_connections ?? Infinity),
    );
    const value = `${Math.floor(100 * Math.max(...shares))}%`;
    const findings = nodes.map((node) => attempt(() => testConnections(node)));
    return { findings, value, passText: `At most ${value} of a node's connections are in use` };
  },
};
