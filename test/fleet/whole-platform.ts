import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startHetznerSandbox, type HetznerSandbox } from '../../sandbox/hetzner/index.ts';
import { DEFAULT_PLATFORM, loadInventory, type Inventory } from '../../src/inventory/index.ts';
import type { Closer } from '../../src/jobs/index.ts';
import { PROGRAM } from '../../src/modules/k3s/constants.ts';
import { listBalancers } from '../../src/modules/lb/balancers.ts';
import { SERVER_PIN } from '../../src/modules/minio/pin.ts';
import { openLiveDeployment, type LiveDeployment } from './deployment.ts';
import { startBalancer } from './platform/balancers.ts';
import { startDns } from './host/dns.ts';
import { startMirror } from './host/mirror.ts';
import { run } from './host/process.ts';
import { INSTALL_FAKE_K3S } from './k3s/cluster.ts';
import { shell } from './shell.ts';
import { CREDENTIALS } from './redis/moves.ts';

const ROOT = join(import.meta.dirname, '../..');

/** The smallest platform that has all roles: quorums of three, pairs of proxies, two workers, and the orchestrator. */
const ROLES = [
  'haproxy-01',
  'haproxy-02',
  'db-master-01',
  'db-slave-01',
  'db-slave-02',
  'redis-01',
  'redis-02',
  'redis-03',
  'queue-01',
  'queue-02',
  'queue-03',
  'minio-01',
  'minio-02',
  'minio-03',
  'maria-01',
  'maria-02',
  'maria-03',
  'proxysql-01',
  'proxysql-02',
  'k8s-master-01',
  'k8s-master-02',
  'k8s-master-03',
  'k8s-worker-01',
  'k8s-worker-02',
  'install-01',
];
const K3S_HOSTS = ROLES.filter((name) => name.startsWith('k8s-'));

/** The default apps, as lines of platform.yaml. fake-k3s pulls no image, so any digest will do. */
const APPS = DEFAULT_PLATFORM.apps.map(
  ({ name, port, health }) =>
    `  ${name}: { image: registry.test/${name}:1.0.0@sha256:${'a'.repeat(64)}, port: ${port}, health: ${health} }\n`,
);

/** The addresses of Hetzner's resolvers, as configured by base. Here, this process answers on them. */
const RESOLVERS = DEFAULT_PLATFORM.hosts.resolvers;
const RESOLVER_NETWORK = '185.12.64.0/24';

/** How often to update the load balancers from the simulated project, ms. */
const POLL_MS = 200;

/** The whole platform: real processes and hosts, and a simulated Hetzner project with working load balancers. */
export interface WholePlatform extends LiveDeployment {
  hosts: readonly string[];
  inventory: Inventory;
  hetzner: HetznerSandbox;
  /** Runs a shell command as root on a host; resolves to its output, and rejects if it fails. */
  on(host: string, shell: string): Promise<string>;
  /** A credential of a module, as created by the worker. */
  credential(module: string, name: string): Promise<string>;
}

/** Writes servers.tsv with only these hosts, and platform.yaml beside it. Returns the path of the former. */
export async function writeInventory(directory: string, hosts: readonly string[], platform: string): Promise<string> {
  const [header = '', ...rows] = (await readFile(join(ROOT, 'inventory/servers.tsv'), 'utf8')).split('\n');
  const kept = rows.filter((row) => hosts.includes(row.split('\t')[2] ?? ''));
  const file = join(directory, 'servers.tsv');
  await writeFile(file, `${[header, ...kept].join('\n')}\n`);
  await writeFile(join(directory, 'platform.yaml'), platform);
  return file;
}

/** Starts load balancers that follow the project's current configuration, and DNS servers for its zone. */
async function startNetworkServices(netns: string, hetzner: HetznerSandbox, closers: Closer[]): Promise<void> {
  for (const { name, address, services } of listBalancers(DEFAULT_PLATFORM)) {
    const ports = services.map(({ port }) => port);
    const exists = () => hetzner.balancer(name)?.network?.ip === address;
    const targets = (port: number) => {
      const balancer = hetzner.balancer(name);
      if (balancer?.services.some((one) => one.listen_port === port) !== true) return [];
      return balancer.targets.flatMap(({ serverId = 0 }) =>
        (hetzner.world.servers.get(serverId)?.privateNet ?? []).map(({ ip }) => ip),
      );
    };
    const balancer = await startBalancer(netns, { address, ports, targets });
    closers.push(() => balancer.close());
    // A load balancer only listens while it exists in the project.
    let isOpen = true;
    const timer = setInterval(() => {
      if (exists() === isOpen) return;
      isOpen = !isOpen;
      if (isOpen) balancer.open();
      else balancer.shut();
    }, POLL_MS);
    closers.push(() => {
      clearInterval(timer);
      return Promise.resolve();
    });
  }
  const resolveName = (asked: string) => {
    if (asked === DEFAULT_PLATFORM.domain) return ['192.0.2.1'];
    const found = [...hetzner.world.zones.values()].flatMap(({ name: zone, rrsets }) =>
      rrsets.filter(({ name, type }) => type === 'A' && `${name}.${zone}` === asked),
    );
    return found.flatMap(({ records }) => records.map(({ value }) => value));
  };
  for (const address of RESOLVERS) {
    await run(['ip', '-n', netns, 'addr', 'replace', `${address}/32`, 'dev', 'br0']);
    const dns = await startDns(address, resolveName);
    closers.push(() => dns.close());
  }
}

/** What a test needs of the platform. */
export interface PlatformOptions {
  /** Default: the smallest platform that has all roles. */
  hosts?: readonly string[];
  /** Whether the test deploys base and K3s too, which is the default. */
  deploysAll?: boolean;
}

/**
 * Opens the platform with empty hosts. For `deploy all`, K3s hosts get the fake's dependencies, and all hosts a route
 * to the resolvers.
 */
export async function openWholePlatform({
  hosts = ROLES,
  deploysAll = true,
}: PlatformOptions = {}): Promise<WholePlatform> {
  const closers: Closer[] = [];
  const close = async () => {
    for (const one of closers.reverse()) await one();
  };
  try {
    const mirror = await startMirror([SERVER_PIN, PROGRAM]);
    closers.push(() => mirror.close());
    const directory = await mkdtemp(join(tmpdir(), 'keybuzz-fleet-whole-'));
    closers.push(() => rm(directory, { recursive: true }));
    const inventoryFile = await writeInventory(directory, hosts, `${mirror.downloads}apps:\n${APPS.join('')}`);
    const inventory = loadInventory(inventoryFile);
    const servers = inventory.hosts.map(({ name, privateIp }) => ({ name, privateIp }));
    const addressByName = new Map(servers.map(({ name, privateIp }) => [name, privateIp]));
    const hetzner = await startHetznerSandbox({
      servers,
      zones: ['keybuzz.io'],
      backend: (server, port) => ({ host: addressByName.get(server) ?? '', port }),
    });
    closers.push(() => hetzner.close());
    const environment = { HCLOUD_TOKEN: hetzner.token, HCLOUD_ENDPOINT: hetzner.endpoint };
    // `deploy all` must create every credential itself.
    const credentials = deploysAll ? {} : CREDENTIALS;
    const real = await openLiveDeployment({ hosts, credentials, inventoryFile, environment, hasBase: deploysAll });
    closers.push(() => real.close());
    await startNetworkServices(real.fleet.netns, hetzner, closers);
    const on = (host: string, command: string) => shell(real.fleet, host, command);
    if (deploysAll) {
      await Promise.all(hosts.map((host) => on(host, `ip route add ${RESOLVER_NETWORK} dev enp7s0`)));
      for (const host of K3S_HOSTS) await on(host, `{ ${INSTALL_FAKE_K3S}; } >/dev/null 2>&1`);
    }
    const credential = async (module: string, name: string) => {
      const file = await readFile(join(real.credentialsDirectory, `${module}.env`), 'utf8');
      return new RegExp(`^${name}=(.+)$`, 'm').exec(file)?.[1] ?? '';
    };
    return { ...real, hosts, inventory, hetzner, on, credential, close };
  } catch (error) {
    await close();
    throw error;
  }
}
