import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { findCausal } from '../../../src/modules/contract/checks.ts';
import type { Fault } from '../answers.ts';
import { healthy, notPassing, assessAnswers, stopped, withFaults, withSilence } from './cluster.ts';
import { FAULTS } from './faults.ts';

/** Facts that no check uses. */
const NOT_ASSESSED = /^mariadb\.(?:wsrep_local_index|wsrep_last_committed)$/;

const findResult = (answers: ReturnType<typeof healthy>, check: string) =>
  assessAnswers(answers).find((result) => result.check === check);

describe('the checks of mariadb', () => {
  it('passes a healthy cluster', () => {
    expect(notPassing(healthy())).toEqual([]);
  });

  it.each(FAULTS)('reports %s, and nothing else', (_, faults, reported) => {
    expect(notPassing(withFaults(...faults))).toEqual(reported);
  });

  it('has a fault for every check but `bootstrap`', () => {
    const reported = FAULTS.flatMap(([, , lines]) => lines.map((line) => line.split(':')[0]));
    const checks = assessAnswers(healthy()).map(({ check }) => check);
    expect(checks.filter((check) => !reported.includes(check))).toEqual(['bootstrap']);
  });

  const listing = (addresses: string): Fault => ['maria-01', { 'mariadb.wsrep_incoming_addresses': addresses }];

  it.each([
    [',10.0.0.170:3306,10.0.0.171:3306,10.0.0.172:3306', '; not checked: an arbitrator'],
    ['maria-01:0,,maria-02.internal:0,10.0.0.172:0', '; not checked: an arbitrator'],
    ['10.0.0.170,10.0.0.171,10.0.0.172,10.0.0.99', '; not checked: 10.0.0.99'],
    ['AUTO,AUTO,AUTO,', ''],
    ['10.0.0.171:3306,10.0.0.172:3306', ''],
    ['10.0.0.170:3306,AUTO,AUTO', '; not checked: AUTO'],
  ])('finds all three nodes in %s', (addresses, rest) => {
    const result = findResult(withFaults(listing(addresses)), 'cluster-size');
    expect(result).toMatchObject({ answer: 'pass', text: `All 3 nodes are connected${rest}` });
  });

  it.each(['10.0.0.170:3306,,10.0.0.171:3306', '10.0.0.170,10.0.0.171,10.0.0.17', 'AUTO,AUTO,'])(
    'misses a node in %s',
    (addresses) => {
      const answers = withFaults(listing(addresses), ['maria-03', { 'mariadb.wsrep_cluster_status': 'non-Primary' }]);
      expect(findResult(answers, 'cluster-size')).toMatchObject({
        answer: 'fail',
        text: 'maria-01 is not connected to maria-03',
      });
    },
  );

  it.each([
    ['maria-03', 'The disk of maria-03 is 100% full, and all writes wait for that node'],
    ['maria-02', 'All writes wait for maria-03, which does not apply them'],
  ])('blames a full disk for stalled writes only on the node that stalls them: %s', (full, cause) => {
    const stalled: Fault = ['maria-03', { 'mariadb.paused-percent': '100', 'mariadb.caught-up': 'no' }];
    const results = assessAnswers(withFaults(stalled, [full, { 'disk.used': '100' }]));
    expect(findCausal(results)).toMatchObject({ cause, isOutage: true });
  });

  it('says which node is the donor', () => {
    const result = findResult(withFaults(['maria-02', { 'mariadb.wsrep_local_state': '2' }]), 'synced');
    expect(result?.text).toMatch(/maria-02 is sending a full copy to another node, or is desynced/);
  });

  it.each(['maria-01', 'maria-02', 'maria-03'])(
    'passes no check that needs every node while %s is unreachable',
    (host) => {
      const passing = assessAnswers(withSilence(host)).filter(({ answer }) => answer === 'pass');
      expect(passing.map(({ check }) => check)).toEqual(['bootstrap']);
    },
  );

  it('reports a fault even when another host is unreachable', () => {
    const answers = withSilence('maria-02').map((answer) =>
      answer.host === 'maria-03'
        ? { ...answer, facts: { ...answer.facts, 'mariadb.wsrep_cluster_status': 'non-Primary' } }
        : answer,
    );
    expect(findResult(answers, 'primary')?.answer).toBe('fail');
  });

  it('never passes when a fact is missing', () => {
    for (const answer of healthy()) {
      for (const key of Object.keys(answer.facts)) {
        if (NOT_ASSESSED.test(key)) continue;
        const found = notPassing(withFaults([answer.host, { [key]: '' }])).length > 0;
        expect([key, answer.host, found]).toEqual([key, answer.host, true]);
      }
    }
  });

  it('fails every check that needs MariaDB when all nodes are stopped', () => {
    const others = assessAnswers(stopped('none', 'none', 'none')).filter(({ answer }) => answer !== 'fail');
    expect(others.map(({ check }) => check)).toEqual(['connections', 'bootstrap', 'restart-safe', 'disk']);
  });

  it('knows that the cluster runs before the applications’ user exists', () => {
    const refused: Fault[] = ['maria-01', 'maria-02', 'maria-03'].map((host) => [host, { mariadb: 'wrong-password' }]);
    expect(findResult(withFaults(...refused), 'bootstrap')?.answer).toBe('pass');
    expect(findResult(withFaults(...refused), 'app-database')?.answer).toBe('unknown');
  });
});

describe('bootstrapping a cluster that is down', () => {
  const bootstrap = (...positions: string[]) => findResult(stopped(...positions), 'bootstrap');

  it('is allowed on the seed of a new cluster', () => {
    expect(bootstrap('none', 'none', 'none')).toMatchObject({ answer: 'pass', value: 'maria-01' });
  });

  it.each([
    [['100', '120*', '110'], 'maria-02'],
    [['120', '120', '120*'], 'maria-03'],
    [['120*', 'none', 'none'], 'maria-01'],
  ])('is allowed on the last node to leave, if it has the newest data: %j', (positions, host) => {
    expect(bootstrap(...positions)).toMatchObject({ answer: 'pass', value: host });
  });

  it.each([
    ['all have crashed', ['100', '120', '110']],
    ['the marked node lacks writes', ['100*', '120', '110']],
    ['two nodes are marked', ['120*', '120*', '110']],
    ['the seed is empty', ['none', '120*', '110']],
    ['the seed is empty and no node is marked', ['none', '120', '110']],
    ['a position is unknown', ['100', 'unknown', '110*']],
    ['a node waits for the others', ['starting', '110', '120*']],
  ])('is left to the repair when %s', (_, positions) => {
    expect(bootstrap(...positions)).toMatchObject({ answer: 'fail', repair: { name: 'bootstrap' } });
  });

  it('is refused when their data comes from several clusters', () => {
    const other = `00000000-0000-0000-0000-000000000001:5`;
    expect(bootstrap('120*', other, 'none')?.fix).toMatch(/data of different clusters/);
  });

  it('is unknown while the first node of a new cluster is starting', () => {
    expect(bootstrap('starting*', 'none', 'none')?.answer).toBe('unknown');
  });

  it('is refused while a node is unreachable', () => {
    const unreachable = stopped('100', '110', '120*').filter(({ host }) => host !== 'maria-01');
    expect(findResult(unreachable, 'bootstrap')?.fix).toContain('may have the newest writes');
  });

  it('is refused while nodes run without quorum', () => {
    const partitioned = withFaults(
      ...['maria-01', 'maria-02', 'maria-03'].map((host): Fault => {
        return [host, { 'mariadb.wsrep_cluster_status': 'non-Primary' }];
      }),
    );
    expect(findResult(partitioned, 'bootstrap')?.text).toMatch(/no node has quorum/);
  });

  it('is never allowed on a node that lacks writes', () => {
    const position = fc.record({ seqno: fc.integer({ min: -1, max: 50 }), safe: fc.boolean() });
    const text = ({ seqno, safe }: { seqno: number; safe: boolean }) => `${seqno}${safe ? '*' : ''}`;
    fc.assert(
      fc.property(position, position, position, (...three) => {
        const result = bootstrap(...three.map(text));
        if (result?.answer !== 'pass') return;
        const chosen = three[['maria-01', 'maria-02', 'maria-03'].indexOf(result.value)];
        expect(chosen?.safe).toBe(true);
        expect(chosen?.seqno).toBe(Math.max(...three.map(({ seqno }) => seqno)));
      }),
    );
  });
});
