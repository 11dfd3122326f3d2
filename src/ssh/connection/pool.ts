import type { Duplex } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { HostError } from '../../core/errors.ts';
import { findKnownKeys, type KnownHosts } from '../known-hosts/read.ts';
import type { SshTarget } from '../protocol/target.ts';
import { runOnChannel, type ExecEnd, type ExecRequest } from './channel.ts';
import { connect, type ConnectOptions } from './connect.ts';
import { createHostConnection, type HostConnection } from './host-connection.ts';

/** After these, a process of ours may still occupy a session. */
const MAY_LEAVE_SESSION = new Set<ExecEnd['kind']>(['timeout', 'aborted', 'refused']);

export interface SshPoolOptions extends Pick<ConnectOptions, 'keyFile' | 'agentSocket' | 'knownHosts'> {
  /** Including authentication. Default 10 s. */
  connectTimeoutMs?: number;
  /** Keep-alive interval. Default 5 s. */
  keepAliveMs?: number;
  /** Unanswered keep-alives after which the connection counts as lost. Default 3. */
  keepAliveMisses?: number;
  /** Closes connections that are unused for this long. Default 1 h, so that they last from one check to the next. */
  idleCloseMs?: number;
}

/** Opens one connection per host when it is first needed, and shares it. */
export interface SshPool {
  /**
   * Runs one command; queues while all channels are in use. Throws HostError or ConfigError if it can't connect: then
   * nothing was started.
   */
  exec(target: SshTarget, request: ExecRequest & { isPoll?: boolean }): Promise<ExecEnd>;
  /** Like `exec`, but logs in anew through the tunnel, for this command only. */
  execThrough(tunnel: Duplex, target: SshTarget, request: ExecRequest): Promise<ExecEnd>;
  /** Number of connections, including those being opened. */
  readonly connections: number;
  /** The next exec opens a new connection; the current one closes once its channels are released. */
  renew(target: SshTarget): void;
  /** Closes all connections; running commands end as `cut`. The pool can't be used afterwards. */
  close(): Promise<void>;
}

function withDefaults(options: SshPoolOptions) {
  return {
    connectTimeoutMs: options.connectTimeoutMs ?? 10_000,
    keepAliveMs: options.keepAliveMs ?? 5_000,
    keepAliveMisses: options.keepAliveMisses ?? 3,
    idleCloseMs: options.idleCloseMs ?? 3_600_000,
    keyFile: options.keyFile,
    agentSocket: options.agentSocket,
    knownHosts: options.knownHosts,
  };
}

/** Creates a pool without connecting yet. The caller must close it. */
export function createSshPool(options: SshPoolOptions): SshPool {
  const settings = withDefaults(options);
  const connectionsByName = new Map<string, HostConnection>();
  // Includes retired ones that still have channels in use.
  const openConnections = new Set<HostConnection>();
  const haveKeysChanged = trackKeys(options.knownHosts);
  let isClosed = false;

  const connectionTo = (target: SshTarget): HostConnection => {
    if (isClosed) throw poolClosed();
    const name = formatTarget(target);
    const current = connectionsByName.get(name);
    if (haveKeysChanged(target)) current?.retire();
    if (current && !current.isClosed) return current;
    const connection = createHostConnection(target, settings);
    connectionsByName.set(name, connection);
    openConnections.add(connection);
    void connection.closed.then(() => {
      openConnections.delete(connection);
      if (connectionsByName.get(name) === connection) connectionsByName.delete(name);
    });
    return connection;
  };
  const exec: SshPool['exec'] = async (target, request) => {
    let wasRefused = false;
    for (;;) {
      const connection = connectionTo(target);
      const release = await connection.lease({ isPoll: request.isPoll === true, signal: request.signal });
      try {
        const client = await connection.client;
        // It may have broken while we waited for a channel. Nothing was sent yet, so use a new one.
        if (connection.isClosed) continue;
        const end = await runOnChannel(client, request);
        // sshd keeps a session until its process exits, so an abandoned one still counts towards MaxSessions.
        if (MAY_LEAVE_SESSION.has(end.kind)) connection.retire();
        if (end.kind === 'refused' && !wasRefused) {
          wasRefused = true;
          continue;
        }
        return end;
      } finally {
        release();
      }
    }
  };
  return {
    exec,
    async execThrough(tunnel, target, request) {
      const client = await connect(target, { ...settings, tunnel }, request.signal);
      return runOnChannel(client, request).finally(() => client.end());
    },
    get connections() {
      return openConnections.size;
    },
    renew(target) {
      connectionsByName.get(formatTarget(target))?.retire();
    },
    async close() {
      isClosed = true;
      const all = [...openConnections];
      all.forEach((connection) => connection.close());
      await Promise.all(all.map((connection) => connection.closed));
    },
  };
}

/** Tells whether a host's keys differ from the last call: a busy connection would otherwise outlive a revocation. */
function trackKeys(knownHosts: () => KnownHosts): (target: SshTarget) => boolean {
  const seen = new Map<string, KnownHosts>();
  return (target) => {
    const now = knownHosts();
    const before = seen.get(formatTarget(target)) ?? now;
    seen.set(formatTarget(target), now);
    return before !== now && !isDeepStrictEqual(findKnownKeys(before, target), findKnownKeys(now, target));
  };
}

function formatTarget({ user, address, port, host }: SshTarget): string {
  return `${user}@${address}:${port} ${host}`;
}

function poolClosed(): HostError {
  return new HostError('The worker is stopping.', {
    code: 'KEYBUZZ_SSH_STOPPING',
    fix: 'Try again once it is running again.',
  });
}
