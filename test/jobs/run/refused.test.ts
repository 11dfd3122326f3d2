import { expect, it } from '@jest/globals';
import { RunSimulator } from '../../helpers/run-simulator.ts';
import { changeStep, buildPlan, requested } from '../../helpers/runs.ts';

it('ends as refused when the first checks under the locks fail, also after the locks are released', () => {
  const plan = buildPlan([changeStep('switch', ['redis-01'])]);
  plan.steps.reverse();
  const run = new RunSimulator(requested(plan));
  run.preview([{ host: 'redis-01', step: 'switch', kind: 'primary', target: 'redis', detail: 'handed over' }]);
  run.settle();
  run.approve();
  run.settle();
  run.lock();
  run.preview([{ host: 'redis-01', step: 'switch', kind: 'primary', target: 'redis', detail: 'handed over' }]);
  run.settle();
  run.answerChecks('fail');
  expect(run.settle()).toEqual({ do: 'release-locks' });
  run.append({ type: 'locks.released' });
  run.settle();
  expect(run.state.ending).toMatchObject({ ending: 'refused' });
});

it('ends as refused, instead of pausing, when another command has to come first', () => {
  const run = new RunSimulator(requested(buildPlan([changeStep('install', ['redis-01'])])));
  const problem = { host: 'redis-01', step: 'install', reason: 'It is down.', fix: 'Repair it.' };
  run.preview(
    [],
    [
      { ...problem, reason: 'No reply.' },
      { ...problem, isFinal: true },
    ],
  );
  run.settle();
  expect(run.state.ending).toMatchObject({ ending: 'refused', reason: 'It is down.', fix: 'Repair it.' });
});
