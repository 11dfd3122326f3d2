import type { RunState } from '../run/state.ts';
import { withLogs } from './output.ts';
import { withRedisErrors } from './redis.ts';
import { openLog, type LogStore } from './run-log.ts';

/** How long one blocking read waits before it looks at the abort signal again, ms. */
const BLOCK_MS = 1_000;

function isOver(state: RunState, untilWaiting: boolean): boolean {
  if (state.status === 'ended') return true;
  return untilWaiting && (state.status === 'waiting-approval' || state.status === 'paused');
}

/**
 * Yields each new state of the run until it ends, the signal aborts or, with `untilWaiting`, it waits for people. Uses
 * its own connection, since it blocks in Redis.
 */
export async function* watchRun(
  store: LogStore,
  runId: string,
  { signal, untilWaiting }: { signal: AbortSignal; untilWaiting: boolean },
): AsyncGenerator<RunState> {
  const log = openLog(store, runId);
  const reader = store.redis.duplicate({ commandTimeout: BLOCK_MS * 10 });
  reader.on('error', () => undefined);
  try {
    let state = await log.refresh();
    yield await withLogs(store, state);
    while (!isOver(state, untilWaiting) && !signal.aborted) {
      await withRedisErrors(reader.xread('BLOCK', BLOCK_MS, 'STREAMS', store.keys.log(runId), `${state.seq}-0`));
      const newer = await log.refresh();
      if (newer.seq === state.seq) continue;
      state = newer;
      yield await withLogs(store, state);
    }
  } finally {
    reader.disconnect();
  }
}
