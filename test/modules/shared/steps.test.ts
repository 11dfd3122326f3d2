import { describe, expect, it } from '@jest/globals';
import type { Host } from '../../../src/inventory/index.ts';
import { failoverSteps, type FailoverParts } from '../../../src/modules/shared/steps.ts';
import { inventory } from '../../commands/fakes.ts';

const [host] = inventory.hosts as [Host];

const parts = (given: Partial<FailoverParts>): FailoverParts => ({
  module: 'engine',
  verb: 'failover',
  hashOf: (script) => `hash of ${script}`,
  must: ['whole'],
  servers: [host],
  probeHost: host,
  inputs: {},
  endpoints: ['haproxy-01=10.0.0.11'],
  outageSeconds: 10,
  titles: { failover: 'Fail over', recover: 'Start again' },
  ...given,
});
const always = (given: Partial<FailoverParts>): string[] =>
  failoverSteps(parts(given)).flatMap((step) => (step.kind === 'script' && step.always === true ? [step.id] : []));

describe('the steps of a failover', () => {
  it('always recover after a drill, and after a failover that stops a node', () => {
    expect(always({ verb: 'drill' })).toEqual(['recover', 'probe-stop']);
    expect(always({ verb: 'failover', alwaysRecovers: true })).toEqual(['recover', 'probe-stop']);
    expect(always({ verb: 'failover' })).toEqual(['probe-stop']);
  });

  it('recover before they wait for the checks to pass', () => {
    const ids = failoverSteps(parts({ alwaysRecovers: true })).map(({ id }) => id);
    expect(ids).toEqual(['before', 'probe-start', 'switch', 'recover', 'after', 'probe-stop', 'verdict']);
  });
});
