import { systemClock, type Clock } from '../../src/core/clock.ts';

/** A clock on which every sleep returns at once and moves the time forward. */
export interface VirtualClock extends Clock {
  sleptMs: number[];
}

export function createVirtualClock(startMs = 1_767_225_600_000): VirtualClock {
  let now = startMs;
  const sleptMs: number[] = [];
  return {
    sleptMs,
    nowMs: () => now,
    sleep: (ms) => {
      now += ms;
      sleptMs.push(ms);
      return new Promise((resolve) => setImmediate(resolve));
    },
  };
}

/** Skips the pauses of a bot's start, the only ones without a signal. The deadlines of its shutdown stay real. */
export const impatientClock: Clock = {
  ...systemClock,
  sleep: (ms, signal) => systemClock.sleep(signal === undefined ? 0 : ms, signal),
};
