import { HostError, KeybuzzError } from '../../core/errors.ts';
import { sha256 } from '../../core/hash.ts';
import { HetznerError, isLost } from '../../hetzner/index.ts';
import type { Step } from '../../modules/contract/plan.ts';
import { findHostState, type RunState } from '../run/state.ts';
import type { RunJob, LocalKind } from '../steps/worker-context.ts';
import { explainFailure } from './preview-step.ts';

/** True if the action may or may not have been carried out. Only an error that a kind throws on purpose proves a failure. */
function isUnknown(error: unknown): boolean {
  if (error instanceof HetznerError) return isLost(error);
  return error instanceof HostError || !(error instanceof KeybuzzError);
}

/**
 * Applies a step that the worker carries out itself, and logs its start and its result. Throws only when the worker must stop,
 * or when Redis doesn't answer.
 */
export async function applyLocally(
  job: RunJob,
  kind: Pick<LocalKind, 'apply'>,
  step: Step,
  host: string,
): Promise<void> {
  const { log } = job;
  const at = { step: step.id, host };
  const find = (state: RunState) => findHostState(state, step.id, host);
  const state = await log.append((now) => {
    const found = find(now);
    if (found === undefined || found.status === 'running' || found.attempt >= now.attempt) return undefined;
    return { type: 'host.started', ...at, attempt: now.attempt, work: now.attempt };
  });
  const started = find(state);
  if (started?.status !== 'running') return;
  const outcome = await kind.apply({ ...job, state }, step, host).then(
    (changes) => ({ outcome: 'ok' as const, changes, reason: '', fix: '' }),
    (error: unknown) => {
      const { reason, fix } = explainFailure(job, step, host, error);
      return { outcome: isUnknown(error) ? ('unknown' as const) : ('failed' as const), changes: [], reason, fix };
    },
  );
  const nothingPrinted = { exitCode: null, tail: [], outputBytes: 0, outputHash: sha256('') };
  await log.append((now) => {
    const found = find(now);
    if (found?.status !== 'running' || found.attempt !== started.attempt) return undefined;
    return { type: 'host.finished', ...at, attempt: started.attempt, ...outcome, ...nothingPrinted };
  });
}
