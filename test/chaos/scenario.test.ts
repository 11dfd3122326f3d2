import { describe, expect, it } from '@jest/globals';
import { describeScenario, FAULT_KINDS, drawScenario } from './scenario.ts';

const SEEDS = Array.from({ length: 30 }, (_, index) => index + 1);

describe('the scenario of a seed', () => {
  it('is always the same, and differs from other seeds', () => {
    expect(SEEDS.map((seed) => drawScenario(seed))).toEqual(SEEDS.map((seed) => drawScenario(seed)));
    expect(new Set(SEEDS.map((seed) => describeScenario(drawScenario(seed)))).size).toBe(SEEDS.length);
  });

  it('covers every kind of fault and approval within thirty seeds', () => {
    const scenarios = SEEDS.map((seed) => drawScenario(seed));
    const kinds = new Set(scenarios.flatMap(({ faults }) => faults.map(({ kind }) => kind)));
    expect(FAULT_KINDS.filter((kind) => !kinds.has(kind))).toEqual([]);
    expect(new Set(scenarios.map(({ approving }) => approving)).size).toBe(5);
  });

  it('never kills a worker with a lease of a minute', () => {
    const blind = SEEDS.map((seed) => drawScenario(seed)).filter(({ isBlind }) => isBlind);
    const kinds = blind.flatMap(({ faults }) => faults.map(({ kind }) => kind));
    expect(blind.length).toBeGreaterThanOrEqual(2);
    expect(kinds.filter((kind) => kind === 'kill-worker' || kind === 'stop-worker')).toEqual([]);
  });
});
