import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { clearHost, execInside, startHost, supervisorPid, waitBooted } from './host.ts';
import { ensureImage } from './image.ts';
import type { FleetHost } from './inventory.ts';
import { ensureDisk, ensureFleetKey, hostDir, writeKnownHosts } from './keys.ts';
import { withLock } from './lock.ts';
import { ensureRequirements, raiseInotify, restoreInotify } from './needs.ts';
import { ensureNamespace, hasNamespace, removeNamespace } from './network.ts';
import type { FleetSettings } from './settings.ts';

/** Called with a short line for each step. */
export type Progress = (text: string) => void;

/** A host's status. `state` is reported by systemd, or `off`. */
export interface HostStatus extends FleetHost {
  readonly state: string;
}

function lockFile(settings: FleetSettings): string {
  return join(settings.stateRoot, `${settings.name}.lock`);
}

/** Waits for all of them, then rejects with the reasons of all that failed. */
async function all(promises: readonly Promise<void>[]): Promise<void> {
  const failures = (await Promise.allSettled(promises)).flatMap((work) =>
    work.status === 'rejected' ? [String(work.reason)] : [],
  );
  if (failures.length > 0) throw new Error(failures.join('\n'));
}

/** The hosts that have a disk in this fleet, running or not. */
export function knownHosts(settings: FleetSettings): readonly FleetHost[] {
  const dir = join(settings.dir, 'hosts');
  if (!existsSync(dir)) return [];
  return readdirSync(dir)
    .map((name) => join(dir, name, 'host.json'))
    .filter((file) => existsSync(file))
    .map((file) => JSON.parse(readFileSync(file, 'utf8')) as FleetHost);
}

/** Whether all of these hosts are running. */
export function areUp(settings: FleetSettings, hosts: readonly FleetHost[]): boolean {
  return hasNamespace(settings.name) && hosts.every(({ name }) => supervisorPid(settings, name) !== undefined);
}

/** Boots a host with its existing disk. */
export async function bootHost(settings: FleetSettings, host: FleetHost): Promise<void> {
  await startHost(settings, host);
  await waitBooted(settings, host.name);
}

/** Replaces a host's disk with a new one and boots it; its SSH host key stays. */
export async function resetHost(settings: FleetSettings, host: FleetHost): Promise<void> {
  await clearHost(settings, host.name);
  for (const part of ['upper', 'work', 'link-down']) {
    rmSync(join(hostDir(settings, host.name), part), { recursive: true, force: true });
  }
  await ensureDisk(settings, host, await ensureImage(settings, () => undefined));
  await bootHost(settings, host);
}

/**
 * Starts these hosts and everything they need. Running hosts aren't touched; what a crash left behind is cleaned up
 * first. Resolves when systemd in each reports `running`. The hosts in `disks` get a copy of that saved disk. Their
 * units may fail, because their cluster is down.
 */
export async function bringUp(
  settings: FleetSettings,
  hosts: readonly FleetHost[],
  progress: Progress,
  disks: Readonly<Record<string, string>> = {},
): Promise<void> {
  await ensureRequirements();
  const image = await ensureImage(settings, progress);
  await withLock(lockFile(settings), async () => {
    mkdirSync(settings.dir, { recursive: true, mode: 0o700 });
    raiseInotify(settings);
    const names = [...hosts, ...knownHosts(settings)].map(({ name }) => name);
    await ensureNamespace(settings.name, names.includes('install-01'));
    await ensureFleetKey(settings);
    await Promise.all(hosts.map((host) => ensureDisk(settings, host, image, disks[host.name])));
    writeKnownHosts(settings, knownHosts(settings));
    await Promise.all(hosts.map((host) => startHost(settings, host)));
    let up = 0;
    progress(`boot: 0/${hosts.length} hosts up`);
    const boots = hosts.map(async (host) => {
      await waitBooted(settings, host.name, { mayBeDegraded: host.name in disks });
      up += 1;
      progress(`boot: ${up}/${hosts.length} hosts up`);
    });
    await all(boots);
  });
}

/** Kills hosts and deletes their disks. Idempotent; also cleans up after a failed start. */
export async function removeHosts(settings: FleetSettings, hosts: readonly FleetHost[]): Promise<void> {
  await all(
    hosts.map(async ({ name }) => {
      await clearHost(settings, name);
      rmSync(hostDir(settings, name), { recursive: true, force: true });
    }),
  );
}

/**
 * Kills the whole fleet and removes its namespace and disks. After the last fleet, the machine's inotify limit is
 * restored.
 */
export async function takeDown(settings: FleetSettings, progress: Progress): Promise<void> {
  await ensureRequirements();
  await withLock(lockFile(settings), async () => {
    const hosts = knownHosts(settings);
    progress(`down: stopping ${hosts.length} hosts`);
    await removeHosts(settings, hosts);
    await removeNamespace(settings.name);
    rmSync(settings.dir, { recursive: true, force: true });
    const others = readdirSync(settings.stateRoot, { withFileTypes: true }).filter((entry) => entry.isDirectory());
    if (others.length === 0) restoreInotify(settings);
  });
}

export async function fleetStatus(settings: FleetSettings): Promise<readonly HostStatus[]> {
  return Promise.all(
    knownHosts(settings).map(async (host) => {
      if (supervisorPid(settings, host.name) === undefined) return { ...host, state: 'off' };
      const answer = await execInside(settings, host.name, 'systemctl is-system-running').catch(() => undefined);
      return { ...host, state: answer?.stdout.trim() ?? 'starting' };
    }),
  );
}
