import { setTimeout as delay } from 'node:timers/promises';
import { reduce, type Engine, type RunEvent, type RunState } from '../../src/jobs/index.ts';

/** Follows a run's log, even while Redis restarts. */
export interface RunWatcher {
  readonly runId: string;
  readonly events: readonly RunEvent[];
  readonly state: RunState | undefined;
  /** Resolves with the first result of `find`; rejects after `timeoutMs` with the run's state. */
  until<T>(what: string, timeoutMs: number, find: (watcher: RunWatcher) => T | undefined | false): Promise<T>;
  stop(): Promise<void>;
}

const RETRY_MS = 100;

/** Watches a run until it ends or `stop` is called. Retries while the engine doesn't answer. */
export function watchRun(engine: Engine, runId: string): RunWatcher {
  let events: readonly RunEvent[] = [];
  const stopping = new AbortController();
  const listeners = new Set<() => void>();

  async function follow(): Promise<void> {
    while (!stopping.signal.aborted) {
      try {
        for await (const { seq } of engine.watch(runId, { signal: stopping.signal, untilWaiting: false })) {
          if (seq > events.length) events = await engine.events(runId);
          for (const listener of Array.from(listeners)) listener();
        }
        if (events.at(-1)?.body.type === 'run.ended') return;
      } catch {
        await delay(RETRY_MS);
      }
    }
  }

  const following = follow();
  const watcher: RunWatcher = {
    runId,
    get events() {
      return events;
    },
    get state() {
      return reduce(runId, events);
    },
    until: (what, timeoutMs, find) =>
      new Promise((resolve, reject) => {
        const end = () => {
          clearTimeout(timer);
          listeners.delete(check);
        };
        const check = () => {
          const found = find(watcher);
          if (found === undefined || found === false) return;
          end();
          resolve(found);
        };
        const timer = setTimeout(() => {
          end();
          const { state } = watcher;
          const last = events.at(-1)?.body.type ?? 'no event';
          reject(
            new Error(
              `${what}: not within ${timeoutMs / 1000} s; run ${runId} is ${state?.status ?? '?'} after ${last}`,
            ),
          );
        }, timeoutMs);
        listeners.add(check);
        check();
      }),
    async stop() {
      stopping.abort();
      await following;
    },
  };
  return watcher;
}
