import { expect, it } from '@jest/globals';
import { RunSimulator } from '../../helpers/run-simulator.ts';
import { buildPlan, changeStep, requested } from '../../helpers/runs.ts';

const change = (step: string, host: string) => ({ step, host, kind: 'member', target: 'mariadb', detail: step });

it.each([
  ['keeps its approval for the same host', 'maria-01', 'approved', 'work'],
  ['needs a new approval for another host', 'maria-02', 'voided', 'release-locks'],
])('a step that is planned again %s', (_, host, decision, action) => {
  const start = changeStep('start', ['maria-01', 'maria-02'], { onlyChanged: true, isPlannedAgain: true });
  const run = new RunSimulator(requested(buildPlan([changeStep('stop', ['maria-01']), start])));
  const changes = [change('stop', 'maria-01'), change('start', 'maria-01')];
  run.preview(changes);
  run.settle();
  run.approve();
  run.settle();
  run.lock();
  run.preview(changes);
  run.settle();
  run.start('stop', 'maria-01');
  run.finish('stop', 'maria-01', 'ok');
  expect(run.settle()).toEqual({ do: 'preview', locked: true });
  run.preview([change('start', host)]);
  expect([run.settle().do, run.state.approval?.decision]).toEqual([action, decision]);
});
