import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { ChaosHosts } from '../chaos/hosts/hosts.ts';
import { openRealHosts } from '../chaos/hosts/real-hosts.ts';
import { describeScenario, drawScenario } from '../chaos/scenario.ts';
import { playAll, readSelection, type Outcome } from '../chaos/suite.ts';

const SELECTION = readSelection({ last: 20, shards: 4 });
const { seeds, scale } = SELECTION;

const TIMEOUT_MS = Math.max(1_200_000, seeds.length * 60_000);

describe(`${seeds.length} runs on real hosts, each with the faults of its seed`, () => {
  let hosts: ChaosHosts;
  let outcome: Outcome;

  beforeAll(async () => {
    hosts = await openRealHosts();
    const shared = () => Promise.resolve({ ...hosts, close: () => Promise.resolve() });
    outcome = await playAll(SELECTION, shared, 'fleet/chaos');
  }, TIMEOUT_MS);

  afterAll(async () => {
    await hosts.close();
  });

  it.each(seeds.map((seed) => ({ seed, what: describeScenario(drawScenario(seed, scale)) })))('$what', ({ seed }) => {
    expect(outcome.violations.get(seed)).toEqual([]);
  });
});
