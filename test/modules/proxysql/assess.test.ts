import { describe, expect, it } from '@jest/globals';
import type { Fault } from '../answers.ts';
import { healthy, notPassing, PROXIES, assessAnswers, serversWith, withFaults } from './cluster.ts';

const both = (facts: Record<string, string>): Fault[] => Object.keys(PROXIES).map((host) => [host, facts]);

const FAULTS: readonly [what: string, faults: Fault[], reported: string[]][] = [
  ['default credentials', [['proxysql-02', { 'admin.factory': 'yes' }]], ['admin: fail']],
  ['an exposed admin port', [['proxysql-01', { 'peer-admin': 'open' }]], ['admin-closed: fail']],
  [
    'several writers allowed',
    [['proxysql-01', { 'admin.galera': 'writers=10,backups=20,max=3,active=1' }]],
    ['galera-hostgroups: fail'],
  ],
  ['an offline node', both({ 'admin.servers': serversWith('10.0.0.170', ['10.0.0.172']) }), ['backends: fail']],
  [
    'a shunned node',
    both({ 'admin.servers': serversWith('10.0.0.170').replace(/ONLINE$/, 'SHUNNED') }),
    ['backends: fail'],
  ],
  [
    'an unknown backup writer',
    both({ 'admin.servers': `${serversWith('10.0.0.170')} group=20,host=10.0.0.99,status=ONLINE` }),
    ['backends: fail'],
  ],
  [
    'different writers',
    [['proxysql-02', { 'admin.servers': serversWith('10.0.0.171'), 'entry.node': '10.0.0.171' }]],
    ['one-writer: fail', 'entry: unknown', 'load-balancer: fail'],
  ],
  [
    'two writers',
    [['proxysql-02', { 'admin.servers': serversWith('10.0.0.170').replace('group=20', 'group=10') }]],
    ['one-writer: fail', 'entry: unknown', 'load-balancer: fail'],
  ],
  [
    'users that differ',
    [
      [
        'proxysql-02',
        {
          'admin.checksums':
            'name=mysql_query_rules,checksum=0x1 name=mysql_servers,checksum=0x2 name=mysql_users,checksum=0x9',
        },
      ],
    ],
    ['agree: fail'],
  ],
  ['unsaved changes', [['proxysql-01', { 'admin.unsaved': '2' }]], ['saved: fail']],
  ['a rule that reads from another hostgroup', both({ 'admin.rules': 'group=30,apply=1' }), ['no-stale-reads: fail']],
  ['an entry that does not route to the writer', [['proxysql-01', { 'entry.node': '10.0.0.172' }]], ['entry: fail']],
  ['a proxy that does not listen', [['proxysql-01', { entry: 'stopped', 'entry.node': '' }]], ['entry: fail']],
  ['no load balancer', both({ balancer: 'absent', 'balancer.node': '' }), ['load-balancer: warn']],
  ['a load balancer that does not answer', both({ balancer: 'silent', 'balancer.node': '' }), ['load-balancer: fail']],
  ['monitoring errors', [['proxysql-01', { 'admin.errors': '4' }]], ['monitor: warn']],
];

describe('the checks of proxysql', () => {
  it('passes healthy proxies', () => {
    expect(notPassing(healthy())).toEqual([]);
  });

  it('lists a host in a hostgroup that gets no writes', () => {
    const answers = withFaults(
      ...both({ 'admin.servers': `${serversWith('10.0.0.170')} group=50,host=10.0.0.99,status=ONLINE` }),
    );
    expect(notPassing(answers)).toEqual([]);
    expect(assessAnswers(answers).find(({ check }) => check === 'backends')?.text).toContain('not checked: 10.0.0.99');
  });

  it.each(FAULTS)('reports %s, and nothing else', (_, faults, reported) => {
    expect(notPassing(withFaults(...faults))).toEqual(reported);
  });

  it('has a fault for every check', () => {
    const reported = FAULTS.flatMap(([, , lines]) => lines.map((line) => line.split(':')[0]));
    expect(
      assessAnswers(healthy())
        .map(({ check }) => check)
        .filter((check) => !reported.includes(check)),
    ).toEqual([]);
  });

  it('never passes when a fact is missing', () => {
    for (const answer of healthy()) {
      for (const key of Object.keys(answer.facts)) {
        const found = notPassing(withFaults([answer.host, { [key]: '' }])).length > 0;
        expect([key, answer.host, found]).toEqual([key, answer.host, true]);
      }
    }
  });

  it('does not blame the load balancer when a proxy reports nothing about it', () => {
    const results = assessAnswers(withFaults(['proxysql-01', { balancer: '' }]));
    expect(results.find(({ check }) => check === 'load-balancer')).toMatchObject({
      answer: 'unknown',
      text: 'proxysql-01 did not report balancer',
    });
  });

  it.each(Object.keys(PROXIES))('passes nothing when %s is unreachable', (unreachable) => {
    const answers = healthy().filter(({ host }) => host !== unreachable);
    expect(assessAnswers(answers).filter(({ answer }) => answer === 'pass')).toEqual([]);
  });

  it.each([
    ['open', 'open'],
    ['silent', 'closed'],
    ['', 'unknown'],
  ])('shows an admin port that is reported as %j as %s', (state, value) => {
    const results = assessAnswers(withFaults(['proxysql-01', { 'peer-admin': state }]));
    expect(results.find(({ check }) => check === 'admin-closed')?.value).toBe(value);
  });

  it('names the node and the proxy in its text', () => {
    const answers = withFaults(...both({ 'admin.servers': serversWith('10.0.0.170', ['10.0.0.172']) }));
    const text = assessAnswers(answers).find(({ check }) => check === 'backends')?.text;
    expect(text).toContain('maria-03 is ONLINE in hostgroup 9999 on proxysql-01');
  });
});
