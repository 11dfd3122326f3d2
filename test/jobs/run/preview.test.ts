import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { joinReasons } from '../../../src/core/text.ts';
import type { Change } from '../../../src/jobs/run/events.ts';
import {
  joinFixes,
  hashPreview,
  nameHost,
  sortProblems,
  removedPackages,
  unapprovedChanges,
} from '../../../src/jobs/run/preview.ts';

const word = fc.constantFrom('a', 'b', 'c');
const change: fc.Arbitrary<Change> = fc
  .record({
    host: word,
    step: word,
    kind: word,
    target: word,
    detail: fc.constantFrom('sha256:1', 'sha256:2', 'newest, predicted'),
  })
  .map((one) => ({ ...one, isPredicted: one.detail === 'newest, predicted' }));

describe('previews', () => {
  it('have the same hash in whatever order their hosts answered', () => {
    fc.assert(
      fc.property(fc.array(change), (changes) => {
        expect(hashPreview([...changes].reverse())).toBe(hashPreview(changes));
      }),
    );
  });

  it('are covered by an approval of the same or more changes, otherwise only the new ones are named', () => {
    fc.assert(
      fc.property(fc.array(change), fc.array(change), (some, more) => {
        expect(unapprovedChanges(some, [...more, ...some])).toEqual([]);
        for (const left of unapprovedChanges(some, more)) expect(more).not.toContainEqual(left);
      }),
    );
  });

  it('let a predicted change cover only its own host, step, kind and target', () => {
    const shown = {
      host: 'a',
      step: 'a',
      kind: 'package',
      target: 'redis',
      detail: 'newest, predicted',
      isPredicted: true,
    };
    expect(unapprovedChanges([{ ...shown, detail: '5:8.0' }], [shown])).toEqual([]);
    for (const part of ['host', 'step', 'kind', 'target']) {
      expect(unapprovedChanges([{ ...shown, [part]: 'other' }], [shown])).toHaveLength(1);
    }
  });

  it('allow the removal of a package only on the host for which they showed it', () => {
    const installed = {
      host: 'a',
      step: 'a',
      kind: 'package',
      target: 'ntpsec',
      detail: 'newest, predicted',
      isPredicted: true,
    };
    const removed = { ...installed, detail: 'removed' };
    expect(unapprovedChanges([removed], [removed])).toEqual([]);
    expect(unapprovedChanges([removed], [installed])).toEqual([removed]);
    const others = [installed, { ...removed, host: 'b' }, { ...removed, kind: 'file' }];
    expect(removedPackages([removed, ...others], 'a')).toEqual(['ntpsec']);
  });

  it('accept another result only for a target that another approved step changes first', () => {
    const shown = {
      host: 'a',
      step: 'redis',
      kind: 'file',
      target: '/etc/shared.conf',
      detail: 'sha256:1',
    };
    const later = { ...shown, detail: 'sha256:2' };
    const before = { ...shown, step: 'base', detail: 'sha256:3' };
    expect(unapprovedChanges([later], [shown])).toEqual([later]);
    expect(unapprovedChanges([later], [before, shown])).toEqual([]);
    expect(unapprovedChanges([later], [{ ...before, host: 'b' }, shown])).toEqual([later]);
    expect(unapprovedChanges([later], [before])).toEqual([later]);
  });

  it('list the problems of unreachable hosts first', () => {
    const problem = (host: string) => ({ host, step: 's', reason: 'r', fix: 'f' });
    const sorted = sortProblems([
      { problems: [problem('redis-01')], isUnreachable: false },
      { problems: [problem('redis-03')], isUnreachable: true },
    ]);
    expect(sorted.map(({ host }) => host)).toEqual(['redis-03', 'redis-01']);
  });

  it('name three reasons, each once, and the same fix once', () => {
    const hosts = ['db-01', 'db-02', 'db-03', 'db-04'];
    const problems = hosts.map((host) => ({ host, reason: `${host} is down.`, fix: 'Start it.' }));
    expect(joinReasons([...problems, ...problems])).toBe('db-01 is down; db-02 is down; db-03 is down; 1 more.');
    expect(joinReasons([])).toBe('');
    expect(joinFixes(problems)).toBe('Start it.');
    expect(joinFixes([...problems.slice(0, 1), { host: 'db-02', fix: 'Stop nginx.' }])).toBe(
      'db-01: Start it. db-02: Stop nginx.',
    );
    expect(joinFixes([])).toBe('');
  });

  it('name the host in sentences that do not', () => {
    expect(nameHost('db-01', 'Port 5432 is in use.')).toBe('db-01: Port 5432 is in use.');
    expect(nameHost('db-01', 'db-01 is down.')).toBe('db-01 is down.');
    expect(nameHost('db-01', '')).toBe('');
  });
});
