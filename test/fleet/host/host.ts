import { spawn } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Image } from './image.ts';
import type { FleetHost } from './inventory.ts';
import { hostDir } from './keys.ts';
import { must, run, until, type Outcome } from './process.ts';
import { codeDir, type FleetSettings } from './settings.ts';

const script = join(codeDir, 'host.sh');

function readText(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return ''; // the process or file is gone
  }
}

/** The PID in `file`, if that process runs and has `mark` among its arguments: the PID may have been reused. */
function livePid(file: string, mark: string): number | undefined {
  const pid = readText(file).trim();
  if (pid === '') return undefined;
  const command = readText(`/proc/${pid}/cmdline`);
  // During execve a process briefly has no arguments. A process that has ended has no executable either.
  const isOurs = command === '' ? existsSync(`/proc/${pid}/exe`) : command.split('\0').includes(mark);
  return isOurs ? Number(pid) : undefined;
}

/** PID of the host's supervisor, while it runs. */
export function supervisorPid(settings: FleetSettings, host: string): number | undefined {
  const dir = hostDir(settings, host);
  return livePid(join(dir, 'supervisor.pid'), dir);
}

function nspawnPid(settings: FleetSettings, host: string): number | undefined {
  const dir = hostDir(settings, host);
  return livePid(join(dir, 'nspawn.pid'), `--directory=${join(dir, 'merged')}`);
}

/** The host's PID 1 as a PID of the machine, while it runs. */
export function initPid(settings: FleetSettings, host: string): number | undefined {
  const nspawn = nspawnPid(settings, host);
  if (nspawn === undefined) return undefined;
  const children = readText(`/proc/${nspawn}/task/${nspawn}/children`).trim().split(' ');
  return children.filter((pid) => /^NSpid:.*\t1$/m.test(readText(`/proc/${pid}/status`))).map(Number)[0];
}

/** Path of a file in the host's control group; undefined while its supervisor isn't running. */
export function cgroupFile(settings: FleetSettings, host: string, file: string): string | undefined {
  const pid = supervisorPid(settings, host);
  return pid === undefined ? undefined : `/proc/${pid}/root/sys/fs/cgroup/${settings.name}/${host}/${file}`;
}

/**
 * Runs a command in bash as the host's root, without its network, firewall and sshd. Not for daemons. The shell in
 * between waits for the command: when a host that shuts down stops its processes, nsenter would stop itself too, the
 * command would never be reaped, and the host would never end.
 */
export async function execInside(settings: FleetSettings, host: string, command: string): Promise<Outcome> {
  const pid = initPid(settings, host);
  if (pid === undefined) throw new Error(`${host} is off, so nothing can run in it; boot it first.`);
  const enter = ['nsenter', '--target', String(pid), '--all', '--root', '--wd', '--no-fork'];
  const wait = ['sh', '-c', '"$@"; exit $?', 'sh'];
  const environment = ['env', '-i', 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', 'HOME=/root'];
  // The command goes to stdin, because an assembled script may exceed Linux's limit of 128 KiB for one argument.
  const shell = ['bash', '--norc', '-c', 'eval "$(cat)"'];
  return run([...enter, ...wait, ...environment, 'LANG=C.UTF-8', ...shell], { input: command });
}

/** Kills everything in the host's control group, and waits until it is gone (idempotent). */
export async function clearHost(settings: FleetSettings, host: string): Promise<void> {
  await must(['unshare', '--mount', '--propagation', 'private', script, 'clear', settings.name, host]);
  await until(`${host}: end of its supervisor`, 20_000, () => supervisorPid(settings, host) === undefined || undefined);
}

/** Wraps argv so that it runs in the fleet's control group, beside the hosts. {@link closeGroup} must follow. */
export function inGroup(settings: FleetSettings, argv: readonly string[]): string[] {
  const enter = 'unshare --mount --propagation private "$1" join "$2" $$ && shift 2 && exec "$@"';
  return ['sh', '-c', enter, 'sh', script, settings.name, ...argv];
}

/** Kills what {@link inGroup} has started. Returns the CPU time that it and the fleet's hosts have used, in seconds. */
export async function closeGroup(settings: FleetSettings): Promise<number> {
  const microseconds = await must(['unshare', '--mount', '--propagation', 'private', script, 'close', settings.name]);
  return Math.round(Number(microseconds) / 1e6);
}

/** Starts a host (its disk must exist) without waiting for the boot. Does nothing if it is running. */
export async function startHost(settings: FleetSettings, host: FleetHost): Promise<void> {
  if (supervisorPid(settings, host.name) !== undefined) return;
  await clearHost(settings, host.name);
  const dir = hostDir(settings, host.name);
  const image = JSON.parse(readFileSync(join(dir, 'image.json'), 'utf8')) as Image;
  rmSync(join(dir, 'nspawn.pid'), { force: true });
  const log = openSync(join(dir, 'console.log'), 'a');
  const args = [
    '--mount',
    '--propagation',
    'private',
    script,
    'run',
    settings.name,
    host.name,
    host.address,
    dir,
    image.base,
    image.repo,
  ];
  const child = spawn('unshare', args, { detached: true, stdio: ['ignore', log, log], cwd: '/' });
  closeSync(log);
  if (child.pid === undefined) throw new Error(`${host.name}: unshare(1) does not start.`);
  writeFileSync(join(dir, 'supervisor.pid'), `${child.pid}\n`);
  child.unref();
}

/** Waits until systemd has booted without failed units; the error names those that failed. */
export async function waitBooted(settings: FleetSettings, host: string, { mayBeDegraded = false } = {}): Promise<void> {
  const console = join(hostDir(settings, host), 'console.log');
  const state = await until(`${host}: boot (see ${console})`, 120_000, async () => {
    if (supervisorPid(settings, host) === undefined) {
      throw new Error(`${host}: ended while booting; its console: ${readText(console).slice(-1500)}`);
    }
    const pid = initPid(settings, host);
    if (pid === undefined || !existsSync(`/proc/${pid}/root/run/systemd/private`)) return undefined;
    const answer = (await execInside(settings, host, 'systemctl is-system-running --wait')).stdout.trim();
    return answer === 'running' || answer === 'degraded' ? answer : undefined;
  });
  if (state === 'degraded' && !mayBeDegraded) {
    const failed = await execInside(settings, host, 'systemctl --failed --no-legend --plain');
    throw new Error(`${host}: booted, but degraded: ${failed.stdout.trim()}`);
  }
}

/** Shuts a host down, and kills it after 30 s. Its disk stays. */
export async function stopHost(settings: FleetSettings, host: string): Promise<void> {
  const pid = nspawnPid(settings, host);
  if (pid !== undefined) {
    const freeze = cgroupFile(settings, host, 'payload/cgroup.freeze');
    if (freeze !== undefined && existsSync(freeze)) writeFileSync(freeze, '0'); // a frozen host cannot stop in order
    process.kill(pid, 'SIGTERM');
    const gone = () => nspawnPid(settings, host) === undefined || undefined;
    await until(`${host}: orderly stop`, 30_000, gone).catch(() => undefined); // clearHost kills what is left
  }
  await clearHost(settings, host);
}

/** Sends SIGKILL to a host's PID 1, which ends all its processes. Its disk stays. */
export async function killHost(settings: FleetSettings, host: string): Promise<void> {
  const pid = initPid(settings, host);
  if (pid !== undefined) process.kill(pid, 'SIGKILL');
  const gone = () => supervisorPid(settings, host) === undefined || undefined;
  await until(`${host}: end after SIGKILL`, 10_000, gone, 10).catch(() => undefined);
  await clearHost(settings, host);
}
