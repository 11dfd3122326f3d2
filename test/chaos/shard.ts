import { join } from 'node:path';
import type { Redis } from 'ioredis';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { openMonitoredEngine, type MonitoredEngine } from '../../src/monitoring/index.ts';
import { createKeys, type Keys } from '../../src/jobs/store/keys.ts';
import { openBlockingRedis } from '../../src/jobs/store/redis.ts';
import { openDeployment, type Deployment, type DeploymentOptions, type Started } from '../helpers/deployment.ts';
import type { ChaosHosts } from './hosts/hosts.ts';
import { nameService } from './hosts/module.ts';
import { BLOCKED_MS, type Scenario } from './scenario.ts';

const PREFIX = 'keybuzz';

/** A separate deployment (Slack, Redis, bots, workers) that plays one scenario after another. */
export interface Shard {
  name: string;
  /** The lock of its runs. Must be unique among all shards that ever used these hosts. */
  lock: string;
  deployment: Deployment;
  engine: MonitoredEngine;
  /** For reading keys; survives restarts of the server. */
  redis: Redis;
  keys: Keys;
  bots: Started[];
  /** Running workers. */
  workers: Started[];
  /** Kills a bot, by default the first one, and starts a replacement. */
  replaceBot(which?: number): Promise<void>;
  startWorker(): Promise<Started>;
  /** Starts and stops processes until the number of workers, their leases and the clocks fit the scenario. */
  prepare(scenario: Pick<Scenario, 'workers' | 'isBlind' | 'areClocksApart'>): Promise<void>;
  /** The worker that holds the run's lease, or any worker if nobody does. */
  findWorker(runId: string): Promise<Started>;
  /** Ends a worker; returns its exit code (null: killed). */
  endWorker(worker: Started, signal: NodeJS.Signals): Promise<number | null>;
  close(): Promise<void>;
}

/** The lease of a blind worker. It only checks after a third of this time whether it still holds it. */
const BLIND_LEASE_MS = '60000';

const HOUR_MS = 3_600_000;

/** Clock offsets of successive processes, if clocks differ. */
const SHIFTS_MS = [HOUR_MS, -HOUR_MS, 0];

/** The environment of new processes, depending on the current scenario. */
function createEnvironments() {
  const kind = { isBlind: false, areClocksApart: false };
  let started = 0;
  const clock = (): Record<string, string> => {
    if (!kind.areClocksApart) return {};
    started += 1;
    return {
      NODE_OPTIONS: `--import=${join(import.meta.dirname, 'clock-shift.js')}`,
      KEYBUZZ_CHAOS_CLOCK_SHIFT_MS: `${SHIFTS_MS[started % SHIFTS_MS.length] ?? 0}`,
    };
  };
  return { kind, clock, worker: () => ({ ...clock(), ...(kind.isBlind ? { KEYBUZZ_LEASE_MS: BLIND_LEASE_MS } : {}) }) };
}

async function openShardEngine(deployment: Deployment): Promise<{ engine: MonitoredEngine; redis: Redis }> {
  const endpoint = parseRedisUrl(deployment.redis.url);
  const engine = openMonitoredEngine({ endpoint, prefix: PREFIX, sweepMs: 300, warn: () => undefined });
  const redis = openBlockingRedis(endpoint);
  await redis.ping();
  return { engine, redis };
}

export interface ShardParts {
  name: string;
  workerFile: string;
  /** Additional environment of each bot; its length is the number of bots. */
  bots?: readonly Record<string, string>[];
  openRedis?: DeploymentOptions['openRedis'];
  /** Additional environment of all processes. */
  environment?: Record<string, string>;
}

/** Opens a shard with its bots. Workers are started for the first scenario. */
export async function openShard(hosts: ChaosHosts, parts: ShardParts): Promise<Shard> {
  const { name, bots = [{}], openRedis } = parts;
  const deployment = await openDeployment({
    ...hosts.reach,
    workerCommand: [process.execPath, parts.workerFile],
    ...(openRedis === undefined ? {} : { openRedis }),
    environment: {
      KEYBUZZ_LEASE_MS: '500',
      KEYBUZZ_SWEEP_MS: '300',
      KEYBUZZ_MONITOR: 'off',
      LOG_LEVEL: 'info',
      KEYBUZZ_CHAOS_BLOCKED_MS: `${BLOCKED_MS}`,
      ...parts.environment,
    },
  });
  const { engine, redis } = await openShardEngine(deployment);
  const close = async () => {
    redis.disconnect();
    await engine.close();
    await deployment.close();
  };
  const environments = createEnvironments();
  const lock = `chaos-${name}`;
  const shard: Shard = {
    name,
    lock,
    deployment,
    engine,
    redis,
    keys: createKeys(PREFIX),
    bots: [],
    workers: [],
    async replaceBot(which = 0) {
      await shard.bots[which]?.end('SIGKILL');
      shard.bots[which] = await deployment.start('bot', { ...environments.clock(), ...bots[which] });
    },
    async startWorker() {
      const worker = await deployment.start('worker', environments.worker());
      shard.workers.push(worker);
      return worker;
    },
    async prepare({ workers, isBlind, areClocksApart }) {
      const isDifferent = isBlind !== environments.kind.isBlind || areClocksApart !== environments.kind.areClocksApart;
      const outdated = isDifferent ? shard.workers : shard.workers.slice(workers);
      await Promise.all(outdated.map((worker) => shard.endWorker(worker, 'SIGTERM')));
      const areBotClocksRight = areClocksApart === environments.kind.areClocksApart;
      Object.assign(environments.kind, { isBlind, areClocksApart });
      const missing = Array.from({ length: Math.max(0, workers - shard.workers.length) });
      await Promise.all([
        ...(areBotClocksRight ? [] : bots.map((_, which) => shard.replaceBot(which))),
        ...missing.map(() => shard.startWorker()),
      ]);
    },
    async findWorker(runId) {
      const holder = await redis.get(shard.keys.lease(runId));
      const pid = Number(holder?.split('-')[0]);
      const worker = shard.workers.find((one) => one.pid === pid) ?? shard.workers[0];
      if (worker === undefined) throw new Error(`Shard ${name} has no worker.`);
      return worker;
    },
    async endWorker(worker, signal) {
      shard.workers = shard.workers.filter((one) => one !== worker);
      return worker.end(signal);
    },
    close,
  };
  try {
    await hosts.prepare(nameService(lock));
    await Promise.all(bots.map((_, which) => shard.replaceBot(which)));
    return shard;
  } catch (error) {
    await close();
    throw error;
  }
}
