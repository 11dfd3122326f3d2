import { listNames } from '../../core/text.ts';
import { findUnwritable } from '../shared/disk.ts';
import { cause, type Findings } from '../shared/findings.ts';
import type { Repair } from '../shared/repairs.ts';
import type { Cluster, Server } from './cluster.ts';

/** A node that was started alone ends with this error. */
const hasWaitedInVain = ({ known }: Server) => known['broker.error']?.includes('timeout_waiting_for_tables') === true;

/** Whether a node only lacks the others: it is stopped, paused or waiting, and has no fault of its own. */
function canRun(server: Server, { disks }: Cluster): boolean {
  const { host, known, problem } = server;
  if (disks.some((disk) => disk.host === host && findUnwritable(disk))) return false;
  const hasData = (known['broker.startable'] ?? known['broker.unreachable']) !== undefined;
  return hasWaitedInVain(server) || (hasData && problem?.isCause !== true);
}

/** The stopped nodes, if no node is in service and starting them would make a majority. */
function listToStart(cluster: Cluster): string[] {
  const able = cluster.servers.filter((server) => canRun(server, cluster));
  if (able.length < 2 || cluster.servers.some(({ known }) => known.amqp !== false)) return [];
  return able.filter(({ known }) => known['broker.startable']).map(({ label }) => label);
}

/** Finds a cluster that is down because its nodes are stopped. */
export function testStopped(cluster: Cluster): Findings {
  const names = listToStart(cluster);
  const text = `RabbitMQ is stopped on ${listNames(names)}`;
  return names.length > 0 && cause(text, { isOutage: true, repair: { name: 'start' } });
}

/** rabbitmq.com/docs/clustering: Restarting Cluster Nodes. A deploy or restart would start only one, and wait in vain. */
export const START_ALL: Repair<'servers', Cluster> = {
  name: 'start',
  refuse: (cluster) =>
    listToStart(cluster).length > 0
      ? undefined
      : { reason: 'RabbitMQ is no longer stopped.', fix: 'Type `status rabbitmq` to see all checks.' },
  tasks: ({ servers }) => [
    {
      id: 'start',
      title: 'Start the stopped nodes together',
      effect: 'Queues work again once two nodes are up',
      script: 'repair-start.sh',
      on: servers,
      timeoutSeconds: 1200,
    },
  ],
};
