import type { LiveDeployment } from '../../fleet/deployment.ts';
import type { Bench } from '../bench.ts';
import { computeSpread, type Figure } from '../stats.ts';
import { attachVolumes, DISTURBANCES, pause } from './disturbances.ts';
import { TUNED_ENGINES, type TunedEngine } from './engines.ts';
import { measureWrites, setUp, untilReady } from './kill.ts';

/** For each of the five disturbances. The write probe runs for 15 minutes at most. */
const MINUTES = 12;

/** What an action costs clients, and how many failovers it causes. */
async function observe(real: LiveDeployment, engine: TunedEngine, action: () => Promise<void>) {
  const before = await engine.epoch(real);
  const writes = await measureWrites(real, engine, async () => {
    await action();
    await untilReady(real, engine);
  });
  return { ...writes, failovers: (await engine.epoch(real)) - before };
}

/** Freezes the primary for too long. If that causes no failover, the bench can't see false ones either. */
async function stallPrimary(real: LiveDeployment, engine: TunedEngine): Promise<Figure[]> {
  const [primary, seconds] = [await engine.nextHost(real), 2 * engine.targetSeconds];
  const seen = await observe(real, engine, () => pause(real.fleet, primary, seconds * 1000));
  const what = `stall of ${seconds} s`;
  return [
    { what: `${what}: missed failovers`, unit: '', target: 0, ...computeSpread([seen.failovers > 0 ? 0 : 1]) },
    { what: `${what}: outage`, unit: 's', ...computeSpread([seen.outageSeconds]) },
    { what: `${what}: lost although replicated`, unit: '', target: 0, ...computeSpread([seen.lostByAll]) },
  ];
}

const defineBench = (engine: TunedEngine): Bench => ({
  name: `stability-${engine.name}`,
  hosts: engine.hosts,
  async run({ isFull, rounds, directory, progress }) {
    const ms = (isFull ? MINUTES : rounds) * 60_000;
    const real = await engine.open();
    try {
      await attachVolumes(real.fleet, engine.servers, directory);
      await setUp(real, engine);
      const figures: Figure[] = [];
      let [acknowledged, lost] = [0, 0];
      for (const [name, disturb] of Object.entries(DISTURBANCES)) {
        progress(name);
        const seen = await observe(real, engine, () => disturb(real.fleet, engine.servers, ms));
        progress(JSON.stringify(seen));
        figures.push(
          { what: `${name}: false failovers`, unit: '', target: 0, ...computeSpread([seen.failovers]) },
          { what: `${name}: longest wait for a write`, unit: 's', ...computeSpread([seen.outageSeconds]) },
        );
        acknowledged += seen.acknowledged;
        lost += seen.lost;
      }
      return [
        ...figures,
        { what: 'acknowledged writes', unit: '', ...computeSpread([acknowledged]) },
        { what: 'lost writes', unit: '', target: 0, ...computeSpread([lost]) },
        ...(await stallPrimary(real, engine)),
      ];
    } finally {
      await real.close();
    }
  },
});

/** Each disturbs a healthy cluster for an hour and counts false failovers: `stability-redis` and so on. */
export const STABILITY_BENCHES: readonly Bench[] = TUNED_ENGINES.map(defineBench);
