import { describe, expect, it } from '@jest/globals';
import type { HostReport } from '../../../src/modules/contract/checks.ts';
import { findRemedy } from '../../../src/modules/contract/remedy.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { silentReports, type Fault } from '../answers.ts';
import { assessAnswers, buildInventory, withFaults } from './cluster.ts';
import { SILENT_REDIS } from './faults.ts';

const STOPPED = { ...SILENT_REDIS, redis: 'stopped' };
const TORN = { ...STOPPED, 'redis.error': '# Bad file format reading the append only file appendonly.aof.1.incr.aof' };

const withTornReplica = (...faults: Fault[]) => withFaults(['redis-02', TORN], ...faults);
const choose = (answers: HostReport[], target = '') => redis.chooseRepair?.(buildInventory(), answers, target);

describe('the safety rule for rebuilding a Redis node', () => {
  it('allows the damaged node, also when the other replica is damaged too', () => {
    const choice = { hosts: ['redis-02'], inputs: { PRIMARY: '10.0.0.123' } };
    expect(choose(withTornReplica())).toEqual({ name: 'rebuild', target: 'redis-02', choice });
    expect(choose(withTornReplica(['redis-03', TORN]), 'redis-03')?.choice?.hosts).toEqual(['redis-03']);
  });

  it.each(['redis-01', 'redis-02', 'redis-03'])('refuses %s, which runs or is only stopped', (host) => {
    expect(choose(withFaults(['redis-02', STOPPED]), host)?.refusal?.reason).toContain('no damaged file');
  });

  it.each<[string, Fault]>([
    ['redis-01 was the primary last', ['redis-01', STOPPED]],
    ['no single primary', ['redis-03', { 'redis.role': 'master' }]],
    ['does not confirm redis-01', ['redis-03', { 'sentinel.ip': '10.0.0.124' }]],
    ['not saving its data', ['redis-01', { 'redis.rdb_last_bgsave_status': 'err' }]],
    ['only one node is rebuilt at a time', ['redis-03', { 'redis.master_link_status': 'down' }]],
    ['could send writes to the empty node', ['haproxy-01', { 'proxy.entry': 'ignores-replicas' }]],
  ])('refuses, and offers no repair: %s', (reason, fault) => {
    const answers = withTornReplica(fault);
    expect(choose(answers)?.refusal?.reason).toContain(reason);
    expect(findRemedy(redis, assessAnswers(answers)).command ?? '').not.toMatch(/^repair/);
  });

  it.each(['redis-01', 'redis-02', 'redis-03'])('refuses while %s is unreachable', (host) => {
    expect(choose(silentReports(withTornReplica(), [host]), 'redis-02')?.refusal).toBeDefined();
  });
});
