import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { end, freePort } from '../../../sandbox/redis.ts';
import { until } from '../../fleet/host/process.ts';
import { install, NTFY } from '../../helpers/conda.ts';

export type Ntfy = Awaited<ReturnType<typeof startNtfy>>;

/** Starts the real ntfy on a loopback port. */
export async function startNtfy() {
  const address = `127.0.0.1:${await freePort()}`;
  const options = ['--listen-http', address, '--visitor-request-limit-exempt-hosts', '127.0.0.1'];
  const child = spawn(join(await install(NTFY), 'bin/ntfy'), ['serve', ...options], { stdio: 'ignore' });
  const url = `http://${address}`;

  /** The delivered messages of a topic; `withDelayed`: also those that still wait. */
  async function read(topic: string, withDelayed = false) {
    const response = await fetch(`${url}/${topic}/json?poll=1&scheduled=${Number(withDelayed)}`);
    if (!response.ok) throw new Error(`ntfy responded with ${response.status}.`);
    const lines = (await response.text()).split('\n').filter(Boolean);
    return lines.map((line) => JSON.parse(line) as { id: string; message: string });
  }

  await until('ntfy', 60_000, () => read('ready').catch(() => undefined));
  return { url, read, stop: () => end(child, 'SIGKILL') };
}
