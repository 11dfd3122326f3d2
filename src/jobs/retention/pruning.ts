import { DAY_MS } from '../../core/clock.ts';
import { repeat } from '../../core/repeat.ts';
import type { WorkerContext } from '../steps/worker-context.ts';
import type { Closer } from '../store/types.ts';
import { pruneRuns } from './runs.ts';

/** Expired data is removed once in this many sweeps. */
export const SWEEPS_APART = 60;

/** Keeps Redis small. It has its own timer, so that a backlog does not hold up the sweep. */
export function startPruning(
  { store, queues, warn }: Pick<WorkerContext, 'store' | 'queues' | 'warn'>,
  sweepMs: number,
): Closer {
  const stop = new AbortController();

  async function prune(): Promise<void> {
    await pruneRuns(store, stop.signal);
    await queues.dropReports(DAY_MS);
  }

  const stopRepeating = repeat(SWEEPS_APART * sweepMs, prune, (error) => warn('could not remove expired data', error));
  return () => {
    stop.abort();
    return stopRepeating();
  };
}
