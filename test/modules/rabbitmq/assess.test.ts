import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { findOutages } from '../../../src/modules/contract/checks.ts';
import { rabbitmq } from '../../../src/modules/rabbitmq/index.ts';
import type { Fault } from '../answers.ts';
import {
  backlogJson,
  healthy,
  nodesJson,
  notPassing,
  assessAnswers,
  SERVERS,
  withFaults,
  withSilence,
} from './cluster.ts';

const servers = Object.keys(SERVERS);
const everywhere = (facts: Record<string, string>): Fault[] => servers.map((host): Fault => [host, facts]);

/** Removes every fact about the node. */
const SILENT_BROKER = Object.fromEntries(
  Object.keys(healthy()[0]?.facts ?? {})
    .filter((key) => /^(?:broker|vhost|queues)\b/.test(key))
    .map((key) => [key, '']),
);

/** Facts that are only displayed, and the queue leaders, which are missing without any queue. */
const NOT_ASSESSED = /^(?:broker\.cluster_name|entry\.up|queues\.leaders)$/;

/** Each fault, and exactly the checks that must detect it. */
const FAULTS: [title: string, faults: Fault[], noticed: string[]][] = [
  ['a deploy without a restart', [['queue-02', { 'restart-needed': 'rabbitmq-server' }]], ['current-settings: warn']],
  [
    'a node that another one sees down',
    [['queue-01', { 'broker.nodes': nodesJson({ 'queue-03': { running: false } }) }]],
    ['nodes-agree: fail'],
  ],
  [
    'a node that does not list another',
    [['queue-02', { 'broker.nodes': nodesJson({}, ['queue-01', 'queue-02']) }]],
    ['nodes-agree: fail'],
  ],
  [
    'a fourth node that is down',
    everywhere({ 'broker.nodes': nodesJson({ 'queue-04': { running: false } }, [...servers, 'queue-04']) }),
    ['nodes-agree: fail'],
  ],
  [
    'a partition',
    [['queue-02', { 'broker.nodes': nodesJson({ 'queue-02': { partitions: ['rabbit@queue-03'] } }) }]],
    ['partitions: fail'],
  ],
  [
    'a drained node',
    [['queue-01', { 'broker.nodes': nodesJson({ 'queue-02': { being_drained: true } }) }]],
    ['in-service: fail'],
  ],
  ['a node without its listener', [['queue-02', { amqp: 'stopped' }]], ['in-service: fail']],
  ['an alarm', [['queue-02', { 'broker.alarms': 'fails' }]], ['alarms: fail']],
  [
    'a queue without consumers',
    everywhere({ 'queues.backlog': backlogJson({ unconsumed: [{ name: 'orders', messages: 1000 }] }) }),
    ['backlog: warn'],
  ],
  [
    'a dead letter',
    everywhere({ 'queues.backlog': backlogJson({ dead: [{ name: 'keybuzz.dead-letters', messages: 1 }] }) }),
    ['backlog: warn'],
  ],
  ['a stopped virtual host', [['queue-03', { 'broker.vhosts': 'fails' }]], ['virtual-hosts: fail']],
  [
    'a node that queues need for their majority',
    [['queue-03', { 'broker.critical': 'fails' }]],
    ['quorum-critical: fail'],
  ],
  [
    'a queue with a member down',
    [['queue-01', { 'queues.short': '1', 'queues.named': 'keybuzz/orders (2 of 3)' }]],
    ['queue-members: fail'],
  ],
  [
    'a queue with too few members',
    [['queue-01', { 'queues.few': '1', 'queues.named': 'keybuzz/orders (1 of 1)' }]],
    ['queue-members: warn'],
  ],
  [
    'unbalanced queue leaders',
    everywhere({ 'queues.count': '9', 'queues.leaders': 'host=queue-01,leads=7 host=queue-02,leads=2' }),
    ['leader-spread: warn'],
  ],
  ['a classic queue', everywhere({ 'queues.classic': '1' }), ['queue-members: warn']],
  ['an adopted proxy with a server down', [['haproxy-02', { 'entry.up': 'queue1,queue2' }]], ['entry: fail']],
  ['a missing virtual host', everywhere({ 'vhost.type': 'missing' }), ['default-type: fail']],
  ['classic queues by default', everywhere({ 'vhost.type': 'classic' }), ['default-type: fail']],
  ['a feature flag that is off', [['queue-02', { 'broker.flags-off': 'khepri_db' }]], ['feature-flags: warn']],
  ['two versions', [['queue-02', { 'broker.rabbitmq_version': '3.13.7' }]], ['feature-flags: fail']],
  ['a rolling update', [['queue-02', { 'broker.rabbitmq_version': '4.0.6' }]], ['feature-flags: warn']],
  ['a proxy that does not answer', [['haproxy-01', { entry: 'silent' }]], ['entry: fail']],
  ['a proxy of another cluster', [['haproxy-02', { 'entry.cluster': 'rabbit@elsewhere' }]], ['entry: fail']],
  ['a proxy with a server down', [['haproxy-02', { 'entry.up': 'queue-01,queue-02' }]], ['entry: fail']],
  ["a different password of the applications' user", [['haproxy-01', { entry: 'wrong-password' }]], ['entry: unknown']],
  ['a nearly full disk', [['queue-02', { 'disk.used': '88' }]], ['disk: warn']],
  ['a read-only disk', [['queue-02', { 'disk.read-only': '/opt' }]], ['disk: fail']],
  ['a full disk', [['queue-02', { 'disk.used': '97' }]], ['disk: fail']],
];

describe('the checks of rabbitmq', () => {
  it('passes a healthy cluster', () => {
    expect(notPassing(healthy())).toEqual([]);
  });

  it('knows nodes by their FQDN', () => {
    const names = servers.map((name) => `${name}.keybuzz.io`);
    expect(notPassing(withFaults(...everywhere({ 'broker.nodes': nodesJson({}, names) })))).toEqual([]);
  });

  it('lists a running node that is not in the inventory', () => {
    const answers = withFaults(...everywhere({ 'broker.nodes': nodesJson({}, [...servers, 'queue-04']) }));
    expect(notPassing(answers)).toEqual([]);
    expect(assessAnswers(answers).find(({ check }) => check === 'nodes-agree')?.text).toContain(
      'not checked: queue-04',
    );
  });

  it.each(FAULTS)('detects %s and fails no other check', (_, faults, noticed) => {
    expect(notPassing(withFaults(...faults))).toEqual(noticed);
  });

  it('has a fault for every check', () => {
    const noticed = FAULTS.flatMap(([, , lines]) => lines.map((line) => line.split(':')[0]));
    const checks = assessAnswers(healthy()).map(({ check }) => check);
    expect(checks.filter((check) => !noticed.includes(check))).toEqual([]);
  });

  it('names the queue, once for all nodes that report it', () => {
    const short = { 'queues.short': '1', 'queues.named': 'keybuzz/orders (2 of 3)' };
    const results = assessAnswers(withFaults(...everywhere(short)));
    expect(results.find(({ check }) => check === 'queue-members')).toMatchObject({
      value: '3/4',
      text: '1 queue with replicas offline: keybuzz/orders (2 of 3)',
    });
  });

  it('takes a queue without a majority for an outage, unless a running node sees one', () => {
    const lost = { 'queues.lost': '["keybuzz/orders (1 of 3)"]' };
    const isOut = (...faults: Fault[]) => assessAnswers(withFaults(...faults)).some(({ isOutage }) => isOutage);
    expect([isOut(...everywhere(lost)), isOut(['queue-01', lost])]).toEqual([true, false]);
  });

  it("is down when applications can't log in, not when only the management API hangs", () => {
    const isOut = (...faults: Fault[]) => findOutages(rabbitmq.checks, assessAnswers(withFaults(...faults))).length > 0;
    expect(isOut(['haproxy-01', { entry: 'stopped' }], ['haproxy-02', { entry: 'closed' }])).toBe(true);
    expect(isOut(...everywhere({ ...SILENT_BROKER, broker: 'silent', 'amqp.login': 'answers' }))).toBe(false);
  });

  it('blames the network for a paused node, unless the others are stopped', () => {
    const stopped = { ...SILENT_BROKER, broker: 'stopped', amqp: 'stopped' };
    const paused: Fault = ['queue-03', { ...stopped, 'broker.unreachable': 'queue-01 queue-02' }];
    expect(assessAnswers(withFaults(paused))[0]?.cause).toBe(
      "queue-03 has paused: it can't reach queue-01 and queue-02",
    );
    expect(assessAnswers(withFaults(...everywhere(stopped), paused))[0]?.cause).toBeUndefined();
  });

  it('is down while clients wait for a node that is cut off', () => {
    const cutOff = (clients: string): Fault => [
      'queue-03',
      { 'broker.unreachable': 'queue-01 queue-02', 'amqp.clients': clients },
    ];
    expect(['0', '2'].map((clients) => assessAnswers(withFaults(cutOff(clients)))[0]?.isOutage)).toEqual([
      undefined,
      true,
    ]);
  });

  it('names the alarm of a node that has crashed and no longer reports it', () => {
    const results = assessAnswers(
      withFaults(
        ['queue-02', { 'queues.stopped': 'yes' }],
        ['queue-03', { 'broker.alarmed': '[{"node": "rabbit@queue-02", "resource": "disk space"}]' }],
      ),
    );
    expect(results.find(({ isOutage }) => isOutage)?.cause).toBe(
      'queue-02 is low on disk space, so publishers are blocked',
    );
  });

  it('asks for the restart of a node that runs without its queues, and is down with two', () => {
    const stop = (host: string): Fault => [host, { 'queues.stopped': 'yes' }];
    const [first] = assessAnswers(withFaults(stop('queue-02')));
    expect([first?.stopped, first?.isOutage]).toMatchObject([[{ host: 'queue-02', hasLeft: true }], undefined]);
    expect(assessAnswers(withFaults(stop('queue-02'), stop('queue-03')))[0]?.isOutage).toBe(true);
  });

  it.each([{ 'amqp.login': 'silent' }, { ...SILENT_BROKER, broker: 'silent', 'amqp.login': 'answers' }])(
    'asks for the restart of a node that half responds while the others are fine (%#)',
    (facts) => {
      expect(assessAnswers(withFaults(['queue-02', facts]))[0]?.stopped).toMatchObject([
        { host: 'queue-02', isHung: true },
      ]);
    },
  );

  it('is down while HAProxy routes to a node without a free connection', () => {
    const [first] = assessAnswers(withFaults(['queue-02', { 'amqp.login': 'full' }]));
    expect(first).toMatchObject({ cause: 'RabbitMQ on queue-02 has no free connection', isOutage: true });
  });

  it('is only degraded while every HAProxy passes over that node, as it has more clients', () => {
    const passOver = (host: string): Fault => [host, { 'entry.busier': 'queue-02' }];
    const isOutage = (...hosts: string[]) =>
      assessAnswers(withFaults(['queue-02', { 'amqp.login': 'full' }], ...hosts.map(passOver)))[0]?.isOutage;
    expect([isOutage('haproxy-01'), isOutage('haproxy-01', 'haproxy-02')]).toEqual([true, undefined]);
  });

  it('does not call a node down that serves clients while its API waits for a frozen one', () => {
    const waiting = everywhere({ ...SILENT_BROKER, broker: 'silent', 'amqp.login': 'answers' });
    const [first] = assessAnswers(withFaults(...waiting, ['queue-02', { 'amqp.login': 'silent' }]));
    expect(first?.stopped).toMatchObject([{ host: 'queue-02' }]);
  });

  it('counts what works', () => {
    const values = Object.fromEntries(assessAnswers(healthy()).map(({ check, value }) => [check, value]));
    expect(values).toMatchObject({ 'in-service': '3/3', 'queue-members': '4/4', alarms: '3/3', entry: '2/2' });
  });

  it('counts a drained node as out of service, whoever reports it', () => {
    const nodes = nodesJson({ 'queue-02': { being_drained: true } });
    const results = assessAnswers(withFaults(...everywhere({ 'broker.nodes': nodes })));
    expect(results.find(({ check }) => check === 'in-service')).toMatchObject({
      value: '2/3',
      text: 'queue-02 is drained (run rabbitmq-upgrade revive there)',
    });
  });

  it.each([
    ['silent', 'RabbitMQ is not responding through HAProxy on haproxy-01'],
    ['refuses', 'RabbitMQ rejects connections through HAProxy on haproxy-01'],
    ['wrong-password', 'Wrong password for RabbitMQ through HAProxy on haproxy-01'],
    ['closed', 'HAProxy on haproxy-01 routes to no node (see its log for failed health checks)'],
    ['stopped', 'HAProxy is not running on haproxy-01'],
  ])('explains a login that is %s', (entry, text) => {
    const results = assessAnswers(withFaults(['haproxy-01', { entry }]));
    expect(results.find(({ check }) => check === 'entry')).toMatchObject({ value: '1/2', text });
  });

  it('reports a node as out of service when it is stopped', () => {
    const stopped = { ...SILENT_BROKER, broker: 'stopped', amqp: 'stopped' };
    const results = assessAnswers(withFaults(['queue-02', stopped]));
    expect(results.find(({ check }) => check === 'in-service')?.text).toContain('RabbitMQ is not running on queue-02');
    expect(results.filter(({ answer }) => answer === 'pass').map(({ check }) => check)).toEqual([
      'entry',
      'current-settings',
      'disk',
    ]);
  });

  it.each(servers)('passes no check when %s is unreachable', (host) => {
    expect(notPassing(withSilence(host))).toEqual(assessAnswers(healthy()).map(({ check }) => `${check}: unknown`));
  });

  it("still passes checks that don't depend on an unreachable proxy", () => {
    expect(notPassing(withSilence('haproxy-01'))).toEqual(['entry: unknown']);
  });

  it('fails for a fault it finds, even when another host is unreachable', () => {
    const answers = withSilence('queue-02').map((answer) =>
      answer.host === 'queue-03' ? { ...answer, facts: { ...answer.facts, 'broker.alarms': 'fails' } } : answer,
    );
    expect(assessAnswers(answers).find(({ check }) => check === 'alarms')?.answer).toBe('fail');
  });

  it.each(['', 'queue1,queue2,queue3'])('accepts an adopted HAProxy that reports the servers %j', (up) => {
    expect(notPassing(withFaults(['haproxy-01', { 'entry.up': up }]))).toEqual([]);
  });

  it('never passes when a fact is missing', () => {
    for (const answer of healthy()) {
      for (const key of Object.keys(answer.facts).filter((one) => !NOT_ASSESSED.test(one))) {
        const found = notPassing(withFaults([answer.host, { [key]: '' }])).length > 0;
        expect([key, answer.host, found]).toEqual([key, answer.host, true]);
      }
    }
  });

  it('copes with any answer of a node, and never passes invalid JSON', () => {
    const odd = fc.oneof(fc.json(), fc.string(), fc.constantFrom('null', '[]', '[{"name": 1}]'));
    fc.assert(
      fc.property(odd, fc.string(), (nodes, leaders) => {
        const facts = { 'broker.nodes': nodes, 'queues.leaders': leaders };
        const results = assessAnswers(withFaults(['queue-01', facts]));
        expect(results.find(({ check }) => check === 'nodes-agree')?.answer).not.toBe('pass');
      }),
    );
  });
});
