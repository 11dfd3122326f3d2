import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join, normalize } from 'node:path';
import type { Pin } from '../../../src/modules/shared/inputs.ts';
import { install, MINIO } from '../../helpers/conda.ts';
import { besideInstallAddress } from './network.ts';
import { codeDir } from './settings.ts';

/**
 * A web server for the programs that aren't in any package repository, reachable for hosts of a fleet with install-01.
 */
export interface Mirror {
  /** Its address. */
  base: string;
  /** The `downloads:` section of a platform.yaml that points to this server. */
  downloads: string;
  close(): Promise<void>;
}

/** Directory with programs to serve instead, at the paths in their pins. */
const REAL = process.env.KEYBUZZ_REAL_ARTIFACTS;

/** The file to serve for a pin: MinIO from conda-forge, for the others a fake. */
async function findFile({ name, path }: Pin): Promise<string> {
  if (REAL !== undefined && existsSync(join(REAL, path))) return join(REAL, path);
  return name === MINIO.name ? join(await install(MINIO), 'bin/minio') : join(codeDir, 'artifacts', `fake-${name}`);
}

/** Serves the programs, and pins the files that it serves. */
export async function startMirror(pins: readonly Pin[]): Promise<Mirror> {
  const files = new Map<string, Buffer>();
  for (const pin of pins) files.set(`/${pin.path}`, await readFile(await findFile(pin)));
  const server = createServer((request, response) => {
    const file = files.get(normalize(request.url ?? ''));
    if (file === undefined) response.writeHead(404).end();
    else response.end(file);
  });
  await new Promise<void>((resolve) => server.listen(0, resolve));
  const { port } = server.address() as AddressInfo;
  const base = `http://${besideInstallAddress}:${port}`;
  const served = pins.map(({ name, version, path }) => {
    const sha256 = createHash('sha256')
      .update(files.get(`/${path}`) ?? '')
      .digest('hex');
    return `    ${name}: { version: ${version}, sha256: ${sha256}, path: ${path} }\n`;
  });
  return {
    base,
    downloads: `downloads:\n  base: ${base}\n  pins:\n${served.join('')}`,
    async close() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}
