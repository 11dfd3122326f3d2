import { describe, expect, it } from '@jest/globals';
import type { HostReport } from '../../../src/modules/contract/checks.ts';
import { healthy, notPassing, assessAnswers, seen, withFaults, withSilence } from './cluster.ts';
import { FAULTS } from './faults.ts';
import type { Fault } from '../answers.ts';

const HOSTS = ['minio-01', 'minio-02', 'minio-03'];

const findResult = (answers: HostReport[], check: string) =>
  assessAnswers(answers).find((result) => result.check === check);

describe('the checks of minio', () => {
  it('passes a healthy cluster, but warns that MinIO is no longer maintained', () => {
    expect(notPassing(healthy())).toEqual([]);
    expect(findResult(healthy(), 'end-of-life')).toMatchObject({ answer: 'warn', value: '2025-09-07T16:13:09Z' });
    expect(findResult(healthy(), 'end-of-life')?.text).toMatch(/no more security updates.*Garage, SeaweedFS or AIStor/);
  });

  it('does not count the drives of another node in place of ours', () => {
    const facts = { 'minio.servers': seen().replace('minio-03', 'minio-09') };
    const answers = withFaults(['minio-01', facts], ['minio-02', facts], ['minio-03', facts]);
    expect(findResult(answers, 'drives')).toMatchObject({ answer: 'fail', value: '2/3' });
  });

  it('is down while one disk is full and another node is away, but not if the node with that disk is away', () => {
    const findOutage = (away: string) => {
      const view = { 'minio.servers': seen({ [away]: { state: 'offline', ok: '0' } }) };
      const others = HOSTS.filter((host) => host !== away).map((host): Fault => [host, view]);
      return findResult(withFaults(['minio-01', { 'disk.used': '100' }], ...others), 'disk')?.isOutage;
    };
    expect([findOutage('minio-02'), findOutage('minio-01')]).toEqual([true, undefined]);
  });

  it.each(FAULTS)('reports %s, and nothing else', (_, faults, reported) => {
    expect(notPassing(withFaults(...faults))).toEqual(reported);
  });

  it('has a fault for every check', () => {
    const reported = FAULTS.flatMap(([, , lines]) => lines.map((line) => line.split(':')[0]));
    const checks = assessAnswers(healthy()).map(({ check }) => check);
    expect(checks.filter((check) => !reported.includes(check))).toEqual(['end-of-life']);
  });

  it.each(HOSTS)('passes no check that needs every node while %s is unreachable', (host) => {
    const passing = assessAnswers(withSilence(host)).filter(({ answer }) => answer === 'pass');
    expect(passing).toEqual([]);
  });

  it('reports a fault even when another host is unreachable', () => {
    const answers = withSilence('minio-02').map((answer) =>
      answer.host === 'minio-03' ? { ...answer, facts: { ...answer.facts, 'minio.write': '503' } } : answer,
    );
    expect(findResult(answers, 'quorum')?.answer).toBe('fail');
  });

  it('never passes when a fact is missing', () => {
    for (const { host, facts } of healthy()) {
      for (const key of Object.keys(facts)) {
        expect([host, key, notPassing(withFaults([host, { [key]: '' }])).length > 0]).toEqual([host, key, true]);
      }
    }
  });

  it('is unknown when the list of nodes is malformed', () => {
    for (const text of ['garbage', 'host=minio-01.keybuzz.io', seen({ 'minio-01': { ok: 'x' } })]) {
      expect(findResult(withFaults(['minio-01', { 'minio.servers': text }]), 'drives')?.answer).toBe('unknown');
    }
  });

  it('says of a node that waits for a quorum only that it waits', () => {
    const waiting = {
      'minio.info': 'waiting',
      'minio.write': '503',
      'minio.parity': '0',
      'minio.servers': seen({ 'minio-01': { state: 'initializing', ok: '0' } }),
    };
    const answers = withFaults(['minio-01', waiting]);
    for (const check of ['quorum', 'drives']) {
      expect(findResult(answers, check)?.text).toBe('MinIO on minio-01 is waiting for the other nodes');
    }
  });

  it('names the state of a drive that is not online, once', () => {
    const facts = { 'minio.servers': seen({ 'minio-03': { ok: '0', fault: 'permission-denied' } }) };
    expect(findResult(withFaults(['minio-01', facts], ['minio-02', facts]), 'drives')?.text).toBe(
      'minio-03.keybuzz.io has 0 of 1 drives online (permission denied)',
    );
  });

  it('explains the parity, and which DNS records are missing', () => {
    expect(findResult(healthy(), 'drives')).toMatchObject({
      value: '3/3',
      text: 'All drives are online, and objects survive the loss of 1 drive (EC:1)',
    });
    const names = findResult(withFaults(['minio-02', { 'dns.s3.keybuzz.io': ' ' }]), 'dns-records');
    expect(names?.text).toMatch(
      /create these records.*minio-01\.keybuzz\.io A 10\.0\.0\.134,.*s3\.keybuzz\.io A 10\.0\.0\.134 10\.0\.0\.131/,
    );
  });

  it('fails every check that needs MinIO when all nodes are stopped', () => {
    const stopped = withFaults(
      ...HOSTS.map((host): [string, Record<string, string>] => [
        host,
        { minio: 'stopped', 'minio.live': '', 'minio.servers': '', entry: 'stopped', 'entry.unsigned': '' },
      ]),
    );
    const others = assessAnswers(stopped).filter(({ answer }) => answer !== 'fail');
    expect(others.map(({ check, answer }) => `${check}: ${answer}`)).toEqual([
      'healing: unknown',
      'dns-records: pass',
      'disk: pass',
    ]);
    expect(findResult(stopped, 'live')?.stopped).toEqual(HOSTS.map((host) => ({ service: 'MinIO', host })));
  });
});
