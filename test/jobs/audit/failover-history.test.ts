import { describe, expect, it } from '@jest/globals';
import { assessProof, extractProof } from '../../../src/jobs/audit/failover-history.ts';
import type { RunState } from '../../../src/jobs/index.ts';
import { assessCredentials } from '../../../src/jobs/steps/credentials.ts';
import { deploy } from '../../helpers/run-simulator.ts';

const NOW = Date.parse('2026-11-28T12:00:00Z');
const DAY_MS = 24 * 3_600_000;
const proof = (ageMs: number, outage = '2.31s') => {
  return { runId: 'lusab-babad', verb: 'drill', endedAt: new Date(NOW - ageMs).toISOString(), outage };
};

describe('the proof of a failover', () => {
  it.each([
    ['fresh', 0, 'pass', 'drill today: outage 2.31s (run lusab-babad)'],
    ['of yesterday', DAY_MS, 'pass', 'drill 1 day ago: outage 2.31s (run lusab-babad)'],
    ['30 days old to the millisecond', 30 * DAY_MS, 'pass', '30 days ago'],
    ['a millisecond older', 30 * DAY_MS + 1, 'warn', '30 days ago, due every 30 days'],
    ['of a clock that ran ahead', -DAY_MS, 'pass', 'today'],
  ])('%s', (_, ageMs, answer, text) => {
    const result = assessProof('redis', proof(ageMs), NOW);
    expect(result).toMatchObject({ check: 'failover-redis', answer, text: expect.stringContaining(text) as unknown });
    expect(result.value).toBe(new Date(NOW - ageMs).toISOString().slice(0, 10));
  });

  it('fails when there is none, and says when the outage was not measured', () => {
    expect(assessProof('redis', undefined, NOW)).toMatchObject({ answer: 'fail', value: 'never' });
    expect(assessProof('redis', proof(0, ''), NOW).text).toContain('outage not measured');
  });

  it('is a successful run that measured nothing bad', () => {
    const runWith = (answer: 'pass' | 'fail' | 'unknown', ending: 'ok' | 'failed'): RunState => {
      const { state } = deploy();
      const check = { check: 'outage', answer, value: '1.20s', text: '' };
      const steps = state.steps.map((step) => ({
        ...step,
        hosts: step.hosts.map((one) => ({ ...one, checks: [check] })),
      }));
      return { ...state, steps, endedAt: '2026-11-28T10:00:00Z', ending: { ending, reason: '', fix: '' } };
    };
    expect(extractProof(runWith('pass', 'ok'))).toMatchObject({ runId: 'lusab-babad', outage: '1.20s' });
    expect(extractProof(runWith('fail', 'ok'))).toBeUndefined();
    expect(extractProof(runWith('unknown', 'ok'))).toBeUndefined();
    expect(extractProof(runWith('pass', 'failed'))).toBeUndefined();
    expect(extractProof(deploy().state)).toBeUndefined();
  });
});

describe('credentials files', () => {
  const good = { module: 'redis', mode: 0o600, missing: [], fault: '' };
  const survey = { directory: '/srv/credentials', directoryMode: 0o700, files: [good] };

  it('pass with the modes and names as evidence', () => {
    expect(assessCredentials(survey, 'install-01')).toEqual({
      check: 'credentials',
      answer: 'pass',
      value: '1/1',
      text: '/srv/credentials 0700; redis.env 0600, complete (install-01)',
    });
  });

  it.each([
    ['a directory others may list', { ...survey, directoryMode: 0o755 }, '/srv/credentials has mode 0755, not 0700'],
    ['no directory', { ...survey, directoryMode: undefined }, '/srv/credentials is missing'],
    [
      'a file that others may read',
      { ...survey, files: [{ ...good, mode: 0o640 }] },
      'redis.env has mode 0640, not 0600',
    ],
    ['no file', { ...survey, files: [{ ...good, mode: undefined }] }, 'redis.env is missing'],
    [
      'a missing credential',
      { ...survey, files: [{ ...good, missing: ['REDIS_PASSWORD'] }] },
      'REDIS_PASSWORD missing in redis.env',
    ],
    ['an invalid file', { ...survey, files: [{ ...good, fault: 'line 3 is broken' }] }, 'line 3 is broken'],
  ])('fail for %s', (_, found, text) => {
    expect(assessCredentials(found, 'install-01')).toMatchObject({
      answer: 'fail',
      text: expect.stringContaining(text) as unknown,
    });
  });
});
