import { describe, expect, it } from '@jest/globals';
import { listGating } from '../../../src/modules/contract/checks.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { FAULTS as INJECTED_FAULTS } from '../../fleet/redis/faults.ts';
import type { Fault } from '../answers.ts';
import { describeVerdict } from '../verdict.ts';
import { healthy, notPassing, peersSeenBy, assessAnswers, withFaults, withSilence } from './cluster.ts';
import { FAULTS, SILENT_REDIS } from './faults.ts';
import { NODES } from './outages.ts';

const STOPPED = { redis: 'stopped', sentinel: 'stopped' };

describe('the checks of redis', () => {
  it('passes a healthy cluster', () => {
    expect(notPassing(healthy())).toEqual([]);
  });

  it.each(FAULTS)('detects %s and fails no other check', (_, faults, noticed) => {
    expect(notPassing(withFaults(...faults))).toEqual(noticed);
  });

  it.each(INJECTED_FAULTS.filter(({ facts }) => facts !== undefined))(
    'detects the facts of $title as the fleet test expects',
    ({ facts = [], turns }) => {
      const expected = Object.entries(turns).map(([check, answer]) => `${check}: ${answer}`);
      expect(notPassing(withFaults(...facts)).sort()).toEqual(expected.sort());
    },
  );

  it.each<[check: string, fault: Fault, text: string]>([
    ['replica-links', ['redis-03', { 'redis.master_link_status': 'down' }], 'redis-03 is not connected to the primary'],
    [
      'replication-lag',
      ['redis-01', { 'redis.master_repl_offset': String(54313 + 3 * 1024 * 1024) }],
      'redis-02 is 3.0 MiB behind; redis-03 is 3.0 MiB behind',
    ],
    [
      'haproxy-points-to-primary',
      ['haproxy-02', { 'proxy.run_id': 'id-of-03' }],
      'HAProxy on haproxy-02 routes to redis-03, not to the primary',
    ],
    [
      'haproxy-points-to-primary',
      ['haproxy-02', { proxy: 'silent', 'proxy.up': 'redis-01,redis-02' }],
      'HAProxy on haproxy-02 has no single primary to route to',
    ],
    [
      'haproxy-points-to-primary',
      ['haproxy-02', { proxy: 'silent', 'proxy.up': '' }],
      'HAProxy on haproxy-02 is not responding',
    ],
  ])('explains a failed %s', (check, fault, text) => {
    expect(assessAnswers(withFaults(fault)).find((result) => result.check === check)?.text).toBe(text);
  });

  it.each([
    ['a replica on another host', '10.0.0.99', 6379],
    ['a second instance on a node', '10.0.0.125', 6380],
    ['redis-cli --rdb on a node', '10.0.0.125', 0],
  ])('lists %s, which neither disturbs nor replaces a replica', (_, address, port) => {
    const beside = (...ours: string[]) => {
      const peers = [`${address},port=${port}`, ...ours.map((one) => `${one},port=6379`)];
      const replicas = peers.map((peer) => `ip=${peer},state=online,offset=54455,lag=0`).join(' ');
      return withFaults(['redis-01', { 'redis.replicas': replicas }]);
    };
    const all = beside('10.0.0.124', '10.0.0.125');
    expect(notPassing(all)).toEqual([]);
    expect(assessAnswers(all).find(({ check }) => check === 'replication-lag')?.text).toContain(
      `not checked: ${address}:${port}`,
    );
    expect(notPassing(beside('10.0.0.124'))).toEqual(['replication-lag: fail']);
    expect(notPassing(beside())).toEqual(['replication-lag: fail', 'min-replicas: fail']);
  });

  it.each([
    ['accepts a fourth Sentinel', 'role=sentinel,state=up', []],
    ['fails when a fourth Sentinel is down', 'role=sentinel,state=down', ['sentinel-peers: fail']],
    ['accepts a third replica that is never promoted', 'role=replica,state=up', []],
    ['accepts a removed replica that Sentinel remembers', 'role=replica,state=down', []],
    ['warns of a third replica that may be promoted', 'role=replica,state=candidate', ['sentinel-peers: warn']],
  ])('%s', (_, peer, noticed) => {
    const peers = `${peersSeenBy('redis-02')} ip=10.0.0.99,port=7000,${peer}`;
    expect(notPassing(withFaults(['redis-02', { 'sentinel.peers': peers }]))).toEqual(noticed);
  });

  it('counts what works', () => {
    const values = Object.fromEntries(assessAnswers(healthy()).map(({ check, value }) => [check, value]));
    expect(values).toMatchObject({ 'one-primary': 'redis-01', 'sentinels-agree': '3/3', 'replica-links': '2/2' });
    expect(values['haproxy-points-to-primary']).toBe('2/2');
  });

  it('refers to the guide when the last replica is gone and every write is refused', () => {
    const results = assessAnswers(withFaults(['redis-01', { 'redis.min_slaves_good_slaves': '0' }]));
    expect(results.find((result) => result.check === 'min-replicas')?.fix).toContain('docs/incidents/redis.md');
  });

  it.each(['redis-01', 'redis-02', 'redis-03'])('passes no check that depends on %s when it is unreachable', (host) => {
    const answers = Object.fromEntries(assessAnswers(withSilence(host)).map((result) => [result.check, result.answer]));
    expect(Object.keys(answers).filter((check) => answers[check] === 'pass')).toEqual(['entry-follows']);
    expect(answers['one-primary']).toBe('unknown');
  });

  it("still passes checks that don't depend on an unreachable proxy", () => {
    expect(notPassing(withSilence('haproxy-01'))).toEqual([
      'haproxy-points-to-primary: unknown',
      'entry-follows: unknown',
      'update-primary: unknown',
    ]);
  });

  it('fails for a fault it finds, even when another host is unreachable', () => {
    const answers = withSilence('redis-02').map((answer) =>
      answer.host === 'redis-03' ? { ...answer, facts: { ...answer.facts, 'redis.role': 'master' } } : answer,
    );
    expect(assessAnswers(answers).find((result) => result.check === 'one-primary')?.answer).toBe('fail');
  });

  it('never passes when a fact is missing', () => {
    for (const answer of healthy()) {
      for (const key of Object.keys(answer.facts)) {
        if (
          /version|connected|slave_repl|quorum$|proxy\.(?:role|up)|\.ours|updater\.since|run_id$/.test(key) &&
          !key.includes('ckquorum')
        )
          continue;
        if (key === 'redis.min_slaves_good_slaves' && answer.host !== 'redis-01') continue;
        if (key === 'redis.master_repl_offset' && answer.host !== 'redis-01') continue;
        if (key === 'redis.total_system_memory' && answer.facts['redis.maxmemory'] !== '0') continue;
        expect([key, answer.host, notPassing(withFaults([answer.host, { [key]: '' }])).length > 0]).toEqual([
          key,
          answer.host,
          true,
        ]);
      }
    }
  });

  it('passes after the primary has moved to another node', () => {
    const moved = withFaults(
      [
        'redis-01',
        {
          'redis.role': 'slave',
          'redis.master_host': '10.0.0.124',
          'redis.saved-primary': '10.0.0.124',
          'redis.master_link_status': 'up',
          'redis.master_last_io_seconds_ago': '0',
          'redis.run_id': '',
          'redis.master_repl_offset': '',
          'redis.min_slaves_good_slaves': '',
        },
      ],
      [
        'redis-02',
        {
          'redis.role': 'master',
          'redis.master_host': '',
          'redis.saved-primary': 'none',
          'redis.min_slaves_good_slaves': '2',
          'redis.replicas':
            'ip=10.0.0.123,port=6379,state=online,offset=54455,lag=0 ip=10.0.0.125,port=6379,state=online,offset=54455,lag=0',
        },
      ],
      ['redis-03', { 'redis.master_host': '10.0.0.124', 'redis.saved-primary': '10.0.0.124' }],
      ...['redis-01', 'redis-02', 'redis-03'].map((host): Fault => [
        host,
        {
          'sentinel.ip': '10.0.0.124',
          'sentinel.saved-primary': '10.0.0.124',
          'sentinel.peers': peersSeenBy(host, 'redis-02'),
        },
      ]),
      ...['haproxy-01', 'haproxy-02'].map((host): Fault => [
        host,
        { 'proxy.run_id': 'id-of-02', 'updater.master': '10.0.0.124' },
      ]),
    );
    expect(notPassing(moved)).toEqual([]);
  });

  it('treats a host without an answer as unreachable', () => {
    const results = assessAnswers(healthy().filter((answer) => answer.host !== 'redis-02'));
    expect(results[0]).toMatchObject({ answer: 'unknown' });
    expect(results[0]?.text).toContain('redis-02');
  });

  it('reports a reason shared by several unreachable hosts only once', () => {
    const reasons: Record<string, string> = {
      'redis-01': 'no password',
      'redis-02': 'no password',
      'redis-03': 'cut off',
    };
    const answers = healthy().map((answer) => {
      const reason = reasons[answer.host];
      return reason === undefined ? answer : { ...answer, outcome: 'unknown' as const, facts: {}, reason };
    });
    const tilt = assessAnswers(answers).find(({ check }) => check === 'tilt');
    expect(tilt).toMatchObject({
      answer: 'unknown',
      value: '0/3',
      text: 'no password; cut off',
    });
  });

  it.each(NODES.flatMap((host) => ['stopped', 'silent'].map((state) => [host, state] as const)))(
    'is not healthy, and refuses a failover, while Redis or Sentinel on %s is %s',
    (host, state) => {
      for (const facts of [{ ...SILENT_REDIS, redis: state }, { sentinel: state }]) {
        const results = assessAnswers(withFaults([host, facts]));
        const reporting = results.filter(({ answer, stopped }) => answer === 'fail' && stopped?.[0]?.host === host);
        expect(describeVerdict(redis, results)).toMatch(/^(?:degraded|down): /);
        expect(reporting.some(({ check }) => listGating(redis.checks, 'failover').includes(check))).toBe(true);
      }
    },
  );

  it('fails every check of the servers when all servers are stopped', () => {
    const stopped = ['redis-01', 'redis-02', 'redis-03'].map((host): Fault => [
      host,
      { ...SILENT_REDIS, ...STOPPED, 'redis.replicas': '' },
    ]);
    const others = assessAnswers(withFaults(...stopped)).filter(({ answer }) => answer !== 'fail');
    expect(others.map(({ check }) => check)).toEqual(['entry-follows']);
  });
});
