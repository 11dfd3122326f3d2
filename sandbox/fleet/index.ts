import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { freePort } from '../redis.ts';
import { generateSshKey } from '../ssh-key.ts';
import { APPS_SCRIPTS } from './apps/index.ts';
import { BACKUP_SCRIPTS } from './backup.ts';
import { BASE_DEPLOYED, BASE_SCRIPTS } from './base.ts';
import { createRuns, type Runs } from './detached.ts';
import { K3S_SCRIPTS } from './k3s.ts';
import { LB_SCRIPTS } from './lb.ts';
import type { Line } from './ssh/line.ts';
import { MARIADB_SCRIPTS } from './mariadb.ts';
import { MINIO_SCRIPTS } from './minio.ts';
import { POSTGRESQL_SCRIPTS } from './postgresql.ts';
import { createPower, type Machine, type Power } from './power.ts';
import { PROXYSQL_SCRIPTS } from './proxysql.ts';
import { RABBITMQ_SCRIPTS } from './rabbitmq.ts';
import { REDIS_SCRIPTS } from './redis.ts';
import { scriptIn } from './scripts.ts';
import { SERVICES_SCRIPTS } from './services.ts';
import { K3S_BACKUP_SCRIPTS } from './sources/k3s.ts';
import { MARIADB_BACKUP_SCRIPTS } from './sources/mariadb.ts';
import { MINIO_BACKUP_SCRIPTS } from './sources/minio.ts';
import { RABBITMQ_BACKUP_SCRIPTS } from './sources/rabbitmq.ts';
import { REDIS_BACKUP_SCRIPTS } from './sources/redis.ts';
import { readProgram } from './ssh/shell.ts';
import { startSshServer } from './ssh/ssh-server.ts';
import type { SshServer } from './ssh/ssh-server.ts';
import type { Call, ScriptResult, SimulatedHost, World } from './world.ts';

export interface FleetOptions {
  /** Names and unique loopback addresses (127.0.0.0/8). `pace` multiplies the pauses of the host's scripts. */
  hosts: readonly { name: string; address: string; pace?: number }[];
  /** Public key that can log in to every host, as in authorized_keys. */
  authorizedKey: string;
  /** SSH port of all hosts; default: a free one. */
  port?: number;
  /** Start with bare images; by default base is deployed everywhere. */
  isBare?: boolean;
}

/** Simulated hosts behind real SSH servers. They change nothing except their own state in memory. */
export interface Fleet {
  port: number;
  /** Text of a known_hosts file with every host's key. */
  knownHosts: string;
  world: World;
  /** Each host's network link, by host name. */
  lines: ReadonlyMap<string, Line>;
  power: Power;
  close: () => Promise<void>;
}

interface Running {
  text: string;
  mode: string;
  inputs: Call['inputs'];
  write: (text: string) => void;
  signal: AbortSignal;
}

/** What simulated hosts do for each script, by its path below src/modules. */
export const SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = {
  ...BASE_SCRIPTS,
  ...LB_SCRIPTS,
  ...POSTGRESQL_SCRIPTS,
  ...REDIS_SCRIPTS,
  ...RABBITMQ_SCRIPTS,
  ...MINIO_SCRIPTS,
  ...MARIADB_SCRIPTS,
  ...MARIADB_BACKUP_SCRIPTS,
  ...PROXYSQL_SCRIPTS,
  ...K3S_SCRIPTS,
  ...APPS_SCRIPTS,
  ...BACKUP_SCRIPTS,
  ...REDIS_BACKUP_SCRIPTS,
  ...RABBITMQ_BACKUP_SCRIPTS,
  ...MINIO_BACKUP_SCRIPTS,
  ...K3S_BACKUP_SCRIPTS,
  ...SERVICES_SCRIPTS,
};

interface Stage {
  world: World;
  host: SimulatedHost;
}

/** Pauses as a real script would while it works. `held` prolongs the pause; stopping the script ends it. */
async function pause(ms: number, host: SimulatedHost, { mode, signal }: Running): Promise<void> {
  await delay(ms * host.pace, undefined, { signal }).catch(() => undefined);
  if (mode !== 'apply' || host.held === undefined) return;
  const end = AbortSignal.any([host.held, signal]);
  if (!end.aborted) await once(end, 'abort');
}

/** Simulates a script. An unknown one is refused the way scripts refuse. */
async function perform({ world, host }: Stage, running: Running): Promise<number> {
  const script = scriptIn(running.text) ?? 'an unknown script';
  const play = SCRIPTS[script];
  if (play === undefined) {
    running.write(`::fact reason Simulated hosts can't run ${script}.\n::fact fix Use real hosts.\n`);
    return 69;
  }
  const { lines, exitCode, onEnd } = play({ world, host, script, mode: running.mode, inputs: running.inputs });
  for (const line of lines) {
    if (running.signal.aborted) return 143;
    if (typeof line === 'string') running.write(`${line}\n`);
    else await pause(line, host, running);
  }
  onEnd?.();
  return exitCode;
}

async function startHost(
  stage: Stage,
  options: FleetOptions & { port: number; hostKey: string },
): Promise<{ server: SshServer; runs: Runs }> {
  const runs = createRuns(({ text, inputs, write, signal }) =>
    perform(stage, { text, inputs, write, signal, mode: 'apply' }),
  );
  const server = await startSshServer({
    address: stage.host.address,
    port: options.port,
    hostKey: options.hostKey,
    authorizedKey: options.authorizedKey,
    isShellBroken: () => stage.host.isShellBroken === true,
    async execute(execution) {
      const program = readProgram(execution.stdin);
      return runs.answer(program, execution) ?? perform(stage, { ...program, ...execution });
    },
  });
  return { server, runs };
}

/** Starts an SSH server per host, all on the same port. All state is in memory. */
export async function startFleet(options: FleetOptions): Promise<Fleet> {
  const world: World = new Map();
  for (const { name, address, pace = 1 } of options.hosts) {
    world.set(name, {
      name,
      address,
      deployed: new Set(options.isBare === true ? [] : BASE_DEPLOYED),
      isKilled: false,
      isDiskFull: false,
      isLockedOut: false,
      pace,
      bootId: randomUUID(),
      bootedMs: Date.now(),
      isStuck: false,
    });
  }
  const servers: SshServer[] = [];
  const lines = new Map<string, Line>();
  const machines = new Map<string, Machine>();
  const known: string[] = [];
  // A port that the system picks is only free on the first host's address.
  const port = options.port ?? (await freePort());
  try {
    for (const host of world.values()) {
      const key = generateSshKey();
      const { server, runs } = await startHost({ world, host }, { ...options, port, hostKey: key.private });
      servers.push(server);
      lines.set(host.name, server.line);
      machines.set(host.name, { host, runs, line: server.line });
      const [type = '', keyBase64 = ''] = key.public.split(' ');
      known.push(`${host.name},${host.address} ${type} ${keyBase64}`);
    }
  } catch (error) {
    await Promise.all(servers.map((server) => server.close()));
    throw error;
  }
  const power = createPower(machines);
  return {
    port,
    knownHosts: `${known.join('\n')}\n`,
    world,
    lines,
    power,
    async close() {
      await power.settled();
      await Promise.all(servers.map((server) => server.close()));
    },
  };
}
