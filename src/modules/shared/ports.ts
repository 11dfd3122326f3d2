import { listNames } from '../../core/text.ts';
import { select, type Host, type Inventory } from '../../inventory/index.ts';
import type { Port, PortSource, Role, Roles } from '../contract/module.ts';

/** What a role says about its ports. */
export type PortOwner = Pick<Role, 'hosts' | 'ports' | 'otherPeers'>;

/** A port that a host opens, with the addresses that may connect to it. */
export interface OpenPort {
  /** The service that needs the port. */
  name: string;
  protocol: 'tcp' | 'udp' | 'any';
  /** A port, a range `2379:2380`, or `any`. */
  port: string;
  /** Networks, addresses, or `any`. */
  sources: string[];
  /** Only the hosts of the module's cluster may connect. */
  isClusterOnly: boolean;
}

/** The addresses of a role's hosts and of their other peers. */
export function listPeerAddresses(role: PortOwner, inventory: Inventory): string[] {
  const own = select(inventory, role.hosts).map(({ privateIp }) => privateIp);
  return [...new Set([...own, ...(role.otherPeers?.(inventory.platform) ?? [])])];
}

function resolveSource(
  source: PortSource,
  role: PortOwner,
  roles: readonly PortOwner[],
  inventory: Inventory,
): string[] {
  const { network, k3s } = inventory.platform;
  switch (source) {
    case 'peers':
      return listPeerAddresses(role, inventory);
    case 'cluster':
      return [...new Set(roles.flatMap((one) => listPeerAddresses(one, inventory)))];
    case 'network':
      return [network];
    case 'pods':
    case 'services':
      return [k3s[source]];
    case 'any':
      return ['any'];
  }
}

/** The port alone: `8472/udp` for `8472/udp from cluster`. */
export function withoutSource(port: Port): string {
  return port.replace(/ from .*/, '');
}

function parsePort(text: Port): Pick<OpenPort, 'protocol' | 'port'> & { source: PortSource } {
  const [opened, source] = text.split(' from ') as [string, PortSource];
  const [port = '', suffix] = opened.split('/');
  if (port === 'any') return { protocol: 'any', port, source };
  return { protocol: suffix === 'udp' ? 'udp' : 'tcp', port, source };
}

/** The ports that a host opens for the module with these roles. */
export function listOpenPorts(host: Host, roles: readonly PortOwner[], inventory: Inventory): OpenPort[] {
  const ownRoles = roles.filter(({ hosts }) => select({ hosts: [host] }, hosts).length > 0);
  return ownRoles.flatMap((role) =>
    Object.entries(role.ports ?? {}).flatMap(([name, ports]) =>
      ports.map(parsePort).map(({ protocol, port, source }) => ({
        name,
        protocol,
        port,
        sources: resolveSource(source, role, roles, inventory),
        isClusterOnly: isClusterSource(source),
      })),
    ),
  );
}

function isClusterSource(source: PortSource): boolean {
  return source === 'peers' || source === 'cluster';
}

/** Whether a module with these roles has a port that only its cluster may use. */
export function hasClusterPorts(roles: Roles): boolean {
  const ports = Object.values(roles).flatMap((role) => Object.values(role.ports ?? {}).flat());
  return ports.some((port) => isClusterSource(parsePort(port).source));
}

/** The numbers in a port such as `4567` or a range such as `2379:2380`. */
export function listPortNumbers({ port }: Pick<OpenPort, 'port'>): number[] {
  const [first = 0, last = first] = port.split(':').map(Number);
  return Array.from({ length: last - first + 1 }, (_, offset) => first + offset);
}

/** "port 4567", or "ports 4369 and 25672". */
export function describePorts(ports: readonly string[]): string {
  const distinct = [...new Set(ports)];
  return `${distinct.length === 1 ? 'port' : 'ports'} ${listNames(distinct)}`;
}
