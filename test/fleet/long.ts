import { describe, it } from '@jest/globals';

/** Whether to run all tests and not only those that CI has time for: `npm run test:long`. */
export const isLong = process.env.KEYBUZZ_LONG === '1';

/** A test that CI skips. */
export const itLong = isLong ? it : it.skip;

/** Tests that CI skips, with their set-up. */
export const describeLong = isLong ? describe : describe.skip;
