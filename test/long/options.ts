import { describe, it } from '@jest/globals';

// The runner passes its options to the tests in these environment variables. Nobody sets them by hand.
const { KEYBUZZ_LONG, KEYBUZZ_SEEDS } = process.env;

/** Whether `npm run test:long` runs this file. If not, the file only runs the tests that CI has time for. */
export const isLong = KEYBUZZ_LONG === '1';

/** A test that CI skips. */
export const itLong = isLong ? it : it.skip;

/** Tests that CI skips, with their set-up. */
export const describeLong = isLong ? describe : describe.skip;

/** The seeds that `npm run test:long` has chosen for this file. In other runs, the seeds from `first` to `last`. */
export function readSeeds(first: number, last: number): number[] {
  return KEYBUZZ_SEEDS?.split(',').map(Number) ?? Array.from({ length: last - first + 1 }, (_, at) => first + at);
}
