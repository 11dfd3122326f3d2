import { describe, expect, it } from '@jest/globals';
import type { Step } from '../../../src/modules/contract/plan.ts';
import { CHANGE, RunSimulator } from '../../helpers/run-simulator.ts';
import { changeStep, OLGA, buildPlan, requested } from '../../helpers/runs.ts';

const HOSTS = ['redis-01', 'redis-02'];

/** A small drill: kills only the host in the preview, and always starts whatever is stopped. */
function drill(asBefore?: string): RunSimulator {
  const kill = changeStep('kill', HOSTS, { onlyChanged: true });
  const heal = changeStep('heal', HOSTS, { always: true });
  const plan = buildPlan([kill, heal]);
  const steps = plan.steps.map((step) => (step.kind === 'checks' ? { ...step, asBefore } : step));
  return new RunSimulator(requested({ ...plan, steps }));
}

const killsFirst = [{ ...CHANGE, step: 'kill', kind: 'kill', target: 'redis-server' }];

/** Approved, locked, and the kill running on its one host. */
function killing(run = drill()): RunSimulator {
  run.preview(killsFirst);
  run.settle();
  run.approve();
  run.settle();
  run.lock();
  run.settle();
  run.preview(killsFirst);
  expect(run.settle()).toMatchObject({ do: 'work', step: 'kill', hosts: ['redis-01'] });
  run.start('kill', 'redis-01');
  return run;
}

function heal(run: RunSimulator, outcome: 'ok' | 'unknown'): void {
  expect(run.settle()).toMatchObject({ do: 'work', step: 'heal', hosts: HOSTS });
  for (const host of HOSTS) run.start('heal', host);
  for (const host of HOSTS) run.finish('heal', host, host === 'redis-01' ? outcome : 'ok');
}

describe('a plan with clean-up steps', () => {
  it('works only on the hosts for which the preview showed a change', () => {
    const run = killing();
    run.finish('kill', 'redis-01', 'ok');
    heal(run, 'ok');
    expect(run.settle()).toMatchObject({ do: 'run-checks' });
    expect(run.state.steps[0]?.hosts.map((host) => host.attempt)).toEqual([1, 0]);
  });

  it.each(['failed', 'unknown'] as const)('cleans up when its work is %s, and then ends as failed', (outcome) => {
    const run = killing();
    run.finish('kill', 'redis-01', outcome);
    heal(run, 'ok');
    expect(run.settle()).toEqual({ do: 'release-locks' });
    run.append({ type: 'locks.released' });
    run.settle();
    expect(run.state.ending).toMatchObject({ ending: 'failed', reason: `redis-01 ${outcome} on purpose.` });
  });

  it('pauses when its checks find things worse than before, and checks again when it is resumed', () => {
    const run = killing(drill('before'));
    run.finish('kill', 'redis-01', 'ok');
    heal(run, 'ok');
    run.settle();
    run.answerChecks('fail');
    run.settle();
    expect([run.state.status, run.state.fences.length]).toEqual(['paused', 1]);
    run.append({ type: 'resume.requested', person: OLGA, interaction: 'i' });
    run.preview([]);
    expect(run.settle()).toMatchObject({ do: 'run-checks' });
  });

  it('cleans up before a cancel releases the locks', () => {
    const run = killing();
    run.append({ type: 'cancel.requested', person: OLGA, interaction: 'i' });
    expect(run.settle()).toMatchObject({ do: 'work', step: 'kill', hosts: ['redis-01'] });
    run.finish('kill', 'redis-01', 'ok');
    heal(run, 'ok');
    expect(run.settle()).toEqual({ do: 'release-locks' });
    run.append({ type: 'locks.released' });
    run.settle();
    expect(run.state.ending?.ending).toBe('cancelled');
  });

  it('is paused with its locks when the clean-up fails; a resume only repeats the clean-up', () => {
    const run = killing();
    run.finish('kill', 'redis-01', 'failed');
    heal(run, 'unknown');
    expect(run.settle()).toMatchObject({ do: 'wait' });
    expect(run.state.status).toBe('paused');
    expect(run.state.fences).toHaveLength(1);
    run.append({ type: 'resume.requested', person: OLGA, interaction: 'i' });
    expect(run.settle()).toMatchObject({ do: 'work', step: 'heal', hosts: ['redis-01'] });
    run.start('heal', 'redis-01');
    run.finish('heal', 'redis-01', 'ok');
    expect(run.settle()).toEqual({ do: 'release-locks' });
    run.append({ type: 'locks.released' });
    run.settle();
    expect(run.state.ending?.ending).toBe('failed');
    expect(run.state.steps[0]?.hosts[0]?.attempt).toBe(1);
  });

  it('cleans up nothing when nothing was changed', () => {
    const run = drill();
    run.preview(killsFirst);
    run.settle();
    run.append({ type: 'cancel.requested', person: OLGA, interaction: 'i' });
    run.settle();
    expect(run.state.ending?.ending).toBe('cancelled');
    expect(run.state.steps[1]?.hosts.every((host) => host.attempt === 0)).toBe(true);
  });
});

describe('a step that the worker applies only where its preview shows a change', () => {
  /** Returns the next action once `first` has worked on redis-01, where the preview shows no change of `second`. */
  function decideSecond(fields: { always?: true }) {
    const where = { places: HOSTS, targets: HOSTS, onlyChanged: true, onlyNew: false };
    const first: Step = { kind: 'enroll', id: 'kill', title: 'First', risk: 'disruptive', ...where };
    const run = killing(
      new RunSimulator(requested(buildPlan([], { steps: [first, { ...first, id: 'second', ...fields }] }))),
    );
    run.finish('kill', 'redis-01', 'ok');
    return run.settle();
  }

  it('skips a host on which only an earlier step has worked', () => {
    expect(decideSecond({})).toEqual({ do: 'release-locks' });
  });

  it('cleans up on such a host if it is a clean-up step', () => {
    expect(decideSecond({ always: true })).toMatchObject({ do: 'work', step: 'second', hosts: ['redis-01'] });
  });
});

describe('a rollback step', () => {
  it('does not run after the step that it undoes has succeeded', () => {
    const steps = [changeStep('kill', HOSTS, { onlyChanged: true }), changeStep('undo', HOSTS, { undoes: 'kill' })];
    const run = killing(new RunSimulator(requested({ ...buildPlan(steps), steps })));
    run.finish('kill', 'redis-01', 'ok');
    expect(run.settle()).toEqual({ do: 'release-locks' });
  });
});
