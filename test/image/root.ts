import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Node has its own certificates, but a private registry may need the system's. */
export const CERTIFICATES = { NODE_EXTRA_CA_CERTS: '/etc/ssl/certs/ca-certificates.crt' };

const NODE_UID = 1000;

/** The users, with their home directories. */
export const HOMES = { root: '/root', node: '/home/node' };
export type User = keyof typeof HOMES;

/** Runs a program and returns its output. Throws the output if the exit code is not the expected one. */
export function must(argv: readonly string[], what: string, expected = 0): string {
  const [program = '', ...args] = argv;
  const ran = spawnSync(program, args, { encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 });
  if (ran.status !== expected) {
    const said = `${ran.stdout}${ran.stderr}`.slice(-2000);
    throw new Error(`${what} ended with ${ran.status ?? ran.signal ?? ran.error?.message ?? '?'}: ${said}`);
  }
  process.stdout.write(`ok: ${what}\n`);
  return `${ran.stdout}${ran.stderr}`;
}

function copyOwnNode(root: string): void {
  cpSync(process.execPath, join(root, 'usr/local/bin/node'));
  const npm = join(dirname(dirname(process.execPath)), 'lib/node_modules/npm');
  cpSync(npm, join(root, 'usr/local/lib/node_modules/npm'), { recursive: true });
  must(['ln', '-s', '../lib/node_modules/npm/bin/npm-cli.js', join(root, 'usr/local/bin/npm')], 'npm of this machine');
}

/** Makes a root of Debian 12 with these packages and the user `node`. Its Node is the one in `nodePrefix`, or this machine's. */
export function makeRoot(root: string, packages: readonly string[], nodePrefix?: string): void {
  const include = ['ca-certificates', 'passwd', ...packages].join();
  must(['mmdebstrap', '--variant=minbase', `--include=${include}`, 'bookworm', root], 'a fresh Debian 12');
  if (nodePrefix === undefined) copyOwnNode(root);
  else must(['cp', '-a', `${nodePrefix}/.`, join(root, 'usr/local')], 'Node');
  // conda-forge's Node looks for its libraries through /proc, which isn't mounted here.
  must(['chroot', root, 'ldconfig'], 'its libraries');
  must(['chroot', root, 'useradd', '-m', '-u', String(NODE_UID), 'node'], 'user node');
  // Open to everybody, as on a machine that has booted.
  chmodSync(join(root, 'dev/shm'), 0o1777);
  // An image has its own; here, the machine's settings are needed to reach the registry.
  cpSync('/etc/resolv.conf', join(root, 'etc/resolv.conf'));
  cpSync('/etc/hosts', join(root, 'etc/hosts'));
  cpSync('/etc/ssl/certs/ca-certificates.crt', join(root, 'etc/ssl/certs/ca-certificates.crt'));
  const settings = join(process.env.HOME ?? '/root', '.npmrc');
  if (existsSync(settings)) cpSync(settings, join(root, 'root/.npmrc'));
}

/** The command that runs another one in a root, with nothing of this process's environment. */
export function inRoot(
  root: string,
  user: User,
  variables: Readonly<Record<string, string>>,
  argv: readonly string[],
): string[] {
  const path = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
  const environment = Object.entries({ PATH: path, HOME: HOMES[user], ...variables });
  const who = user === 'node' ? [`--userspec=${NODE_UID}:${NODE_UID}`] : [];
  return ['chroot', ...who, root, 'env', '-i', ...environment.map(([name, value]) => `${name}=${value}`), ...argv];
}
