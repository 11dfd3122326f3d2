import { setTimeout as delay } from 'node:timers/promises';
import type { ChaosHosts, CutMoment } from './hosts/hosts.ts';
import type { Shard } from './shard.ts';
import { BLOCKED_MS, type Fault, type FaultKind } from './scenario.ts';

/** An injected fault: when (epoch ms), and whether it had an effect. */
export interface InjectedFault {
  kind: FaultKind;
  atMs: number;
  hit: boolean;
}

export interface Scene {
  hosts: ChaosHosts;
  shard: Shard;
  runId: string;
  /** Aborted when the run is over. */
  over: AbortSignal;
}

/** Pauses the worker while it holds the run's lease, and continues it when another worker has taken over. */
async function freeze({ shard, runId }: Scene, { forMs }: Fault): Promise<void> {
  const { pid } = await shard.findWorker(runId);
  process.kill(pid, 'SIGSTOP');
  try {
    await delay(forMs);
  } finally {
    process.kill(pid, 'SIGCONT');
  }
}

async function block({ shard, runId }: Scene): Promise<void> {
  const { pid } = await shard.findWorker(runId);
  process.kill(pid, 'SIGUSR2');
  await delay(BLOCKED_MS);
}

async function endWorker({ shard, runId }: Scene, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
  const victim = await shard.findWorker(runId);
  const code = await shard.endWorker(victim, signal);
  if (signal === 'SIGTERM' && code !== 0) throw new Error(`A worker ended with ${code ?? 'a signal'} after SIGTERM.`);
  await shard.startWorker();
}

async function pauseRedis({ shard }: Scene, { forMs }: Fault): Promise<void> {
  process.kill(shard.deployment.redis.pid, 'SIGSTOP');
  try {
    await delay(forMs);
  } finally {
    process.kill(shard.deployment.redis.pid, 'SIGCONT');
  }
}

/** Faults of processes wait for each other: a killed process must be replaced before the next one is killed. */
const PROCESS_FAULTS: readonly FaultKind[] = [
  'kill-worker',
  'stop-worker',
  'freeze-worker',
  'block-worker',
  'kill-bot',
  'kill-redis',
  'redis-away',
  'slack-away',
];

/** Runs faults that affect the same things one after another. */
export function createQueues(): <T>(kind: FaultKind, work: () => Promise<T>) => Promise<T> {
  const last = new Map<string, Promise<unknown>>();
  return (kind, work) => {
    const queue = PROCESS_FAULTS.includes(kind) ? 'process' : kind;
    const result = (last.get(queue) ?? Promise.resolve()).then(work, work);
    last.set(queue, result);
    return result;
  };
}

/** Injects a fault, and records when the host may have been unreachable. */
async function recordOutage<T>({ hosts }: Scene, host: string, work: () => Promise<T>): Promise<T> {
  const outage = { host, fromMs: Date.now(), toMs: Number.POSITIVE_INFINITY };
  hosts.outages.push(outage);
  try {
    return await work();
  } finally {
    outage.toMs = Date.now();
  }
}

/** Injects a fault. Resolves when it is over: connections work again, and killed processes are replaced. */
export async function injectFault(scene: Scene, fault: Fault): Promise<InjectedFault> {
  const { hosts, shard, runId, over } = scene;
  const { kind, host, forMs } = fault;
  const injected: InjectedFault = { kind, atMs: Date.now(), hit: true };
  const pids = shard.workers.map(({ pid }) => pid);
  switch (kind) {
    case 'kill-worker':
      await endWorker(scene, 'SIGKILL');
      break;
    case 'stop-worker':
      await endWorker(scene, 'SIGTERM');
      break;
    case 'freeze-worker':
      await freeze(scene, fault);
      break;
    case 'block-worker':
      await block(scene);
      break;
    case 'take-lease':
      injected.hit = (await shard.redis.del(shard.keys.lease(runId))) === 1;
      break;
    case 'cut':
      injected.hit = await recordOutage(scene, host, () => hosts.cut(host, pids));
      break;
    case 'cut-upload':
    case 'cut-start':
    case 'cut-output':
    case 'cut-result': {
      const moment = kind.slice('cut-'.length) as CutMoment;
      injected.hit = await recordOutage(scene, host, () => hosts.cutAt(moment, { host, pids, signal: over }));
      injected.atMs = Date.now();
      break;
    }
    case 'silence':
      await recordOutage(scene, host, () => hosts.silence(host, forMs));
      break;
    case 'refuse':
      await recordOutage(scene, host, () => hosts.refuse(host, forMs));
      break;
    case 'reboot':
      await recordOutage(scene, host, () => hosts.reboot(host));
      break;
    case 'kill-bot':
      await shard.replaceBot();
      break;
    case 'kill-redis':
      await shard.deployment.redis.kill();
      await delay(forMs);
      await shard.deployment.redis.restart();
      break;
    case 'redis-away':
      await pauseRedis(scene, fault);
      break;
    case 'slack-away': {
      const endOutage = shard.deployment.slack.outage();
      await delay(forMs);
      endOutage();
      break;
    }
  }
  return injected;
}
