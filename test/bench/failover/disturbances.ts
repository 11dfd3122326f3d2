import { randomInt } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Fleet } from '../../fleet/host/fleet.ts';
import { must } from '../../fleet/host/process.ts';

/** Where all modules keep their data. */
const DATA = '/opt/keybuzz';

/** Disturbs the hosts for this many milliseconds, and leaves them as they were. */
type Disturbance = (fleet: Fleet, servers: readonly string[], ms: number) => Promise<void>;

async function runOnAll(fleet: Fleet, hosts: readonly string[], script: string): Promise<void> {
  const outcomes = await Promise.all(hosts.map((host) => fleet.exec(host, `set -e; ${script}`)));
  const failed = outcomes.find(({ exitCode }) => exitCode !== 0);
  if (failed !== undefined) throw new Error(`${script} failed: ${failed.stderr}`);
}

/** Gives each server a data volume, backed by a file in `directory`: the root disks of test hosts skip fsync. */
export async function attachVolumes(fleet: Fleet, servers: readonly string[], directory: string): Promise<void> {
  for (const server of servers) {
    const file = join(directory, `${server}.ext4`);
    await must(['mkfs.ext4', '-q', file, '8G']);
    const device = (await must(['losetup', '--find', '--show', file])).trim();
    try {
      const numbers = await must(['stat', '--printf', '%Hr %Lr', device]);
      await runOnAll(fleet, [server], `mknod /dev/volume b ${numbers}; mount --mkdir /dev/volume ${DATA}`);
    } finally {
      // Takes effect once the host is gone.
      await must(['losetup', '--detach', device]);
    }
  }
}

/** Freezes all processes of a host, as a live migration does. */
export async function pause(fleet: Fleet, host: string, ms: number): Promise<void> {
  await Promise.all([fleet.freeze(host), sleep(ms)]);
  await fleet.thaw(host);
}

/** The hosts share the machine's processors, so three servers ask for 1.5 times as many as there are. */
const busyProcessors: Disturbance = async (fleet, servers, ms) => {
  const loops = 'while :; do :; done & '.repeat(Math.ceil(availableParallelism() / 2));
  await runOnAll(fleet, servers, `systemd-run --collect --unit busy sh -c '${loops} wait'`);
  await sleep(ms);
  await runOnAll(fleet, servers, 'systemctl stop busy');
};

/** In each direction, between all hosts. */
const packetLoss: Disturbance = async (fleet, _servers, ms) => {
  const nft = (input: string) => must(fleet.enterNetns(['nft', '-f', '-']), { input });
  await nft(`add table bridge loss
    add chain bridge loss forward { type filter hook forward priority 0; }
    add rule bridge loss forward numgen random mod 100 < 5 drop\n`);
  await sleep(ms);
  await nft('delete table bridge loss\n');
};

/** One server after the other, about every 5 s. */
const pauses: Disturbance = async (fleet, servers, ms) => {
  const end = performance.now() + ms;
  for (let turn = 0; performance.now() < end; turn += 1) {
    await pause(fleet, servers[turn % servers.length] ?? '', randomInt(500, 1001));
    await sleep(randomInt(3000, 5500));
  }
};

/** About once a second, each volume blocks all writes for 0.1 to 0.5 s. */
const slowDisks: Disturbance = async (fleet, servers, ms) => {
  const stall = `fsfreeze --freeze ${DATA}; sleep 0.$((RANDOM % 5 + 1)); fsfreeze --unfreeze ${DATA}`;
  // Ignores Ctrl-C, because a host can't be removed while its volume is frozen.
  const script = `trap '' INT TERM; renice -n -20 $$; for _ in {1..5}; do ${stall}; sleep 0.7; done`;
  const end = performance.now() + ms;
  while (performance.now() < end) await runOnAll(fleet, servers, script);
};

const EACH = { 'busy processors': busyProcessors, 'packet loss': packetLoss, pauses, 'slow disks': slowDisks };

/** What a healthy cluster must ride out, by name. */
export const DISTURBANCES: Readonly<Record<string, Disturbance>> = {
  'all at once': async (...args) => {
    await Promise.all(Object.values(EACH).map((disturb) => disturb(...args)));
  },
  ...EACH,
};
