import { ConfigError, HostError, type KeybuzzError, readField, getOsCode } from '../../core/errors.ts';
import type { SshTarget } from '../protocol/target.ts';

/** State of an attempt to connect, to explain ssh2's error. */
export interface Attempt {
  /** Set if we rejected the host key. */
  refusedKey: { fingerprint: string; isRevoked: boolean } | undefined;
  /** The host key was accepted, so later errors concern our authentication. */
  isHandshaken: boolean;
  /** Aborts the attempt. */
  stop: AbortSignal | undefined;
}

/** Turns the error of a failed attempt into a HostError, or a ConfigError if our SSH agent is at fault. */
export function toHostError(target: SshTarget, attempt: Attempt, cause: unknown): KeybuzzError {
  const level = readField(cause, 'level');
  if (attempt.refusedKey) return keyMismatch(target, attempt.refusedKey);
  if (level === 'agent') return agentFailed(cause);
  if (level === 'client-authentication') return authRefused(target, cause);
  // A numeric code comes from an SSH disconnect message: sshd disconnected during authentication.
  if (attempt.isHandshaken && typeof readField(cause, 'code') === 'number') return authRefused(target, cause);
  if (level === 'client-timeout') return timedOut(target, cause);
  return (level === 'handshake' ? noCommonAlgorithm(target, cause) : undefined) ?? unreachable(target, cause);
}

/** What both sides must agree on, and sshd's option for it. ssh2 names the kind only in its message. */
const ALGORITHMS = [
  { kind: 'key exchange', option: 'KexAlgorithms', ours: 'curve25519-sha256' },
  { kind: 'host key format', option: 'HostKeyAlgorithms', ours: 'ssh-ed25519' },
  { kind: 'cipher', option: 'Ciphers', ours: 'aes256-gcm@openssh.com' },
  { kind: 'MAC', option: 'MACs', ours: 'hmac-sha2-256-etm@openssh.com' },
];

function noCommonAlgorithm({ host }: SshTarget, cause: unknown): HostError | undefined {
  const missing = ALGORITHMS.find(({ kind }) => new RegExp(`no matching .*${kind}`).test(String(cause)));
  if (missing === undefined) return undefined;
  return new HostError(`${host} and KeyBuzz have no common ${missing.kind}.`, {
    code: 'KEYBUZZ_HOST_NO_COMMON_ALGORITHM',
    fix: `Allow ${missing.ours} in its ${missing.option}.`,
    cause,
  });
}

/** The host is not enrolled. */
export function keyUnknown({ host }: SshTarget): HostError {
  return new HostError(`${host} is not enrolled yet.`, {
    code: 'KEYBUZZ_HOST_KEY_UNKNOWN',
    fix: `Run \`keybuzz enroll ${host}\`, or \`keybuzz enroll all\` for every new host.`,
  });
}

/** The host's key is revoked, or is not the pinned one. */
export function keyMismatch({ host }: SshTarget, refused: NonNullable<Attempt['refusedKey']>): HostError {
  const message = refused.isRevoked ? `${host} has a revoked key.` : `The SSH key of ${host} has changed.`;
  const action = refused.isRevoked
    ? `Give the host a new SSH key, then run \`keybuzz enroll ${host}\`.`
    : `If the host was rebuilt, run \`keybuzz enroll ${host}\`. If not, someone may be intercepting the connection.`;
  return new HostError(message, {
    code: 'KEYBUZZ_HOST_KEY_MISMATCH',
    fix: `Its fingerprint is ${refused.fingerprint}. ${action}`,
  });
}

function agentFailed(cause: unknown): ConfigError {
  return new ConfigError('The SSH agent is not responding.', {
    code: 'KEYBUZZ_SSH_AGENT_SILENT',
    fix: 'Check that the agent behind SSH_AUTH_SOCK is running, or set KEYBUZZ_SSH_KEY to the path of a private key.',
    cause,
  });
}

function authRefused({ host, user }: SshTarget, cause: unknown): HostError {
  return new HostError(`${host} rejects the SSH key of KeyBuzz.`, {
    code: 'KEYBUZZ_HOST_AUTH_REFUSED',
    fix: `Add the worker's public key to ~${user}/.ssh/authorized_keys on ${host}.`,
    cause,
  });
}

/** The host did not respond in time. */
export function timedOut({ host, address }: SshTarget, cause?: unknown): HostError {
  return new HostError(`${host} is unreachable (timeout).`, {
    code: 'KEYBUZZ_HOST_TIMEOUT',
    fix: `Check power and network of ${host} (${address}), then try again.`,
    cause,
  });
}

/** What people call the system's error codes. */
const CAUSES = new Map([
  ['ECONNREFUSED', 'connection refused'],
  ['ECONNRESET', 'connection reset'],
  ['EHOSTUNREACH', 'no route to host'],
  ['ENETUNREACH', 'no route to host'],
  ['ETIMEDOUT', 'timeout'],
]);

function unreachable({ host, address, port }: SshTarget, cause?: unknown): HostError {
  const why = getOsCode(cause);
  return new HostError(`${host} is unreachable${why === undefined ? '' : ` (${CAUSES.get(why) ?? why})`}.`, {
    code: 'KEYBUZZ_HOST_UNREACHABLE',
    fix: `Check that ${host} is on, and that sshd and the firewall accept connections to ${address}:${port}.`,
    cause,
  });
}

/** The connection broke during a command, whose outcome is unknown. */
export function connectionLost({ host }: SshTarget): HostError {
  return new HostError(`Lost contact with ${host}.`, {
    code: 'KEYBUZZ_HOST_LINK_LOST',
    fix: `Check ${host} before you try again: the command may still be running there.`,
  });
}

/** sshd opened no channel: too many sessions. Nothing was started. */
export function channelRefused({ host }: SshTarget, cause: unknown): HostError {
  return new HostError(`${host} has too many open SSH sessions.`, {
    code: 'KEYBUZZ_HOST_BUSY',
    fix: 'Set MaxSessions to 4 or more in its sshd configuration, then try again.',
    cause,
  });
}
