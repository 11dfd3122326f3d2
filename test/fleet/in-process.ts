import { copyFile, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hashPlan, type ModuleRequest } from '../../src/commands/planning/plan.ts';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { loadInventory, getSshPort, type Inventory, type Platform } from '../../src/inventory/index.ts';
import { openEngine, type Closer, type RunState } from '../../src/jobs/index.ts';
import { startWorker } from '../../src/jobs/start-worker.ts';
import type { CheckResult } from '../../src/modules/contract/checks.ts';
import type { Module } from '../../src/modules/contract/module.ts';
import { highestRisk } from '../../src/modules/contract/plan.ts';
import { assembleScript } from '../../src/modules/index.ts';
import { STEP_KINDS } from '../../src/modules/step-kinds.ts';
import { planRequest } from '../commands/plans.ts';
import { freshPrefix, startRedis } from '../helpers/redis.ts';
import { ANDRE, OLGA } from '../helpers/runs.ts';
import { withRealHashes } from '../modules/operations.ts';
import { openFleet, type Fleet } from './host/fleet.ts';

export interface InProcessOptions {
  hosts: readonly string[];
  /** The worker's modules. */
  modules: readonly Module[];
  /** Default: that of the repository. */
  platform?: Platform;
  /** Imported credentials: file name in the credentials directory -> its text. */
  credentials?: Record<string, string>;
}

/** What a worker needs to reach real hosts. */
export interface Place {
  fleet: Pick<Fleet, 'sshKeyFile'>;
  inventory: Inventory;
  knownHostsFile: string;
  credentialsDirectory: string;
}

/**
 * A worker in this process with a private Redis. Nothing is posted to Slack, so a check only takes as long as its
 * hosts.
 */
export interface OwnWorker {
  /** Runs a command, approves it if needed, and resolves to the state in which it ended or paused. */
  perform(command: ModuleRequest): Promise<RunState>;
  /** Runs a module's verb in the same way. */
  run(verb: string, module: Module): Promise<RunState>;
  /** Resumes a paused run. */
  resume(runId: string): Promise<RunState>;
  abandon(runId: string): Promise<RunState>;
  /** The results of all the module's checks. */
  status(module: Module): Promise<CheckResult[]>;
  close: Closer;
}

/** The same on freshly reset real hosts, for modules with other settings than the platform's. */
export interface InProcess extends OwnWorker {
  fleet: Fleet;
  inventory: Inventory;
  credentialsDirectory: string;
}

/** Opens hosts, and a directory with everything that a worker needs. Adds their closers in the order of opening. */
async function openPlace({ hosts, platform, credentials = {} }: InProcessOptions, closers: Closer[]) {
  const fleet = await openFleet({ hosts, isFresh: true });
  closers.push(() => fleet.close());
  const directory = await mkdtemp(join(tmpdir(), 'keybuzz-fleet-in-process-'));
  closers.push(() => rm(directory, { recursive: true }));
  const knownHostsFile = join(directory, 'known_hosts');
  await copyFile(fleet.knownHostsFile, knownHostsFile);
  const credentialsDirectory = join(directory, 'credentials');
  await mkdir(credentialsDirectory, { mode: 0o700 });
  for (const [name, text] of Object.entries(credentials)) {
    await writeFile(join(credentialsDirectory, name), text, { mode: 0o600 });
  }
  const all = loadInventory(join(import.meta.dirname, '../../inventory/servers.tsv'));
  const inventory: Inventory = {
    ...all,
    platform: platform ?? all.platform,
    hosts: all.hosts.filter(({ name }) => hosts.includes(name)),
  };
  return { fleet, inventory, knownHostsFile, credentialsDirectory };
}

export async function openInProcess(options: InProcessOptions): Promise<InProcess> {
  const closers: Closer[] = [];
  const place = await openPlace(options, closers);
  const worker = await openOwnWorker(place, options.modules);
  const { fleet, inventory, credentialsDirectory } = place;
  closers.push(() => worker.close());
  return {
    ...worker,
    fleet,
    inventory,
    credentialsDirectory,
    async close() {
      for (const close of closers.reverse()) await close();
    },
  };
}

/** Opens a worker with these modules. The caller resets and closes the hosts. */
export async function openOwnWorker(place: Place, modules: readonly Module[]): Promise<OwnWorker> {
  const closers: Closer[] = [];
  const { fleet, inventory, knownHostsFile, credentialsDirectory } = place;
  const redis = await startRedis();
  closers.push(() => redis.stop());
  const endpoint = parseRedisUrl(redis.url);
  const common = { endpoint, prefix: freshPrefix(), sweepMs: 500, warn: () => undefined };
  const worker = await startWorker({
    ...common,
    inventory,
    modules,
    stepKinds: STEP_KINDS,
    assemble: assembleScript,
    knownHostsFile,
    credentialsDirectory,
    ssh: { keyFile: fleet.sshKeyFile, agentSocket: undefined, port: getSshPort(inventory) },
    leaseMs: 2_000,
    unreachableMs: 15_000,
  });
  closers.push(() => worker.close());
  const engine = openEngine(common);
  closers.push(() => engine.close());

  /** Approves the run if needed, and waits until it ends or pauses. */
  async function untilDone(runId: string, from: number): Promise<RunState> {
    const { signal } = new AbortController();
    for await (const state of engine.watch(runId, { signal, untilWaiting: false })) {
      if (state.seq <= from) continue;
      if (state.status === 'paused' || state.status === 'ended') return state;
      if (state.status === 'waiting-approval') {
        await engine.approve({ runId, person: ANDRE, via: 'slack', interaction: `approve-${state.seq}` });
      }
    }
    throw new Error(`run ${runId} is watched no more`);
  }

  async function perform(command: ModuleRequest, planned = modules): Promise<RunState> {
    const plan = withRealHashes(planRequest(command, { inventory, modules: planned }).plan);
    const risk = highestRisk(plan.steps);
    const { state } = await engine.startRun({
      command: plan.title,
      plan,
      planHash: hashPlan(plan),
      person: OLGA,
      previewOnly: false,
      gate: { approvals: risk === 'none' ? 0 : 1, risk, expiresAfterSeconds: 3600 },
      origin: { via: 'slack', channel: 'C1' },
      interaction: `${command.verb}-${Math.random()}`,
    });
    return untilDone(state.runId, 0);
  }

  function run(verb: string, module: Module): Promise<RunState> {
    const planned = modules.map((one) => (one.name === module.name ? module : one));
    return perform({ verb, module: module.name }, planned);
  }

  const decisionOn = (runId: string) => ({
    runId,
    person: OLGA,
    via: 'slack' as const,
    interaction: `decide-${Math.random()}`,
  });
  return {
    run,
    perform: (command) => perform(command),
    async resume(runId) {
      const { seq } = await engine.resume(decisionOn(runId));
      return untilDone(runId, seq);
    },
    async abandon(runId) {
      const { seq } = await engine.abandon(decisionOn(runId));
      return untilDone(runId, seq);
    },
    async status(module) {
      const state = await run('status', module);
      return state.steps[0]?.checks ?? [];
    },
    async close() {
      for (const close of closers.reverse()) await close();
    },
  };
}
