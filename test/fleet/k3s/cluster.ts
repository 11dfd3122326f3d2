import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { projectFile } from '../../../src/core/project-file.ts';
import { PROGRAM } from '../../../src/modules/k3s/constants.ts';
import type { RealOptions } from '../deployment.ts';
import { startMirror } from '../host/mirror.ts';
import { openLiveDeployment, type LiveDeployment } from '../operator.ts';
import { shell } from '../shell.ts';

export const MASTERS = ['k8s-master-01', 'k8s-master-02', 'k8s-master-03'];
/** The inventory of these tests has no others. */
export const WORKERS = ['k8s-worker-01', 'k8s-worker-02'];
export const NODES = [...MASTERS, ...WORKERS];
/** The web server with K3s' program is only reachable in a fleet with this host. */
const ORCHESTRATOR = 'install-01';

export const UNITS = 'k3s.service k3s-agent.service';

/** Canaries: values that may only be in the files that the modules list. */
export const CANARIES = {
  SERVER_TOKEN: 'canaryServerPassword0123456789abcdef',
  AGENT_TOKEN: 'canaryAgentPassword0123456789abcdef',
};

/** Installs the fake's dependencies, without starting Debian's own etcd. */
export const INSTALL_FAKE_K3S =
  'systemctl mask etcd.service && apt-get -q update && apt-get -q -y install --no-install-recommends fake-k3s curl';

/** Writes the platform's servers.tsv with only two K3s workers, and returns its path. */
export async function writeClusterInventory(directory: string): Promise<string> {
  const rows = (await readFile(projectFile('inventory/servers.tsv'), 'utf8')).split('\n');
  const file = join(directory, 'servers.tsv');
  await writeFile(file, rows.filter((row) => !/\tk8s-worker-0[3-5]\t/.test(row)).join('\n'));
  return file;
}

/** Opens empty hosts, with the fake's dependencies if it is used. platform.yaml points to a mirror with the program. */
export async function openK3s(
  others: readonly string[] = [],
  { credentials, platform = '' }: RealOptions = {},
): Promise<LiveDeployment> {
  const mirror = await startMirror([PROGRAM]);
  const directory = await mkdtemp(join(tmpdir(), 'keybuzz-fleet-k3s-'));
  const inventoryFile = await writeClusterInventory(directory);
  await writeFile(join(directory, 'platform.yaml'), mirror.downloads + platform);
  const tokens = Object.entries(CANARIES).map(([name, value]) => `${name}=${value}\n`);
  const closeMirror = async () => {
    await mirror.close();
    await rm(directory, { recursive: true });
  };
  const real = await openLiveDeployment([...NODES, ORCHESTRATOR, ...others], {
    credentials: { ...credentials, 'k3s.env': tokens.join('') },
    inventoryFile,
  }).catch(async (error: unknown) => {
    await closeMirror();
    throw error;
  });
  const install = process.env.KEYBUZZ_REAL_ARTIFACTS === undefined ? INSTALL_FAKE_K3S : 'true';
  await Promise.all(NODES.map((host) => shell(real.fleet, host, `{ ${install}; } >/dev/null 2>&1`)));
  return {
    ...real,
    async close() {
      await real.close();
      await closeMirror();
    },
  };
}

/** Runs kubectl on the first master, and returns its output. */
export const kubectl = (real: LiveDeployment, words: string): Promise<string> =>
  shell(real.fleet, MASTERS[0] ?? '', `k3s kubectl ${words}`);
