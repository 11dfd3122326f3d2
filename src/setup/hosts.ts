import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import PQueue from 'p-queue';
import { readSettings } from '../config/installation.ts';
import { ExternalError, HostError } from '../core/errors.ts';
import { listLocalAddresses, overlaps } from '../core/networks.ts';
import { projectFile } from '../core/project-file.ts';
import { quote } from '../core/quote.ts';
import { count, listNames } from '../core/text.ts';
import type { Inventory } from '../inventory/index.ts';
import { getSshTarget, HOSTS_AT_ONCE } from '../jobs/steps/worker-context.ts';
import { listSshSources } from '../modules/base/firewall-rules.ts';
import { runProgram } from '../process/program.ts';
import {
  compareKey,
  findKnownKeys,
  loadKnownHosts,
  readUserKeys,
  scanHostKey,
  writeHostKey,
  type HostKey,
  type KnownHosts,
  type SshTarget,
} from '../ssh/index.ts';
import type { Setup } from './context.ts';
import { createFile, readText } from './files.ts';
import { findPath, usesAgent } from './settings.ts';
import { findUser, repairWorkerDirectory, WORKER_ONLY, WORKER_USER } from './users.ts';

const ROOT_KNOWN_HOSTS = '/root/.ssh/known_hosts';
const SCAN_MS = 10_000;
const LOGIN_MS = 30_000;

/** Why a host is left out. */
const OBSTACLES = {
  unreachable: 'Unreachable',
  new: "Not in root's known_hosts",
  conflicting: 'SSH key has changed',
};

type Scan = { target: SshTarget } & ({ state: 'enrolled' | keyof typeof OBSTACLES } | { state: 'known'; key: HostKey });

function onEach<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> {
  return new PQueue({ concurrency: HOSTS_AT_ONCE }).addAll(items.map((item) => () => work(item)));
}

/** Nobody can intercept a connection to this machine's own address. */
function isThisHost({ address }: Pick<SshTarget, 'address'>): boolean {
  return listLocalAddresses().includes(address);
}

async function scan(target: SshTarget, known: KnownHosts): Promise<Scan> {
  const own = findKnownKeys(known, target);
  const isEnrolled = own.accepted.length > 0;
  const trusted = isEnrolled ? [own] : [own, ...(await readUserKeys(ROOT_KNOWN_HOSTS, target))];
  try {
    const expected = trusted.flatMap(({ accepted }) => accepted);
    const key = await scanHostKey(target, SCAN_MS, expected);
    const state = compareKey(key, trusted);
    if (state === 'conflicting' || (state === 'new' && !isThisHost(target))) return { target, state };
    return isEnrolled ? { target, state: 'enrolled' } : { target, state: 'known', key };
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    return { target, state: 'unreachable' };
  }
}

/** Runs a script with the ssh program, on a host that shows its enrolled key. Throws ExternalError. */
function runSsh(target: SshTarget, input: string, login: string[], variables = {}): Promise<string> {
  const options = {
    HostName: target.address,
    Port: target.port,
    User: target.user,
    BatchMode: 'yes',
    ControlPath: 'none',
    // Root's SSH configuration may forward an agent or ports, and after a break-in the host may be hacked.
    ForwardAgent: 'no',
    ClearAllForwardings: 'yes',
    StrictHostKeyChecking: 'yes',
    UpdateHostKeys: 'no',
    UserKnownHostsFile: findPath('KEYBUZZ_KNOWN_HOSTS'),
  };
  const args = Object.entries(options).map(([name, value]) => `-o${name}=${value}`);
  return runProgram('ssh', [...args, ...login, 'sh'], { input, variables, timeoutMs: LOGIN_MS });
}

/** Runs a script with root's own SSH access. */
function runAsOperator({ environment }: Setup, target: SshTarget, input: string): Promise<string> {
  if (isThisHost(target)) return runProgram('runuser', ['-u', target.user, 'sh'], { input });
  const ssh = (name: string) => runSsh(target, input, [name], { SSH_AUTH_SOCK: environment.SSH_AUTH_SOCK });
  // Root's SSH configuration may choose its identity by either.
  return ssh(target.host).catch(() => ssh(target.address));
}

/** Runs a script with one of these private key files, and with no other key. */
function runWithKeys(files: readonly string[], target: SshTarget, input: string): Promise<string> {
  const identities = files.flatMap((file) => ['-i', file]);
  return runSsh(target, input, ['-Fnone', '-oIdentitiesOnly=yes', ...identities, target.address]);
}

/**
 * The addresses and networks that may use KeyBuzz's key. Unless `hosts.workers` names them, a second worker or a
 * replacement of this machine could have any address that may log in.
 */
function listKeySources(inventory: Inventory): string[] {
  const { network, hosts: settings } = inventory.platform;
  const addresses = inventory.hosts.map(({ privateIp }) => privateIp);
  // The hosts of an adopted platform may lie outside of the default network.
  const anywhere = [...listSshSources(inventory), ...addresses.filter((address) => !overlaps(network, address))];
  const own = addresses.filter((address) => isThisHost({ address }));
  return [...new Set([...(settings.workers.length > 0 ? settings.workers : anywhere), ...own])];
}

/** Returns authorize-key.sh with its inputs. */
async function assembleKeyScript(inventory: Inventory, mode: 'check' | 'apply'): Promise<string> {
  const line = await runProgram('ssh-keygen', ['-y', '-f', findPath('KEYBUZZ_SSH_KEY')]);
  const inputs = { KEY: line.split(/\s/, 2).join(' '), FROM: listKeySources(inventory).join(','), MODE: mode };
  const assignments = Object.entries(inputs).map(([name, value]) => `${name}=${quote(value)}\n`);
  return assignments.join('') + readFileSync(projectFile('src/setup/scripts/authorize-key.sh'), 'utf8');
}

async function writeKey(setup: Setup, inventory: Inventory, targets: readonly SshTarget[]): Promise<void> {
  const script = await assembleKeyScript(inventory, 'apply');
  // The key that is being replaced may be the only way in, for example when install-01 was restored from a backup.
  const key = findPath('KEYBUZZ_SSH_KEY');
  const keys = [key, `${key}.old`].filter((file) => existsSync(file));
  await onEach(targets, (target) =>
    runWithKeys(keys, target, script)
      .catch(() => runAsOperator(setup, target, script))
      .catch((error: unknown) => {
        if (!(error instanceof ExternalError)) throw error;
        setup.print(`! Can't write the key to ${target.host}, so any old key stays valid there: ${error.message}`);
      }),
  );
}

/** With it, `enroll` can say whether root knows a key. */
async function copyKnownHosts(setup: Setup): Promise<void> {
  const [worker, text] = [await findUser(WORKER_USER), readText(ROOT_KNOWN_HOSTS)];
  if (worker === undefined || text === undefined || existsSync(join(worker.home, '.ssh/known_hosts'))) return;
  await repairWorkerDirectory(setup, join(worker.home, '.ssh'));
  await createFile(setup, join(worker.home, '.ssh/known_hosts'), text, WORKER_ONLY);
}

/** The hosts that refuse KeyBuzz's key, still have an old key, or accept the key from other addresses than they should. */
async function listOutdated(inventory: Inventory, enrolled: readonly SshTarget[]): Promise<readonly SshTarget[]> {
  const key = findPath('KEYBUZZ_SSH_KEY');
  // KeyBuzz's SSH key can only be missing in a dry run, which creates no files.
  if (!existsSync(key)) return enrolled;
  const script = await assembleKeyScript(inventory, 'check');
  const outdated = await onEach(enrolled, (target) =>
    runWithKeys([key], target, script).then(
      () => [],
      () => [target],
    ),
  );
  return outdated.flat();
}

async function mayAddKey({ options, found, prompts }: Setup, hosts: number): Promise<boolean> {
  if (options.yes || options.isDryRun || found.mayAddKey === true) return true;
  return (
    (await prompts?.confirm(
      `Write KeyBuzz's SSH key to ${count(hosts, 'host')} that root trusts, in place of any older one?`,
    )) ?? false
  );
}

/** Enrolls the hosts whose key root already trusts, and lets the worker log in to them. Names all others. */
export async function repairHosts(setup: Setup): Promise<void> {
  const { inventory } = setup.found;
  if (inventory === undefined) return;
  const file = findPath('KEYBUZZ_KNOWN_HOSTS');
  await createFile(setup, file, '', WORKER_ONLY);
  await copyKnownHosts(setup);
  const known = loadKnownHosts(file);
  const sshPort = Number(readSettings().KEYBUZZ_SSH_PORT ?? setup.environment.KEYBUZZ_SSH_PORT) || 22;
  const scans = await onEach(inventory.hosts, ({ name }) => scan(getSshTarget({ inventory, sshPort }, name), known));
  const select = (wanted: string) => scans.filter(({ state }) => state === wanted).map(({ target }) => target);
  for (const [state, title] of Object.entries(OBSTACLES)) {
    const names = select(state).map(({ host }) => host);
    if (names.length > 0) setup.print(`! ${title}: ${names.join(', ')}`);
  }
  if (usesAgent()) return;

  const targets = [...select('known'), ...(await listOutdated(inventory, select('enrolled')))];
  if (targets.length === 0) return;
  const names = listNames(targets.map(({ host }) => host));
  if (!(await mayAddKey(setup, targets.length))) {
    setup.print(`! KeyBuzz's SSH key is missing or outdated on ${names}. To write it, run \`sudo keybuzz setup\`.`);
    return;
  }
  await setup.change(`Enroll ${names}, and write KeyBuzz's SSH key`, async () => {
    for (const one of scans) if (one.state === 'known') await writeHostKey(file, one.target, one.key);
    await writeKey(setup, inventory, targets);
  });
}
