/** The median, minimum and maximum of some measurements; `samples` is their number. */
export interface Spread {
  median: number;
  min: number;
  max: number;
  samples: number;
}

/** One line of a bench's table. */
export interface Figure extends Spread {
  /** What was measured, clear without the code: `warm: keybuzz / parallel-ssh`. */
  what: string;
  /** `x` is a ratio without unit, `` a plain count. */
  unit: 'ms' | 's' | 'x' | 'MiB' | '';
  /** The highest acceptable median; a figure without it is only shown. */
  target?: number;
}

/** Throws without samples: a zero would look like a good result. */
export function computeSpread(samples: readonly number[]): Spread {
  const sorted = [...samples].sort((a, b) => a - b);
  const last = sorted.length - 1;
  const [lower, upper, min, max] = [sorted[Math.floor(last / 2)], sorted[Math.ceil(last / 2)], sorted[0], sorted[last]];
  if (lower === undefined || upper === undefined || min === undefined || max === undefined) {
    throw new Error('A figure needs at least one sample.');
  }
  return { median: (lower + upper) / 2, min, max, samples: sorted.length };
}

/** The value below which a share (0.99) of the samples lies: the nearest rank, never between two samples. */
export function computePercentile(samples: readonly number[], share: number): number {
  const sorted = [...samples].sort((a, b) => a - b);
  const value = sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)];
  if (value === undefined) throw new Error('A percentile needs at least one sample.');
  return value;
}

/**
 * Round by round, ours divided by theirs: both were measured within the same moment, so that a machine that is slow for a
 * while is slow for both. Throws when they were not measured in the same rounds.
 */
export function computeRatios(ours: readonly number[], theirs: readonly number[]): number[] {
  if (ours.length !== theirs.length) throw new Error(`${ours.length} rounds cannot be paired with ${theirs.length}.`);
  return ours.map((value, round) => value / (theirs[round] ?? Number.NaN));
}

/** Round by round, ours minus theirs; see {@link computeRatios}. */
export function computeDifferences(ours: readonly number[], theirs: readonly number[]): number[] {
  if (ours.length !== theirs.length) throw new Error(`${ours.length} rounds cannot be paired with ${theirs.length}.`);
  return ours.map((value, round) => value - (theirs[round] ?? Number.NaN));
}

/** Something that is measured in every round: does its work once, and returns its time in the figure's unit. */
export interface Contender {
  name: string;
  measure(): Promise<number>;
}

/**
 * Measures all of them in every round, each round in another order (it begins with the next one, and the others of every
 * second round go backwards), after one round that is not counted. Gives each one's samples by name, in the order of the rounds.
 */
export async function measureInTurn(contenders: readonly Contender[], rounds: number): Promise<Map<string, number[]>> {
  const samples = new Map(contenders.map(({ name }) => [name, [] as number[]]));
  for (let round = -1; round < rounds; round += 1) {
    const first = Math.max(0, round) % contenders.length;
    const others = [...contenders.slice(first + 1), ...contenders.slice(0, first)];
    if (round % 2 === 1) others.reverse();
    for (const contender of [...contenders.slice(first, first + 1), ...others]) {
      const value = await contender.measure();
      if (round >= 0) samples.get(contender.name)?.push(value);
    }
  }
  return samples;
}

/** The samples of a contender that took part. */
export function getSamples(samples: ReadonlyMap<string, number[]>, name: string): number[] {
  const found = samples.get(name);
  if (found === undefined) throw new Error(`Nothing called ${name} was measured.`);
  return found;
}

/** `met`, `missed` or nothing, for a figure's target. */
export function assessTarget({ median, target }: Figure): string {
  if (target === undefined) return '';
  return median <= target ? 'met' : 'missed';
}

/** Enough digits to compare, and no more: 3.17, 0.41, 125, 1204. */
export function shown(value: number): string {
  if (Number.isInteger(value)) return `${value}`;
  const size = Math.abs(value);
  return value.toFixed(size >= 100 ? 0 : size >= 10 ? 1 : 2);
}

const HEADINGS = ['what', 'median', 'range', 'target'];

/** The table as Markdown, its columns aligned: the same text for the screen and for docs/bench.md. */
export function formatTable(figures: readonly Figure[]): string {
  const withUnit = (value: string, unit: string): string => `${value}${unit === '' ? '' : ` ${unit}`}`;
  const rows = figures.map((figure) => {
    const { what, median, min, max, unit, target } = figure;
    return [
      what,
      withUnit(shown(median), unit),
      min === max ? '' : withUnit(`${shown(min)} to ${shown(max)}`, unit),
      target === undefined
        ? ''
        : `≤ ${withUnit(shown(target), unit)}${assessTarget(figure) === 'missed' ? ': missed' : ''}`,
    ];
  });
  const widths = HEADINGS.map((heading, column) =>
    Math.max(3, heading.length, ...rows.map((row) => (row[column] ?? '').length)),
  );
  const line = (cells: readonly string[]): string =>
    `| ${widths.map((width, column) => (cells[column] ?? '').padEnd(width)).join(' | ')} |`;
  const rule = widths.map((width) => '-'.repeat(width));
  return [HEADINGS, rule, ...rows].map(line).join('\n');
}
