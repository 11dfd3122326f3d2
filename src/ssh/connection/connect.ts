import type { Duplex } from 'node:stream';
import { NodeSSH } from 'node-ssh';
import type { Client, ConnectConfig, ServerHostKeyAlgorithm } from 'ssh2';
import { HostError } from '../../core/errors.ts';
import { watchProcessPause } from '../../core/process-pause.ts';
import {
  formatFingerprint,
  findKnownKeys,
  readKeyType,
  type HostKey,
  type KnownHosts,
  type KnownKeys,
} from '../known-hosts/read.ts';
import type { SshTarget } from '../protocol/target.ts';
import { loadAuthentication, type AuthenticationOptions } from './authentication.ts';
import { keyUnknown, timedOut, toHostError, type Attempt } from './host-errors.ts';

export interface ConnectOptions extends AuthenticationOptions {
  /** Called for each command, so that an enrolled or revoked key counts at once. */
  knownHosts: () => KnownHosts;
  connectTimeoutMs: number;
  keepAliveMs: number;
  keepAliveMisses: number;
  /** Used instead of a TCP connection to the host. */
  tunnel?: Duplex;
}

/** Best first, but those that match a host's pinned key come before the others, as in OpenSSH. */
const KEY_ALGORITHMS: readonly ServerHostKeyAlgorithm[] = [
  'ssh-ed25519',
  'ecdsa-sha2-nistp256',
  'ecdsa-sha2-nistp384',
  'ecdsa-sha2-nistp521',
  'rsa-sha2-512',
  'rsa-sha2-256',
];

/** A pause of this process can also cause these. */
const TIMEOUT_CODES: readonly string[] = ['KEYBUZZ_HOST_TIMEOUT', 'KEYBUZZ_HOST_UNREACHABLE'];

/**
 * Opens an authenticated connection. Verifies the host key before it sends the user name. `stop` aborts the attempt.
 * Retries once if a timeout may be due to a pause of this process.
 * Throws HostError (unknown key, mismatch, refused, timeout, unreachable) or ConfigError (our own key).
 */
export async function connect(target: SshTarget, options: ConnectOptions, stop?: AbortSignal): Promise<Client> {
  const pinned = findKnownKeys(options.knownHosts(), target);
  if (pinned.accepted.length === 0) throw keyUnknown(target);
  const offer = loadAuthentication(options, target.user);
  const attemptOnce = (): Promise<Client> => {
    const attempt: Attempt = { refusedKey: undefined, isHandshaken: false, stop };
    const config = {
      authHandler: [offer],
      hostVerifier: (key: Buffer) => isPinned(key, pinned, attempt),
      algorithms: { serverHostKey: orderAlgorithms(pinned.accepted) },
      readyTimeout: options.connectTimeoutMs,
      keepaliveInterval: options.keepAliveMs,
      keepaliveCountMax: options.keepAliveMisses,
      ...(options.tunnel === undefined ? {} : { sock: options.tunnel }),
    };
    return open(target, config, attempt);
  };
  const wasPaused = watchProcessPause();
  try {
    return await attemptOnce();
  } catch (error) {
    const isTimeout = error instanceof HostError && TIMEOUT_CODES.includes(error.code);
    if (!wasPaused() || !isTimeout || stop?.aborted) throw error;
    return await attemptOnce();
  } finally {
    wasPaused();
  }
}

function isPinned(key: Buffer, pinned: KnownKeys, attempt: Attempt): boolean {
  const shown = key.toString('base64');
  const isRevoked = pinned.revoked.some(({ keyBase64 }) => keyBase64 === shown);
  if (!isRevoked && pinned.accepted.some(({ keyBase64 }) => keyBase64 === shown)) return true;
  attempt.refusedKey = { fingerprint: formatFingerprint(key), isRevoked };
  return false;
}

function orderAlgorithms(keys: readonly HostKey[]): ServerHostKeyAlgorithm[] {
  const types = new Set(keys.map(({ type }) => type));
  const isPreferred = (algorithm: string): boolean => types.has(algorithm.startsWith('rsa-') ? 'ssh-rsa' : algorithm);
  return [...KEY_ALGORITHMS.filter(isPreferred), ...KEY_ALGORITHMS.filter((algorithm) => !isPreferred(algorithm))];
}

/** Reads a host's key, if possible of the same type as an `expected` one. Disconnects before it sends a user name. */
export async function scanHostKey(
  target: SshTarget,
  timeoutMs: number,
  expected: readonly HostKey[] = [],
): Promise<HostKey & { fingerprint: string }> {
  const attempt: Attempt = { refusedKey: undefined, isHandshaken: false, stop: undefined };
  let shown: Buffer | undefined;
  const hostVerifier = (key: Buffer): boolean => {
    shown = Buffer.from(key);
    return false;
  };
  const algorithms = { serverHostKey: orderAlgorithms(expected) };
  try {
    const client = await open(target, { hostVerifier, algorithms, readyTimeout: timeoutMs }, attempt);
    client.destroy();
  } catch (error) {
    if (shown === undefined) throw error;
  }
  const type = shown === undefined ? undefined : readKeyType(shown);
  if (shown === undefined || type === undefined) throw timedOut(target);
  return { type, keyBase64: shown.toString('base64'), fingerprint: formatFingerprint(shown) };
}

async function open(target: SshTarget, config: Omit<ConnectConfig, 'privateKey'>, attempt: Attempt): Promise<Client> {
  const ssh = new NodeSSH();
  const opening = ssh.connect({
    ...config,
    host: target.address,
    port: target.port,
    username: target.user,
    tryKeyboard: false,
    agentForward: false,
  });
  const client = ssh.connection;
  if (client === null) return opening.then(() => Promise.reject(new Error('node-ssh made no connection')));
  // Nagle's algorithm with delayed ACKs costs each exec 2 x 44 ms (measured).
  client.once('connect', () => client.setNoDelay(true));
  client.once('handshake', () => (attempt.isHandshaken = true));
  // node-ssh removes its own listener once connected; without one, a later error would end the process.
  client.on('error', () => undefined);
  const giveUp = (): void => void client.destroy();
  attempt.stop?.addEventListener('abort', giveUp);
  if (attempt.stop?.aborted) giveUp();
  try {
    await opening;
    return client;
  } catch (error) {
    client.destroy();
    throw toHostError(target, attempt, error);
  } finally {
    attempt.stop?.removeEventListener('abort', giveUp);
  }
}
