import { overlaps } from '../core/networks.ts';
import type { DesiredBalancer } from '../modules/contract/cloud.ts';
import type { Project } from './current-state.ts';
import type { NetworkResponse } from './schemas.ts';

/** Why the desired state can't be reached, and what to do about it. */
export interface Obstacle {
  reason: string;
  fix: string;
}

/** Hetzner's IDs for the network and targets of a load balancer. */
export interface Resolved {
  networkId: number;
  /** Load balancers are created in the zone of their network. */
  networkZone: string;
  targets: { host: string; serverId: number }[];
}

/** The network zone of the subnet that contains the address; undefined if there is none for load balancers. */
function findZone({ subnets }: NetworkResponse, address: string): string | undefined {
  const isMatch = ({ type, ip_range }: NetworkResponse['subnets'][number]) =>
    type !== 'vswitch' && ip_range !== undefined && overlaps(ip_range, address);
  return subnets.find(isMatch)?.network_zone;
}

/** Names what else uses the load balancer's address. The fix never takes the address away, since clients may use it. */
function findAddressConflict({ name, address }: DesiredBalancer, project: Project, networkId: number): Obstacle[] {
  const server = project.servers.find(({ private_net }) =>
    private_net.some((net) => net.network === networkId && [net.ip, ...net.alias_ips].includes(address)),
  );
  if (server !== undefined) {
    const fix = `Give ${name} a free address under \`loadBalancers\` in platform.yaml.`;
    return [{ reason: `${address} is already used by server ${server.name}`, fix }];
  }
  const other = project.balancers.find(
    (one) => one.name !== name && one.networks.some(({ id, ip }) => id === networkId && ip === address),
  );
  if (other === undefined) return [];
  const fix =
    `To use ${other.name} instead of creating ${name}, set the name to ${other.name} under \`loadBalancers\` in platform.yaml. ` +
    `To keep both, give ${name} a free address in that file.`;
  return [{ reason: `${address} is already used by load balancer ${other.name}`, fix }];
}

/** Finds network and servers by their addresses, or returns what prevents it. */
export function resolve(desired: DesiredBalancer, project: Project): Resolved | Obstacle[] {
  const { address } = desired;
  const networks = project.networks.filter((network) => findZone(network, address) !== undefined);
  const [network] = networks;
  if (network === undefined || networks.length > 1) {
    const found = networks.map((one) => one.name).join(' and ');
    const reason =
      network === undefined
        ? `No network of the Hetzner project contains ${address}`
        : `Several networks of the Hetzner project contain ${address}: ${found}`;
    const fix =
      network === undefined
        ? `Create a network with a cloud subnet that contains ${address}, or set HCLOUD_TOKEN for the right project.`
        : 'Remove that address range from all but one of them.';
    return [{ reason, fix }];
  }
  const networkId = network.id;
  const obstacles = findAddressConflict(desired, project, networkId);
  const targets = desired.targets.flatMap((target) => {
    const server = project.servers.find(({ private_net }) =>
      private_net.some((net) => net.network === networkId && net.ip === target.address),
    );
    if (server !== undefined) return [{ host: target.host, serverId: server.id }];
    obstacles.push({
      reason: `No server in network ${network.name} has the address ${target.address} of ${target.host}`,
      fix: `Attach ${target.host} to network ${network.name} with ${target.address}, or correct servers.tsv.`,
    });
    return [];
  });
  if (obstacles.length > 0) return obstacles;
  return { networkId, networkZone: findZone(network, address) ?? '', targets };
}
