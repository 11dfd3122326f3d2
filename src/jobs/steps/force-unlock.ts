import { CommandError, DefectError, RefusedError } from '../../core/errors.ts';
import { type ForceUnlockStep, BOT_ITSELF } from '../../modules/contract/plan.ts';
import { describeHolder, type Holder } from '../locks/locks.ts';
import type { Change } from '../run/events.ts';
import type { Preview } from '../run/preview.ts';
import type { RunState } from '../run/state.ts';
import { createKeys } from '../store/keys.ts';
import { withRedisErrors } from '../store/redis.ts';
import { openLog } from '../store/run-log.ts';
import type { WorkerContext } from './worker-context.ts';

/** Names the exact holder: the approval covers taking the lock from this one only. */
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

/** Who would lose the lock; no change when nobody holds it. A run that has taken it since the request is a problem. */
export async function previewForceUnlock(context: WorkerContext, step: ForceUnlockStep): Promise<Preview> {
  const holder = await findHolder(context, step.lock);
  if (holder !== undefined && holder.run !== '' && holder.run !== step.run) {
    const problem = { host: BOT_ITSELF, step: step.id, reason: describeMove(step), fix: MOVED_FIX, isFinal: true };
    return { changes: [], diffs: [], problems: [problem], isUnreachable: false };
  }
  const changes = holder === undefined ? [] : [describeChange(step, holder)];
  return { changes, diffs: [], problems: [], isUnreachable: false };
}

/** The newest state of a run; undefined when its log can't be read. */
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
 * Tells every run that has lost this lock, by an event in its log: it must acquire its locks again before it continues.
 * Finds these runs by what their logs say they hold, not by what was just released: the worker that released the lock
 * may have died before it told the run. A run is only told after the release. Before it, the run would get the lock
 * back with the same fence.
 */
async function notifyPreviousHolders(context: WorkerContext, lock: string): Promise<void> {
  const { store, queues } = context;
  const fenceIn = (state: RunState | undefined) => state?.fences.find((fence) => fence.lock === lock)?.number;
  const ids = await withRedisErrors(store.redis.zrange(createKeys(store.prefix).open, 0, '-1'));
  // Read the logs first: a fence in a log that no longer holds the lock afterwards is lost.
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

/**
 * Releases the lock if the approved holder still has it, and tells every run that has lost it, also in an earlier try
 * that was interrupted. Throws RefusedError when somebody else holds it now.
 */
export async function forceUnlockApproved(
  context: WorkerContext,
  state: RunState,
  step: ForceUnlockStep,
): Promise<Change[]> {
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
}
