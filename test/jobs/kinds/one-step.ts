import type { Preview } from '../../../src/jobs/run/preview.ts';
import type { Change } from '../../../src/jobs/run/events.ts';
import type { RunState } from '../../../src/jobs/run/state.ts';
import type { LocalKind, WorkerContext } from '../../../src/jobs/steps/worker-context.ts';
import { openReadJob, previewStep } from '../../../src/jobs/worker/preview-step.ts';
import type { Step } from '../../../src/modules/contract/plan.ts';
import { STEP_KINDS } from '../../../src/modules/step-kinds.ts';
import { stub } from '../../helpers/stub.ts';

const { signal } = new AbortController();

/** Previews one step on one host, as a worker with this context does at the start of a run. */
export async function previewOne(context: WorkerContext, step: Step, host: string): Promise<Preview> {
  const state = stub<RunState>({ plan: { steps: [step] }, steps: [] });
  return previewStep(await openReadJob({ ...context, stepKinds: STEP_KINDS }, state, signal), step, host);
}

/** Applies one step on one host, without a run log. */
export function applyOne<S extends Step>(
  kind: LocalKind<S>,
  job: { context: WorkerContext; state: RunState },
  step: S,
  host: string,
): Promise<Change[]> {
  return kind.apply(stub({ ...job, signal }), step, host);
}
