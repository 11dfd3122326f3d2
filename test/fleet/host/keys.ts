import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Image } from './image.ts';
import { allHosts, type FleetHost } from './inventory.ts';
import { must } from './process.ts';
import type { FleetSettings } from './settings.ts';

/** State directory of one host. */
export function hostDir(settings: FleetSettings, host: string): string {
  return join(settings.dir, 'hosts', host);
}

async function ensureKey(file: string, comment: string): Promise<void> {
  if (existsSync(file)) return;
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  await must(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-C', comment, '-f', file]);
}

/** Creates the SSH key for all hosts of this fleet (once). */
export async function ensureFleetKey(settings: FleetSettings): Promise<void> {
  await ensureKey(settings.sshKeyFile, settings.name);
}

function writeFile(file: string, text: string, mode = 0o644): void {
  writeFileSync(file, text, { mode });
}

/**
 * Prepares a host's disk on top of the image: host name, machine ID, its own SSH host key (kept for its lifetime), the
 * fleet's key for root, and /etc/hosts with the whole inventory. Also records the image that the disk is based on. With
 * `saved`, the disk starts as a copy of that saved disk. An existing disk isn't changed.
 */
export async function ensureDisk(
  settings: FleetSettings,
  host: FleetHost,
  image: Image,
  saved?: string,
): Promise<void> {
  const dir = hostDir(settings, host.name);
  const keyFile = join(dir, 'ssh_host_ed25519_key');
  await ensureKey(keyFile, `root@${host.name}`);
  writeFile(join(dir, 'host.json'), `${JSON.stringify(host)}\n`);
  const upper = join(dir, 'upper');
  if (existsSync(join(upper, 'etc', 'hostname'))) return;
  // A further lower layer would spare the copy, but a directory of a lower layer can't be renamed.
  if (saved !== undefined) await must(['cp', '-aT', saved, upper]);
  for (const part of ['merged', 'work', 'upper', 'upper/etc/ssh']) mkdirSync(join(dir, part), { recursive: true });
  mkdirSync(join(upper, 'root', '.ssh'), { recursive: true, mode: 0o700 });
  const names = allHosts().map(({ name, address }) => `${address} ${name}\n`);
  writeFile(join(dir, 'image.json'), `${JSON.stringify(image)}\n`);
  if (saved === undefined)
    writeFile(join(upper, 'etc/hosts'), `127.0.0.1 localhost\n::1 localhost ip6-localhost\n${names.join('')}`);
  writeFile(join(upper, 'etc/machine-id'), `${randomUUID().replaceAll('-', '')}\n`, 0o444);
  writeFile(join(upper, 'etc/ssh/ssh_host_ed25519_key'), readFileSync(keyFile, 'utf8'), 0o600);
  writeFile(join(upper, 'etc/ssh/ssh_host_ed25519_key.pub'), readFileSync(`${keyFile}.pub`, 'utf8'));
  writeFile(join(upper, 'root/.ssh/authorized_keys'), readFileSync(`${settings.sshKeyFile}.pub`, 'utf8'), 0o600);
  writeFile(join(upper, 'etc/hostname'), `${host.name}\n`); // last: it marks the disk as complete
}

/** Writes known_hosts with the hosts' keys: one line `<address> <type> <key>` for each. */
export function writeKnownHosts(settings: FleetSettings, hosts: readonly FleetHost[]): void {
  const lines = hosts.map(({ name, address }) => {
    const [type = '', key = ''] = readFileSync(join(hostDir(settings, name), 'ssh_host_ed25519_key.pub'), 'utf8').split(
      ' ',
    );
    return `${address} ${type} ${key}\n`;
  });
  writeFileSync(settings.knownHostsFile, lines.join(''), { mode: 0o644 });
}

/** argv of an SSH client for this host, to be run inside the namespace. It verifies the host key and never prompts. */
export function sshArgv(settings: FleetSettings, host: FleetHost, command: string): string[] {
  const option = (text: string) => ['-o', text];
  return [
    'ssh',
    '-F',
    'none',
    '-i',
    settings.sshKeyFile,
    ...option('BatchMode=yes'),
    ...option('IdentitiesOnly=yes'),
    ...option('StrictHostKeyChecking=yes'),
    ...option(`UserKnownHostsFile=${settings.knownHostsFile}`),
    ...option('GlobalKnownHostsFile=/dev/null'),
    ...option('ConnectTimeout=10'),
    `root@${host.address}`,
    command,
  ];
}
