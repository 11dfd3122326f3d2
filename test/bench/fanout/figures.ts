import { computeRatios, getSamples, computeSpread, type Figure } from '../stats.ts';

/** A line for each tool: what it took, ms. */
export function timeFigures(phase: string, samples: ReadonlyMap<string, number[]>): Figure[] {
  return [...samples].map(([name, took]) => ({ what: `${phase}: ${name}`, unit: 'ms', ...computeSpread(took) }));
}

/** A line for the first of the two in relation to the second, paired by rounds. */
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
