import type { Inventory } from '../../../src/inventory/index.ts';
import type { CheckResult, HostReport } from '../../../src/modules/contract/checks.ts';
import { rabbitmq } from '../../../src/modules/rabbitmq/index.ts';
import { type Fault, faultyAnswers, silentReports, keepOwnResults } from '../answers.ts';
import { inventoryWith, type HostChange } from '../hosts.ts';

export const SERVERS = { 'queue-01': '10.0.0.126', 'queue-02': '10.0.0.127', 'queue-03': '10.0.0.128' };
const PROXIES = { 'haproxy-01': '10.0.0.11', 'haproxy-02': '10.0.0.12' };

/** The module's hosts and a similar one. */
export function buildInventory(change?: HostChange): Inventory {
  const groups = [
    { role: 'queue', subrole: 'rabbitmq', addresses: SERVERS },
    { role: 'lb', subrole: 'internal-haproxy', addresses: PROXIES },
    { role: 'lb', subrole: 'api-gateway', addresses: { 'api-gateway-01': '10.0.0.135' } },
  ];
  return inventoryWith(groups, change);
}

/** The answer to GET /api/nodes, recorded from RabbitMQ 4.0.5; `changes` overrides fields of some nodes. */
export function nodesJson(changes: Record<string, Record<string, unknown>> = {}, names = Object.keys(SERVERS)): string {
  const healthyNode = {
    running: true,
    partitions: [],
    being_drained: false,
  };
  return JSON.stringify(names.map((name) => ({ name: `rabbit@${name}`, ...healthyNode, ...changes[name] })));
}

/** The fact `queues.backlog`, with these queues. */
export function backlogJson(queues: Record<string, { name: string; messages: number }[]> = {}): string {
  return JSON.stringify({ largest: [], unconsumed: [], dead: [], uncounted: 0, ...queues });
}

/** The answers of a healthy cluster. */
export function healthy(): HostReport[] {
  const server = (host: string): HostReport => ({
    host,
    outcome: 'ok',
    checks: [],
    reason: '',
    facts: {
      'disk.used': '28',
      amqp: 'listens',
      broker: 'answers',
      'broker.nodes': nodesJson(),
      'broker.cluster_name': 'keybuzz-queue',
      'broker.rabbitmq_version': '4.0.5',
      'broker.alarms': 'holds',
      'broker.vhosts': 'holds',
      'broker.critical': 'holds',
      'broker.flags-off': 'none',
      'vhost.name': 'keybuzz',
      'vhost.type': 'quorum',
      'queues.count': '4',
      'queues.short': '0',
      'queues.classic': '0',
      'queues.few': '0',
      'queues.backlog': backlogJson(),
      'queues.leaders': 'host=queue-01,leads=2 host=queue-02,leads=1 host=queue-03,leads=1',
    },
  });
  const proxy = (host: string): HostReport => ({
    host,
    outcome: 'ok',
    checks: [],
    reason: '',
    facts: { entry: 'answers', 'entry.cluster': 'keybuzz-queue', 'entry.up': 'queue-01,queue-02,queue-03' },
  });
  return [...Object.keys(SERVERS).map(server), ...Object.keys(PROXIES).map(proxy)];
}

/** The healthy answers with these faults; a fact set to `''` is missing. */
export function withFaults(...faults: Fault[]): HostReport[] {
  return faultyAnswers(healthy(), faults);
}

/** The healthy answers, with these hosts unreachable. */
export function withSilence(...hosts: string[]): HostReport[] {
  return silentReports(healthy(), hosts);
}

/** Results that don't pass, as `check: answer` in the order of the checks. */
export function notPassing(answers: HostReport[]): string[] {
  return assessAnswers(answers)
    .filter((result) => result.answer !== 'pass')
    .map((result) => `${result.check}: ${result.answer}`);
}

export function assessAnswers(answers: HostReport[]): CheckResult[] {
  return keepOwnResults(rabbitmq.assess(buildInventory(), answers));
}
