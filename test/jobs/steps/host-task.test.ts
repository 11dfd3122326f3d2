import { describe, expect, it } from '@jest/globals';
import { collectChanges, unknownResult } from '../../../src/jobs/steps/host-task.ts';

describe('a change that a script reports', () => {
  it.each([
    ['predicted', true],
    ['newest, predicted', true],
    ['owned by predicted', undefined],
    ['predicted, then replaced', undefined],
  ])('with the detail "%s" has isPredicted: %s', (detail, isPredicted) => {
    const line = { kind: 'change' as const, changeKind: 'package', target: 'redis', detail, diff: [] };
    const { changes } = collectChanges('servers', 'redis-01', { ...unknownResult('', '', ''), lines: [line] });
    expect(changes).toEqual([
      { host: 'redis-01', step: 'servers', kind: 'package', target: 'redis', detail, isPredicted },
    ]);
  });
});
