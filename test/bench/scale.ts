import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { measureFleet, type FleetFigures } from '../scale/fleet.ts';
import { measureQueue } from '../scale/queue.ts';
import type { Bench } from './bench.ts';
import { computePercentile, computeSpread, type Figure } from './stats.ts';

/** Each is ten times the previous one, so linear growth takes ten times as long. */
const FLEETS = { full: [52, 520, 5_200], smoke: [13, 130] };

const MEMORY_MIB_MAX = 1024;

/** Ten times the hosts may take this many times as long: twice the time per host is no longer linear. */
const GROWTH_MAX = 20;

const QUEUE = { full: { runs: 1_000, workers: 20 }, smoke: { runs: 100, workers: 10 } };

function computeFigures(fleet: FleetFigures, before: FleetFigures | undefined): Figure[] {
  const name = `${fleet.hosts} hosts`;
  const median = (one: FleetFigures) => computeSpread(one.warmSeconds).median;
  const growth = before === undefined ? [] : [median(fleet) / median(before)];
  return [
    { what: `${name}: first status, including connecting`, unit: 's', ...computeSpread([fleet.coldSeconds]) },
    { what: `${name}: status`, unit: 's', ...computeSpread(fleet.warmSeconds) },
    ...growth.map((one) => ({
      what: `${name}: status, compared with a tenth of the hosts`,
      unit: 'x' as const,
      target: GROWTH_MAX,
      ...computeSpread([one]),
    })),
    { what: `${name}: missing results`, unit: '', target: 0, ...computeSpread([fleet.unreachable]) },
    {
      what: `${name}: peak memory of the worker`,
      unit: 'MiB',
      target: MEMORY_MIB_MAX,
      ...computeSpread([fleet.memoryPeakMib]),
    },
  ];
}

/** Fleets of growing size, checked by one worker; and more queued runs than workers. */
export const bench: Bench = {
  name: 'scale',
  hosts: 'none',
  async run({ rounds, isFull, directory, progress }) {
    const fleets: FleetFigures[] = [];
    for (const hosts of isFull ? FLEETS.full : FLEETS.smoke) {
      progress(`a fleet of ${hosts} hosts, asked ${rounds + 1} times`);
      const own = join(directory, String(hosts));
      mkdirSync(own);
      fleets.push(await measureFleet(hosts, rounds, own));
    }
    const { runs, workers } = isFull ? QUEUE.full : QUEUE.smoke;
    progress(`${runs} runs for ${workers} workers`);
    const queue = await measureQueue({ runs, workers, answerMs: 100 });
    const name = `${runs} runs, ${workers} workers`;
    return [
      ...fleets.flatMap((fleet, index) => computeFigures(fleet, fleets[index - 1])),
      { what: `${name}: until all are finished`, unit: 's', ...computeSpread([queue.tookMs / 1000]) },
      { what: `${name}: lost`, unit: '', target: 0, ...computeSpread([queue.lost]) },
      { what: `${name}: wait before the start`, unit: 'ms', ...computeSpread(queue.waitsMs) },
      { what: `${name}: 99th percentile`, unit: 'ms', ...computeSpread([computePercentile(queue.waitsMs, 0.99)]) },
      {
        what: `${name}: most places behind its turn`,
        unit: '',
        target: runs / 10,
        ...computeSpread([queue.latenessMax]),
      },
    ];
  },
};
