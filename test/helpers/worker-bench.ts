import { setTimeout as delay } from 'node:timers/promises';
import { createSite, type Site } from '../../sandbox/demo/site.ts';
import { startFleet, type Fleet } from '../../sandbox/fleet/index.ts';
import { hashPlan, type ModuleRequest } from '../../src/commands/planning/plan.ts';
import { gateFor } from '../../src/commands/policy/rules.ts';
import { parsePolicy } from '../../src/commands/policy/schema.ts';
import { POLICY_VERBS } from '../../src/commands/verbs/index.ts';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { loadInventory, type Inventory } from '../../src/inventory/index.ts';
import type { Closer, RunState } from '../../src/jobs/index.ts';
import { STEP_KINDS } from '../../src/modules/step-kinds.ts';
import { openMonitoredEngine, type MonitoredEngine } from '../../src/monitoring/index.ts';
import { startMonitoringWorker, type MonitoringWorkerSettings } from '../../src/monitoring/worker.ts';
import type { Module } from '../../src/modules/contract/module.ts';
import { assembleScript } from '../../src/modules/index.ts';
import { withRealHashes } from '../modules/operations.ts';
import { planRequest } from '../commands/plans.ts';
import { freshPrefix, type PrivateRedis } from './redis.ts';
import { ANDRE, OLGA } from './runs.ts';

const DEADLINE_MS = 100_000;

const POLICY = parsePolicy(
  `people: { olga: { name: Olga }, andre: { name: André } }
rules: [{ who: [everyone], verbs: ['*'] }]
approvals: { disruptive: { approvals: 1, by: [everyone] }, destructive: { approvals: 1, by: [everyone] } }
`,
  'policy.yaml',
  { modules: [], hosts: [], verbs: POLICY_VERBS },
);

/** An engine on a real Redis, workers, and simulated hosts behind real SSH servers. */
export interface WorkerBench {
  engine: MonitoredEngine;
  fleet: Fleet;
  inventory: Inventory;
  credentialsDirectory: string;
  knownHostsFile: string;
  startWorker(settings?: Partial<MonitoringWorkerSettings>): Promise<{ close: Closer }>;
  prefix: string;
  /** With `breakGlass`, no approval is needed. */
  start(command: ModuleRequest, breakGlass?: { reason: string }): Promise<string>;
  approve(runId: string): Promise<void>;
  resume(runId: string): Promise<RunState>;
  /** Waits for the first state after event `from` with one of these statuses. */
  reached(runId: string, from: number, ...statuses: RunState['status'][]): Promise<RunState>;
  until(holds: () => boolean | Promise<boolean>): Promise<void>;
  close: Closer;
}

/** Opens a bench with these hosts; `startWorker` starts workers. */
export async function openWorkerBench(
  server: PrivateRedis,
  names: readonly string[],
  modules: readonly Module[],
  { isBare = false }: { isBare?: boolean } = {},
): Promise<WorkerBench> {
  const site: Site = createSite();
  const closers: Closer[] = [
    () => {
      site.remove();
      return Promise.resolve();
    },
  ];
  const all = loadInventory(site.inventoryFile);
  const inventory = { ...all, hosts: all.hosts.filter(({ name }) => names.includes(name)) };
  const hosts = site.hosts.filter(({ name }) => names.includes(name)).map((host) => ({ ...host, pace: 0 }));
  const fleet = await startFleet({ hosts, authorizedKey: site.publicKey, isBare });
  closers.push(() => fleet.close());
  site.pinHosts(fleet.knownHosts);
  const endpoint = parseRedisUrl(server.url);
  const common = { endpoint, prefix: freshPrefix(), sweepMs: 200, warn: () => undefined };
  const engine = openMonitoredEngine(common);
  closers.push(() => engine.close());
  let interactions = 0;
  const interaction = () => `interaction-${(interactions += 1)}`;

  async function reached(runId: string, from: number, ...statuses: RunState['status'][]): Promise<RunState> {
    const signal = AbortSignal.timeout(DEADLINE_MS);
    let last: RunState | undefined;
    for await (const state of engine.watch(runId, { signal, untilWaiting: false })) {
      last = state;
      if (state.seq > from && statuses.includes(state.status)) return state;
    }
    const at = `${last?.status ?? 'nowhere'} ${JSON.stringify(last?.pause ?? last?.ending)}`;
    throw new Error(`run ${runId} was not ${statuses.join(' or ')}: ${at}`);
  }

  return {
    engine,
    fleet,
    inventory,
    credentialsDirectory: site.credentialsDirectory,
    knownHostsFile: site.knownHostsFile,
    async startWorker(settings) {
      const worker = await startMonitoringWorker({
        ...common,
        inventory,
        modules,
        stepKinds: STEP_KINDS,
        assemble: assembleScript,
        ssh: { keyFile: site.keyFile, agentSocket: undefined, port: fleet.port },
        knownHostsFile: site.knownHostsFile,
        credentialsDirectory: site.credentialsDirectory,
        leaseMs: 2_000,
        unreachableMs: 1_000,
        ...settings,
      });
      closers.push(() => worker.close());
      return worker;
    },
    prefix: common.prefix,
    async start(command, breakGlass) {
      const { plan: unhashed, previewOnly = false } = planRequest(command, { inventory, modules });
      const plan = withRealHashes(unhashed);
      const { state } = await engine.startRun({
        command: plan.title,
        plan,
        planHash: hashPlan(plan),
        person: OLGA,
        previewOnly,
        gate: breakGlass === undefined ? gateFor(POLICY, plan) : { ...gateFor(POLICY, plan), approvals: 0 },
        ...(breakGlass === undefined ? {} : { breakGlass }),
        origin: { via: 'slack', channel: 'C1' },
        interaction: interaction(),
      });
      return state.runId;
    },
    async approve(runId) {
      await engine.approve({ runId, person: ANDRE, via: 'slack', interaction: interaction() });
    },
    resume: (runId) => engine.resume({ runId, person: OLGA, via: 'slack', interaction: interaction() }),
    reached,
    async until(holds) {
      const deadline = Date.now() + DEADLINE_MS;
      while (!(await holds())) {
        if (Date.now() > deadline) throw new Error(`never held: ${holds.toString()}`);
        await delay(5);
      }
    },
    async close() {
      for (const close of closers.splice(0).reverse()) await close();
    },
  };
}
