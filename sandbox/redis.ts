import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { BOT_USER, listBotRules } from '../src/jobs/store/bot-user.ts';

const CACHE_DIRECTORY = fileURLToPath(new URL('../.cache/bin', import.meta.url));

/** Debian's redis-server is a link to this program. It is in redis-tools, a package that starts no service. */
const DEBIAN_PROGRAM = '/usr/bin/redis-check-rdb';

const START_DEADLINE_MS = 10_000;

/** A private redis-server on a free loopback port, with the settings that the bot requires. */
export interface PrivateRedis {
  url: string;
  port: number;
  pid: number;
  /** Ends it and removes its files. Can be called twice. */
  stop(): Promise<void>;
  /** SIGKILL, like a crash; keeps the files for `restart`. */
  kill(): Promise<void>;
  /** Stops it if it runs, then starts it with the same port and files. */
  restart(): Promise<void>;
}

/** The start of the bot's ACL entry. */
export const BOT_LOGIN = [BOT_USER, 'on', '>sandbox-bot-password'];

/** The same Redis for the bot, whose user can't write runs. */
export function toBotUrl(url: string): string {
  return url.replace(/\/\/(.*@)?/, `//${BOT_USER}:sandbox-bot-password@`);
}

/** Below those that Linux and macOS hand out by themselves. */
const PORTS = [20_000, 32_768] as const;

/**
 * A TCP port that is free on every loopback address. Until this process ends, no other caller gets it, so a server may
 * start late or restart: the UDP port of the same number is the reservation.
 */
export async function freePort(): Promise<number> {
  const port = randomInt(...PORTS);
  const [reservation, server] = [createSocket('udp4').unref(), createServer()];
  try {
    await once(reservation.bind(port, '127.0.0.1'), 'listening');
    await once(server.listen(port, '0.0.0.0'), 'listening');
  } catch (error) {
    reservation.close();
    if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
    return freePort();
  }
  await once(server.close(), 'close');
  return port;
}

function onPath(program: string): string | undefined {
  const directories = [
    ...(process.env.PATH ?? '').split(delimiter),
    '/usr/sbin',
    '/usr/local/bin',
    '/opt/homebrew/bin',
  ];
  return directories.map((directory) => join(directory, program)).find((path) => existsSync(path));
}

function linkedDebianProgram(): string | undefined {
  if (!existsSync(DEBIAN_PROGRAM)) return undefined;
  const link = join(CACHE_DIRECTORY, 'redis-server');
  mkdirSync(CACHE_DIRECTORY, { recursive: true });
  try {
    symlinkSync(DEBIAN_PROGRAM, link);
  } catch {
    // The link exists, from an earlier run or another process. Whether it works is tested below.
  }
  const answer = spawnSync(link, ['--version'], { encoding: 'utf8' });
  return answer.status === 0 && answer.stdout.startsWith('Redis server') ? link : undefined;
}

/**
 * Path of a redis-server: the one on PATH or, for root on Debian or Ubuntu, one that apt installs (only redis-tools, so
 * that no service starts). Throws an Error that says how to install one.
 */
export function findRedisServer(say: (line: string) => void = () => undefined): string {
  const found = onPath('redis-server') ?? linkedDebianProgram();
  if (found !== undefined) return found;
  const help =
    'Install one (Debian, Ubuntu: `apt-get install redis-server`; macOS: `brew install redis`) and try again.';
  if (process.getuid?.() !== 0 || onPath('apt-get') === undefined) throw new Error(`No redis-server found. ${help}`);
  say('Installing redis-server with apt (package redis-tools; no service is started) ...');
  mkdirSync(CACHE_DIRECTORY, { recursive: true });
  const apt = 'apt-get update -qq && apt-get install -y -qq --no-install-recommends redis-tools';
  const install = spawnSync('flock', [join(CACHE_DIRECTORY, 'apt.lock'), 'sh', '-c', apt], {
    encoding: 'utf8',
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
  });
  const installed = onPath('redis-server') ?? linkedDebianProgram();
  if (installed === undefined) {
    throw new Error(`Could not install redis-tools with apt: ${install.stderr.trim()}. ${help}`);
  }
  return installed;
}

/** On Linux, makes the program end with its parent, even if that is killed by SIGKILL. */
function commandLine(program: string, args: string[]): [string, string[]] {
  const setpriv = onPath('setpriv');
  return setpriv === undefined ? [program, args] : [setpriv, ['--pdeathsig', 'KILL', '--', program, ...args]];
}

/**
 * Resolves to true when it prints the ready message, to false when it exits first (most likely because of a taken
 * port).
 */
async function isServing(child: ChildProcess, readyMessage: string): Promise<boolean> {
  if (child.stdout === null) throw new Error('redis-server was spawned without a stdout.');
  const lines = createInterface({ input: child.stdout });
  const serving = new Promise<boolean>((resolve) => {
    lines.on('line', (line) => line.includes(readyMessage) && resolve(true));
    child.once('exit', () => resolve(false));
    child.once('error', () => resolve(false));
  });
  const timer = setTimeout(() => child.kill('SIGKILL'), START_DEADLINE_MS);
  const answer = await serving;
  clearTimeout(timer);
  return answer;
}

/** Spawns a Redis program and waits for the line that says it is ready; undefined if it exits first. */
export async function spawnServing(
  program: string,
  options: string[],
  readyMessage: string,
): Promise<ChildProcess | undefined> {
  const [command, args] = commandLine(program, options);
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'ignore'] });
  return (await isServing(child, readyMessage)) ? child : undefined;
}

function spawnRedis(program: string, directory: string, port: number, more: readonly string[]) {
  const durable = ['--appendonly', 'yes', '--appendfsync', 'always', '--maxmemory-policy', 'noeviction', '--save', ''];
  const place = ['--bind', '127.0.0.1', '--port', String(port), '--dir', directory, '--daemonize', 'no'];
  const bot = ['--user', ...BOT_LOGIN, ...listBotRules('*')];
  return spawnServing(program, [...place, ...durable, ...bot, ...more], 'Ready to accept connections');
}

/** Ends a process with a signal, unless it has already exited. */
export async function end(child: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exited = once(child, 'exit');
  child.kill(signal);
  await exited;
}

/**
 * Starts a private Redis with appendonly yes, appendfsync always and noeviction, in a temporary directory that `stop`
 * removes; `more` are further options of redis-server.
 */
export async function startPrivateRedis(
  say?: (line: string) => void,
  more: readonly string[] = [],
  program = findRedisServer(say),
): Promise<PrivateRedis> {
  const directory = mkdtempSync(join(tmpdir(), 'keybuzz-redis-'));
  const port = await freePort();
  const child = await spawnRedis(program, directory, port, more);
  if (child === undefined) {
    rmSync(directory, { recursive: true, force: true });
    throw new Error(`Could not start ${program}. Run it by hand to see why.`);
  }
  let running: ChildProcess = child;
  return {
    url: `redis://127.0.0.1:${port}`,
    port,
    get pid() {
      return running.pid ?? 0;
    },
    async stop() {
      // A new replica ignores SIGTERM while it writes its first AOF.
      await end(running, 'SIGKILL');
      rmSync(directory, { recursive: true, force: true });
    },
    kill: () => end(running, 'SIGKILL'),
    async restart() {
      await end(running, 'SIGTERM');
      const again = await spawnRedis(program, directory, port, more);
      if (again === undefined) throw new Error(`Could not restart redis-server on port ${port}.`);
      running = again;
    },
  };
}
