import { readFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import type * as z from 'zod';
import { withoutFullStop } from '../core/text.ts';
import { KeybuzzError, configError, type ValidationError } from '../core/errors.ts';
import type { Secret } from '../core/secret.ts';
import { findHost, listLoadBalancers, loadInventory, select, type Inventory } from '../inventory/index.ts';
import {
  addFault,
  isReadable,
  readVariables,
  startReading,
  type Environment,
  type Reading,
  isPrivate,
  readKey,
  tryStat,
} from './environment.ts';
import { listAddresses, type RedisEndpoint } from './redis-url.ts';
import { BotVariables, CommandVariables, SharedVariables, WorkerVariables, type LOG_LEVELS } from './variables.ts';

export interface SharedConfig {
  redis: RedisEndpoint;
  redisPrefix: string;
  inventory: Inventory;
  policyFile: string;
  /** ID of the Slack channel for alerts and for runs started in the terminal. */
  opsChannel: string | undefined;
  leaseMs: number;
  sweepMs: number;
  /** Address of /healthz, /readyz and /metrics; undefined: not served. */
  http: { host: string; port: number } | undefined;
  logLevel: (typeof LOG_LEVELS)[number];
}

/** Processes that execute commands: worker and terminal. */
export interface CommandConfig extends SharedConfig {
  /** Encrypts the secrets of one-time codes; undefined: one-time codes are off. */
  totpKey: Secret | undefined;
}

/** The bot: Slack's tokens, no SSH key, no credentials. */
export interface BotConfig extends SharedConfig {
  /** The variables with secrets of the worker that the bot was given, although it needs none. */
  workerSecrets: string[];
  slack: { botToken: Secret; appToken: Secret; apiUrl: string };
  /** Bearer token for Alertmanager; undefined: its webhook is off. */
  webhookToken: Secret | undefined;
  /** Where pages and heartbeats are posted; undefined: nowhere. */
  paging: { pageUrl: Secret | undefined; heartbeatUrl: Secret | undefined; heartbeatMs: number };
  /** Time of the daily digest (`08:00`) and its IANA time zone; undefined: no digest. */
  digest: { at: string; zone: string } | undefined;
}

/** The worker: an SSH key and credentials, no Slack token. */
export interface WorkerConfig extends CommandConfig, WorkerPart {}

/** The terminal: no SSH key, no Slack token. It knows the person by their login. */
export interface TerminalConfig extends CommandConfig {
  login: string;
  /** Who opened the session; 4294967295 outside of one, undefined if the system doesn't record it. */
  loginUid: number | undefined;
}

/** `keybuzz start`: the environment of each process. */
export interface StartConfig {
  botEnv: Record<string, string>;
  workerEnv: Record<string, string>;
}

const BOT_ONLY = Object.keys(BotVariables.shape);
const WORKER_ONLY = Object.keys({ ...WorkerVariables.shape, ...CommandVariables.shape });
const SLACK_TOKENS = ['SLACK_BOT_TOKEN', 'SLACK_APP_TOKEN'];
const WORKER_SECRETS = ['HCLOUD_TOKEN', 'KEYBUZZ_TOTP_KEY', 'SSH_AUTH_SOCK'];

/** KeyBuzz must work while the fleet's Redis is down, so it can't store its data there, not even through a proxy. */
function checkRedis(reading: Reading, redis: RedisEndpoint, inventory: Inventory): void {
  const hosts = [...select(inventory, { role: 'redis' }), ...select(inventory, { stack: 'haproxy' })];
  for (const { host } of listAddresses(redis)) {
    const owner =
      findHost({ hosts }, host) ?? listLoadBalancers(inventory.platform).find(({ address }) => address === host);
    if (owner === undefined) continue;
    const what = `${host} is ${owner.name}, part of the Redis that KeyBuzz manages`;
    addFault(reading, 'REDIS_URL', what, 'Use a separate Redis, such as the one that `keybuzz setup` installs.');
  }
}

function readInventory(reading: Reading, file: string): Inventory | undefined {
  try {
    return loadInventory(file);
  } catch (error) {
    if (!(error instanceof KeybuzzError)) throw error;
    addFault(reading, 'KEYBUZZ_INVENTORY', withoutFullStop(error.message));
    return undefined;
  }
}

function readShared(reading: Reading): SharedConfig | undefined {
  const found = readVariables(reading, SharedVariables);
  if (found === undefined) return undefined;
  if (!isReadable(found.KEYBUZZ_POLICY)) addFault(reading, 'KEYBUZZ_POLICY', `${found.KEYBUZZ_POLICY} can't be read`);
  const inventory = readInventory(reading, found.KEYBUZZ_INVENTORY);
  if (inventory === undefined) return undefined;
  checkRedis(reading, found.REDIS_URL, inventory);
  return {
    redis: found.REDIS_URL,
    redisPrefix: found.KEYBUZZ_REDIS_PREFIX,
    inventory: { ...inventory, sshPort: found.KEYBUZZ_SSH_PORT },
    policyFile: found.KEYBUZZ_POLICY,
    opsChannel: found.KEYBUZZ_OPS_CHANNEL,
    leaseMs: found.KEYBUZZ_LEASE_MS,
    sweepMs: found.KEYBUZZ_SWEEP_MS,
    http: found.KEYBUZZ_HTTP,
    logLevel: found.LOG_LEVEL,
  };
}

function readSlack(reading: Reading): Pick<BotConfig, 'slack' | 'webhookToken' | 'paging' | 'digest'> | undefined {
  const found = readVariables(reading, BotVariables);
  if (found === undefined) return undefined;
  const { SLACK_BOT_TOKEN: botToken, SLACK_APP_TOKEN: appToken, SLACK_API_URL: apiUrl } = found;
  const { KEYBUZZ_PAGE_URL: pageUrl, KEYBUZZ_HEARTBEAT_URL: heartbeatUrl, KEYBUZZ_HEARTBEAT_MS: heartbeatMs } = found;
  if (pageUrl !== undefined && pageUrl.reveal() === heartbeatUrl?.reveal()) {
    addFault(reading, 'KEYBUZZ_PAGE_URL', 'is the same as KEYBUZZ_HEARTBEAT_URL');
  }
  return {
    slack: { botToken, appToken, apiUrl },
    webhookToken: found.KEYBUZZ_WEBHOOK_TOKEN,
    paging: { pageUrl, heartbeatUrl, heartbeatMs },
    digest: found.KEYBUZZ_DIGEST_AT,
  };
}

function readCommand(reading: Reading): Pick<CommandConfig, 'totpKey'> | undefined {
  const found = readVariables(reading, CommandVariables);
  return found && { totpKey: found.KEYBUZZ_TOTP_KEY };
}

function freeze<T>(value: T): T {
  if (typeof value === 'object' && value !== null && !Object.isFrozen(value)) {
    Object.freeze(value);
    Object.values(value).forEach(freeze);
  }
  return value;
}

/** Freezes the configuration, or throws one ConfigError with all faults (exit code 78). */
function finish<T>(reading: Reading, config: T | undefined, source = 'The environment'): T {
  if (reading.faults.length === 0 && config !== undefined) return freeze(config);
  const unique = new Map(reading.faults.map((fault) => [`${fault.where} ${fault.what}`, fault]));
  throw configError(source, 'KEYBUZZ_CONFIG_INVALID', [...unique.values()]);
}

/** The bot's configuration. Throws one ConfigError that lists every fault. */
export function loadBotConfig(env: Environment = process.env): BotConfig {
  const reading = startReading(env);
  const shared = readShared(reading);
  const slack = readSlack(reading);
  const workerSecrets = WORKER_SECRETS.filter((name) => name in reading.env);
  return finish(reading, shared && slack && { ...shared, ...slack, workerSecrets });
}

/** The worker's configuration. Throws one ConfigError that lists every fault. */
export function loadWorkerConfig(env: Environment = process.env): WorkerConfig {
  const reading = startReading(env);
  const shared = readShared(reading);
  const part = readWorker(reading);
  const command = readCommand(reading);
  return finish(reading, shared && part && command && { ...shared, ...part, ...command });
}

/** The login name, also under sudo. SUDO_USER counts only for root: anybody else could have set it. */
export function findLogin(env: Environment = process.env): string {
  const { uid, username } = userInfo();
  return uid === 0 ? (env.SUDO_USER ?? username) : username;
}

/** Unlike SUDO_USER, it is set by the kernel, and `sudo` and `su` leave it alone. */
function readLoginUid(): number | undefined {
  const file = '/proc/self/loginuid';
  return isReadable(file) ? Number(readFileSync(file, 'utf8')) : undefined;
}

/** The terminal's configuration. Throws one ConfigError that lists every fault. */
export function loadTerminalConfig(env: Environment = process.env): TerminalConfig {
  const reading = startReading(env);
  const shared = readShared(reading);
  const command = readCommand(reading);
  return finish(
    reading,
    shared && command && { ...shared, ...command, login: findLogin(reading.env), loginUid: readLoginUid() },
  );
}

/** Parses only the variables of this schema. Throws one ConfigError that lists every fault of `source`. */
export function loadVariables<T extends z.ZodType>(schema: T, env: Environment, source: string): z.infer<T> {
  const reading = startReading(env);
  return finish(reading, readVariables(reading, schema), source);
}

function without(env: Record<string, string>, names: readonly string[]): Record<string, string> {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !names.includes(name)));
}

/**
 * Validates both configurations and splits the environment: the bot gets no SSH key, the worker no Slack token. If
 * KEYBUZZ_HTTP is set, the worker listens on the next port. Throws one ConfigError that lists every fault.
 */
export function loadStartConfig(env: Environment = process.env): StartConfig {
  const reading = startReading(env);
  const http = readAll(reading).shared?.http;
  const workerHttp: Record<string, string> =
    http === undefined || http.port === 0
      ? {}
      : { KEYBUZZ_HTTP: `${http.host.includes(':') ? `[${http.host}]` : http.host}:${http.port + 1}` };
  return finish(reading, {
    botEnv: without(reading.env, WORKER_ONLY),
    workerEnv: { ...without(reading.env, BOT_ONLY), ...workerHttp },
  });
}

/** The parts of the configuration that could be read, and what is wrong. */
export interface PartialConfig {
  shared: SharedConfig | undefined;
  /** `off`: neither token is set. */
  slack: BotConfig['slack'] | 'off' | undefined;
  worker: WorkerPart | undefined;
  faults: readonly ValidationError[];
}

/** Reads what `keybuzz start` reads, but returns the faults instead of throwing: `doctor` goes on with the rest. */
export function loadPartialConfig(env: Environment = process.env): PartialConfig {
  const reading = startReading(env);
  const config = readAll(reading);
  if (SLACK_TOKENS.some((name) => name in reading.env)) return config;
  return { ...config, slack: 'off', faults: config.faults.filter(({ where }) => !SLACK_TOKENS.includes(where)) };
}

function readAll(reading: Reading): PartialConfig {
  const shared = readShared(reading);
  const slack = readSlack(reading)?.slack;
  readCommand(reading);
  return { shared, slack, worker: readWorker(reading), faults: reading.faults };
}

export type { RedisEndpoint } from './redis-url.ts';

/** What only the worker is configured with. */
export interface WorkerPart {
  ssh: {
    key: { kind: 'file'; file: string } | { kind: 'agent'; socket: string };
    knownHostsFile: string;
    /** OpenSSH's own file of this user; undefined without HOME. */
    userKnownHostsFile: string | undefined;
  };
  /** Contains the `<module>.env` files; may not exist yet. */
  credentialsDirectory: string;
  /** Contains the credentials files of the running fleet; may not exist. */
  importDirectory: string;
  /** A step's result is `unknown` once its host has been unreachable for this long. */
  unreachableMs: number;
  /** Interval of the monitor, and the modules it checks; undefined: all. */
  monitor: { everyMs: number; only: readonly string[] | undefined };
  hcloud: { token: Secret | undefined; endpoint: string };
}

function readWorker(reading: Reading): WorkerPart | undefined {
  const found = readVariables(reading, WorkerVariables);
  if (found === undefined) return undefined;
  const { KEYBUZZ_KNOWN_HOSTS: knownHostsFile, KEYBUZZ_CREDENTIALS: credentialsDirectory } = found;
  const key = readKey(reading, found.KEYBUZZ_SSH_KEY, found.SSH_AUTH_SOCK);
  const isMissing = tryStat(knownHostsFile) === undefined;
  if (isMissing ? tryStat(dirname(knownHostsFile))?.isDirectory() !== true : !isReadable(knownHostsFile)) {
    addFault(reading, 'KEYBUZZ_KNOWN_HOSTS', `${knownHostsFile} can't be ${isMissing ? 'created' : 'read'}`);
  }
  const stat = tryStat(credentialsDirectory);
  if (stat !== undefined && !stat.isDirectory()) {
    addFault(reading, 'KEYBUZZ_CREDENTIALS', `${credentialsDirectory} is not a directory`);
  } else if (stat !== undefined && !isPrivate(stat)) {
    const fix = `Run: chmod 700 ${credentialsDirectory}`;
    addFault(reading, 'KEYBUZZ_CREDENTIALS', `${credentialsDirectory} is accessible to others`, fix);
  }
  if (key === undefined) return undefined;
  const { HOME: home } = reading.env;
  const ssh = { key, knownHostsFile, userKnownHostsFile: home && join(home, '.ssh/known_hosts') };
  const hcloud = { token: found.HCLOUD_TOKEN, endpoint: found.HCLOUD_ENDPOINT };
  const monitor = { everyMs: found.KEYBUZZ_MONITOR_MS, only: found.KEYBUZZ_MONITOR };
  const { KEYBUZZ_IMPORT: importDirectory, KEYBUZZ_UNREACHABLE_MS: unreachableMs } = found;
  return { ssh, credentialsDirectory, importDirectory, unreachableMs, monitor, hcloud };
}
