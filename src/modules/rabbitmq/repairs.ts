import { listNames } from '../../core/text.ts';
import { cause, type Findings } from '../shared/findings.ts';
import type { Repair } from '../shared/repairs.ts';
import type { Cluster, Server } from './cluster.ts';

/** The nodes to start when none is in service; none if a host is missing, or anything else explains the outage. */
function listToStart(servers: readonly Server[]): string[] {
  const isOut = ({ known, problem }: Server) => known.amqp === false && problem?.isCause !== true;
  return servers.every(isOut) ? servers.filter(({ known }) => known['broker.startable']).map(({ label }) => label) : [];
}

/** Finds a cluster that is down because its nodes are stopped. */
export function testStopped(servers: readonly Server[]): Findings {
  const names = listToStart(servers);
  const text = `RabbitMQ is stopped on ${listNames(names)}`;
  return names.length > 0 && cause(text, { isOutage: true, repair: { name: 'start' } });
}

/** rabbitmq.com/docs/clustering: Restarting Cluster Nodes. A deploy or restart would start only one, and wait in vain. */
export const START_ALL: Repair<'servers', Cluster> = {
  name: 'start',
  refuse: ({ servers }) =>
    listToStart(servers).length > 0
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
