import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SERVER_PIN } from '../../../src/modules/minio/pin.ts';
import { startMirror } from '../host/mirror.ts';
import { openLiveDeployment, type LiveDeployment } from '../operator.ts';

const ROOT = join(import.meta.dirname, '../../..');

export const SERVERS = { 'minio-01': '10.0.0.134', 'minio-02': '10.0.0.131', 'minio-03': '10.0.0.132' };
export const servers = Object.keys(SERVERS) as (keyof typeof SERVERS)[];
export const PROBE_HOST = 'install-01';
export const UNIT = 'minio.service';

/** Canaries: values that may only be in the files that the module lists. */
export const CANARIES = {
  ROOT_USER: 'canaryUserPassword0123456789abcdef',
  ROOT_PASSWORD: 'canaryRootPassword0123456789abcdef',
};

/** The platform's DNS records: these hosts have no resolver. */
const NAMES = [
  ...Object.entries(SERVERS).map(([name, address]) => `${address} ${name}.keybuzz.io`),
  ...Object.values(SERVERS).map((address) => `${address} s3.keybuzz.io`),
].join('\\n');

/** Shell that gives a host these names. */
export const ADD_NAMES = `grep -q s3.keybuzz.io /etc/hosts || printf '${NAMES}\\n' >>/etc/hosts`;

/** A deployment on three empty hosts and the orchestrator, whose platform.yaml points to a mirror. */
export interface MinioDeployment extends LiveDeployment {
  /** The same hosts in another domain, which gives the nodes other names. */
  otherInventory: string;
}

/** Opens it; `deploy` creates the credentials that are not given. */
export async function openMinio(credentials: Partial<typeof CANARIES> = CANARIES): Promise<MinioDeployment> {
  const mirror = await startMirror([SERVER_PIN]);
  const directory = await mkdtemp(join(tmpdir(), 'keybuzz-fleet-minio-'));
  const inventory = await readFile(join(ROOT, 'inventory/servers.tsv'), 'utf8');
  const inventoryFile = join(directory, 'servers.tsv');
  const otherInventory = join(directory, 'other/servers.tsv');
  await writeFile(join(directory, 'platform.yaml'), mirror.downloads);
  await writeFile(inventoryFile, inventory);
  await mkdir(join(directory, 'other'));
  await writeFile(join(directory, 'other/platform.yaml'), `domain: example.org\n${mirror.downloads}`);
  await writeFile(otherInventory, inventory);
  const text = Object.entries(credentials).map(([name, value]) => `${name}=${value}\n`);
  const real = await openLiveDeployment([...servers, PROBE_HOST], {
    credentials: { 'minio.env': text.join('') },
    inventoryFile,
  });
  await Promise.all([...servers, PROBE_HOST].map((host) => on(real, host, ADD_NAMES)));
  return {
    ...real,
    otherInventory,
    async close() {
      await real.close();
      await mirror.close();
      await rm(directory, { recursive: true });
    },
  };
}

/** Runs shell as root on a host, and returns its output. Throws the output when it fails. */
export async function on(real: LiveDeployment, host: string, shell: string): Promise<string> {
  const { stdout, stderr, exitCode } = await real.fleet.exec(host, shell);
  if (exitCode !== 0) throw new Error(`${shell} on ${host}: exit ${exitCode}: ${stdout}${stderr}`);
  return stdout.trim();
}

/** Requests a path from a node as MinIO's root user, with these curl options. Returns the HTTP status. */
export const s3 = (real: LiveDeployment, host: string, path: string, options = ''): Promise<string> =>
  on(
    real,
    host,
    `curl -s -o /tmp/s3-answer -w '%{http_code}' --aws-sigv4 aws:amz:us-east-1:s3 -u $(sed -n s/MINIO_ROOT_[A-Z]*=//p /etc/default/minio | paste -sd :) -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' ${options} 'http://127.0.0.1:9000${path}'`,
  );
