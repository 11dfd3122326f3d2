import { describe, expect, it } from '@jest/globals';
import { buildDigest, digestMessage } from '../../../src/presenters/digest.ts';
import { answersWith, assess, HEALTHY, notPassing } from './fleet.ts';

/** Each fault on one host, and the one check that must notice it. */
const FAULTS: [title: string, facts: Record<string, string>, noticed: string][] = [
  ['a Docker that is stopped', { docker: 'stopped' }, 'services: fail'],
  ['a Docker that does not answer', { docker: 'silent' }, 'services: fail'],
  ['a Docker with another log driver', { 'docker.driver': 'local' }, 'services: fail'],
  ['a Docker that has not read its options', { 'docker.options': 'old' }, 'services: warn'],
  ['a fail2ban that failed', { fail2ban: 'failed' }, 'services: fail'],
  ['an auditd that is stopped', { auditd: 'inactive' }, 'services: fail'],
  ['swap that is on', { 'swap.on': '1' }, 'swap: fail'],
  ['swap that would be on after a reboot', { 'swap.fstab': '1' }, 'swap: fail'],
  ['no firewall', { firewall: 'absent' }, 'firewall: fail'],
  ['a firewall that is off', { firewall: 'off' }, 'firewall: fail'],
  ['IPv6 that is open', { 'firewall.policy': 'ACCEPT/DROP' }, 'firewall: fail'],
  ['a rule that is missing', { 'firewall.missing': 'redis,redis' }, 'firewall: fail'],
  ['a rule that an earlier one blocks', { 'firewall.blocked': '5432' }, 'firewall: fail'],
  ['a list that leaves root out', { 'sshd.lockout': 'sshd would reject its key' }, 'sshd: fail'],
  ['a trial login without a result', { 'sshd.untried': 'Lost contact.' }, 'sshd: unknown'],
  ['passwords for sshd', { 'sshd.PasswordAuthentication': 'yes' }, 'sshd: fail'],
  ['files that sshd refuses', { sshd: 'broken' }, 'sshd: fail'],
  ['another resolver', { 'resolver.servers': '9.9.9.9' }, 'resolver: fail'],
  ['a resolver that is not asked', { 'resolver.used': 'no' }, 'resolver: fail'],
  ['a resolver that does not answer', { 'resolver.answers': 'no' }, 'resolver: fail'],
  ['systemd-resolved down', { resolver: 'inactive' }, 'resolver: fail'],
  ['a clock without NTP', { clock: 'no' }, 'clock: fail'],
  ['a clock that is off', { 'clock.offset': '501' }, 'clock: fail'],
  ['another time zone', { 'clock.zone': 'Etc/UTC' }, 'clock: warn'],
  ['a kernel setting that was changed', { 'sysctl.net.core.somaxconn': '4096' }, 'sysctl: fail'],
  ['a reboot that is due', { reboot: 'required by linux-image-amd64' }, 'reboot: warn'],
  ['a disk that fills', { disk: '86 /opt' }, 'disk: warn'],
  ['a disk that is full', { disk: '96 /opt' }, 'disk: fail'],
  ['a full disk with a blank in its name', { disk: '96 /my data' }, 'disk: fail'],
  ['a disk that became read-only', { 'disk.read-only': '/opt' }, 'disk: fail'],
  ['a disk without inodes', { 'disk.inodes': '99 /' }, 'disk: fail'],
  ['old lists of packages', { 'updates.lists': '8' }, 'updates: warn'],
  ['updates that wait for a roll', { 'updates.security': '1', 'updates.held': 'redis-server' }, 'updates: warn'],
  ['updates that nobody installs', { 'updates.security': '3', 'updates.last-run': '-1' }, 'updates: warn'],
];

describe('assessing the base of 52 hosts', () => {
  it('passes healthy hosts', () => {
    expect(notPassing(answersWith())).toEqual([]);
  });

  it.each(FAULTS)('notices %s with one check only, and names the host', (_, facts, noticed) => {
    const answers = answersWith({ 'redis-02': facts });
    expect(notPassing(answers)).toEqual([noticed]);
    const [check] = noticed.split(':');
    expect(assess(answers).find((result) => result.check === check)?.text).toContain('(redis-02)');
  });

  it('tells the digest how many hosts have been waiting for security updates, and for how long', () => {
    const results = assess(answersWith({ 'redis-02': { 'updates.days': '9' }, 'crm-01': { 'updates.days': '0' } }));
    const now = new Date().toISOString();
    const latestResults = [{ module: 'base', at: now, unreachable: [], problem: '', results }];
    const empty = { modules: [], monitored: [], subjects: [], newest: [], open: [], unreviewed: [], proofs: [] };
    expect(digestMessage(buildDigest({ ...empty, now, latestResults }), () => '').parts?.[0]).toMatchObject({
      text: ['Security updates have been waiting on 2 hosts for up to 9 days'],
      action: { value: 'plan update all' },
    });
  });

  it('stays short when many hosts have the same fault', () => {
    const all = answersWith().map(({ host }) => [host, { firewall: 'off' }] as const);
    const describeFaults = (faulty: typeof all) =>
      assess(answersWith(Object.fromEntries(faulty))).find(({ check }) => check === 'firewall')?.text;
    expect(describeFaults(all)).toBe('The firewall is off (all 52 hosts)');
    expect(describeFaults(all.slice(0, -1))).toBe(
      'The firewall is off (haproxy-01, haproxy-02, k8s-master-01, k8s-master-02, k8s-master-03 and 46 more)',
    );
  });

  it('limits the findings it shows, and says how many more there are', () => {
    const sshd = Object.fromEntries(
      Object.keys(HEALTHY).flatMap((key) => (key.startsWith('sshd.') ? [[key, 'x']] : [])),
    );
    const text = assess(answersWith({ 'redis-02': sshd })).find(({ check }) => check === 'sshd')?.text;
    expect(text).toMatch(/; 5 more problems$/);
  });

  it('passes no check while a host is unreachable, and says which and why', () => {
    const answers = answersWith().map((answer) =>
      answer.host === 'maria-02'
        ? { ...answer, outcome: 'unknown' as const, facts: {}, reason: 'maria-02 is unreachable (timeout).' }
        : answer,
    );
    for (const { answer, text } of assess(answers)) {
      expect(answer).toBe('unknown');
      expect(text).toBe('maria-02 is unreachable (timeout)');
    }
  });

  it('never passes when a fact is missing', () => {
    const optional = ['clock.zone', 'updates.held'];
    for (const key of Object.keys(HEALTHY).filter((one) => !optional.includes(one))) {
      expect([key, notPassing(answersWith({ 'redis-02': { [key]: undefined } })).length]).toEqual([key, 1]);
    }
  });

  it('does not assess clock, swap and audit in a container, as they belong to its machine', () => {
    const container = { clock: 'container', 'clock.offset': undefined, 'swap.on': 'container', auditd: 'container' };
    expect(notPassing(answersWith({ 'redis-02': container }))).toEqual(['clock: warn']);
  });
});
