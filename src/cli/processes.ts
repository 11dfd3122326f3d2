import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { ConnectionHealth } from '../bot/connection/socket-mode.ts';
import { windowFreeze } from '../commands/index.ts';
import { openCommands, openConfiguredPolicy } from '../commands/open.ts';
import { policyErrorSentence } from '../commands/policy/file.ts';
import { findLostRights } from '../commands/policy/run-rights.ts';
import { createRemoteExecute } from '../commands/remote.ts';
import {
  loadBotConfig,
  loadStartConfig,
  loadWorkerConfig,
  type BotConfig,
  type SharedConfig,
} from '../config/index.ts';
import { RedisAccessError } from '../core/errors.ts';
import { createRedact } from '../core/secret.ts';
import { getSshPort } from '../inventory/index.ts';
import { nameConnection } from '../jobs/bot-access.ts';
import { STEP_KINDS } from '../modules/step-kinds.ts';
import type { MonitoredEngine } from '../monitoring/index.ts';
import { openCommandClient, type CommandClient } from '../jobs/store/command-channel.ts';
import { assembleScript, MODULES } from '../modules/index.ts';
import { serveHealth, type HealthOptions } from '../process/health.ts';
import { openAll, openLog, runProcess, secretsIn, type Log } from '../process/lifecycle.ts';
import { supervise } from '../process/supervise.ts';
import { serveCommands } from './serve-commands.ts';

async function openHealth(config: SharedConfig, answers: Omit<HealthOptions, 'host' | 'port'>) {
  if (config.http === undefined) return () => Promise.resolve();
  const health = await serveHealth({ ...config.http, ...answers });
  return () => health.close();
}

const warnOn = (log: Log) => (what: string, error: unknown) => log.warn({ err: error }, what);

/**
 * Throws RedisAccessError if Redis refuses the bot's login. If Redis is only down, the bot starts anyway and tells
 * people about the outage.
 */
async function checkRedisAccess(engine: MonitoredEngine): Promise<void> {
  try {
    await engine.ping();
  } catch (error) {
    if (!(error instanceof RedisAccessError)) return;
    await engine.close();
    throw error;
  }
}

function connectToWorkers({ redis: endpoint, redisPrefix: prefix, workerSecrets: secrets }: BotConfig): CommandClient {
  const name = nameConnection({
    prefix,
    host: hostname(),
    uid: process.getuid?.() ?? 0,
    secrets,
    seesProcesses: existsSync('/proc/1'),
  });
  return openCommandClient({ endpoint, prefix }, name);
}

/** Runs a bot until it is stopped; returns the exit code. Throws ConfigError. */
export async function runBot(): Promise<number> {
  const config = loadBotConfig();
  // The bot is imported late, because Bolt and BullMQ load slowly, and an invalid configuration should be reported at
  // once.
  const { startBot } = await import('../bot/app.ts');
  const { startWatchdog } = await import('../bot/watchdog/index.ts');
  const { alertmanagerWebhook } = await import('../monitoring/index.ts');
  const { assessRejection } = await import('../bot/connection/unhandled-rejections.ts');
  const { connectionMetrics } = await import('../bot/connection/socket-mode.ts');
  const log = openLog({ role: 'bot', level: config.logLevel, redact: createRedact(secretsIn(config)) });
  let connection: ConnectionHealth | undefined;
  let engine: MonitoredEngine | undefined;
  let isStarted = false;
  const bot = async () => {
    const opened = await openCommands({ config, warn: warnOn(log) });
    ({ engine } = opened);
    await checkRedisAccess(engine);
    const workers = connectToWorkers(config);
    let slackUrl = '';
    const rules = opened.alertPolicy;
    const stopWatchdog = startWatchdog({ config, engine, logger: log, rules, workspaceUrl: () => slackUrl });
    const close = await startBot({
      config,
      ...opened,
      execute: createRemoteExecute(workers),
      logger: log,
      onHealth: (health) => (connection = health),
      onWorkspace: ({ url }) => (slackUrl = url),
    }).catch(async (error: unknown) => {
      await stopWatchdog();
      await opened.engine.close();
      throw error;
    });
    const unwatch = opened.watch(hostname());
    isStarted = true;
    return async () => {
      await Promise.all([unwatch(), stopWatchdog(), close()]);
      await opened.engine.close();
      workers.close();
    };
  };
  const ready = async () => {
    if (connection?.isOpen !== true) {
      throw new Error(`not connected to Slack. ${connection?.problem ?? 'No response yet.'}`);
    }
    if (!isStarted) throw new Error('still starting');
    await engine?.ping();
  };
  const { webhookToken: token } = config;
  const webhooks = token === undefined ? [] : [alertmanagerWebhook(token, () => engine?.alerts)];
  const health = { role: 'bot', ready, metrics: () => connectionMetrics(connection), webhooks };
  // Health comes first, because the bot may have to wait for Slack.
  return runProcess({ log, assessRejection, open: () => openAll([() => openHealth(config, health), bot]) });
}

/** Runs a worker until it is stopped; returns the exit code. Throws ConfigError. */
export async function runWorker(): Promise<number> {
  const config = loadWorkerConfig();
  const { startMonitoringWorker } = await import('../monitoring/worker.ts');
  const log = openLog({ role: 'worker', level: config.logLevel, redact: createRedact(secretsIn(config)) });
  const {
    redis: endpoint,
    redisPrefix: prefix,
    inventory,
    credentialsDirectory,
    importDirectory,
    leaseMs,
    sweepMs,
    unreachableMs,
    monitor,
    ssh,
    hcloud,
  } = config;
  const policyFile = openConfiguredPolicy(config);
  let ping = (): Promise<void> => Promise.reject(new Error('waiting for Redis'));
  const worker = async () => {
    const started = await startMonitoringWorker({
      endpoint,
      prefix,
      inventory,
      credentialsDirectory,
      leaseMs,
      sweepMs,
      unreachableMs,
      hcloud,
      monitor,
      importDirectory,
      installationFile: join(credentialsDirectory, `${prefix}.installation-id`),
      modules: MODULES,
      stepKinds: STEP_KINDS,
      assemble: assembleScript,
      secrets: secretsIn(config),
      ssh: {
        keyFile: ssh.key.kind === 'file' ? ssh.key.file : undefined,
        agentSocket: ssh.key.kind === 'agent' ? ssh.key.socket : undefined,
        port: getSshPort(inventory),
      },
      knownHostsFile: ssh.knownHostsFile,
      userKnownHostsFile: ssh.userKnownHostsFile,
      findLostRights: (state) => findLostRights(policyFile.current(), state),
      window: (nowMs) => windowFreeze(policyFile.current(), nowMs),
      findPolicyError: () => policyErrorSentence(policyFile.error()),
      warn: warnOn(log),
      trace: (what, fields) => log.info(fields, what),
    });
    ping = () => started.ping();
    return started.close;
  };
  return runProcess({
    log,
    open: () =>
      openAll([
        () => openHealth(config, { role: 'worker', ready: () => ping() }),
        worker,
        () => serveCommands(config, log),
      ]),
  });
}

/** Returns a signal that SIGTERM or SIGINT aborts. */
function stopSignal(): AbortSignal {
  const stop = new AbortController();
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => stop.abort());
  return stop.signal;
}

/** Runs a bot and a worker as two child processes of this program. Each process only gets its own secrets. */
export async function runBoth(program: string): Promise<number> {
  const { botEnv, workerEnv } = loadStartConfig();
  const log = openLog({ role: 'start', level: 'info', redact: createRedact() });
  const children = [
    { name: 'bot', program, args: ['bot'], environment: botEnv },
    { name: 'worker', program, args: ['worker'], environment: workerEnv },
  ];
  return supervise(children, log, stopSignal());
}
