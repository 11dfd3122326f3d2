import { join } from 'node:path';

export const codeDir = import.meta.dirname;

/** The releases of Debian that hosts can run, with the packages whose names differ between them. */
const RELEASES = [
  { codename: 'trixie', openssl: 'libssl3t64', docker: 'docker.io docker-cli' },
  { codename: 'bookworm', openssl: 'libssl3', docker: 'docker.io' },
] as const;

function findRelease(wanted = 'trixie') {
  const release = RELEASES.find(({ codename }) => codename === wanted);
  if (release === undefined) throw new Error(`KEYBUZZ_FLEET_RELEASE '${wanted}' is unknown. Use trixie or bookworm.`);
  return release;
}

/** The release of all test hosts. */
export const DEBIAN = findRelease(process.env.KEYBUZZ_FLEET_RELEASE);

/** Names and paths of a fleet. Several fleets with different names can run on one machine. */
export interface FleetSettings {
  /** Name of the fleet and of its network namespace. */
  readonly name: string;
  /** State of all fleets on this machine. */
  readonly stateRoot: string;
  /** State of this fleet: keys, and each host's overlay, console and PIDs. */
  readonly dir: string;
  /** Images and package repositories, shared by all fleets and kept between runs. */
  readonly cacheDir: string;
  /** Debian mirror for the image; the security archive is `<mirror>-security`. */
  readonly mirror: string;
  /** Private key that root accepts on every host. */
  readonly sshKeyFile: string;
  /** OpenSSH known_hosts with every host's key, by address. */
  readonly knownHostsFile: string;
}

/**
 * Settings from the environment: KEYBUZZ_FLEET_NAME (default keybuzz-fleet) and
 * KEYBUZZ_FLEET_MIRROR (default Debian's).
 */
export function fleetSettings(environment: NodeJS.ProcessEnv = process.env): FleetSettings {
  const name = environment.KEYBUZZ_FLEET_NAME ?? 'keybuzz-fleet';
  if (!/^[a-z][a-z0-9-]{0,30}$/.test(name)) {
    throw new Error(`KEYBUZZ_FLEET_NAME '${name}' is no usable name: 1 to 31 of a-z, 0-9 and -, a letter first.`);
  }
  const stateRoot = '/var/lib/keybuzz-fleet';
  const dir = join(stateRoot, name);
  return {
    name,
    stateRoot,
    dir,
    cacheDir: '/var/cache/keybuzz-fleet',
    mirror: environment.KEYBUZZ_FLEET_MIRROR ?? 'http://deb.debian.org/debian',
    sshKeyFile: join(dir, 'ssh', 'id_ed25519'),
    knownHostsFile: join(dir, 'ssh', 'known_hosts'),
  };
}
