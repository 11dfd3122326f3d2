import { describe, expect, it } from '@jest/globals';
import type { HostReport } from '../../../src/modules/contract/checks.ts';
import { rabbitmq } from '../../../src/modules/rabbitmq/index.ts';
import { silentReports, type Fault } from '../answers.ts';
import { buildInventory, nodesJson, SERVERS, withFaults, withSilence } from './cluster.ts';

const choose = (name: string, answers: HostReport[]) => rabbitmq.choose?.(buildInventory(), answers, name);

describe('the node that a failover takes out', () => {
  it.each([
    ['the leader of the first queue', 'queue-02', 'queue-02'],
    ['the last node without any queue', '', 'queue-03'],
    ['the last node if an unknown host leads the first queue', 'elsewhere', 'queue-03'],
  ])('is %s, and the test writes are told', (_, leader, host) => {
    const answers = withFaults(['queue-01', { 'queues.first-leader': leader }]);
    expect([choose('failover', answers), choose('probe', answers)]).toEqual([
      { hosts: [host] },
      { inputs: { LEAVING: host } },
    ]);
  });

  it('is refused if no node responds', () => {
    expect(choose('failover', withSilence(...Object.keys(SERVERS)))).toHaveProperty('reason');
  });
});

describe('the node whose cluster a new node joins', () => {
  const stopped = (host: string, facts = {}): Fault => [
    host,
    { amqp: 'stopped', broker: 'stopped', 'broker.nodes': '', ...facts },
  ];
  const empty = Object.keys(SERVERS).map((host) => stopped(host));
  const WITH_DATA = { 'broker.has-data': 'yes' };

  it.each([
    ['the first node in a new cluster', withFaults(...empty), 'queue-01'],
    ['a running node if the first node has been reinstalled', withFaults(stopped('queue-01')), 'queue-02'],
    ['not a node that is alone', withFaults(['queue-01', { 'broker.nodes': nodesJson({}, ['queue-01']) }]), 'queue-02'],
    ['nobody if one of three nodes does not respond', withFaults(['queue-03', { broker: 'silent' }]), ''],
    ['nobody if a host is unreachable, and no node runs', silentReports(withFaults(...empty), ['queue-03']), ''],
    [
      'nobody if the only running node has paused',
      withFaults(...empty, stopped('queue-03', { ...WITH_DATA, 'broker.unreachable': 'queue-01 queue-02' })),
      '',
    ],
  ])('is %s', (_, answers, PARTNER) => {
    expect(choose('deploy', answers)).toEqual({ inputs: { PARTNER } });
  });

  it.each([
    ['all nodes are stopped, and one has data', WITH_DATA, 'stopped on every node'],
    ['the only running node rejects our password', { broker: 'wrong-password' }, 'Wrong password'],
  ])('is refused if %s', (_, facts, reason) => {
    expect(choose('deploy', withFaults(...empty, stopped('queue-02', facts)))).toMatchObject({
      reason: expect.stringContaining(reason),
    });
  });
});
