import { afterAll, it, expect } from '@jest/globals';
import type { RunState } from '../../../src/jobs/index.ts';
import { withAdopted } from '../../../src/modules/contract/adopted.ts';
import { describeLong, readSeeds } from '../../long/options.ts';
import { command } from '../operator.ts';
import { takeTurns } from '../turns.ts';
import { describeRecord, objectionsToPauses, summarizeRecord, type WitnessRecord } from '../witness/record.ts';
import { startWitness } from '../witness/witness.ts';
import { openCluster, type Cluster, type Node } from './cluster.ts';
import { follow, offersRepair, recover, runCommand } from './commands.ts';
import { FAULTS, isExpectedFor } from './faults.ts';
import { awaitVerdict, createJudge, type Judge, type Verdict } from './judge.ts';
import { drawIncidents, findDeck, needsSshIfAdopted, type FaultName, type Incident } from './sequence.ts';
import type { Target } from './targets.ts';
import { listMade, rollWitnessed } from '../update/results.ts';
import { listOldCode, offerUpdates } from '../update/offers.ts';
import { DEBIAN } from '../host/settings.ts';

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

/** Returns the target's cluster to the tests of a file. They share a cluster for as long as it ends up healthy. */
function shareCluster(target: Target): () => Promise<Cluster> {
  let cluster: Cluster | undefined;

  afterAll(() => cluster?.close());

  return async () => {
    if (cluster !== undefined && (await awaitVerdict(cluster)).state === 'healthy') return cluster;
    await cluster?.close();
    cluster = undefined;
    cluster = await openCluster(target);
    // Before this repair, not every proxy leads to the primary.
    if (cluster.isAdopted && cluster.name === 'redis') await command(cluster.real, 'deploy redis');
    // No node may leave until KeyBuzz has healed it once.
    if (cluster.isAdopted && cluster.name === 'minio') await command(cluster.real, 'repair minio');
    return cluster;
  };
}

/** A test for each sequence, by title. */
export function testSequences(
  target: Target,
  sequences: Record<string, readonly Incident[]>,
  getCluster = shareCluster(target),
): void {
  it.each(Object.entries(sequences))(
    'is judged as the witness finds it, and recovers without SSH: %s',
    async (_, incidents) => runTrial(await getCluster(), incidents),
    TIMEOUT_MS,
  );
}

/** Restarts or updates a module while the witness writes, and expects this change once on each node. */
async function expectOnEachNode({ real, name, isAdopted, monitor }: Cluster, verb: string, ending: string) {
  // After any failover, the running fleet's PgBouncer waits 15 s before it reconnects.
  const pauseSecondsMax = isAdopted && name === 'postgresql' ? 20 : 10;
  await monitor.pause();
  const run = await rollWitnessed(real, name, `${verb} ${name}`, pauseSecondsMax).finally(() => monitor.resume());
  const made = listMade(run);
  expect(made.filter((change) => change.endsWith(ending))).toHaveLength(3);
  expect(made.filter((change) => change.startsWith('primary'))).toHaveLength(name === 'postgresql' ? 1 : 0);
}

/** Packages of a deployed service for which the update finds newer versions. MinIO is not a package. */
const PACKAGES = ['postgresql-17', 'patroni', 'rabbitmq-server', 'mariadb-server', 'galera-4', DEBIAN.openssl];

/** A rolling restart and a rolling update. test/fleet/update has these tests for Redis. */
function describeRolling(getCluster: () => Promise<Cluster>, itInTurn: ReturnType<typeof takeTurns>): void {
  itInTurn('loses no write while each node is restarted once', async () => {
    const cluster = await getCluster();
    await expectOnEachNode(cluster, 'restart', `service ${cluster.service} restart`);
  });

  itInTurn('loses no write while an update installs packages and reboots each node once', async () => {
    const cluster = await getCluster();
    const { real, nodes, servers } = cluster;
    await offerUpdates(real.fleet, Object.keys(servers), PACKAGES);
    for (const { sh } of nodes) await sh('touch /run/reboot-required');
    await expectOnEachNode(cluster, 'update', 'rebooted');
    for (const { sh, host } of nodes) {
      const installed = await sh(String.raw`dpkg-query -W | grep -P '^(${PACKAGES.join('|')})(:amd64)?\t.'`);
      expect(installed.split('\n').filter((line) => !line.endsWith('+t1'))).toEqual([]);
      expect(await listOldCode(real.fleet, host)).toEqual([]);
    }
  });
}

/** The long tests of a service: a rolling change, then the incidents of this run's seeds. */
export function describeSeeds(target: Target): void {
  const layout = target.adoptedData === undefined ? 'deployed' : 'adopted';
  const seeds = readSeeds(1, 3);
  const draw = (seed: number) =>
    drawIncidents(seed).filter((incident) => layout === 'deployed' || !needsSshIfAdopted(target.name, incident));
  describeLong(`${layout} ${target.name}`, () => {
    const getCluster = shareCluster(target);
    // Both layouts have seeds from the same deck, so they agree on whose turn it is.
    if (target.name !== 'redis') describeRolling(getCluster, takeTurns(layout, seeds.map(findDeck)));
    testSequences(target, Object.fromEntries(seeds.map((seed) => [`seed ${seed}`, draw(seed)])), getCluster);
  });
}
