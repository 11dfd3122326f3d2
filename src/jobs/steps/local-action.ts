import { HostError } from '../../core/errors.ts';
import { sha256 } from '../../core/hash.ts';
import { HetznerError, isLost } from '../../hetzner/index.ts';
import type { AdoptStep, EnrollStep, ForceUnlockStep, GitStep } from '../../modules/contract/plan.ts';
import type { Change } from '../run/events.ts';
import { toProblem, type Preview } from '../run/preview.ts';
import { findHostState, type RunState } from '../run/state.ts';
import { isRedisFailure } from '../store/redis.ts';
import type { RunLog } from '../store/run-log.ts';
import { previewAdopt, recordAdoption } from './adopt.ts';
import { writeApprovedKey, previewEnroll } from './enroll.ts';
import { previewForceUnlock, forceUnlockApproved } from './force-unlock.ts';
import { commitImage } from './release.ts';
import type { WorkerContext } from './worker-context.ts';

/** A step that the worker does itself, without a script on a host. */
export type LocalStep = EnrollStep | ForceUnlockStep | AdoptStep;

/** What the step would do for this host. */
export function previewLocal(
  context: WorkerContext,
  state: RunState,
  { step, host }: { step: LocalStep; host: string },
  signal: AbortSignal,
): Promise<Preview> {
  if (step.kind === 'adopt') return previewAdopt(context, step, signal);
  return step.kind === 'enroll' ? previewEnroll(context, state, step, host) : previewForceUnlock(context, step);
}

function perform(context: WorkerContext, state: RunState, step: LocalStep | GitStep, host: string): Promise<Change[]> {
  if (step.kind === 'git') return commitImage(context, state, step);
  if (step.kind === 'adopt') return recordAdoption(context, step);
  return step.kind === 'enroll'
    ? writeApprovedKey(context, state, step, host)
    : forceUnlockApproved(context, state, step);
}

/** True when the action may or may not have been carried out. */
function isUnknown(error: unknown): boolean {
  return error instanceof HostError || (error instanceof HetznerError && isLost(error));
}

/** The part of a step on one host (or load balancer, zone, lock) that this worker does itself. */
export interface LocalTask {
  log: RunLog;
  step: string;
  host: string;
  signal: AbortSignal;
}

/**
 * Performs the action and logs its result. The action must be safe to repeat: a worker that takes over does it again.
 * Throws when the worker must stop, or Redis does not answer.
 */
export async function doLocally(
  { log, step, host, signal }: LocalTask,
  perform: (state: RunState) => Promise<Change[]>,
): Promise<void> {
  const at = { step, host };
  const find = (state: RunState) => findHostState(state, step, host);
  const state = await log.append((now) => {
    const found = find(now);
    if (found === undefined || found.status === 'running' || found.attempt >= now.attempt) return undefined;
    return { type: 'host.started', ...at, attempt: now.attempt, work: now.attempt };
  });
  const started = find(state);
  if (started?.status !== 'running') return;
  const outcome = await perform(state).then(
    (changes) => ({ outcome: 'ok' as const, changes, reason: '', fix: '' }),
    (error: unknown) => {
      signal.throwIfAborted();
      if (isRedisFailure(error)) throw error;
      const { reason, fix } = toProblem(step, host, error);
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

/** Performs a step on the worker's own files, KeyBuzz's Redis or Git. */
export async function workLocally(
  context: WorkerContext,
  task: Omit<LocalTask, 'step'> & { step: LocalStep | GitStep },
): Promise<void> {
  const { step } = task;
  await doLocally({ ...task, step: step.id }, (state) => perform(context, state, step, task.host));
}
