import { describe, expect, it } from '@jest/globals';
import { redis } from '../../../src/modules/redis/index.ts';
import type { Fault } from '../answers.ts';
import { buildInventory, SERVERS, withFaults } from './cluster.ts';
import { SILENT_REDIS } from './faults.ts';

const STOPPED = { ...SILENT_REDIS, redis: 'stopped', 'redis.written': '9000' };

function refuse(sentinel: Record<string, string>): string {
  const answers = withFaults(...Object.keys(SERVERS).map((host): Fault => [host, { ...STOPPED, ...sentinel }]));
  return redis.chooseRepair?.(buildInventory(), answers, { name: 'start' })?.refusal?.reason ?? 'allowed';
}

describe('the safety rule for starting all Redis nodes', () => {
  it("refuses if the Sentinels can't save their state, and know no replica", () => {
    expect(refuse({ 'sentinel.saved': 'no', 'sentinel.peers': '' })).toContain('may have forgotten a failover');
  });

  it('trusts Sentinels that save their state, or still know the replicas', () => {
    expect(refuse({ 'sentinel.saved': 'yes', 'sentinel.peers': '' })).toBe('allowed');
    expect(refuse({ 'sentinel.saved': 'no' })).toBe('allowed');
  });
});
