import { computeRatios, getSamples, computeSpread, type Figure } from '../stats.ts';

/** A line for each tool with its time, ms. */
export function timeFigures(phase: string, samples: ReadonlyMap<string, number[]>): Figure[] {
  return [...samples].map(([name, took]) => ({ what: `${phase}: ${name}`, unit: 'ms', ...computeSpread(took) }));
}

/** A line with the ratio of the first to the second, paired by round. */
export function ratioFigure(
  phase: string,
  samples: ReadonlyMap<string, number[]>,
  [ours, theirs]: readonly [string, string],
  target?: number,
): Figure {
  const ratios = computeRatios(getSamples(samples, ours), getSamples(samples, theirs));
  const aim = target === undefined ? {} : { target };
  return { what: `${phase}: ${ours} / ${theirs}`, unit: 'x', ...computeSpread(ratios), ...aim };
}
