import { count } from '../../core/text.ts';
import { measureEach, testEach, type Check } from '../shared/checks.ts';
import { cause, warn, type Findings } from '../shared/findings.ts';
import type { Cluster, Server } from './cluster.ts';

/** From this many messages, a queue without a consumer is a warning. */
const UNCONSUMED_WARN = 1000;

const formatMegabytes = (bytes: number): string => `${Number((bytes / 1024 ** 2).toFixed(bytes < 1e7 ? 1 : 0))} MB`;

/** The numbers come from the node's statistics, which are a few seconds behind, or turned off. */
function describeShortage({ host, facts }: Server): string {
  const node = facts['broker.nodes'].find(({ name }) => name === host.name);
  const compare = (word: string, bytes = 0, limit = 0) =>
    `(${formatMegabytes(bytes)} ${word}, limit ${formatMegabytes(limit)})`;
  const shortages = [
    ...(node?.mem_alarm === true ? [`memory ${compare('used', node.mem_used, node.mem_limit)}`] : []),
    ...(node?.disk_free_alarm === true ? [`disk space ${compare('free', node.disk_free, node.disk_free_limit)}`] : []),
  ];
  return shortages.join(' and ') || 'memory or disk space';
}

function blockPublishers(server: Server, host: string, shortage: string): Findings {
  const [largest] = server.known['queues.backlog']?.largest ?? [];
  const fix =
    largest === undefined
      ? 'Make room on that host, or raise the limit.'
      : `Consume messages, or make room on that host. The largest queue is ${largest.name}, with ${count(largest.messages, 'message')}.`;
  return cause(`${host} is low on ${shortage}, so publishers are blocked`, { fix, isOutage: true });
}

function testAlarm(server: Server): Findings {
  if (!server.facts['broker.alarms']) return blockPublishers(server, server.label, describeShortage(server));
  return server.known['broker.alarmed']?.map(({ node, resource }) => blockPublishers(server, node, resource));
}

/** rabbitmq.com/docs/monitoring: local-alarms; rabbitmq.com/docs/alarms. */
export const ALARMS_CHECK: Check<Cluster> = {
  id: 'alarms',
  title: 'No memory or disk alarm',
  failure: 'RabbitMQ is low on memory or disk space',
  criterion: 'no node is low on memory or disk space, which would block publishers on all nodes',
  isCause: true,
  gates: ['failover'],
  assess({ servers }) {
    // An alarm counts whatever else is wrong with its node.
    const alarmed = servers.map((one) => (one.known['broker.alarms'] === false ? { ...one, problem: undefined } : one));
    return { ...testEach(alarmed, testAlarm), passText: 'No node is low on memory or disk space' };
  },
};

/** rabbitmq.com/docs/monitoring: Individual Queue Metrics. The limit is our own judgement. */
export const BACKLOG_CHECK: Check<Cluster> = {
  id: 'backlog',
  title: 'Messages are consumed',
  failure: 'RabbitMQ messages are not consumed',
  criterion: `no queue has ${UNCONSUMED_WARN} messages without a consumer, and there is no dead letter; else a warning`,
  isBeyondDeploy: true,
  assess({ servers }) {
    const { findings, measured } = measureEach(servers, ({ facts }) => facts['queues.backlog']);
    // Each node counts at another moment, so one speaks for all.
    const { unconsumed = [], dead = [], uncounted = 0 } = measured[0] ?? {};
    const warnings = [
      ...unconsumed
        .filter(({ messages }) => messages >= UNCONSUMED_WARN)
        .map(({ name, messages }) => warn(`Queue ${name} has ${messages} messages and no consumer`)),
      ...dead.map(({ name, messages }) => warn(`Queue ${name} has ${count(messages, 'dead letter')}`)),
    ];
    return {
      findings: [findings, warnings],
      value: String(warnings.length),
      outsiders: uncounted > 0 ? [`${count(uncounted, 'queue')} without statistics`] : [],
    };
  },
};
