import type { Step } from '../../modules/contract/plan.ts';
import type { HostState, RunState, StepState } from './state.ts';

// The steps of a release are `rollout` and its clean-up `recover`; through Git, also `commit` and its clean-up `revert`.

/** The exit code by which a script says that another host may do better. */
const TRY_ANOTHER = 75;

/** For a step that any host can do: whether this result is that of the step. */
export function isConclusive({ exitCode }: Pick<HostState, 'exitCode'>): boolean {
  return exitCode !== null && exitCode !== TRY_ANOTHER;
}

/** The progress of the step with this ID. */
export function findStep({ steps }: Pick<RunState, 'steps'>, id: string): StepState | undefined {
  return steps.find((step) => step.id === id);
}

/** The facts of the host that has done a step which any host can do. */
export function readFacts(step: StepState | undefined): HostState['facts'] {
  return step?.hosts.find(isConclusive)?.facts ?? {};
}

/** True for the clean-up of a release. It isn't previewed. */
export function isRollback(step: Step | undefined): boolean {
  return (step?.kind === 'script' || step?.kind === 'git') && step.isRollback === true;
}

/** Whether the rollout has succeeded. A cancelled run doesn't finish that step. */
export function isReleased(state: RunState): boolean {
  return findStep(state, 'rollout')?.hosts.some(({ status }) => status === 'ok') === true;
}

/** Whether a rollback step has anything to do. */
export function needsRollback(state: RunState, step: Step): boolean {
  const rollout = findStep(state, 'rollout');
  if (state.preview?.changes.length === 0 || isReleased(state) || readFacts(rollout).outcome === 'replaced')
    return false;
  // Only Git itself knows whether a push that failed has arrived.
  if (step.kind === 'git') return true;
  return (
    state.steps.some(({ hosts }) => hosts.some(({ changes }) => changes.length > 0)) || rollout?.status !== 'pending'
  );
}
