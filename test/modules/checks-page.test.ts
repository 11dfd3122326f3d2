import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { MODULES } from '../../src/modules/index.ts';
import { CHECKS_PAGE, committedSection, describedChecks, formatSection } from '../fleet/checks-page.ts';
import { listOwnChecks } from './answers.ts';

const ROOT = join(import.meta.dirname, '../..');
const page = readFileSync(CHECKS_PAGE, 'utf8');

describe('docs/checks.md', () => {
  it('says for every module with tests on real hosts what makes each of its checks fail', () => {
    const tested = MODULES.filter(({ name }) => existsSync(join(ROOT, 'test/fleet', name)));
    expect(tested.length).toBeGreaterThan(8);
    for (const module of tested) {
      const described = [...describedChecks(page, module.name)].sort();
      expect([module.name, ...described]).toEqual([module.name, ...listOwnChecks(module).sort()]);
    }
  });

  it('names only tests that exist', () => {
    const tests = [...page.matchAll(/test\/(?:modules|fleet)\/\S+\.test\.ts/g)].map(([path]) => path);
    expect(tests.length).toBeGreaterThan(0);
    expect(tests.filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
  });
});

describe('a section of it', () => {
  const seen = {
    section: 'redis with two-words',
    checks: ['a-check', 'b', 'c', 'd'],
    healthy: { 'a-check': 'pass', b: 'pass', c: 'pass', d: 'warn' } as const,
    seen: [{ title: 'a fault', turned: { c: 'fail', b: 'unknown', 'a-check': 'fail' } as const }],
    fixtures: [],
  };

  it('has a line for each fault, with the checks it affects in the order of the module', () => {
    expect(formatSection(seen).split('\n\n')).toEqual([
      '## redis with two-words',
      'On healthy test hosts: warn `d`.',
      '- a fault: fail `a-check`, `c`; unknown `b`',
    ]);
  });

  it('is found among others, and shows which checks no fault affects', () => {
    const text = formatSection(seen);
    const whole = `before\n\n## redis\n\n- other: fail \`e\`\n\n${text}\n\n## after\n\n- x: fail \`f\`\n`;
    expect(committedSection(whole, seen.section)).toBe(text);
    expect(committedSection('nothing', seen.section)).toBeUndefined();
    expect(describedChecks(whole, 'redis')).toEqual(new Set(['e', 'a-check', 'c', 'b']));
    expect(describedChecks(text, 'other').size).toBe(0);
  });
});
