import { describe, expect, it } from '@jest/globals';
import { createInspector } from '../../../src/jobs/steps/checks.ts';
import type { WorkerContext } from '../../../src/jobs/steps/worker-context.ts';
import { notPassing, sentenceOfChecks } from '../../../src/modules/contract/findings.ts';
import { fail, toCheckResult } from '../../../src/modules/shared/findings.ts';
import { chaos } from '../../chaos/hosts/module.ts';
import { stub } from '../../helpers/stub.ts';

describe('checks that must pass', () => {
  it('count a missing answer as unknown, and unknown as not passing; a warning passes', () => {
    const answers = [
      { check: 'a', answer: 'pass' as const, value: '', text: '' },
      { check: 'b', answer: 'warn' as const, value: '', text: '' },
      { check: 'c', answer: 'unknown' as const, value: '', text: '' },
      { check: 'd', answer: 'fail' as const, value: '', text: '' },
    ];
    const open = notPassing(answers, ['a', 'b', 'c', 'd', 'quorum']);
    expect(open.map(({ check, answer }) => `${check} ${answer}`)).toEqual(['c unknown', 'd fail', 'quorum unknown']);
  });

  it('give a reason once, although several of them found it', () => {
    const failed = (id: string, ...texts: string[]) =>
      toCheckResult({ id, title: id }, { value: '', findings: texts.map((text) => fail(text)) });
    const failing = [
      failed('running', 'Redis is not running on redis-01'),
      failed('replicas', 'Redis is not running on redis-01', 'redis-02 is 12 MB behind'),
    ];
    expect(sentenceOfChecks(failing)).toBe('Redis is not running on redis-01; redis-02 is 12 MB behind.');
  });
});

describe('the checks of a preview', () => {
  it('have no log of an app, since a rolling run stores them in its run log', async () => {
    const log = { app: 'shop/api', text: 'connecting with hunter2' };
    const crashing = { check: 'pods', answer: 'fail' as const, value: '', text: 'shop/api crashes', log };
    const context = stub<WorkerContext>({ inventory: { hosts: [] } });
    const inspector = createInspector(context, new AbortController().signal);
    const { results } = await inspector.runChecks({ ...chaos, probes: () => [], assess: () => [crashing] });
    expect(results).toEqual([{ ...crashing, log: { app: 'shop/api', text: '' } }]);
  });
});
