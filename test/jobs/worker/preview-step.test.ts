import { describe, expect, it } from '@jest/globals';
import { RefusedError } from '../../../src/core/errors.ts';
import type { RunState } from '../../../src/jobs/run/state.ts';
import type { Found, ReadJob } from '../../../src/jobs/steps/worker-context.ts';
import { previewStep } from '../../../src/jobs/worker/preview-step.ts';
import { Plan, type Step } from '../../../src/modules/contract/plan.ts';
import { STEP_KINDS } from '../../../src/modules/step-kinds.ts';
import { buildPlan, changeStep } from '../../helpers/runs.ts';
import { stub } from '../../helpers/stub.ts';

const STEP = changeStep('servers', ['redis-01']);

function preview(step: Step, find: () => Promise<Found> = () => Promise.resolve({})) {
  const stepKinds = { ...STEP_KINDS, script: { ...STEP_KINDS.script, preview: find } };
  const job = stub<ReadJob>({
    context: { stepKinds },
    state: stub<RunState>({}),
    signal: new AbortController().signal,
  });
  return previewStep(job, step, 'redis-01');
}

/** Returns a step as it comes back from the run log. */
function readBack(step: object): Step {
  const [stored = STEP] = Plan.parse({ ...buildPlan([]), steps: [step] }).steps;
  return stored;
}

describe('the preview of a step', () => {
  it("turns the kind's error into a problem that names the host", async () => {
    const refusal = new RefusedError('The disk is full.', { code: 'KEYBUZZ_TEST', fix: 'Free some space.' });
    expect(await preview(STEP, () => Promise.reject(refusal))).toMatchObject({
      changes: [],
      problems: [{ host: 'redis-01', step: 'servers', reason: 'redis-01: The disk is full.', fix: 'Free some space.' }],
    });
  });

  it.each([
    ['of an unknown kind', { kind: 'teleport' }],
    ['that lacks a field of its kind', { kind: 'force-unlock' }],
  ])('is a defect for a stored step %s', async (_what, fields) => {
    const step = readBack({ id: 'odd', title: 'Odd', risk: 'safe', places: ['keybuzz'], targets: [], ...fields });
    await expect(preview(step)).rejects.toMatchObject({ code: 'KEYBUZZ_STEP_UNKNOWN' });
  });
});

describe('a stored script step', () => {
  it('is invalid without its hash, instead of passing for another kind', () => {
    expect(() => readBack({ ...STEP, scriptHash: undefined })).toThrow('scriptHash');
  });
});
