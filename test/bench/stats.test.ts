import { describe, expect, it } from '@jest/globals';
import { withFigures } from './page.ts';
import {
  measureInTurn,
  computePercentile,
  computeRatios,
  getSamples,
  shown,
  computeSpread,
  formatTable,
  assessTarget,
} from './stats.ts';

describe('a spread', () => {
  it('has the middle sample, or the mean of the two in the middle, whatever their order', () => {
    expect(computeSpread([9, 1, 5])).toEqual({ median: 5, min: 1, max: 9, samples: 3 });
    expect(computeSpread([4, 1, 2, 9]).median).toBe(3);
  });

  it('throws without samples', () => {
    expect(() => computeSpread([])).toThrow('at least one sample');
  });
});

describe('a percentile', () => {
  it('is one of the samples, and the worst one when there are few', () => {
    const hundred = Array.from({ length: 100 }, (_, index) => index + 1);
    expect(computePercentile(hundred, 0.99)).toBe(99);
    expect(computePercentile([3, 1, 2], 0.99)).toBe(3);
  });
});

describe('ratios', () => {
  it('pair the samples of the same round', () => {
    expect(computeRatios([1, 20], [2, 10])).toEqual([0.5, 2]);
  });

  it('refuse samples of different rounds', () => {
    expect(() => computeRatios([1], [1, 2])).toThrow('cannot be paired');
  });
});

describe('measuring in turn', () => {
  it('counts every round but the first, and starts each with another contender', async () => {
    const seen: string[] = [];
    const contender = (name: string) => ({ name, measure: () => Promise.resolve(seen.push(name)) });
    const samples = await measureInTurn([contender('a'), contender('b'), contender('c')], 3);
    expect(seen.join('')).toBe('abc' + 'abc' + 'bac' + 'cab');
    expect(getSamples(samples, 'a')).toEqual([4, 8, 11]);
    expect(getSamples(samples, 'c')).toHaveLength(3);
  });

  it('throws for a contender that did not take part', () => {
    expect(() => getSamples(new Map(), 'clush')).toThrow('clush');
  });
});

describe('a table', () => {
  const figure = { what: 'warm: a / b', unit: 'x' as const, ...computeSpread([0.411, 0.4, 0.45]), target: 0.45 };

  it('shows median, range and target, and whether it was missed', () => {
    const row = (median: number) => formatTable([{ ...figure, median }]).split('\n')[2];
    expect(row(0.411)).toBe('| warm: a / b | 0.41 x | 0.40 to 0.45 x | ≤ 0.45 x |');
    expect(row(0.46)).toBe('| warm: a / b | 0.46 x | 0.40 to 0.45 x | ≤ 0.45 x: missed |');
  });

  it('shows no range for a single sample', () => {
    const once = { what: 'lost', unit: '' as const, ...computeSpread([0]) };
    expect(formatTable([once]).split('\n')[2]).toBe('| lost | 0      |       |        |');
  });

  it('compares the median with the target, if there is one', () => {
    expect(assessTarget({ ...figure, median: 0.46 })).toBe('missed');
    expect(assessTarget({ what: '', unit: 'ms', ...computeSpread([1]) })).toBe('');
  });

  it('shows digits that can be compared', () => {
    expect([3.168, 41.23, 1204.4, 7].map(shown)).toEqual(['3.17', '41.2', '1204', '7']);
  });
});

describe('the page', () => {
  const page = 'before\n<!-- figures of a -->\nold\n<!-- end of a -->\nafter\n';

  it('replaces the old figures', () => {
    const once = withFigures(page, 'a', 'new');
    expect(once).toBe('before\n<!-- figures of a -->\n\nnew\n\n<!-- end of a -->\nafter\n');
    expect(withFigures(once, 'a', 'new')).toBe(once);
  });

  it('refuses figures for which it has no markers', () => {
    expect(() => withFigures(page, 'b', 'new')).toThrow('no place for b');
  });
});
