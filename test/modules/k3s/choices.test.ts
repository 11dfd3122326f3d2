import { describe, expect, it } from '@jest/globals';
import { k3s } from '../../../src/modules/k3s/index.ts';
import type { Fault } from '../answers.ts';
import { buildInventory, nodesText, withFaults } from './cluster.ts';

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
