import { existsSync } from 'node:fs';
import { describe, expect, it } from '@jest/globals';
import { projectFile } from '../../src/core/project-file.ts';
import { MODULES } from '../../src/modules/index.ts';
import { FAULT_TABLES } from '../docs/checks-page.ts';
import { listOwnChecks } from './answers.ts';

describe('docs/checks.md', () => {
  it('says for every module with tests on real hosts what makes each of its checks fail', () => {
    const tested = MODULES.filter(({ name }) => existsSync(projectFile(`test/fleet/${name}`)));
    expect(tested.length).toBeGreaterThan(8);
    for (const module of tested) {
      const described = FAULT_TABLES.filter((table) => table.module === module.name).flatMap(({ faults, fixtures }) => [
        ...faults.flatMap(({ turns }) => Object.keys(turns)),
        ...fixtures.map(({ check }) => check),
      ]);
      expect([module.name, ...[...new Set(described)].sort()]).toEqual([module.name, ...listOwnChecks(module).sort()]);
    }
  });

  it('names only tests that exist', () => {
    const tests = FAULT_TABLES.flatMap(({ fixtures }) => fixtures.map(({ test }) => test));
    expect(tests.length).toBeGreaterThan(0);
    expect(tests.filter((path) => !existsSync(projectFile(path)))).toEqual([]);
  });
});
