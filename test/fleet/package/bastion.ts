import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { buildPackage } from '../../../packaging/build-package.ts';
import { projectFile } from '../../../src/core/project-file.ts';
import type { Fleet } from '../host/fleet.ts';
import { initPid } from '../host/host.ts';
import { sshArgv } from '../host/keys.ts';
import { fleetSettings } from '../host/settings.ts';

export const BASTION = 'install-01';
export const FOUND_INVENTORY = '/opt/keybuzz-installer/inventory/servers.tsv';
export const SUDO = 'runuser -u olga -- sudo';
export const APT_INSTALL = 'DEBIAN_FRONTEND=noninteractive apt-get -qqy --no-install-recommends install';

/** Connects to the package's own Redis, without a login. */
export const REDIS_CLI = 'redis-cli -s /run/keybuzz-redis/redis.sock';

/** A shell expression for the worker's Redis password. */
export const REDIS_PASSWORD = `$(sed -n 's|^REDIS_URL=.*://:\\(.*\\)@.*|\\1|p' /etc/keybuzz/keybuzz.env)`;
export const WORKERS_REDIS_CLI = `REDISCLI_AUTH=${REDIS_PASSWORD} ${REDIS_CLI}`;

/** Gives the installation the Redis settings of version 1.0.0: a TCP port, and the passwords "old-worker" and "old-bot". */
export const USE_OLD_PORT = `cd /etc/keybuzz
sed -i 's|^REDIS_URL=.*|REDIS_URL=redis://:old-worker@127.0.0.1:6390/0|' keybuzz.env
sed -i 's|^REDIS_URL=.*|REDIS_URL=redis://keybuzz-bot:old-bot@127.0.0.1:6390/0|' bot.env
sed -i 's|^port 0|bind 127.0.0.1\\nport 6390|' redis.conf
sed -i -E '/^user default/s/#\\w+/>old-worker/; s/#\\w+/>old-bot/' /var/lib/keybuzz-setup/redis-users.conf
systemctl try-restart keybuzz-{redis,worker,bot}`;

/** The owner, mode and time of the last change of KeyBuzz's files, and its processes. */
export const DESCRIBE_INSTALLATION = `
find /etc/keybuzz /etc/systemd/system /etc/passwd /var/lib/keybuzz-setup /root/.ssh -printf '%p %u %m %C@\\n' | sort
systemctl show -p MainPID keybuzz-{redis,worker,bot}`;

/** A command that writes a file. */
export const write = (path: string, text: string, mode = '644'): string =>
  `install -D -m ${mode} /dev/stdin ${path} <<'END'\n${text.trimEnd()}\nEND`;

/** Builds the package into install-01's /srv, and returns its path there. */
export async function deliverPackage(version = '1.0.0'): Promise<string> {
  const directory = `/proc/${initPid(fleetSettings(), BASTION)}/root/srv`;
  return `/srv/${basename(await buildPackage({ directory, version }))}`;
}

/** Our servers.tsv with only these hosts. */
export function listOnly(hosts: readonly string[]): string {
  const rows = readFileSync(projectFile('inventory/servers.tsv'), 'utf8').split('\n');
  return rows.filter((row, index) => index === 0 || hosts.some((host) => row.includes(`\t${host}\t`))).join('\n');
}

/** Commands for what install-01 has before KeyBuzz: Olga's login, and root's SSH access to hosts that it knows by name. */
export function prepareBastion(fleet: Fleet, trusted: readonly string[]): string {
  const scans = fleet.hosts
    .filter(({ name }) => trusted.includes(name))
    .map(
      ({ name, address }) =>
        `ssh-keyscan -t ed25519 ${address} | sed '/^#/d; s/^[^ ]*/${name}/' >>/root/.ssh/known_hosts`,
    );
  return [
    "useradd --create-home --comment 'Olga Petit' olga",
    write('/root/.ssh/id_ed25519', readFileSync(fleet.sshKeyFile, 'utf8'), '600'),
    ...scans,
    'ssh-keygen -Hq 2>&1',
    `apt-get -qq update; ${APT_INSTALL} sudo`,
    write('/etc/sudoers.d/olga', 'olga ALL=(root) NOPASSWD: ALL', '440'),
  ].join('\n');
}

/** The program and arguments that run a command as root on install-01. */
export function onBastion(fleet: Fleet, command: string): string[] {
  const host = fleet.hosts.find(({ name }) => name === BASTION);
  if (host === undefined) throw new Error(`${BASTION} is not booted.`);
  return sshArgv(fleetSettings(), host, command);
}

function spawnSsh(fleet: Fleet, options: readonly string[], command: string) {
  const [program = '', ...args] = onBastion(fleet, command);
  return spawn(program, [...options, ...args]);
}

/** Makes these URLs of 127.0.0.1 work on install-01, too, until the process is killed. */
export async function forwardUrls(fleet: Fleet, urls: readonly string[]): Promise<ChildProcess> {
  const forwards = urls.map((url) => `-R${new URL(url).port}:${new URL(url).host}`);
  const tunnel = spawnSsh(fleet, forwards, 'echo ready; cat');
  await once(tunnel.stdout, 'data');
  return tunnel;
}

/** What to wait for on the screen; then the keys to press, or what to do elsewhere with the matched text. */
export type Exchange = [shown: RegExp, response: string | ((text: string) => unknown)];

/** Runs a command in a terminal on install-01. Throws with the screen if an exchange is left, or it waits for another. */
export async function converse(fleet: Fleet, command: string, exchanges: readonly Exchange[]) {
  const terminal = spawnSsh(fleet, ['-tt'], `stty cols 200 rows 50; ${command}`);
  const closed = once(terminal, 'close');
  const timer = setTimeout(() => terminal.kill(), 180_000);
  const left = [...exchanges];
  let [screen, unread] = ['', ''];
  for await (const chunk of terminal.stdout.setEncoding('utf8') as AsyncIterable<string>) {
    screen += chunk;
    unread += chunk;
    const [shown, response] = left[0] ?? [];
    const text = shown?.exec(stripVTControlCharacters(unread))?.[0];
    if (text === undefined) continue;
    left.shift();
    unread = '';
    if (typeof response === 'function') await response(text);
    else terminal.stdin.write(response);
  }
  clearTimeout(timer);
  const [exitCode] = (await closed) as [number];
  screen = stripVTControlCharacters(screen).replaceAll('\r', '');
  if (left.length > 0 || terminal.killed) throw new Error(`Waited for ${left[0]?.[0] ?? 'the end'}:\n${screen}`);
  return { exitCode, screen };
}

/** Logs in to a host with one key, from install-01 or another host. Returns the host's name, or the error of ssh. */
export async function tryKey({ fleet }: { fleet: Fleet }, key: string, host: string, from = BASTION): Promise<string> {
  const address = fleet.hosts.find(({ name }) => name === host)?.address ?? host;
  const options =
    '-Fnone -oBatchMode=yes -oIdentitiesOnly=yes -oStrictHostKeyChecking=no -oUserKnownHostsFile=/dev/null';
  const { stdout } = await fleet.exec(from, `ssh ${options} -oLogLevel=ERROR -i ${key} root@${address} hostname 2>&1`);
  return stdout.trim();
}
