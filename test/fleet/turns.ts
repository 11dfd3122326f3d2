import { describe, it } from '@jest/globals';
import { readSeeds } from '../long/options.ts';

// Many tests fit both a cluster that KeyBuzz has deployed and a cluster that it has adopted. A long run has time for
// each of these tests once, so the two layouts take turns: the seed decides which layout gets which test, and the seed
// changes every week. `--seeds=1,2` runs every test on both layouts.

export type Layout = 'deployed' | 'adopted';

function hasTurn(layout: Layout, position: number, seeds: readonly number[]): boolean {
  return seeds.some((seed) => (seed + position) % 2 === (layout === 'deployed' ? 1 : 0));
}

/**
 * Returns an `it` that skips every second test. The other layout runs exactly the tests that this layout skips, so no
 * test may depend on another test that is declared with this `it`.
 */
export function takeTurns(layout: Layout, seeds = readSeeds(1, 2)) {
  let position = -1;
  return (title: string, test: () => Promise<void>): void => {
    position += 1;
    (hasTurn(layout, position, seeds) ? it : it.skip)(title, test);
  };
}

/** `describe` if it is this layout's turn, else `describe.skip`. It is for tests that build on each other. */
export function describeInTurn(layout: Layout) {
  return hasTurn(layout, 0, readSeeds(1, 2)) ? describe : describe.skip;
}
