import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { withLock } from '../fleet/host/lock.ts';
import { must } from '../fleet/host/process.ts';

/** Programs from conda-forge that are installed together. */
export interface CondaPackages {
  readonly name: string;
  /** Each as `package=version`. */
  readonly pins: readonly string[];
  /** The SHA-256 of files, by their path below the prefix. */
  readonly sha256?: Readonly<Record<string, string>>;
}

/** The real MinIO. This build has known security holes: it is for tests only. */
export const MINIO: CondaPackages = {
  name: 'minio',
  pins: ['minio-server=2025.01.20.14.49.07'],
  sha256: { 'bin/minio': '4796c8444a65301727494bf2be4dadf18edaf5078e6018089bcf42cbbbfce6cf' },
};

/** The version that Debian 12 has. */
export const OLD_CURL: CondaPackages = { name: 'curl', pins: ['curl=7.88.1'] };

/** The version of the running fleet, which Debian 13 lacks. */
export const OLD_POSTGRESQL: CondaPackages = { name: 'postgresql', pins: ['postgresql=16.14'] };

/** Real Kubernetes, with a DNS server and an ingress controller. */
export const KUBERNETES: CondaPackages = {
  name: 'kubernetes',
  pins: [
    'kubernetes-server=1.34.3',
    'kubernetes-node=1.34.3',
    'kubernetes-client=1.34.3',
    'coredns=1.8.4',
    'traefik=3.7.1',
  ],
};

/** The version of the Dockerfile and of the package. */
export const NODE: CondaPackages = { name: 'node', pins: ['nodejs=24.16.0'] };

/** Older versions can't replace a delayed message. */
export const NTFY: CondaPackages = { name: 'ntfy', pins: ['ntfy=2.21.0'] };

/** The release series that Debian 13 has. */
export const RESTIC: CondaPackages = { name: 'restic', pins: ['restic=0.18.1'] };

/** Vault as the platform runs it: a server that starts sealed. */
export const VAULT: CondaPackages = { name: 'vault', pins: ['vault=2.0.1'] };

export const RUFF: CondaPackages = { name: 'ruff', pins: ['ruff=0.16.9'] };

/** Everything that tests on booted hosts use. */
const FOR_FLEET: readonly CondaPackages[] = [MINIO, KUBERNETES, OLD_POSTGRESQL, NODE, VAULT];

const CACHE = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'keybuzz-tests');
const computeSha256 = (data: string | Buffer) => createHash('sha256').update(data).digest('hex');

/** Where the packages are installed. Programs are in `bin` below it. */
export function getPrefix(packages: CondaPackages): string {
  return join(CACHE, `${packages.name}-${computeSha256(JSON.stringify(packages)).slice(0, 12)}`);
}

/** Written last. A prefix can't be built elsewhere and renamed, because packages record its path. */
const completeFile = (packages: CondaPackages) => join(getPrefix(packages), 'complete');

/** Whether the packages are installed, or can be. The pins are those for Linux on x86-64. */
export function isAvailable(packages: CondaPackages): boolean {
  if (process.platform !== 'linux' || process.arch !== 'x64') return false;
  return existsSync(completeFile(packages)) || spawnSync('micromamba', ['--version']).error === undefined;
}

async function create(packages: CondaPackages): Promise<void> {
  const prefix = getPrefix(packages);
  const downloads = `${prefix}.downloads`;
  await rm(prefix, { recursive: true, force: true });
  await must([
    'micromamba',
    'create',
    '--yes',
    '--quiet',
    '--prefix',
    prefix,
    '--root-prefix',
    downloads,
    '--override-channels',
    '--channel',
    'conda-forge',
    ...packages.pins,
  ]).finally(() => rm(downloads, { recursive: true, force: true }));
  for (const [path, pinned] of Object.entries(packages.sha256 ?? {})) {
    const found = computeSha256(await readFile(join(prefix, path)));
    if (found !== pinned) {
      throw new Error(`${path} of ${packages.name} has the SHA-256 ${found}, but ${pinned} is pinned in conda.ts.`);
    }
  }
  await writeFile(completeFile(packages), '');
}

/** Installs the packages into the user's cache, unless they are there already, and returns their prefix. */
export async function install(packages: CondaPackages): Promise<string> {
  const prefix = getPrefix(packages);
  await withLock(`${prefix}.lock`, async () => {
    if (!existsSync(completeFile(packages))) await create(packages);
  });
  return prefix;
}

/** Installs what fleet tests use, since they have no route out. Tells `progress` which tests will be skipped. */
export async function installForFleet(progress: (text: string) => void): Promise<void> {
  for (const packages of FOR_FLEET) {
    if (isAvailable(packages)) await install(packages);
    else progress(`Tests that need ${packages.name} are skipped: install micromamba (on x86-64) to run them.`);
  }
}
