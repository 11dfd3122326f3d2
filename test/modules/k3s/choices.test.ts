import { describe, expect, it } from '@jest/globals';
import { k3s } from '../../../src/modules/k3s/index.ts';
import { silentReports, type Fault } from '../answers.ts';
import { buildInventory, MASTERS, nodesText, withFaults } from './cluster.ts';

const choose = (...faults: Fault[]) => k3s.choose?.(buildInventory(), withFaults(...faults), 'failover');

describe('the master that a failover takes out', () => {
  it('has been Ready for the longest time, but is never the first master', () => {
    const since = (day: number) => ({ since: `2026-11-0${day}T08:00:00Z` });
    const nodes = nodesText({ 'k8s-master-01': since(1), 'k8s-worker-01': since(1), 'k8s-master-03': since(2) });
    expect(choose(['k8s-master-01', { 'api.nodes': nodes }])).toEqual({ hosts: ['k8s-master-03'] });
  });

  it('is refused if the API lists no other master', () => {
    const nodes = nodesText({}, ['k8s-master-01']);
    expect(choose(['k8s-master-01', { 'api.nodes': nodes }])).toHaveProperty('reason');
  });
});

describe('the master that a new master joins', () => {
  const [FIRST, SECOND, THIRD] = ['k8s-master-01', 'k8s-master-02', 'k8s-master-03'] as const;
  const stopped = (host: string, hasData = ''): Fault => [host, { api: 'stopped', 'has-data': hasData }];
  const empty = [stopped(FIRST), stopped(SECOND), stopped(THIRD)];

  it.each([
    ['the first master in a new cluster', withFaults(...empty), MASTERS[FIRST]],
    ['a running master if the first master has been reinstalled', withFaults(stopped(FIRST)), MASTERS[SECOND]],
    ['nobody if a stopped master has data', withFaults(...empty, stopped(THIRD, 'yes')), ''],
    ['nobody if a master is unreachable, and none runs', silentReports(withFaults(...empty), [THIRD]), ''],
  ])('is %s', (_, answers, PARTNER) => {
    expect(k3s.choose?.(buildInventory(), answers, 'deploy')).toEqual({ inputs: { PARTNER } });
  });
});
