import { DEFAULT_PLATFORM, type Host, type Inventory } from '../../src/inventory/index.ts';

/** Hosts with the same role, and their private addresses by name. */
export interface HostGroup extends Pick<Host, 'role' | 'subrole'> {
  stack?: string;
  addresses: Record<string, string>;
}

/** Alters a host, or drops it by returning undefined. */
export type HostChange = (host: Host) => Host | undefined;

const ORCHESTRATOR: HostGroup = { role: 'orchestrator', subrole: 'base', addresses: { 'install-01': '10.0.0.250' } };

/** An inventory of these hosts and the orchestrator, with the default platform. */
export function inventoryWith(groups: readonly HostGroup[], change: HostChange = (host) => host): Inventory {
  const hosts = [...groups, ORCHESTRATOR]
    .flatMap(({ addresses, ...role }) =>
      Object.entries(addresses).map(([name, privateIp]) => ({ name, privateIp, ...role })),
    )
    .map((host, index): Host => ({
      line: index + 2,
      env: 'prod',
      publicIp: `203.0.113.${index + 2}`,
      fqdn: `${host.name}.example.test`,
      user: 'root',
      pool: 'p',
      stack: '',
      core: 'core',
      notes: '',
      ...host,
    }));
  return { file: 'servers.tsv', platform: DEFAULT_PLATFORM, hosts: hosts.flatMap((host) => change(host) ?? []) };
}
