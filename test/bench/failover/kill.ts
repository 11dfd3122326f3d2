import { join } from 'node:path';
import { loadInventory } from '../../../src/inventory/index.ts';
import { notPassing } from '../../../src/modules/contract/findings.ts';
import type { ChecksStep, ScriptStep, Step } from '../../../src/modules/contract/plan.ts';
import { findModule } from '../../../src/modules/index.ts';
import type { LiveDeployment } from '../../fleet/deployment.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import type { DrillEngine } from './engines.ts';
import { until } from '../../fleet/host/process.ts';
import { runStatus, command, measureFailover } from '../../fleet/operator.ts';
import { runScript, type Ran } from '../../fleet/run-script.ts';
import { planSteps } from '../../modules/operations.ts';

const INVENTORY = join(import.meta.dirname, '../../../inventory/servers.tsv');

/** Limit for each phase: until the others serve, until the killed node is back, until the next drill can start, ms. */
const TIMEOUT_MS = 600_000;

/** What the write probe of `drill` measured. */
interface Writes {
  /** Longest time without an acknowledged write, s. */
  outageSeconds: number;
  acknowledged: number;
  /** Acknowledged writes that were lost, and how many of them all required replicas had. */
  lost: number;
  lostByAll: number;
}

/** The effect of killing a node. */
export interface Cost extends Writes {
  host: string;
  /** Whether the service itself reported the killed node as a full member at the end. */
  isBack: boolean;
}

function findStep(engine: DrillEngine, id: string): Step {
  const module = findModule(engine.module);
  const steps = module && planSteps(module, 'drill', loadInventory(INVENTORY));
  const step = steps?.find((one) => one.id === id);
  if (step === undefined) throw new Error(`A drill of ${engine.name} has no step ${id}.`);
  return step;
}

/** Runs a step of the drill's write probe directly, without a worker. */
async function runProbe(real: LiveDeployment, engine: DrillEngine, id: 'probe-start' | 'probe-stop'): Promise<Ran> {
  const { script, work } = findStep(engine, id) as ScriptStep;
  const { host = '', inputs = {} } = work[0] ?? {};
  const address = real.fleet.hosts.find(({ name }) => name === host)?.address ?? '';
  const ran = await runScript(real.fleet, { address, script, inputs, secrets: engine.secrets }, 'apply');
  if (ran.exitCode !== 0) throw new Error(`${script} on ${host}: exit ${ran.exitCode}: ${ran.facts.reason ?? ''}`);
  return ran;
}

function readWrites(facts: Record<string, string>): Writes {
  const readNumber = (key: string): number => {
    const value = Number(facts[key]);
    if (!Number.isFinite(value)) throw new Error(`The write probe reported no ${key}: ${JSON.stringify(facts)}`);
    return value;
  };
  return {
    outageSeconds: readNumber('outage-seconds'),
    acknowledged: readNumber('acknowledged'),
    lost: readNumber('lost'),
    lostByAll: readNumber('lost-by-all'),
  };
}

/** Writes through the applications' endpoints while the action runs. */
export async function measureWrites(
  real: LiveDeployment,
  engine: DrillEngine,
  action: () => Promise<void>,
): Promise<Writes> {
  await runProbe(real, engine, 'probe-start');
  await action();
  return readWrites((await runProbe(real, engine, 'probe-stop')).facts);
}

/** Polls a service until the condition is true. During a failover it may not answer at all. */
async function untilTrue(what: string, ask: () => Promise<boolean>): Promise<void> {
  await until(what, TIMEOUT_MS, async () => (await ask().catch(() => false)) || undefined, 100);
}

async function succeed(real: LiveDeployment, text: string): Promise<void> {
  const outcome = describeOutcome(await command(real, text));
  if (!outcome.startsWith('ok')) throw new Error(`${text}: ${outcome}`);
}

/** Builds the cluster on empty hosts. */
export async function setUp(real: LiveDeployment, engine: DrillEngine): Promise<void> {
  for (const text of engine.setup) await succeed(real, text);
}

/** Waits until all preflight checks of a drill pass. */
export async function untilReady(real: LiveDeployment, engine: DrillEngine): Promise<void> {
  const { must } = findStep(engine, 'before') as ChecksStep;
  const passes = async () => notPassing(await runStatus(real, engine.module), must).length === 0;
  await until(`${engine.name} ready for a drill`, TIMEOUT_MS, async () => (await passes()) || undefined, 1_000);
}

/** Runs `drill` from Slack, with approval. Throws if it fails or kills another node than expected. */
export async function drill(real: LiveDeployment, engine: DrillEngine): Promise<Cost> {
  const host = await engine.nextHost(real);
  const [before] = await real.starts([host], engine.unit);
  const { outcome, facts } = await measureFailover(real, 'drill', engine.module);
  const isBack = await engine.isMember(real, host).catch(() => false);
  if (!outcome.startsWith('ok')) throw new Error(`drill ${engine.module}: ${outcome}`);
  const [after] = await real.starts([host], engine.unit);
  if (before === after) throw new Error(`The drill did not kill ${engine.unit} on ${host}.`);
  return { ...readWrites(facts), host, isBack };
}

/**
 * Measures the service without our failover code: kills the same node by hand in the same way, and starts it again once
 * the others serve. The write probe of `drill` measures the effect.
 */
export async function killByHand(real: LiveDeployment, engine: DrillEngine): Promise<Cost> {
  const host = await engine.nextHost(real);
  const writes = await measureWrites(real, engine, async () => {
    await real.fleet.killUnit(host, engine.unit);
    await untilTrue(`${engine.name} without ${host}`, () => engine.servesWithout(real, host));
    await real.fleet.reviveUnit(host, engine.unit);
    await untilTrue(`${host} as a member`, () => engine.isMember(real, host));
    await engine.drillExtras?.(real);
  });
  if (engine.repair !== undefined) await succeed(real, engine.repair);
  return { ...writes, host, isBack: await engine.isMember(real, host).catch(() => false) };
}
