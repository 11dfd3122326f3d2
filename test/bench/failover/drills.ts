import { setTimeout as sleep } from 'node:timers/promises';
import type { LiveDeployment } from '../../fleet/deployment.ts';
import type { Bench, BenchContext } from '../bench.ts';
import { computeSpread, type Figure } from '../stats.ts';
import { DRILL_ENGINES, type DrillEngine, type TunedEngine } from './engines.ts';
import { drill, killByHand, setUp, untilReady, type Cost } from './kill.ts';
import { readJournals, splitOutage } from './phases.ts';

type Engine = DrillEngine | TunedEngine;

/** `phases`: seconds by name; only for tuned engines. */
type Sample = Cost & { phases?: Record<string, number> };

const DRILLS = 10;

/** Without a target of its own, the median drill may take this much longer than the slowest kill by hand, s. */
const SLOWER_SECONDS_MAX = 1;

/** Redis acknowledges a write before a replica has it; the others wait for a second node. */
const MAY_LOSE = ['redis'];

const total = (costs: readonly Cost[], key: 'acknowledged' | 'lost' | 'lostByAll') =>
  computeSpread([costs.reduce((sum, cost) => sum + cost[key], 0)]);

function computeFigures(who: string, costs: readonly Cost[], canLose: boolean): Figure[] {
  const isAway = costs.filter(({ isBack }) => !isBack).length;
  return [
    { what: `${who}: acknowledged writes`, unit: '', ...total(costs, 'acknowledged') },
    { what: `${who}: lost writes`, unit: '', ...(canLose ? {} : { target: 0 }), ...total(costs, 'lost') },
    {
      what: `${who}: lost although replicated`,
      unit: '',
      target: 0,
      ...total(costs, 'lostByAll'),
    },
    { what: `${who}: nodes that did not rejoin`, unit: '', target: 0, ...computeSpread([isAway]) },
  ];
}

function phaseFigures(samples: readonly Sample[]): Figure[] {
  return Object.keys(samples[0]?.phases ?? {}).map((phase) => ({
    what: `drill: ${phase}`,
    unit: 's',
    ...computeSpread(samples.flatMap(({ phases }) => phases?.[phase] ?? [])),
  }));
}

/**
 * Kills a node after a `share` (0 to 1) of the time between two heartbeats. A cluster becomes ready on a heartbeat, so
 * all rounds would otherwise measure the same moment of that cycle.
 */
async function sample(real: LiveDeployment, engine: Engine, kill: typeof drill, share: number): Promise<Sample> {
  await untilReady(real, engine);
  if (!('phaseEnds' in engine)) return kill(real, engine);
  await sleep(share * engine.heartbeatSeconds * 1000);
  const since = Date.now() / 1000;
  const cost = await kill(real, engine);
  const journal = await readJournals(real.fleet, engine.servers, since);
  return { ...cost, phases: splitOutage(journal, engine.phaseEnds, cost.outageSeconds) };
}

/** Ten drills and ten kills by hand, in turn. */
async function measure(engine: Engine, context: BenchContext): Promise<{ ours: Sample[]; bare: Sample[] }> {
  const rounds = context.isFull ? DRILLS : context.rounds;
  const found = { ours: [] as Sample[], bare: [] as Sample[] };
  context.progress(engine.setup.join(', '));
  const real = await engine.open();
  const contenders = [
    { name: 'ours', kill: drill },
    { name: 'bare', kill: killByHand },
  ] as const;
  try {
    await setUp(real, engine);
    for (let round = 0; round < rounds; round += 1) {
      for (const { name, kill } of round % 2 === 0 ? contenders : contenders.toReversed()) {
        const cost = await sample(real, engine, kill, round / rounds);
        found[name].push(cost);
        const { host, outageSeconds, lost, acknowledged } = cost;
        const loss = `${lost} of ${acknowledged} lost`;
        context.progress(`round ${round + 1} of ${rounds}, ${name}: ${host}, ${outageSeconds} s, ${loss}`);
      }
    }
    return found;
  } finally {
    await real.close();
  }
}

/** Compares the outage of `drill` with that of killing the same node by hand, on real hosts. */
const defineBench = (engine: Engine): Bench => ({
  name: `drills-${engine.name}`,
  hosts: engine.hosts,
  async run(context) {
    const { ours, bare } = await measure(engine, context);
    const [byBot, byHand] = [ours, bare].map((costs) => computeSpread(costs.map((cost) => cost.outageSeconds)));
    if (byBot === undefined || byHand === undefined) throw new Error('Nothing was measured.');
    const target = 'targetSeconds' in engine ? engine.targetSeconds : byHand.max + SLOWER_SECONDS_MAX;
    const canLose = MAY_LOSE.includes(engine.name);
    return [
      { what: 'drill: outage', unit: 's', ...byBot, target },
      ...phaseFigures(ours),
      { what: 'by hand: outage', unit: 's', ...byHand },
      ...computeFigures('drill', ours, canLose),
      ...computeFigures('by hand', bare, canLose),
    ];
  },
});

/** One bench for each service that has a drill: `drills-redis` and so on. */
export const DRILL_BENCHES: readonly Bench[] = DRILL_ENGINES.map(defineBench);
