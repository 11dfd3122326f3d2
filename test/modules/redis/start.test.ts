import { describe, expect, it } from '@jest/globals';
import { redis } from '../../../src/modules/redis/index.ts';
import { silentReports, type Fault } from '../answers.ts';
import { buildInventory, notPassing, SERVERS, withFaults } from './cluster.ts';
import { forgetful, NODES, saved, stop, stopSentinel } from './outages.ts';

const POWER_FAILURE = NODES.flatMap((host) => [stop(host), stopSentinel(host)]);
const TORN = { 'redis.error': 'Bad file format reading the append only file' };

function repair(faults: Fault[], { typed = '', unreachable = [] as string[] } = {}) {
  const reports = silentReports(withFaults(...POWER_FAILURE, ...faults), unreachable);
  return redis.chooseRepair?.(buildInventory(), reports, typed === '' ? { name: 'start' } : typed);
}

describe('the repair of a Redis without a confirmed primary', () => {
  it('starts the primary of the latest failover, although only one Sentinel knows it and its files are the oldest', () => {
    expect(repair([saved('redis-03', 'redis-02', 4), stop('redis-02', 1000)])?.choice).toEqual({
      hosts: NODES,
      inputs: {
        PRIMARY: SERVERS['redis-02'],
        PRIMARY_HOST: 'redis-02',
        REPLICAS: ['redis-01', 'redis-03'],
        EPOCH: '5',
      },
    });
  });

  it('does without an unreachable replica', () => {
    expect(repair([], { unreachable: ['redis-03'] })?.choice).toMatchObject({
      hosts: ['redis-01', 'redis-02'],
      inputs: { PRIMARY_HOST: 'redis-01', REPLICAS: ['redis-02'] },
    });
  });

  it('starts no replica that is empty or damaged', () => {
    expect(repair([stop('redis-02', 0), ['redis-03', TORN]])?.choice?.inputs?.REPLICAS).toEqual([]);
  });

  it('starts the only node with data, whatever the Sentinels know', () => {
    expect(repair([stop('redis-01', 0), stop('redis-02', 0)])?.choice?.inputs?.PRIMARY_HOST).toBe('redis-03');
  });

  describe.each<[string, Fault[], string[]]>([
    ['the Sentinels have never saved their state', forgetful(), []],
    ['running Sentinels know more than their files', NODES.map((host) => [host, { 'sentinel.saved': 'no' }]), []],
    ['the files of the same failover disagree', [saved('redis-02', 'redis-02', 0)], []],
    ['only one file is left', [], ['redis-01', 'redis-03']],
    ['the last primary is unreachable', [], ['redis-01']],
    ["the last primary's data directory is unknown", [['redis-01', { 'redis.written': '' }]], []],
    ['the last primary is empty', [stop('redis-01', 0)], []],
    ['the last primary is damaged', [['redis-01', TORN]], []],
    ['the last primary lacks its volume', [['redis-01', { 'disk.unmounted': '/data' }]], []],
  ])('if %s', (_, faults, unreachable) => {
    it('shows the nodes, and asks the operator', () => {
      expect(repair(faults, { unreachable })?.refusal).toEqual({
        reason: expect.stringContaining('redis-02 last wrote its data at 1970-01-01 02:30:00 UTC.'),
        fix: expect.stringContaining('`repair redis <host>`'),
      });
    });

    it('starts the node that the operator names', () => {
      expect(repair(faults, { unreachable, typed: 'redis-02' })?.choice?.inputs?.PRIMARY_HOST).toBe('redis-02');
    });
  });

  it('refuses to prefer another node to a last primary that can start', () => {
    expect(repair([], { typed: 'redis-02' })?.refusal?.reason).toBe('redis-01 was the primary last, not redis-02.');
  });

  it('asks the operator if another primary already has a replica', () => {
    const reports = withFaults(stop('redis-03'), saved('redis-03', 'redis-03', 1));
    const choose = (typed: string) => redis.chooseRepair?.(buildInventory(), reports, typed);
    expect(choose('')?.refusal?.reason).toContain(
      'redis-01 runs as a primary. redis-02 runs as a replica of redis-01.',
    );
    expect(choose('redis-01')?.choice?.inputs?.PRIMARY_HOST).toBe('redis-01');
  });

  it('refuses a node without data', () => {
    expect(repair([...forgetful(), stop('redis-02', 0)], { typed: 'redis-02' })?.refusal).toBeDefined();
  });

  it('refuses while a restore is unfinished', () => {
    expect(repair([['redis-02', { 'redis.restoring': 'yes' }]])?.refusal?.reason).toBe('A restore is unfinished.');
  });
});

describe('the primary that a deploy is given', () => {
  const NEW_HOST = (host: (typeof NODES)[number]): Fault[] => [
    stop(host, 0),
    stopSentinel(host),
    [host, { 'sentinel.saved-primary': '', 'sentinel.saved-epoch': '' }],
  ];

  it.each<[string, string, Fault[]]>([
    ['the first node', 'in a new cluster', NODES.flatMap(NEW_HOST)],
    ['the first node', 'if the deploy has stopped after it', [...NEW_HOST('redis-02'), ...NEW_HOST('redis-03')]],
    ['none', 'if the first node is new, and the others are stopped', [...POWER_FAILURE, ...NEW_HOST('redis-01')]],
    ['none', 'if all nodes have lost their data', NODES.map((host) => stop(host, 0))],
    ['none', 'if all nodes are stopped', POWER_FAILURE],
  ])('is %s %s', (primary, _, faults) => {
    expect(redis.choose?.(buildInventory(), withFaults(...faults), 'deploy')).toEqual({
      inputs: { PRIMARY: primary === 'none' ? '' : SERVERS['redis-01'] },
    });
  });
});

describe('a healthy Redis whose nodes know each other by their host names', () => {
  it('passes every check', () => {
    const byName = { 'redis.master_host': 'redis-01', 'redis.saved-primary': 'redis-01.example.test' };
    const sentinels = NODES.map((host): Fault => [host, { 'sentinel.ip': 'redis-01' }]);
    expect(notPassing(withFaults(['redis-02', byName], ['redis-03', byName], ...sentinels))).toEqual([]);
  });
});
