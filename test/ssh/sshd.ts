import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { describe } from '@jest/globals';
import { freePort } from '../../sandbox/redis.ts';
import type { HostKey, KnownHosts, SshTarget } from '../../src/ssh/index.ts';
import { indexKnownHosts } from '../../src/ssh/known-hosts/read.ts';
import { writeKey } from './test-server.ts';

const SSHD = '/usr/sbin/sshd';

/**
 * Skips the tests if OpenSSH's sshd is missing (Debian: openssh-server). CI installs it, but developers must do so
 * themselves, since the package also starts an SSH server on their machine.
 */
export const describeWithSshd = existsSync(SSHD) ? describe : describe.skip;

/** Uses ssh-keygen, because OpenSSH can't read about 1% of the keys that ssh2 generates. */
export function newOpenSshKey(directory: string, name: string): { file: string; publicKey: HostKey } {
  const file = join(directory, name);
  const made = spawnSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', file], { encoding: 'utf8' });
  if (made.status !== 0) throw new Error(`ssh-keygen failed: ${made.stderr}`);
  const [type = '', keyBase64 = ''] = readFileSync(`${file}.pub`, 'utf8').split(' ');
  return { file, publicKey: { type, keyBase64 } };
}

export interface Sshd {
  target: SshTarget;
  knownHosts: KnownHosts;
  keyFile: string;
  /** The user's home directory, without any start-up files; `authorized` in it is the authorized_keys file. */
  home: string;
  pid: number;
  close(): Promise<void>;
}

/** Starts OpenSSH's sshd on the loopback interface, with the same limits as our hosts and these further options. */
export async function startSshd(...options: string[]): Promise<Sshd> {
  const directory = await mkdtemp(join(tmpdir(), 'keybuzz-sshd-'));
  const host = newOpenSshKey(directory, 'host');
  const user = newOpenSshKey(directory, 'id');
  const hostKeyFile = host.file;
  const keyFile = user.file;
  const authorized = await writeKey(directory, 'authorized', `${user.publicKey.type} ${user.publicKey.keyBase64}\n`);
  const port = await freePort();
  const config = [
    `Port ${port}`,
    'ListenAddress 127.0.0.1',
    `HostKey ${hostKeyFile}`,
    `AuthorizedKeysFile ${authorized}`,
    `PidFile none`,
    'StrictModes no',
    'UsePAM no',
    'PasswordAuthentication no',
    'PermitRootLogin prohibit-password',
    'AllowTcpForwarding no',
    'MaxSessions 4',
    // So that no ~/.bashrc is read.
    `SetEnv HOME=${directory}`,
    'MaxAuthTries 3',
    ...options,
  ];
  const configFile = join(directory, 'sshd_config');
  await writeFile(configFile, `${config.join('\n')}\n`);
  if (userInfo().uid === 0) await mkdir('/run/sshd', { recursive: true, mode: 0o755 });
  const sshd = spawn(SSHD, ['-D', '-e', '-f', configFile], { stdio: 'ignore' });
  await untilReachable(port);
  const target = { host: 'loop-01', address: '127.0.0.1', port, user: userInfo().username };
  return {
    target,
    knownHosts: indexKnownHosts([{ names: ['loop-01'], key: host.publicKey, isRevoked: false }]),
    keyFile,
    home: directory,
    pid: sshd.pid ?? 0,
    async close() {
      const exited = once(sshd, 'exit');
      sshd.kill('SIGTERM');
      await exited;
      await rm(directory, { recursive: true });
    },
  };
}

async function untilReachable(port: number): Promise<void> {
  const deadline = Date.now() + 30_000;
  for (;;) {
    const socket = connect(port, '127.0.0.1');
    const isUp = await new Promise<boolean>((resolve) => {
      socket.once('data', () => resolve(true));
      socket.once('error', () => resolve(false));
    });
    socket.destroy();
    if (isUp) return;
    if (Date.now() > deadline) throw new Error(`sshd does not answer on port ${port}`);
    await delay(20);
  }
}
