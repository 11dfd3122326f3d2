import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { findMarker } from '../../../sandbox/fleet/ssh/shell.ts';
import { parseRedisUrl } from '../../../src/config/redis-url.ts';
import { hashJson, sha256 } from '../../../src/core/hash.ts';
import { DEFAULT_PLATFORM } from '../../../src/inventory/index.ts';
import { openBase, openEngine } from '../../../src/jobs/engine.ts';
import type { Engine } from '../../../src/jobs/index.ts';
import { openLocks } from '../../../src/jobs/locks/locks.ts';
import type { WorkerContext } from '../../../src/jobs/steps/worker-context.ts';
import { startAdvancing } from '../../../src/jobs/worker/worker.ts';
import type { Module } from '../../../src/modules/contract/module.ts';
import type { Plan, Step } from '../../../src/modules/contract/plan.ts';
import { STEP_KINDS } from '../../../src/modules/step-kinds.ts';
import type { SshPool } from '../../../src/ssh/index.ts';
import { stub } from '../../helpers/stub.ts';

/** The two steps that do nothing: one has no host, the other a script that returns at once. */
export type NoopKind = 'checks' | 'script';

const TEXT = 'main() {\n  :\n}\n\nmain "$@" </dev/null\n';
const NOOP_SCRIPT = { text: TEXT, hash: sha256(TEXT) };
const HOST = 'noop-01';

/** A host whose scripts print nothing and by default return at once, so that only the engine is measured. */
function emptyPool(answerMs: number): SshPool {
  return {
    async exec(_target, { stdin, onData }) {
      if (answerMs > 0) await delay(answerMs);
      onData(Buffer.from(findMarker(stdin)));
      return { kind: 'exited', code: 0 };
    },
    execThrough: () => Promise.resolve({ kind: 'cut' }),
    connections: 0,
    renew: () => undefined,
    close: () => Promise.resolve(),
  };
}

const noop: Module = {
  name: 'noop',
  number: 0,
  title: 'No-op',
  requires: [],
  operations: {},
  locks: [],
  credentials: [],
  checks: [],
  hosts: () => [],
  probes: () => [],
  guard: () => Promise.resolve(),
  assess: () => [],
};

function buildStep(kind: NoopKind, index: number): Step {
  const shared = { id: `step-${index}`, title: `Do nothing ${index}`, risk: 'none' as const };
  if (kind === 'checks') return { ...shared, kind, must: [], deadlineSeconds: 0 };
  return {
    ...shared,
    kind,
    mode: 'read',
    script: 'noop.sh',
    scriptHash: NOOP_SCRIPT.hash,
    order: 'together',
    work: [{ host: HOST, inputs: {} }],
    timeoutSeconds: 10,
    gateSeconds: 0,
  };
}

function buildPlan(kind: NoopKind, steps: number): Plan {
  const all = Array.from({ length: steps }, (_, index) => buildStep(kind, index));
  return { title: 'status noop', verb: 'status', subject: 'noop', module: 'noop', steps: all, locks: [] };
}

/** Our engine in this process, on the caller's Redis. */
export interface NoopEngine {
  engine: Engine;
  /** Requests a run with this many no-op steps, and returns its ID. */
  start(kind: NoopKind, steps: number): Promise<string>;
  /** Times a run with this many no-op steps, from its request to its end in the log, ms. */
  run: (kind: NoopKind, steps: number) => Promise<number>;
  close(): Promise<void>;
}

const LEASE_MS = 15_000;
const SWEEP_MS = 5_000;

export interface NoopOptions {
  /** Workers, each with its own connections and name. */
  workers: number;
  /** Runs that each worker advances at the same time. */
  runsEach: number;
  /** How long a host takes to respond. */
  answerMs: number;
  /** The interval of the sweep for missed wake-ups; default: 5 s. */
  sweepMs?: number;
}

/** The real engine and workers, with hosts whose scripts do nothing. */
export function openNoopEngine(
  redisUrl: string,
  { workers, runsEach, answerMs, sweepMs = SWEEP_MS }: NoopOptions = { workers: 1, runsEach: 20, answerMs: 0 },
): NoopEngine {
  const endpoint = parseRedisUrl(redisUrl);
  const warn = (what: string, error: unknown) => void process.stderr.write(`${what}: ${String(error)}\n`);
  const options = { endpoint, prefix: 'bench', sweepMs, warn };
  const engine = openEngine(options);
  // A reporter that posts nothing is the worst case: it is idle again before each event, so each one wakes it.
  const silence = engine.consumeReports(() => Promise.resolve(), { concurrency: 10 });
  const openWorker = (index: number) => {
    const base = openBase(options);
    const host = { name: HOST, privateIp: '127.0.0.1', user: 'root' };
    const context: WorkerContext = {
      store: base.store,
      queues: base.queues,
      locks: openLocks(base.store.redis, options.prefix),
      pool: emptyPool(answerMs),
      inventory: {
        platform: DEFAULT_PLATFORM,
        file: 'none',
        hosts: stub<WorkerContext['inventory']['hosts']>([host]),
      },
      modules: [noop],
      stepKinds: STEP_KINDS,
      assemble: () => NOOP_SCRIPT,
      credentials: {
        load: () => Promise.resolve(new Map()),
        save: () => Promise.resolve(new Map()),
        listImports: () => Promise.resolve([]),
        loadAll: () => Promise.resolve([]),
        survey: () => Promise.resolve({ directory: '', directoryMode: undefined, files: [] }),
      },
      knownHostsFile: '/nowhere',
      sshPort: 22,
      worker: `bench-${index}`,
      leaseMs: LEASE_MS,
      unreachableMs: LEASE_MS,
      changeFreeze: () => Promise.resolve(undefined),
      warn,
    };
    const started = startAdvancing(context, { endpoint, concurrency: runsEach, sweepMs });
    return async () => {
      const stop = await started;
      await stop();
      await base.close();
    };
  };
  const stops = Array.from({ length: workers }, (_, index) => openWorker(index));

  async function start(kind: NoopKind, steps: number): Promise<string> {
    const plan = buildPlan(kind, steps);
    const { state } = await engine.startRun({
      command: plan.title,
      plan,
      planHash: hashJson(plan),
      gate: { approvals: 0, risk: 'none', expiresAfterSeconds: 60 },
      person: { id: 'bench', name: 'Bench' },
      origin: { via: 'terminal', channel: '' },
      interaction: randomUUID(),
      previewOnly: false,
    });
    return state.runId;
  }

  return {
    engine,
    start,
    async run(kind, steps) {
      const startedMs = performance.now();
      const runId = await start(kind, steps);
      const { signal } = new AbortController();
      let ending: string | undefined;
      for await (const state of engine.watch(runId, { signal, untilWaiting: false })) ending = state.ending?.ending;
      if (ending !== 'ok') throw new Error(`Run ${runId} ended: ${ending ?? '?'}`);
      return performance.now() - startedMs;
    },
    async close() {
      await Promise.all(stops.map((stop) => stop()));
      await silence();
      await engine.close();
    },
  };
}
