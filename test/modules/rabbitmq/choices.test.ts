import { describe, expect, it } from '@jest/globals';
import type { HostReport } from '../../../src/modules/contract/checks.ts';
import { rabbitmq } from '../../../src/modules/rabbitmq/index.ts';
import { buildInventory, SERVERS, withFaults, withSilence } from './cluster.ts';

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
