import type { BalancerService } from '../modules/contract/cloud.ts';
import type { ApiSession } from './client.ts';
import {
  BalancerResponse,
  NetworkResponse,
  ServerResponse,
  type ServiceResponse,
  type TargetResponse,
} from './schemas.ts';

export type Health = 'healthy' | 'unhealthy' | 'unknown';

export interface CurrentTarget {
  /** Identifies the target: `server 4711`, `ip 203.0.113.1`, `label_selector role=x`. */
  key: string;
  kind: 'server' | 'ip' | 'label_selector';
  serverId: number | undefined;
  /** The server's name, the address, or the selector. */
  name: string;
  isPrivate: boolean;
  /** The target's health by listen port. The health of a port without an entry is unknown. */
  health: ReadonlyMap<number, Health>;
}

export interface CurrentBalancer {
  id: number;
  name: string;
  type: string;
  maxServices: number;
  algorithm: string;
  isPublic: boolean;
  networks: { id: number; ip: string }[];
  services: BalancerService[];
  targets: CurrentTarget[];
}

/** Everything in the project that load balancers depend on. */
export interface Project {
  balancers: CurrentBalancer[];
  servers: ServerResponse[];
  networks: NetworkResponse[];
}

type HttpCheck = NonNullable<ServiceResponse['health_check']['http']>;

const toHttpCheck = ({ path, tls, status_codes }: HttpCheck) => ({ http: { path, tls, statusCodes: status_codes } });

function toService(answer: ServiceResponse): BalancerService {
  const { protocol, port, interval, timeout, retries, http } = answer.health_check;
  return {
    listenPort: answer.listen_port,
    destinationPort: answer.destination_port,
    protocol: answer.protocol,
    proxyProtocol: answer.proxyprotocol,
    // Hetzner also returns HTTP settings for TCP health checks, where they have no effect.
    health: {
      protocol,
      port,
      interval,
      timeout,
      retries,
      ...(protocol === 'http' && http ? toHttpCheck(http) : {}),
    },
  };
}

function toTarget(answer: TargetResponse, servers: readonly ServerResponse[]): CurrentTarget {
  const { type: kind } = answer;
  if (kind === 'label_selector') {
    const name = answer.label_selector.selector;
    return { key: `${kind} ${name}`, kind, serverId: undefined, name, isPrivate: false, health: new Map() };
  }
  const health = new Map(answer.health_status.map(({ listen_port, status }) => [listen_port, status]));
  if (kind === 'ip') {
    return { key: `ip ${answer.ip.ip}`, kind, serverId: undefined, name: answer.ip.ip, isPrivate: false, health };
  }
  const { id } = answer.server;
  const name = servers.find((server) => server.id === id)?.name ?? `server ${id}`;
  return { key: `server ${id}`, kind, serverId: id, name, isPrivate: answer.use_private_ip, health };
}

/** Converts Hetzner's description of a load balancer into ours. `servers` provide the names of its targets. */
export function toBalancer(answer: BalancerResponse, servers: readonly ServerResponse[]): CurrentBalancer {
  return {
    id: answer.id,
    name: answer.name,
    type: answer.load_balancer_type.name,
    maxServices: answer.load_balancer_type.max_services,
    algorithm: answer.algorithm.type,
    isPublic: answer.public_net.enabled,
    networks: answer.private_net.map(({ network, ip }) => ({ id: network, ip })),
    services: answer.services.map(toService),
    targets: answer.targets.map((target) => toTarget(target, servers)),
  };
}

/** The listen ports on which Hetzner reports the target as healthy. */
export function listHealthyPorts({ health }: CurrentTarget): number[] {
  return [...health].flatMap(([port, status]) => (status === 'healthy' ? port : []));
}

/** All servers of the project. */
export function readServers(api: ApiSession): Promise<ServerResponse[]> {
  return api.list('/servers', 'servers', ServerResponse);
}

/** Reads the project's load balancers, servers and networks at the same time. */
export async function readProject(api: ApiSession): Promise<Project> {
  const [balancers, servers, networks] = await Promise.all([
    api.list('/load_balancers', 'load_balancers', BalancerResponse),
    readServers(api),
    api.list('/networks', 'networks', NetworkResponse),
  ]);
  return { balancers: balancers.map((answer) => toBalancer(answer, servers)), servers, networks };
}
