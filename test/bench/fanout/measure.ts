import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createSshPool, openKnownHosts } from '../../../src/ssh/index.ts';
import { openFleet } from '../../fleet/host/fleet.ts';
import { must } from '../../fleet/host/process.ts';
import { fleetSettings } from '../../fleet/host/settings.ts';
import { bundle } from '../../helpers/bundle.ts';
import type { BenchContext } from '../bench.ts';
import { measureInTurn, type Contender } from '../stats.ts';
import { connectBare, endBare, execBare } from './bare.ts';
import type { Job } from './job.ts';
import { openMasters, openPeers, runPeer, type Peer } from './peers.ts';
import { untilQuiet } from './quiet.ts';
import { readAll } from './reads.ts';

/** Samples of a fan-out in ms by tool: first without open connections, then with them. */
export interface FanOut {
  cold: Map<string, number[]>;
  warm: Map<string, number[]>;
}

export const OURS = 'keybuzz';
const OURS_AS_PROCESS = 'keybuzz, as its own process';
export const BARE = 'bare ssh2';
export const PEERS = ['ansible', 'parallel-ssh', 'clush'] as const;

/** Times `work` once the machine is idle, ms. What it returns is closed after the measurement. */
async function timed(work: () => Promise<(() => Promise<unknown>) | undefined>): Promise<number> {
  await untilQuiet();
  const start = performance.now();
  const close = await work();
  const tookMs = performance.now() - start;
  await close?.();
  return tookMs;
}

/** A contender that has nothing to close. */
function contender(name: string, work: () => Promise<unknown>): Contender {
  const open = async (): Promise<undefined> => {
    await work();
    return undefined;
  };
  return { name, measure: () => timed(open) };
}

/** Runs one job on all hosts with each tool in turn, cold and warm. docs/bench.md describes the tools. */
export async function measureFanOut(context: BenchContext, job: Job): Promise<FanOut> {
  const { hosts, rounds, directory, progress } = context;
  const settings = fleetSettings();
  const { sshKeyFile: keyFile, knownHostsFile } = settings;
  const fleet = await openFleet({ hosts: hosts.map(({ name }) => name) });
  const key = readFileSync(keyFile);
  const targets = hosts.map(({ name, address }) => ({ host: name, address, port: 22, user: 'root' }));
  const newPool = () => createSshPool({ keyFile, knownHosts: openKnownHosts(knownHostsFile).current });
  const peers: readonly Peer[] = await openPeers(hosts, settings, directory);
  const control = join(directory, '%h');
  const peerContenders = (how: string | undefined): Contender[] =>
    peers.map((peer) => contender(peer.name, () => runPeer(peer, job, { count: hosts.length, control: how })));

  // Bundled, or the time would include compiling its sources.
  const program = await bundle(join(import.meta.dirname, 'process.ts'));
  const cold: Contender[] = [
    {
      name: OURS,
      measure: () =>
        timed(async () => {
          const pool = newPool();
          await readAll(pool, targets, job);
          return () => pool.close();
        }),
    },
    {
      name: BARE,
      measure: () =>
        timed(async () => {
          const clients = await Promise.all(
            hosts.map(async ({ address }) => {
              const client = await connectBare({ address, key });
              await execBare(client, job);
              return client;
            }),
          );
          return () => Promise.all(clients.map(endBare));
        }),
    },
    ...(job.secrets.length === 0
      ? [asProgram(program.file, directory, { targets, keyFile, knownHostsFile, ...job })]
      : []),
    ...peerContenders(undefined),
  ];
  progress(`cold, ${rounds} rounds`);
  const coldSamples = await measureInTurn(cold, rounds).finally(() => program.remove());

  progress('opening the connections that stay');
  const closers = [await openMasters(hosts, settings, control), () => fleet.close()];
  try {
    const pool = newPool();
    closers.push(() => pool.close());
    const clients = await Promise.all(hosts.map(({ address }) => connectBare({ address, key })));
    closers.push(async () => {
      await Promise.all(clients.map(endBare));
    });
    // With fewer, the ratio of two short times would be mostly noise.
    const warmRounds = 2 * rounds + 1;
    progress(`warm, ${warmRounds} rounds`);
    const warm: Contender[] = [
      contender(OURS, () => readAll(pool, targets, job)),
      contender(BARE, () => Promise.all(clients.map((client) => execBare(client, job)))),
      ...peerContenders(control),
    ];
    return { cold: coldSamples, warm: await measureInTurn(warm, warmRounds) };
  } finally {
    await Promise.all(closers.map((close) => close()));
  }
}

function asProgram(program: string, directory: string, given: object): Contender {
  const file = join(directory, 'program.json');
  writeFileSync(file, JSON.stringify(given));
  const argv = [process.execPath, program, file];
  return contender(OURS_AS_PROCESS, () => must(argv));
}
