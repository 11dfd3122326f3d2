import { existsSync, rmSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { installForFleet } from '../../helpers/conda.ts';
import { ensureContainerImage } from './image.ts';
import { must } from './process.ts';
import { fleetSettings, type FleetSettings } from './settings.ts';

/** Programs and files that the fleet and the long tests need on this machine, with their Debian packages. */
const REQUIREMENTS: Readonly<Record<string, string>> = {
  '/usr/bin/systemd-nspawn': 'systemd-container',
  '/usr/bin/mmdebstrap': 'mmdebstrap',
  '/usr/bin/apt-ftparchive': 'apt-utils',
  '/usr/sbin/nft': 'nftables',
  '/usr/bin/nsenter': 'util-linux',
  '/usr/bin/faketime': 'faketime',
  '/usr/bin/ssh': 'openssh-client',
  '/usr/share/keyrings/debian-archive-keyring.gpg': 'debian-archive-keyring',
};

/** Makes sure that this machine can run a fleet: root, Linux, and the packages above, which are installed on Debian. */
export async function ensureRequirements(): Promise<void> {
  if (process.getuid?.() !== 0) {
    throw new Error('The fleet needs root: it makes network namespaces, mounts and booted hosts. Run it with sudo.');
  }
  const missing = Object.entries(REQUIREMENTS).flatMap(([path, name]) => (existsSync(path) ? [] : [name]));
  if (!existsSync('/usr/sbin/ip') && !existsSync('/sbin/ip')) missing.push('iproute2');
  if (missing.length === 0) return;
  if (!existsSync('/etc/debian_version')) {
    throw new Error(`The fleet needs these Debian packages, and this is no Debian: ${missing.join(', ')}.`);
  }
  await must(['apt-get', '-q', 'update']);
  await must([
    'env',
    'DEBIAN_FRONTEND=noninteractive',
    'apt-get',
    '-q',
    '-y',
    '--no-install-recommends',
    'install',
    ...missing,
  ]);
}

/** Downloads and builds what the tests on booted hosts need, unless it is cached. The tests have no route out. */
export async function prepareMachine(progress: (text: string) => void): Promise<void> {
  await ensureRequirements();
  await Promise.all([ensureContainerImage(fleetSettings()), installForFleet(progress)]);
}

const INOTIFY_LIMIT = '/proc/sys/fs/inotify/max_user_instances';
const INOTIFY_WANTED = 8192; // a host uses about 10; Debian's default of 128 is enough for 12 hosts

/** Raises the machine's limit of inotify instances for many systemds, and saves the old value (idempotent). */
export function raiseInotify(settings: FleetSettings): void {
  const savedFile = join(settings.stateRoot, 'inotify-before');
  const now = readFileSync(INOTIFY_LIMIT, 'utf8').trim();
  if (Number(now) >= INOTIFY_WANTED) return;
  if (!existsSync(savedFile)) writeFileSync(savedFile, now);
  writeFileSync(INOTIFY_LIMIT, String(INOTIFY_WANTED));
}

/** Restores the limit; called when the machine's last fleet is down. */
export function restoreInotify(settings: FleetSettings): void {
  const savedFile = join(settings.stateRoot, 'inotify-before');
  if (!existsSync(savedFile)) return;
  writeFileSync(INOTIFY_LIMIT, readFileSync(savedFile, 'utf8'));
  rmSync(savedFile);
}
