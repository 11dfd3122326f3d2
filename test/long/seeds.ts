import { drawIncidents, needsSshIfAdopted } from '../fleet/faults/sequence.ts';

/** Each week, a file gets the next `count` of the seeds from 1 to `last`. */
interface Rotation {
  readonly count: number;
  readonly last: number;
}

const ROTATIONS: readonly (Rotation & { readonly files: RegExp })[] = [
  { files: /^fleet\/chaos$/, count: 20, last: 100 },
  { files: /^chaos\/seeds$/, count: 100, last: 500 },
  { files: /^chaos\/hetzner$/, count: 60, last: 300 },
  { files: /^fleet\/redis\/points$/, count: 1, last: 10 },
  // See test/fleet/turns.ts.
  { files: /^fleet\/backup\/(?!k3s)\w+\/(?:deployed|adopted|rabbitmq|minio)$/, count: 1, last: 2 },
];

/** Each seed injects four faults. Seeds 1-3 together inject all twelve, and so do 4-6, 7-9 and 10-12. */
const FAULTS: Rotation = { count: 3, last: 12 };

const WEEK_MS = 7 * 24 * 3_600_000;
const A_MONDAY = Date.UTC(1970, 0, 5);

function rotate({ count, last }: Rotation, week: number): number[] {
  return Array.from({ length: count }, (_, at) => ((week * count + at) % last) + 1);
}

/** The one of a week's three seeds that the adopted service gets. The deployed service gets the other two. */
function chooseAdoptedSeed(service: string, week: number): number | undefined {
  const isPossible = (seed: number) => !drawIncidents(seed).some((incident) => needsSshIfAdopted(service, incident));
  const seeds = rotate(FAULTS, week).filter(isPossible);
  return seeds[Math.floor(week / (FAULTS.last / FAULTS.count)) % seeds.length];
}

/** The seeds of a job in the week of this time (ms since 1970). Returns undefined for a job that has no seeds. */
export function chooseSeeds(name: string, nowMs: number): number[] | undefined {
  const week = Math.floor((nowMs - A_MONDAY) / WEEK_MS);
  const [, service, layout] = /^fleet\/faults\/(\w+)-(deployed|adopted)$/.exec(name) ?? [];
  const rotation = ROTATIONS.find(({ files }) => files.test(name));
  if (service === undefined) return rotation && rotate(rotation, week);
  const adopted = chooseAdoptedSeed(service, week);
  return rotate(FAULTS, week).filter((seed) => (seed === adopted) === (layout === 'adopted'));
}

/** Reads the value of `--seeds`, such as `2,7` or `31-200`. Throws for anything else. */
export function parseSeeds(text: string): number[] {
  return text.split(',').flatMap((part) => {
    const [, first, last = first] = /^(\d{1,6})(?:-(\d{1,6}))?$/.exec(part) ?? [];
    const count = Number(last) - Number(first) + 1;
    if (!(count > 0)) throw new Error(`--seeds=${text} is not a list of seeds. Write --seeds=2,7 or --seeds=31-200.`);
    return Array.from({ length: count }, (_, at) => Number(first) + at);
  });
}

/** Writes seeds as `--seeds` takes them. */
export function formatSeeds(seeds: readonly number[]): string {
  const [first = 0] = seeds;
  const isRange = seeds.length > 1 && seeds.every((seed, at) => seed === first + at);
  return isRange ? `${first}-${first + seeds.length - 1}` : seeds.join(',');
}
