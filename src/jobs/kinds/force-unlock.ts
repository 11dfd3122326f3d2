import * as z from 'zod';
import { CommandError, DefectError, RefusedError } from '../../core/errors.ts';
import { FUTILE } from '../../modules/contract/findings.ts';
import { BOT_ITSELF, LocalStepBase } from '../../modules/contract/plan.ts';
import { describeHolder, type Holder } from '../locks/locks.ts';
import type { Change } from '../run/events.ts';
import type { RunState } from '../run/state.ts';
import { openLog } from '../store/run-log.ts';
import type { WorkerContext, LocalKind } from '../steps/worker-context.ts';

const ForceUnlockStep = LocalStepBase.extend({
  kind: z.literal('force-unlock'),
  lock: z.string(),
  /**
   * The ID of the only run that may lose the lock, because the plan has the scopes of that run. If the field is missing, the step
   * only takes the lock from a person.
   */
  run: z.string().optional(),
});
export type ForceUnlockStep = z.infer<typeof ForceUnlockStep>;

declare module '../../modules/contract/plan.ts' {
  interface StepsByKind {
    'force-unlock': ForceUnlockStep;
  }
}

/** The change names the exact holder, so the approval covers no other holder. */
function describeChange(step: ForceUnlockStep, holder: Holder): Change {
  const since = holder.since.slice(0, 16).replace('T', ' ');
  const detail = `taken from ${describeHolder(holder)}, locked since ${since} UTC (fence ${holder.fence})`;
  return { host: BOT_ITSELF, step: step.id, kind: 'lock', target: step.lock, detail };
}

async function findHolder(context: WorkerContext, lock: string): Promise<Holder | undefined> {
  return (await context.locks.list()).find((holder) => holder.lock === lock);
}

const MOVED_FIX = 'Type `lock` to see who. Then try again if you still need it.';

const describeMove = ({ lock }: ForceUnlockStep): string => `Someone else has the lock ${lock} now.`;

/** Returns the newest state of a run, or undefined if its log can't be read. */
async function readRun({ store, warn }: WorkerContext, runId: string): Promise<RunState | undefined> {
  try {
    return await openLog(store, runId).refresh();
  } catch (error) {
    if (!(error instanceof CommandError || error instanceof DefectError)) throw error;
    warn(`could not read run ${runId}`, error);
    return undefined;
  }
}

/**
 * Appends an event to the log of every run that has lost this lock. Such a run must take its locks again before it continues.
 * The runs are found by the locks that their logs claim, because the worker that released the lock may have died before it
 * told them. A run is only told after the release. Before the release, it would get the lock back with the same fencing number.
 */
async function notifyPreviousHolders(context: WorkerContext, lock: string): Promise<void> {
  const { store, queues } = context;
  const fenceIn = (state: RunState | undefined) => state?.fences.find((fence) => fence.lock === lock)?.number;
  const ids = await store.redis.zrange(store.keys.open, 0, '-1');
  // The logs are read before the lock. A run that claimed the lock then, and doesn't hold it afterwards, has lost it.
  const claims: { runId: string; number: number }[] = [];
  for (const runId of ids) {
    const number = fenceIn(await readRun(context, runId));
    if (number !== undefined) claims.push({ runId, number });
  }
  const holder = await findHolder(context, lock);
  for (const { runId, number } of claims) {
    if (holder?.run === runId && holder.fence === number) continue;
    await openLog(store, runId).append((state) =>
      state.status !== 'ended' && fenceIn(state) === number ? { type: 'locks.released' } : undefined,
    );
    await queues.enqueue(runId);
  }
}

/** Takes a lock away from the holder that the preview names. */
export const forceUnlock: LocalKind<ForceUnlockStep> = {
  schema: ForceUnlockStep,

  async preview({ context }, step) {
    const holder = await findHolder(context, step.lock);
    if (holder === undefined) return {};
    if (holder.run === '' || holder.run === step.run) return { changes: [describeChange(step, holder)] };
    throw new RefusedError(describeMove(step), { code: FUTILE, fix: MOVED_FIX });
  },

  async apply({ context, state }, step) {
    // An earlier worker may have released the lock, and then have died.
    await notifyPreviousHolders(context, step.lock);
    const holder = await findHolder(context, step.lock);
    if (holder === undefined) return [];
    const change = describeChange(step, holder);
    const isApproved = state.approval?.changes.some((shown) => shown.detail === change.detail) ?? true;
    const waiting = isApproved ? await context.locks.releaseHolder(holder) : undefined;
    if (waiting === undefined) {
      throw new RefusedError(describeMove(step), { code: 'KEYBUZZ_LOCK_MOVED', fix: MOVED_FIX });
    }
    await notifyPreviousHolders(context, step.lock);
    for (const runId of waiting) await context.queues.enqueue(runId);
    return [change];
  },
};
