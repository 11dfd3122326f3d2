import { afterAll, it } from '@jest/globals';
import type { RunState } from '../../../src/jobs/index.ts';
import { withAdopted } from '../../../src/modules/contract/adopted.ts';
import { describeLong } from '../long.ts';
import { command } from '../operator.ts';
import { describeRecord, objectionsToPauses, summarizeRecord, type WitnessRecord } from '../witness/record.ts';
import { startWitness } from '../witness/witness.ts';
import { openCluster, type Cluster, type Node } from './cluster.ts';
import { follow, offersRepair, recover, runCommand } from './commands.ts';
import { FAULTS, isExpectedFor } from './faults.ts';
import { awaitVerdict, createJudge, type Judge, type Verdict } from './judge.ts';
import { drawIncidents, type FaultName, type Incident } from './sequence.ts';
import { ADOPTED, DEPLOYED, type Target } from './targets.ts';

/** A primary that is cut off takes writes until it notices: Redis' min-replicas-max-lag, and Patroni's ttl. */
const UNREPLICATED_SECONDS = { before: 1, after: 20 };

/** A command that stops writes for longer has done more than move a role. */
const HANDOVER_SECONDS = 10;

const TIMEOUT_MS = 3_600_000;

/** One sequence of incidents. */
interface Trial {
  cluster: Cluster;
  judge: Judge;
  /** When each fault was being injected, by the witness' clock. */
  injections: { from: number; to: number }[];
}

/** The node at each index of an incident. */
function countFromPrimary({ nodes }: Cluster, { results }: Verdict): (index: number) => Node {
  const primary = nodes.findIndex(({ host }) => results.some(({ value }) => value === host));
  return (index) => {
    const node = nodes[(Math.max(0, primary) + index) % nodes.length];
    if (node === undefined) throw new Error('The cluster has no nodes.');
    return node;
  };
}

async function inject({ cluster, judge, injections }: Trial, fault: FaultName, node: Node) {
  judge.note(`FAULT: ${fault}, ${node.host}`);
  judge.faulty.add(node);
  const { end: from } = await judge.readWrites();
  const lift = await FAULTS[fault](cluster, node);
  injections.push({ from, to: (await judge.readWrites()).end });
  return lift;
}

function hurry({ cluster, judge }: Trial, verb: string, { host }: Node): Promise<RunState> {
  const { name, service, module, isAdopted } = cluster;
  const [{ operations } = module] = withAdopted([module], isAdopted ? [name] : []);
  if (verb === 'reboot') return runCommand(cluster, judge, `reboot ${host}`);
  // The bot starts no run for a verb that the module lacks.
  return runCommand(cluster, judge, verb in operations ? `${verb} ${name}` : `restart ${host} ${service}`);
}

async function goThrough(trial: Trial, { fault, node, killsAnother, hurried }: Incident, healthy: Verdict) {
  const { cluster, judge } = trial;
  const nodeAt = countFromPrimary(cluster, healthy);
  const lift = await inject(trial, fault, nodeAt(node));
  try {
    let verdict = await judge.settle((one) => isExpectedFor(fault, nodeAt(node), one));
    if (killsAnother === true) {
      await inject(trial, 'kill', nodeAt(node + 1));
      verdict = await judge.settle(({ cause }) => cause !== '');
    }
    if (hurried?.when === 'during') {
      const wasUp = verdict.state === 'degraded';
      const { end: from } = await judge.readWrites();
      const { ending } = await hurry(trial, hurried.verb, nodeAt(hurried.node));
      if (ending?.ending !== 'refused') {
        verdict = await judge.settle();
        const pauses = wasUp ? objectionsToPauses(HANDOVER_SECONDS, await judge.readWrites(), from) : [];
        for (const pause of pauses) judge.object(`${hurried.verb} took the module down: ${pause}`);
      }
    }
    if (offersRepair(verdict)) await follow(cluster, judge, verdict);
  } finally {
    judge.note('Lifting the fault');
    await lift();
  }
  if (hurried?.when === 'after') await hurry(trial, hurried.verb, nodeAt(hurried.node));
  judge.faulty.clear();
  return recover(cluster, judge);
}

function judgeLosses({ cluster, judge, injections }: Trial, record: WitnessRecord): void {
  const { before, after } = UNREPLICATED_SECONDS;
  const mayBeLost = (at: number) =>
    cluster.isAsynchronous === true && injections.some(({ from, to }) => at > from - before && at < to + after);
  judge.note(`The witness:\n${describeRecord(record)}`);
  for (const { client, lost } of summarizeRecord(record)) {
    const times = lost.filter(({ at }) => !mayBeLost(at)).map(({ at }) => at.toFixed(0));
    if (times.length > 0) judge.object(`${client} lost ${times.length} writes, from ${times[0]} to ${times.at(-1)} s`);
  }
}

/** Takes a cluster through incidents while the witness writes. Throws with the timeline unless KeyBuzz was right throughout. */
async function runTrial(cluster: Cluster, incidents: readonly Incident[]): Promise<void> {
  const witness = await startWitness(cluster.application);
  const judge = createJudge(cluster, witness);
  const trial = { cluster, judge, injections: [] };
  try {
    let healthy = await recover(cluster, judge);
    for (const incident of incidents) healthy = await goThrough(trial, incident, healthy);
    judgeLosses(trial, await witness.stop());
  } catch (error) {
    judge.object(String(error));
  } finally {
    await witness.kill();
  }
  if (judge.objections.length > 0) throw new Error([...judge.objections, '', ...judge.timeline].join('\n'));
}

/** A test for each sequence, by title. They share a cluster for as long as it ends up healthy. */
export function testSequences(target: Target, sequences: Record<string, readonly Incident[]>): void {
  let cluster: Cluster | undefined;

  afterAll(() => cluster?.close());

  it.each(Object.entries(sequences))(
    'is judged as the witness finds it, and recovers without SSH: %s',
    async (_, incidents) => {
      if (cluster === undefined || (await awaitVerdict(cluster)).state !== 'healthy') {
        await cluster?.close();
        cluster = undefined;
        cluster = await openCluster(target);
        // Before this repair, not every proxy leads to the primary.
        if (cluster.isAdopted && cluster.name === 'redis') await command(cluster.real, 'deploy redis');
      }
      await runTrial(cluster, incidents);
    },
    TIMEOUT_MS,
  );
}

/** The long tests of a service. KEYBUZZ_FAULT_SEEDS=7,8 chooses other seeds. */
export function describeSeeds(name: Target['name'], adoptedSeeds: readonly number[]): void {
  const chosen = process.env.KEYBUZZ_FAULT_SEEDS?.split(',').map(Number);
  const draw = (seeds: readonly number[]) =>
    Object.fromEntries((chosen ?? seeds).map((seed) => [`seed ${seed}`, drawIncidents(seed)]));
  describeLong(`deployed ${name}`, () => testSequences(DEPLOYED[name], draw([1, 2, 3, 4, 5])));
  describeLong(`adopted ${name}`, () => testSequences(ADOPTED[name], draw(adoptedSeeds)));
}
