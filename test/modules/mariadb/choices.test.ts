import { describe, expect, it } from '@jest/globals';
import type { HostReport } from '../../../src/modules/contract/checks.ts';
import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { faultyAnswers, silentReports, type Fault } from '../answers.ts';
import { buildInventory, healthy, stopped, UUID, withFaults } from './cluster.ts';

const choose = (name: string, answers: HostReport[]) => mariadb.choose?.(buildInventory(), answers, name);
const bootstraps = (host: string): Fault => [host, { 'mariadb.bootstrap-setting': '--wsrep-new-cluster' }];

describe('the node on which a deploy bootstraps the cluster', () => {
  it.each([
    ['is the first node of a new cluster', stopped('none', 'none', 'none'), 'maria-01'],
    ['is the last node that has left', stopped('5', '7*', '6'), 'maria-02'],
    ['is not an empty first node beside a node with data', stopped('none', '7*', 'none'), ''],
    ['is none while a node may have newer data', stopped('unknown', '7*', '6'), ''],
    ['is none while a host is unreachable', silentReports(stopped('5', '7*', '6'), ['maria-03']), ''],
    ['is none while the cluster runs', healthy(), ''],
  ])('%s', (_, answers, FIRST_NODE) => {
    expect(choose('deploy', answers)).toEqual({ inputs: { FIRST_NODE } });
  });
});

describe('the node on which a repair starts the cluster', () => {
  const chooseFirst = (answers: HostReport[]) =>
    mariadb.chooseRepair?.(buildInventory(), answers, { name: 'bootstrap' })?.choice?.inputs;
  const waiting: Fault = ['maria-03', { 'mariadb.position': 'starting', 'mariadb.last-write': `${UUID}:10` }];

  it.each([
    ['has the highest position, compared as a number', stopped('9', '10', 'none'), 'maria-02'],
    ['may be a node that is waiting for its cluster', faultyAnswers(stopped('9', '8', '7'), [waiting]), 'maria-03'],
    [
      'is a node that always bootstraps, if no other node is ahead',
      faultyAnswers(stopped('10', '10', '9'), [bootstraps('maria-02'), bootstraps('maria-03')]),
      'maria-02',
    ],
  ])('%s', (_, answers, FIRST_NODE) => {
    expect(chooseFirst(answers)).toEqual({ FIRST_NODE, FIRST_POSITION: `${UUID}:10` });
  });

  it('is not chosen until the position of every node is known', () => {
    expect(chooseFirst(stopped('9', 'unknown', '7'))).toEqual({ FIRST_NODE: '', FIRST_POSITION: '' });
  });
});

describe('the node that a failover stops', () => {
  it('has the lowest index', () => {
    const answers = withFaults(['maria-01', { 'mariadb.wsrep_local_index': '10' }]);
    expect(choose('failover', answers)).toEqual({ hosts: ['maria-02'] });
  });

  it('is not a node that would start a cluster of its own', () => {
    expect(choose('failover', withFaults(bootstraps('maria-01')))).toEqual({ hosts: ['maria-02'] });
  });
});
