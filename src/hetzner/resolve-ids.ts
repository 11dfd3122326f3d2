import { overlaps } from '../core/networks.ts';
import type { DesiredBalancer } from '../modules/contract/cloud.ts';
import type { Project } from './current-state.ts';
import type { NetworkAnswer } from './schemas.ts';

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
function findZone({ subnets }: NetworkAnswer, address: string): string | undefined {
  const isMatch = ({ type, ip_range }: NetworkAnswer['subnets'][number]) =>
    type !== 'vswitch' && ip_range !== undefined && overlaps(ip_range, address);
  return subnets.find(isMatch)?.network_zone;
}

/** What else uses the address: "server install-01", "load balancer lb-old", or empty. */
function findHolder(project: Project, at: { networkId: number; address: string; except: string }): string {
  const { networkId, address, except } = at;
  const server = project.servers.find(({ private_net }) =>
    private_net.some((net) => net.network === networkId && [net.ip, ...net.alias_ips].includes(address)),
  );
  if (server !== undefined) return `server ${server.name}`;
  const balancer = project.balancers.find(
    ({ name, networks }) => name !== except && networks.some(({ id, ip }) => id === networkId && ip === address),
  );
  return balancer === undefined ? '' : `load balancer ${balancer.name}`;
}

/** Finds network and servers by their addresses, or returns what prevents it. */
export function resolve(desired: DesiredBalancer, project: Project): Resolved | Obstacle[] {
  const { name, address } = desired;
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
  const obstacles: Obstacle[] = [];
  const holder = findHolder(project, { networkId, address, except: name });
  if (holder !== '') {
    obstacles.push({
      reason: `${address} is already used by ${holder}`,
      fix: `Remove ${address} from ${holder} (network ${network.name}), then deploy again.`,
    });
  }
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
