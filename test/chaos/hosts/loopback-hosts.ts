import { randomInt, randomUUID } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { createRuns, type Runs } from '../../../sandbox/fleet/detached.ts';
import { readProgram } from '../../../sandbox/fleet/ssh/shell.ts';
import { startSshServer, type Execution, type SshServer } from '../../../sandbox/fleet/ssh/ssh-server.ts';
import { generateSshKey } from '../../../sandbox/ssh-key.ts';
import type { ChaosHosts, CutMoment } from './hosts.ts';
import { newLoopbackHost, performWork, type LoopbackHost } from './loopback-work.ts';
import { assembleChaos, SPREAD_HOSTS } from './module.ts';

/** Moments at which to break a connection, on all hosts of a shard. Emits each one when it occurs. */
interface Trap {
  moments: Set<CutMoment>;
  events: EventEmitter;
}

/** True if a connection is to break at this moment; only once per request. */
function triggers(trap: Trap, moment: CutMoment): boolean {
  if (!trap.moments.delete(moment)) return false;
  trap.events.emit(moment);
  return true;
}

/** Bytes of the start script that arrive before the connection breaks: only a part of it. */
const UPLOADED_LENGTH = 400;

/** Which moment an answer belongs to, if any. */
function findMoment(answer: string): CutMoment | undefined {
  const [, word, , , length, service] = answer.split('\n', 1)[0]?.split(' ') ?? [];
  if (word === 'started') return 'start';
  if (word === 'done' && service !== undefined) return 'result';
  return Number(length) > 0 ? 'output' : undefined;
}

interface Running {
  host: LoopbackHost;
  runs: Runs;
  server: SshServer;
}

const WORK = assembleChaos('chaos/work.sh').text;
const STATUS = assembleChaos('chaos/status.sh').text;

/**
 * Executes a program: simulates the engine's control scripts, and our own scripts with the same effect as on a real
 * host.
 */
function answer(host: LoopbackHost, runs: Runs, execution: Execution): Promise<number> {
  const program = readProgram(execution.stdin);
  const own = runs.answer(program, execution);
  if (own !== undefined) return own;
  if (program.text.includes(STATUS)) {
    execution.write('::check answers pass 1 it answers\n');
    return Promise.resolve(0);
  }
  if (!program.text.includes(WORK) || program.mode !== 'check') throw new Error('unknown script');
  const { inputs } = program;
  return performWork(host, { mode: 'check', inputs, unit: '', write: execution.write, signal: execution.signal });
}

async function startHost(host: LoopbackHost, trap: Trap, at: { port: number; key: string; authorized: string }) {
  const runs = createRuns(({ name, inputs, write, signal }) =>
    performWork(host, { mode: 'apply', inputs, unit: name, write, signal }),
  );
  const server = await startSshServer({
    address: host.address,
    port: at.port,
    hostKey: at.key,
    authorizedKey: at.authorized,
    arriving(text) {
      if (!text.includes('\nSCRIPT=') || text.length < UPLOADED_LENGTH || !triggers(trap, 'upload')) return true;
      server.line.cut();
      return false;
    },
    execute: (execution) =>
      answer(host, runs, {
        ...execution,
        write(data) {
          const text = data.toString('latin1');
          const moment = text.startsWith('::answer ') ? findMoment(text) : undefined;
          if (moment === undefined || !triggers(trap, moment)) {
            execution.write(data);
            return;
          }
          // Output arrives partly; the answer that a unit has started or ended doesn't arrive at all.
          if (moment === 'output') execution.write(data.slice(0, -1));
          server.line.cut();
        },
      }),
  });
  return { host, runs, server } satisfies Running;
}

/** A random network within 127.0.0.0/8 for one set of hosts, to avoid collisions. */
function chooseAddresses(): Map<string, string> {
  const net = `127.${randomInt(16, 250)}.${randomInt(0, 256)}`;
  return new Map(SPREAD_HOSTS.map((host, index) => [host, `${net}.${index + 10}`]));
}

function inventoryText(addresses: Map<string, string>): string {
  const header = 'ENV IP_PUBLIQUE HOSTNAME IP_PRIVEE FQDN USER_SSH POOL ROLE SUBROLE DOCKER_STACK CORE NOTES';
  const rows = [...addresses].map(([name, address], at) => {
    const role = name.startsWith('redis')
      ? ['data', 'redis', 'replica', 'redis']
      : ['lb', 'lb', 'internal-haproxy', ''];
    return ['test', `203.0.113.${at + 1}`, name, address, `${name}.keybuzz.test`, 'root', ...role, 'oui', ''].join(
      '\t',
    );
  });
  return `${[header.replaceAll(' ', '\t'), ...rows].join('\n')}\n`;
}

async function startAll(addresses: Map<string, string>, trap: Trap, directory: string): Promise<Map<string, Running>> {
  const client = generateSshKey();
  const running = new Map<string, Running>();
  const known: string[] = [];
  let port = 0;
  try {
    for (const [name, address] of addresses) {
      const key = generateSshKey();
      const at = { port, key: key.private, authorized: client.public };
      const host = await startHost(newLoopbackHost(name, address), trap, at);
      port = host.server.port;
      running.set(name, host);
      known.push(`${name},${address} ${key.public.split(' ').slice(0, 2).join(' ')}`);
    }
    await writeFile(join(directory, 'known_hosts'), `${known.join('\n')}\n`);
    await writeFile(join(directory, 'servers.tsv'), inventoryText(addresses));
    await writeFile(join(directory, 'id_ed25519'), client.private, { mode: 0o600 });
    return running;
  } catch (error) {
    await Promise.all([...running.values()].map(({ server }) => server.close()));
    throw error;
  }
}

/** How long a booting host refuses connections, ms. */
const BOOT_MS = 700;

/** Simulated hosts in this process: real SSH servers on loopback addresses, with units and ledgers in memory. */
export async function openLoopbackHosts(): Promise<ChaosHosts> {
  const directory = await mkdtemp(join(tmpdir(), 'keybuzz-hosts-'));
  const trap: Trap = { moments: new Set(), events: new EventEmitter() };
  /** Number of outages at the moment. */
  let outages = 0;
  const running = await startAll(chooseAddresses(), trap, directory);
  const all = [...running.values()];
  const [first] = all;
  const getHost = (name: string): Running => {
    const host = running.get(name);
    if (host === undefined) throw new Error(`There is no host ${name}.`);
    return host;
  };
  const interrupt = async (forMs: number, begin: () => (() => unknown) | Promise<() => unknown>) => {
    outages += 1;
    const end = await begin();
    await delay(forMs);
    await end();
    outages -= 1;
  };
  const refuse = (name: string, forMs: number) => interrupt(forMs, () => getHost(name).server.line.refuse());
  return {
    reach: {
      inventoryFile: join(directory, 'servers.tsv'),
      knownHostsFile: join(directory, 'known_hosts'),
      sshKeyFile: join(directory, 'id_ed25519'),
      ...(first === undefined ? {} : { sshPort: first.server.port }),
    },
    outages: [],
    prepare(service) {
      for (const { host } of all) host.services.set(service, true);
      return Promise.resolve();
    },
    ledger: (runId) =>
      Promise.resolve(all.flatMap(({ host }) => host.ledger.filter(({ unit }) => unit.startsWith(`${runId}.`)))),
    stopped: (service) =>
      Promise.resolve(all.flatMap(({ host }) => (host.services.get(service) === true ? [] : [host.name]))),
    boots: () => Promise.resolve(new Map(all.map(({ host }) => [host.name, host.boot]))),
    cut: (name) => Promise.resolve(getHost(name).server.line.cut()),
    async cutAt(moment, { signal }) {
      if (signal.aborted) return false;
      trap.moments.add(moment);
      return once(trap.events, moment, { signal }).then(
        () => true,
        () => !trap.moments.delete(moment),
      );
    },
    silence: (name, forMs) => interrupt(forMs, () => getHost(name).server.line.silence()),
    refuse,
    async reboot(name) {
      const { host, runs } = getHost(name);
      runs.reboot();
      host.boot = randomUUID();
      await refuse(name, BOOT_MS);
      for (const service of host.services.keys()) host.services.set(service, true);
    },
    areReachable: () => Promise.resolve(outages === 0),
    async close() {
      await Promise.all(all.map(({ server }) => server.close()));
      await rm(directory, { recursive: true, force: true });
    },
  };
}
