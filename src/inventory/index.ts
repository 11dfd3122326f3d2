import { readFileSync } from 'node:fs';
import { ConfigError } from '../core/errors.ts';
import { loadPlatform } from './platform.ts';
import { parseInventory, type Host, type Inventory } from './servers.ts';

/** Matches hosts for which all given fields are equal. */
export interface Selector {
  role?: string;
  subrole?: string;
  stack?: string;
  name?: string;
}

/** Reads servers.tsv and the platform.yaml beside it. Throws ConfigError with all faults of one of them. */
export function loadInventory(file: string): Inventory {
  let content: Buffer;
  try {
    content = readFileSync(file);
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new ConfigError(`Can't read the inventory ${file}: ${reason}.`, {
      code: 'KEYBUZZ_INVENTORY_UNREADABLE',
      fix: 'Set KEYBUZZ_INVENTORY to the path of servers.tsv.',
      cause,
    });
  }
  const inventory = parseInventory(content, file, loadPlatform(file));
  const { urls, hosts } = inventory.platform;
  for (const [setting, names] of Object.entries({ urls: Object.keys(urls), manualRestart: hosts.manualRestart })) {
    const unknown = names.filter((name) => hostNamed(inventory, name) === undefined);
    if (unknown.length === 0) continue;
    throw new ConfigError(`platform.yaml has ${setting} for ${unknown.join(', ')}, which KeyBuzz doesn't manage.`, {
      code: 'KEYBUZZ_PLATFORM_INVALID',
      fix: `Use a HOSTNAME of ${file}.`,
    });
  }
  return inventory;
}

/** The matching hosts, in the order of the file. An empty selector matches all. */
export function select(inventory: Pick<Inventory, 'hosts'>, selector: Selector): Host[] {
  const wanted = Object.entries(selector) as [keyof Selector, string | undefined][];
  return inventory.hosts.filter((host) =>
    wanted.every(([field, value]) => value === undefined || host[field] === value),
  );
}

/** The port of sshd, which is the same on all hosts. */
export function getSshPort({ sshPort = 22 }: Inventory): number {
  return sshPort;
}

const hostsByName = new WeakMap<Inventory, ReadonlyMap<string, Host>>();

/** The host with exactly this name. Fast: each inventory is indexed once. */
export function hostNamed(inventory: Inventory, name: string): Host | undefined {
  const index = hostsByName.get(inventory) ?? new Map(inventory.hosts.map((host) => [host.name, host]));
  hostsByName.set(inventory, index);
  return index.get(name);
}

/** The host with this name, FQDN or address, ignoring case and the trailing dot of DNS. */
export function findHost({ hosts }: Pick<Inventory, 'hosts'>, word: string): Host | undefined {
  const wanted = word.toLowerCase().replace(/\.$/, '');
  if (wanted === '') return undefined;
  return hosts.find(({ name, fqdn, privateIp, publicIp }) => [name, fqdn, privateIp, publicIp].includes(wanted));
}

/** Like `findHost`, for a name that a host or a service reports: installers and DHCP add domains of their own. */
export function matchesHost(host: Host, reported: string): boolean {
  return [reported, reported.replace(/\..*/, '')].some((name) => findHost({ hosts: [host] }, name) !== undefined);
}

export type { Platform } from './platform-schema.ts';
export { DEFAULT_PLATFORM, listLoadBalancers, parsePlatform, type LoadBalancer } from './platform.ts';
export {
  findOrchestrator,
  formatInventory,
  listedHosts,
  parseInventory,
  type Host,
  type Inventory,
} from './servers.ts';
