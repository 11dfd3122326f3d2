export interface Semaphore {
  /** Resolves with the function that releases the slot. Rejects with the signal's reason if it aborts first. */
  take(signal?: AbortSignal): Promise<() => void>;
}

/** At most `max` holders at a time; the others wait in order. */
export function createSemaphore(max: number): Semaphore {
  let taken = 0;
  const waiting = new Set<() => void>();

  const createRelease = (): (() => void) => {
    let hasReachedGoal = false;
    return () => {
      if (hasReachedGoal) return;
      hasReachedGoal = true;
      taken -= 1;
      const [next] = waiting;
      next?.();
    };
  };
  const take = (signal?: AbortSignal): Promise<() => void> =>
    new Promise((resolve, reject) => {
      const start = (): void => {
        taken += 1;
        waiting.delete(start);
        signal?.removeEventListener('abort', abort);
        resolve(createRelease());
      };
      const abort = (): void => {
        waiting.delete(start);
        reject(signal?.reason as Error);
      };
      if (signal?.aborted) {
        abort();
      } else if (taken < max) {
        start();
      } else {
        waiting.add(start);
        signal?.addEventListener('abort', abort, { once: true });
      }
    });
  return { take };
}
