import { randomBytes } from 'node:crypto';
import { createRedact, type Secret } from '../../src/core/secret.ts';
import {
  createSshPool,
  formatDirectoryName,
  followDetached,
  openKnownHosts,
  startDetached,
  formatUnitName,
  type FollowRequest,
  type RunKey,
  type ScriptResult,
  type SshPool,
  type SshTarget,
  type StartRequest,
  type StartResult,
} from '../../src/ssh/index.ts';
import { assemble } from '../ssh/assemble.ts';
import type { Fleet } from './host/fleet.ts';
import { until } from './host/process.ts';

/** An unused key. */
export function freshKey(): RunKey {
  return { run: `t${randomBytes(5).toString('hex')}`, step: 'some-step', attempt: 1 };
}

/** A pool with the fleet's key and known hosts, which detects dead hosts quickly. */
export function poolFor(fleet: Fleet): SshPool {
  return createSshPool({
    keyFile: fleet.sshKeyFile,
    knownHosts: openKnownHosts(fleet.knownHostsFile).current,
    connectTimeoutMs: 3_000,
    keepAliveMs: 500,
  });
}

export function getSshTarget(fleet: Fleet, host: string): SshTarget {
  const found = fleet.hosts.find(({ name }) => name === host);
  if (found === undefined) throw new Error(`${host} is not in this fleet`);
  return { host, address: found.address, port: 22, user: 'root' };
}

/** A detached script on a host of the fleet, with defaults for everything that tests rarely change. */
export interface Work {
  key: RunKey;
  directory: string;
  unit: string;
  start(more?: Partial<StartRequest>): Promise<StartResult>;
  follow(more?: Partial<FollowRequest>): Promise<ScriptResult>;
  /** Resolves when the file exists on the host, which scripts create to report progress. */
  reached(path: string): Promise<void>;
  pool: SshPool;
  target: SshTarget;
}

export function workOn(fleet: Fleet, host: string, body: string, options: { pool: SshPool; key?: RunKey }): Work {
  const { pool, key = freshKey() } = options;
  const target = getSshTarget(fleet, host);
  const base = { key, script: assemble(body), inputs: {}, secrets: [] as Secret[], timeoutSeconds: 60, fences: [] };
  return {
    key,
    directory: `/var/lib/keybuzz/runs/${formatDirectoryName(key)}`,
    unit: formatUnitName(key),
    pool,
    target,
    start: (more = {}) => startDetached(pool, target, { ...base, redact: createRedact(more.secrets), ...more }),
    follow: (more = {}) => followDetached(pool, target, { key, redact: createRedact(), deadlineMs: 15_000, ...more }),
    reached: async (path) => {
      await until(`${host}: ${path}`, 600_000, async () => {
        const { exitCode } = await fleet.exec(host, `test -e ${path}`);
        return exitCode === 0 || undefined;
      });
    },
  };
}
