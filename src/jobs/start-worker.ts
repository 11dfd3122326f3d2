import { setTimeout as delay } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import type { RedisEndpoint } from '../config/index.ts';
import { RedisAccessError } from '../core/errors.ts';
import { repeat } from '../core/repeat.ts';
import type { Secret } from '../core/secret.ts';
import { openRepository } from '../git/repository.ts';
import { openHetzner } from '../hetzner/index.ts';
import type { Inventory } from '../inventory/index.ts';
import type { Module } from '../modules/contract/module.ts';
import { createSshPool, openKnownHosts, readPrivateKey, type AssembledScript } from '../ssh/index.ts';
import { readFreeze, toChangeFreeze, type ChangeFreeze } from './approvals/change-freeze.ts';
import { openBase, processName } from './engine.ts';
import { checkInstallation } from './installation.ts';
import { openLocks } from './locks/locks.ts';
import { openCredentials, type Credentials } from './steps/credentials.ts';
import type { WorkerContext } from './steps/worker-context.ts';
import type { LogStore } from './store/append.ts';
import { saveActionRequest } from './audit/hetzner-requests.ts';
import { checkDurability } from './store/redis.ts';
import type { Closer } from './store/types.ts';
import { startAdvancing } from './worker/worker.ts';

/** Settings of a worker process. Only workers have the SSH key and the modules' credentials. */
export interface WorkerSettings extends Pick<WorkerContext, 'stepKinds' | 'trace' | 'findLostRights'> {
  endpoint: RedisEndpoint;
  prefix: string;
  inventory: Inventory;
  modules: readonly Module[];
  assemble: (script: string) => AssembledScript;
  /** Private key file, or the agent's socket. */
  ssh: { keyFile: string | undefined; agentSocket: string | undefined; port: number };
  knownHostsFile: string;
  userKnownHostsFile?: string | undefined;
  credentialsDirectory: string;
  /**
   * The file with the installation ID. If no file is given, a loss of Redis's data is only noticed while this worker
   * runs.
   */
  installationFile?: string;
  /** The secrets in the worker's configuration. They are redacted in the output of hosts. */
  secrets?: readonly Secret[];
  /** The directory from which `adopt` imports the credentials of the running fleet. */
  importDirectory?: string;
  /** Without a token nothing at Hetzner is read or changed. */
  hcloud?: { token: Secret | undefined; endpoint: string; pace?: typeof HETZNER_PACE };
  leaseMs: number;
  sweepMs: number;
  /** If a host is unreachable for this many ms, the outcome of its work is `unknown`. */
  unreachableMs: number;
  /**
   * Returns the policy's freeze window that is active at a time in epoch ms. Without this function, there are no
   * windows.
   */
  window?: (nowMs: number) => ChangeFreeze | undefined;
  warn: (what: string, error: unknown) => void;
}

export interface StartedWorker {
  /** Resolves when Redis answers. The endpoint /readyz uses it. */
  ping(): Promise<void>;
  close: Closer;
}

/** A worker advances this many runs at the same time. Each run spends most of its time waiting for hosts. */
const RUNS_AT_ONCE = 20;

/** How often Hetzner's API is polled, and for how long. Its slowest actions take minutes. */
const HETZNER_PACE = { retryMs: 500, pollMs: 500, apiTimeoutMs: 120_000 };

function openProject(hcloud: WorkerSettings['hcloud'], store: LogStore) {
  if (hcloud?.token === undefined) return undefined;
  const { token, endpoint, pace = HETZNER_PACE } = hcloud;
  return openHetzner({ token, endpoint, ...pace, announce: (request) => saveActionRequest(store, request) });
}

/**
 * Loads the credentials of all modules. An invalid file only causes a warning, so that the worker can still serve the
 * other modules.
 */
async function openCheckedCredentials(settings: WorkerSettings): Promise<Credentials> {
  const { credentialsDirectory, importDirectory, modules, warn } = settings;
  const credentials = openCredentials(credentialsDirectory, importDirectory);
  for (const { name, credentials: specs } of modules) {
    await credentials.load(name, specs).catch((error: unknown) => warn(`can't read the credentials of ${name}`, error));
  }
  return credentials;
}

/**
 * Waits until Redis answers, without a deadline. Under `keybuzz start`, a worker that exits also ends the bot, which
 * could then no longer tell people that Redis is down. Throws RedisAccessError if Redis refuses the login.
 */
async function waitForRedis(redis: Redis, { sweepMs, warn }: WorkerSettings): Promise<void> {
  for (;;) {
    try {
      await redis.ping();
      return;
    } catch (error) {
      if (error instanceof RedisAccessError) throw error;
      warn('waiting for Redis', error);
      await delay(sweepMs);
    }
  }
}

/** Connects to Redis once it responds, and checks that it saves every write and still has its data. */
async function openDatabase(settings: WorkerSettings) {
  const { endpoint, prefix, sweepMs, warn, installationFile: file } = settings;
  const base = openBase({ endpoint, prefix, sweepMs, warn });
  const { store } = base;
  try {
    await waitForRedis(store.redis, settings);
    await checkDurability(store.redis);
    return { base, checkData: await checkInstallation({ store, file, warn }) };
  } catch (error) {
    await base.close();
    throw error;
  }
}

/**
 * Starts a worker once Redis responds. `startAlongside` starts other work that shares the worker's connections and
 * stops with the worker. Throws ConfigError when known_hosts or the SSH key is invalid or Redis could
 * lose a log, ExternalError when Redis refuses us.
 */
export async function startWorker(
  settings: WorkerSettings,
  startAlongside?: (context: WorkerContext) => Promise<Closer>,
): Promise<StartedWorker> {
  const { endpoint, prefix, sweepMs, warn, ssh } = settings;
  const knownHosts = openKnownHosts(settings.knownHostsFile);
  if (ssh.keyFile !== undefined) readPrivateKey(ssh.keyFile);
  const credentials = await openCheckedCredentials(settings);
  const { base, checkData } = await openDatabase(settings);
  const pool = createSshPool({ keyFile: ssh.keyFile, agentSocket: ssh.agentSocket, knownHosts: knownHosts.current });
  const context: WorkerContext = {
    store: base.store,
    queues: base.queues,
    locks: openLocks(base.store.redis, prefix),
    pool,
    inventory: settings.inventory,
    modules: settings.modules,
    stepKinds: settings.stepKinds,
    assemble: settings.assemble,
    credentials,
    hetzner: openProject(settings.hcloud, base.store),
    secrets: settings.secrets,
    git: settings.inventory.platform.git && openRepository(settings.inventory.platform.git),
    knownHostsFile: settings.knownHostsFile,
    userKnownHostsFile: settings.userKnownHostsFile,
    sshPort: ssh.port,
    worker: processName(),
    leaseMs: settings.leaseMs,
    unreachableMs: settings.unreachableMs,
    async changeFreeze() {
      await checkData();
      const freeze = await readFreeze(base.store);
      return freeze === undefined ? settings.window?.(base.store.clock.nowMs()) : toChangeFreeze(freeze);
    },
    warn,
    trace: settings.trace,
    findLostRights: settings.findLostRights,
  };
  const stopAlongside = await startAlongside?.(context).catch(async (error: unknown): Promise<never> => {
    await pool.close();
    await base.close();
    throw error;
  });
  const unwatchData = repeat(sweepMs, checkData, (error) => warn('could not check the installation ID', error));
  const stop = await startAdvancing(context, { endpoint, concurrency: RUNS_AT_ONCE, sweepMs });
  return {
    async ping() {
      await base.store.redis.ping();
    },
    async close() {
      await Promise.all([stop(), stopAlongside?.(), unwatchData()]);
      await Promise.all([pool.close(), context.git?.close()]);
      await base.close();
    },
  };
}
