import { describe, expect, it } from '@jest/globals';
import { CHANGE, deploy, HOSTS, RunSimulator, START_MS } from '../../helpers/run-simulator.ts';
import { ADA, ANDRE, changeStep, OLGA, buildPlan, requested } from '../../helpers/runs.ts';

describe('preconditions', () => {
  it('takes a preview before anything else', () => {
    expect(deploy().next()).toEqual({ do: 'preview', locked: false });
  });

  it('requests approval of the plan and reminds before it expires, then locks and plans again under the locks', () => {
    const run = deploy();
    run.preview();
    expect(run.settle()).toEqual({ do: 'wait', untilMs: START_MS + 50 * 60_000 });
    expect(run.state.status).toBe('waiting-approval');
    run.approve();
    expect(run.settle()).toEqual({ do: 'acquire-locks' });
    run.lock();
    expect(run.settle()).toEqual({ do: 'preview', locked: true, stage: 'main' });
    run.preview();
    expect(run.settle()).toEqual({ do: 'work', step: 'servers', hosts: ['redis-01'], gate: false });
  });

  it('voids the approval and asks again when the preview under the locks has unapproved changes', () => {
    const run = deploy();
    run.preview();
    run.settle();
    run.approve();
    run.settle();
    run.lock();
    run.preview([CHANGE, { ...CHANGE, target: '/etc/surprise' }]);
    expect(run.settle()).toEqual({ do: 'release-locks' });
    expect(run.state.approval?.reason).toContain('/etc/surprise');
    run.append({ type: 'locks.released' });
    expect(run.settle()).toMatchObject({ do: 'wait' });
    expect(run.state.approval?.changes).toHaveLength(2);
    run.approve();
    expect(run.settle()).toEqual({ do: 'acquire-locks' });
    run.lock();
    expect(run.settle()).toEqual({ do: 'preview', locked: true, stage: 'main' });
  });

  it('accepts any result of a predicted change', () => {
    const run = deploy();
    const predicted = { ...CHANGE, detail: 'predicted', isPredicted: true };
    run.preview([predicted]);
    run.settle();
    run.approve();
    run.settle();
    run.lock();
    run.preview([{ ...CHANGE, detail: 'sha256:2' }]);
    expect(run.settle()).toMatchObject({ do: 'work' });
  });

  it("never counts the requester's approval, nor one person's twice", () => {
    const run = new RunSimulator(requested(buildPlan([changeStep('servers', HOSTS)]), { approvals: 2 }));
    run.preview();
    run.settle();
    run.approve(OLGA);
    run.approve(ANDRE);
    run.approve(ANDRE);
    expect(run.settle()).toMatchObject({ do: 'wait' });
    run.approve(ADA);
    expect(run.settle()).toEqual({ do: 'acquire-locks' });
  });

  it('ends as expired when nobody decides in time', () => {
    const run = deploy();
    run.preview();
    run.settle();
    run.nowMs += 3600_000;
    run.settle();
    expect(run.state.ending).toMatchObject({ ending: 'expired', fix: 'Start it again: `deploy redis`.' });
  });

  it('ends as rejected with the reason', () => {
    const run = deploy();
    run.preview();
    run.settle();
    const approval = run.state.approval?.id ?? '';
    run.append({ type: 'approval.rejected', approval, person: ANDRE, reason: 'not on Friday', interaction: 'i' });
    run.settle();
    expect(run.state.ending).toMatchObject({ ending: 'rejected', reason: 'Rejected by André: not on Friday' });
  });

  it('needs no approval and no lock when nothing would change', () => {
    const run = deploy();
    run.preview([]);
    expect(run.settle()).toEqual({ do: 'run-checks', step: 'checks' });
    run.answerChecks('pass');
    run.settle();
    expect(run.state.ending).toMatchObject({ ending: 'ok', reason: 'Nothing to change.' });
  });

  it('is paused without locks before its first change when a host refuses or is unreachable', () => {
    const run = deploy();
    const reason = 'redis-02: Port 6379 is in use by nginx.';
    run.preview([], [{ host: 'redis-02', step: 'servers', reason, fix: 'Stop nginx.' }]);
    expect(run.settle()).toMatchObject({ do: 'wait' });
    expect(run.state.status).toBe('paused');
    expect(run.state.pause).toEqual({ reason, fix: 'Stop nginx.' });
    expect(run.state.fences).toEqual([]);
  });

  it('ends after the preview of a plan-only run', () => {
    const run = new RunSimulator({
      ...requested(buildPlan([changeStep('servers', HOSTS)])),
      previewOnly: true,
    });
    run.preview();
    run.settle();
    expect(run.state.ending?.ending).toBe('ok');
  });
});

describe('order of hosts', () => {
  it('goes one by one and stops at the first that fails', () => {
    const run = deploy('one-by-one');
    run.advanceToWork();
    run.start('servers', 'redis-01');
    expect(run.settle()).toMatchObject({ hosts: ['redis-01'] });
    run.finish('servers', 'redis-01', 'ok');
    expect(run.settle()).toMatchObject({ hosts: ['redis-02'] });
    run.start('servers', 'redis-02');
    run.finish('servers', 'redis-02', 'failed');
    expect(run.settle()).toMatchObject({ do: 'wait' });
    expect(run.state.status).toBe('paused');
    expect(run.state.pause?.reason).toBe('redis-02 failed on purpose.');
    expect(run.state.fences).toHaveLength(1);
  });

  it('works on the first host alone, then on the rest together', () => {
    const run = deploy('first-then-rest');
    expect(run.advanceToWork()).toMatchObject({ hosts: ['redis-01'] });
    run.start('servers', 'redis-01');
    run.finish('servers', 'redis-01', 'ok');
    expect(run.settle()).toMatchObject({ hosts: ['redis-02', 'redis-03'] });
  });

  it('waits for the running hosts after one has failed', () => {
    const run = deploy('together');
    expect(run.advanceToWork()).toMatchObject({ hosts: HOSTS });
    run.start('servers', 'redis-01');
    run.start('servers', 'redis-02');
    run.finish('servers', 'redis-01', 'failed');
    expect(run.settle()).toMatchObject({ do: 'work', hosts: ['redis-02'] });
  });

  it('checks the gate before each host but the first', () => {
    const run = new RunSimulator(
      requested(buildPlan([changeStep('servers', HOSTS, { order: 'one-by-one', gateSeconds: 60 })])),
    );
    expect(run.advanceToWork()).toEqual({ do: 'baseline', step: 'servers' });
    run.append({ type: 'step.baseline', step: 'servers', passing: ['one-primary'] });
    expect(run.settle()).toMatchObject({ hosts: ['redis-01'], gate: false });
    run.start('servers', 'redis-01');
    run.finish('servers', 'redis-01', 'ok');
    expect(run.settle()).toMatchObject({ hosts: ['redis-02'], gate: true });
  });
});

describe('resume, cancel and abandon', () => {
  function broken(): RunSimulator {
    const run = deploy('one-by-one');
    run.advanceToWork();
    run.start('servers', 'redis-01');
    run.finish('servers', 'redis-01', 'ok');
    run.settle();
    run.start('servers', 'redis-02');
    run.finish('servers', 'redis-02', 'unknown');
    run.settle();
    return run;
  }

  it('resumes with the failed and the not-started hosts only, keeping the approval', () => {
    const run = broken();
    run.append({ type: 'resume.requested', person: OLGA, interaction: 'i' });
    expect(run.settle()).toEqual({ do: 'preview', locked: true });
    run.preview();
    expect(run.settle()).toMatchObject({ do: 'work', hosts: ['redis-02'] });
    run.start('servers', 'redis-02');
    run.finish('servers', 'redis-02', 'ok');
    expect(run.settle()).toMatchObject({ hosts: ['redis-03'] });
    expect(run.state.steps[0]?.hosts.map((host) => host.attempt)).toEqual([1, 2, 0]);
  });

  it('releases the locks when a paused run is abandoned', () => {
    const run = broken();
    run.append({ type: 'abandon.requested', person: OLGA, interaction: 'i' });
    expect(run.settle()).toEqual({ do: 'release-locks' });
    run.append({ type: 'locks.released' });
    run.settle();
    expect(run.state.ending?.ending).toBe('abandoned');
  });

  it('cancels between hosts, never in the middle of one, and says what was not done', () => {
    const run = deploy('one-by-one');
    run.advanceToWork();
    run.start('servers', 'redis-01');
    run.append({ type: 'cancel.requested', person: OLGA, interaction: 'i' });
    expect(run.settle()).toMatchObject({ do: 'work', hosts: ['redis-01'] });
    run.finish('servers', 'redis-01', 'ok');
    expect(run.settle()).toEqual({ do: 'release-locks' });
    run.append({ type: 'locks.released' });
    run.settle();
    expect(run.state.ending).toMatchObject({ ending: 'cancelled' });
    expect(run.state.ending?.reason).toContain('Do servers');
  });

  it('gives up its place in the queue when it is cancelled while it waits for a lock', () => {
    const run = deploy();
    run.preview();
    run.settle();
    run.approve();
    run.settle();
    run.append({ type: 'locks.waiting', lock: 'redis', holder: "Ada's `deploy redis` (a)", since: '' });
    run.append({ type: 'cancel.requested', person: OLGA, interaction: 'i' });
    expect(run.settle()).toEqual({ do: 'release-locks' });
    run.append({ type: 'locks.released' });
    run.settle();
    expect(run.state.ending?.ending).toBe('cancelled');
  });

  it('asks again when an approval expired before it was used', () => {
    const run = deploy();
    run.preview();
    run.settle();
    run.approve();
    run.nowMs += 3600_000;
    expect(run.settle()).toMatchObject({ do: 'wait' });
    expect(run.state.approval).toMatchObject({ decision: 'pending', given: [] });
  });

  it('refuses a run that needs no approval once it has waited for a worker for longer than an approval is valid', () => {
    const run = new RunSimulator(requested(deploy().state.plan, { approvals: 0 }));
    run.nowMs += 3600_000;
    run.preview();
    run.settle();
    expect(run.state.ending).toMatchObject({ ending: 'refused', reason: expect.stringContaining('too old to run') });
  });

  it('counts the age of a run that needs no approval from its last resume', () => {
    const run = new RunSimulator(requested(deploy().state.plan, { approvals: 0 }));
    run.append({ type: 'run.paused', reason: 'redis-01 is unreachable.', fix: '' });
    run.nowMs += 24 * 3600_000;
    run.append({ type: 'resume.requested', person: OLGA, interaction: 'i' });
    run.preview();
    expect(run.settle()).toEqual({ do: 'acquire-locks' });
  });

  it('can be abandoned when it was paused while a host was still running', () => {
    const run = deploy('one-by-one');
    run.advanceToWork();
    run.start('servers', 'redis-01');
    run.append({ type: 'run.paused', reason: 'a defect', fix: '' });
    run.append({ type: 'abandon.requested', person: OLGA, interaction: 'i' });
    expect(run.settle()).toEqual({ do: 'release-locks' });
  });

  it('must take its locks again after they were taken away', () => {
    const run = broken();
    run.append({ type: 'locks.released' });
    run.append({ type: 'resume.requested', person: OLGA, interaction: 'i' });
    expect(run.settle()).toEqual({ do: 'preview', locked: false });
    run.preview();
    expect(run.settle()).toEqual({ do: 'acquire-locks' });
  });
});
