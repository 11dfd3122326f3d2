import { setTimeout as delay } from 'node:timers/promises';
import { isScript } from '../../modules/contract/plan.ts';
import { followDetached, inspectDetached, type RunKey } from '../../ssh/index.ts';
import type { RunState } from '../run/state.ts';
import type { HostTask } from './host-task.ts';
import { getSshTarget, type WorkerContext } from './worker-context.ts';

/** Pause before asking an unreachable host again, ms. */
const POLL_MS = 500;

/** Work of earlier steps that may still be running on this host. */
function listOpenWork(state: RunState, task: HostTask): RunKey[] {
  const own = state.plan.steps.findIndex((step) => step.id === task.step.id);
  return state.plan.steps.slice(0, own).flatMap((step, index) => {
    if (!isScript(step) || step.mode === 'read') return [];
    const host = state.steps[index]?.hosts.find(({ host }) => host === task.host);
    if (host?.status !== 'unknown' || host.work === 0) return [];
    return [{ run: state.runId, step: step.id, attempt: host.work }];
  });
}

/**
 * Before a clean-up step: waits until no earlier work of this run on the host can interfere with it. Work that has not
 * started is forbidden to; running work may finish. Returns why the host could not be asked; undefined when the
 * clean-up may start.
 */
export async function awaitEarlierWork(
  context: WorkerContext,
  task: HostTask,
  state: RunState,
): Promise<string | undefined> {
  const target = getSshTarget(context, task.host);
  for (const key of listOpenWork(state, task)) {
    let lastContactMs = performance.now();
    for (;;) {
      // Decided before asking: if this process was paused, the host gets one more try.
      const isLast = performance.now() - lastContactMs >= context.unreachableMs;
      const { state: workState, reason } = await inspectDetached(context.pool, target, { key, how: 'forbid' });
      task.signal.throwIfAborted();
      if (workState === 'unknown' || workState === 'prepared') {
        if (isLast) return reason;
        await delay(POLL_MS, undefined, { signal: task.signal });
        continue;
      }
      if (workState !== 'running') break;
      const options = { key, redact: () => '', deadlineMs: context.unreachableMs };
      await followDetached(context.pool, target, { ...options, signal: task.signal });
      task.signal.throwIfAborted();
      lastContactMs = performance.now();
    }
  }
  return undefined;
}
