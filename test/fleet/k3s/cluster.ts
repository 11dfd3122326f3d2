import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { projectFile } from '../../../src/core/project-file.ts';
import type { LiveDeployment } from '../deployment.ts';
import { shell } from '../shell.ts';

export const MASTERS = ['k8s-master-01', 'k8s-master-02', 'k8s-master-03'];
/** The inventory of these tests has no others. */
export const WORKERS = ['k8s-worker-01', 'k8s-worker-02'];
export const NODES = [...MASTERS, ...WORKERS];
/** The web server with K3s' program is only reachable in a fleet with install-01. */
export const HOSTS = [...NODES, 'install-01'];
export const OTHER_WORKERS = ['k8s-worker-03', 'k8s-worker-04', 'k8s-worker-05'];

export const IS_FAKE = process.env.KEYBUZZ_REAL_ARTIFACTS === undefined;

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
  await writeFile(file, rows.filter((row) => !OTHER_WORKERS.some((host) => row.includes(`\t${host}\t`))).join('\n'));
  return file;
}

/** Runs kubectl on the first master, and returns its output. */
export const kubectl = (real: LiveDeployment, words: string): Promise<string> =>
  shell(real.fleet, MASTERS[0] ?? '', `k3s kubectl ${words}`);
