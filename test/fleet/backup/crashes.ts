import { expect } from '@jest/globals';
import type { RunState } from '../../../src/jobs/index.ts';
import { describeOutcome, hasStopped } from '../../helpers/slack/runs.ts';
import type { LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { approveAll, approved, resume } from '../operator.ts';

/** What goes wrong once a step has begun, by the step's id, in the order of the plan. */
export type Faults = Record<string, () => Promise<void>>;

/** Gives `restore <target>` both approvals, without waiting for its end. */
export async function startRestore(real: LiveDeployment, target: string): Promise<RunState> {
  return real.decide('approver2', await approved(real, `restore ${target}`), 'approve');
}

/** Waits until the step has begun on a host. A run that is paused meanwhile is resumed. */
async function reach(real: LiveDeployment, run: RunState, step: string): Promise<void> {
  const hasBegun = ({ steps }: RunState) =>
    steps.some(({ id, hosts }) => id === step && hosts.some(({ attempt }) => attempt > 0));
  const state = await real.when(run, (now) => hasBegun(now) || hasStopped(now));
  if (hasBegun(state)) return;
  expect(describeOutcome(state)).toMatch(/^paused/);
  await real.decide('operator', run, 'resume');
  const resumed = await real.when(run, (now) => hasBegun(now) || hasStopped(now));
  if (!hasBegun(resumed)) throw new Error(`Before the step ${step}: ${describeOutcome(resumed)}`);
}

/** Starts a restore, and cancels it during this step. */
export async function cancelRestore(real: LiveDeployment, target: string, step: string): Promise<RunState> {
  const run = await startRestore(real, target);
  await reach(real, run, step);
  await real.slack.person('operator').command('#ops', '/keybuzz', `cancel ${run.runId}`);
  const cancelled = await real.when(run, hasStopped);
  expect(describeOutcome(cancelled)).toMatch(/^cancelled/);
  return cancelled;
}

/** At each of these steps, the worker is killed and a new one starts. */
export function killWorkerAt(real: LiveDeployment, steps: string[]): Faults {
  const killWorker = async () => {
    await real.worker.end('SIGKILL');
    real.worker = await real.start('worker');
  };
  return Object.fromEntries(steps.map((step) => [step, killWorker]));
}

/** Runs a restore that must end well despite the faults, and calls `look` throughout. */
export async function restoreDespite(
  real: LiveDeployment,
  target: string,
  faults: Faults,
  look: () => Promise<unknown> = () => Promise.resolve(),
): Promise<RunState> {
  let isOver = false;
  const watching = until('the end of the restore', 1_200_000, () => look().then(() => isOver || undefined), 500);
  try {
    const run = await startRestore(real, target);
    for (const [step, fault] of Object.entries(faults)) {
      await reach(real, run, step);
      await fault();
    }
    if ((await real.when(run, hasStopped)).status === 'paused') await resume(real, run);
    const done = await approveAll(real, run);
    expect(describeOutcome(done)).toMatch(/^ok/);
    return done;
  } finally {
    isOver = true;
    await watching;
  }
}
