import { beforeAll, describe, expect, it } from '@jest/globals';
import { openLoopbackHosts } from './hosts/loopback-hosts.ts';
import { describeScenario, FAULT_KINDS, drawScenario } from './scenario.ts';
import { playAll, readSelection, type Outcome } from './suite.ts';

const SELECTION = readSelection({ last: 30, shards: 8 });
const { seeds, scale } = SELECTION;

/** Enough for a five times slower machine and one or two stuck seeds. */
const TIMEOUT_MS = Math.max(900_000, seeds.length * 60_000);

describe(`${seeds.length} runs on hosts in this process, each with the faults of its seed`, () => {
  let outcome: Outcome;

  beforeAll(async () => {
    outcome = await playAll(SELECTION, openLoopbackHosts, 'chaos/seeds');
  }, TIMEOUT_MS);

  it.each(seeds.map((seed) => ({ seed, what: describeScenario(drawScenario(seed, scale)) })))('$what', ({ seed }) => {
    expect(outcome.violations.get(seed)).toEqual([]);
  });

  if (seeds.length >= 30) {
    it('covered every kind of fault', () => {
      const all = outcome.played.flatMap(({ injected }) => injected.filter(({ hit }) => hit));
      expect(FAULT_KINDS.filter((kind) => !all.some((one) => one.kind === kind))).toEqual([]);
    });
  }
});
