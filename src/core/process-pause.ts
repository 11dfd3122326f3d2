const CHECK_INTERVAL_MS = 250;

/** An interval this long means the process was paused: by SIGSTOP, a suspended machine or extreme load. */
export const PROCESS_PAUSE_MS = 2_000;

/**
 * Detects whether this process is paused between this call and the call of the returned function, which returns true if
 * it was. After a pause a timeout proves nothing: overdue timers fire before the replies that have arrived are read.
 * A pause that is shorter than `atLeastMs` doesn't count.
 */
export function watchProcessPause(atLeastMs = PROCESS_PAUSE_MS): () => boolean {
  let lastCheckMs = performance.now();
  let wasPaused = false;
  let isOver = false;
  const check = (): void => {
    const nowMs = performance.now();
    wasPaused ||= nowMs - lastCheckMs >= atLeastMs;
    lastCheckMs = nowMs;
  };
  const timer = setInterval(check, CHECK_INTERVAL_MS).unref();
  return () => {
    clearInterval(timer);
    if (!isOver) check();
    isOver = true;
    return wasPaused;
  };
}
