import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe } from '@jest/globals';
import { freePort } from '../../../sandbox/redis.ts';
import { until } from '../../fleet/host/process.ts';
import { install, isAvailable, MINIO } from '../../helpers/conda.ts';
import { describeWithPython } from '../../helpers/tools.ts';

/** `describe` if MinIO and Python are available (as in CI), else `describe.skip`. */
export const describeWithMinio = isAvailable(MINIO) ? describeWithPython() : describe.skip;

/** The password needs quoting, as that of an adopted MinIO may. */
export const SECRETS = { ROOT_USER: 'a-user-0123456789', ROOT_PASSWORD: String.raw`a-password-0123456789'"\n$&` };

/** Matches either secret, however it was escaped. */
export const ANY_SECRET = /a-(?:user|password)-0123456789/;

/** A cluster of that one node. */
export const INPUTS = {
  HOST: 'here',
  ADDRESS: '127.0.0.1',
  SERVERS: ['here=127.0.0.1'],
  SERVER_ADDRESSES: ['127.0.0.1'],
  DRIVES_PER_NODE: '4',
};

/** One node of the real MinIO on 127.0.0.1, with four drives. */
export interface Server {
  port: number;
  /** Contains `drive1` to `drive4`; tests may add files. */
  root: string;
  close: () => Promise<void>;
}

/** Resolves once it accepts writes. */
export async function startServer(): Promise<Server> {
  const program = join(await install(MINIO), 'bin/minio');
  const root = mkdtempSync(join(tmpdir(), 'keybuzz-minio-'));
  const port = await freePort();
  const env = {
    HOME: root,
    MINIO_ROOT_USER: SECRETS.ROOT_USER,
    MINIO_ROOT_PASSWORD: SECRETS.ROOT_PASSWORD,
    MINIO_BROWSER: 'off',
    MINIO_UPDATE: 'off',
    MINIO_ROOTDRIVE_THRESHOLD_SIZE: '1B',
  };
  const args = ['server', '--address', `127.0.0.1:${port}`, `${root}/drive{1...4}`];
  const server = spawn(program, args, { env, stdio: 'ignore' });
  const ended = once(server, 'exit');
  await until('MinIO', 60_000, async () => {
    const asked = fetch(`http://127.0.0.1:${port}/minio/health/cluster`, { method: 'HEAD' });
    return (await asked.catch(() => undefined))?.ok === true || undefined;
  });
  return {
    port,
    root,
    async close() {
      server.kill('SIGKILL');
      await ended;
      rmSync(root, { recursive: true });
    },
  };
}
