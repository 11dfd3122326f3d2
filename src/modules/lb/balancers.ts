import { ConfigError } from '../../core/errors.ts';
import {
  select,
  type Host,
  type Inventory,
  type LoadBalancer,
  type Platform,
  type Selector,
} from '../../inventory/index.ts';
import type { BalancerService, DesiredCloud, DesiredBalancer, HealthCheck } from '../contract/cloud.ts';
import { listDnsRecords } from '../shared/dns-records.ts';
import { describeSelector } from '../shared/roles.ts';

/** The protocol of the request that proves that a service works through the load balancer. */
type Protocol = 'postgresql' | 'redis' | 'amqp' | 'mysql' | 'http' | 'tls';

interface Service {
  port: number;
  protocol: Protocol;
  /** The port on which adopted targets may serve instead. */
  adoptedPort?: number;
  /** HTTP path for the health check; by default it only opens a connection. */
  path?: string;
}

/** What a load balancer is for. Its name and address are in platform.yaml. */
interface Purpose {
  summaryCheck: string;
  algorithm: DesiredBalancer['algorithm'];
  isPublic: boolean;
  services: readonly Service[];
  targets: Selector;
}

/** The smallest type. It allows 5 services and 25 targets; we need 5 and 5. */
const TYPE = 'lb11';

/** Database connections are long-lived, so the target with the fewest gets the next. */
const INTERNAL: Purpose = {
  summaryCheck: 'lb-internal',
  algorithm: 'least_connections',
  isPublic: false,
  services: [
    { port: 5432, protocol: 'postgresql' },
    { port: 5433, protocol: 'postgresql' },
    { port: 6432, protocol: 'postgresql' },
    { port: 6379, protocol: 'redis' },
    { port: 5672, protocol: 'amqp' },
  ],
  targets: { role: 'lb', subrole: 'internal-haproxy' },
};

const MARIADB: Purpose = {
  summaryCheck: 'lb-mariadb',
  algorithm: 'least_connections',
  isPublic: false,
  services: [{ port: 3306, protocol: 'mysql', adoptedPort: 6033 }],
  targets: { role: 'db_proxy' },
};

const PUBLIC: Purpose = {
  summaryCheck: 'lb-public',
  algorithm: 'round_robin',
  isPublic: true,
  services: [
    { port: 80, protocol: 'http', path: '/healthz' },
    { port: 443, protocol: 'tls', path: '/healthz' },
  ],
  targets: { role: 'k3s', subrole: 'worker' },
};

/** The ports on which a target may serve this service. */
export function listTargetPorts({ port, adoptedPort }: Service): number[] {
  return adoptedPort === undefined ? [port] : [port, adoptedPort];
}

/** The platform's load balancers, each with its purpose. */
export function listBalancers({ loadBalancers }: Platform): (LoadBalancer & Purpose)[] {
  return [
    { ...loadBalancers.internal, ...INTERNAL },
    { ...loadBalancers.mariadb, ...MARIADB },
    ...loadBalancers.public.map((balancer) => ({ ...balancer, ...PUBLIC })),
  ];
}

const MINIO: Selector = { role: 'storage', subrole: 'minio' };

function buildHealthCheck({ port, protocol, path }: Service): HealthCheck {
  const common = { port, interval: 3, timeout: 2, retries: 3 };
  if (path === undefined) return { protocol: 'tcp', ...common };
  return { protocol: 'http', ...common, http: { path, tls: protocol === 'tls', statusCodes: ['2??'] } };
}

function buildService(service: Service): BalancerService {
  const { port } = service;
  const health = buildHealthCheck(service);
  return { listenPort: port, destinationPort: port, protocol: 'tcp', proxyProtocol: false, health };
}

/** Selects hosts. Throws ConfigError when there are none. */
function requireHosts(inventory: Inventory, selector: Selector, what: string): Host[] {
  const hosts = select(inventory, selector);
  if (hosts.length > 0) return hosts;
  const criteria = describeSelector(selector);
  throw new ConfigError(`The module lb needs hosts with ${criteria} ${what}, but the inventory has none.`, {
    code: 'KEYBUZZ_ROLES_MISSING',
    fix: `Correct ROLE and SUBROLE in ${inventory.file}.`,
  });
}

function describeBalancer(balancer: LoadBalancer & Purpose, inventory: Inventory): DesiredBalancer {
  const { name, address, summaryCheck, algorithm, isPublic, services, targets } = balancer;
  return {
    name,
    address,
    summaryCheck,
    type: TYPE,
    algorithm,
    isPublic,
    services: services.map(buildService),
    targets: requireHosts(inventory, targets, `behind ${name}`).map((host) => ({
      host: host.name,
      address: host.privateIp,
    })),
  };
}

/** Every load balancer with its targets. Throws ConfigError when one has none. */
export function listDesiredBalancers(inventory: Inventory): DesiredBalancer[] {
  return listBalancers(inventory.platform).map((balancer) => describeBalancer(balancer, inventory));
}

/** The load balancers that should have this host as a target. */
export function listBalancersOf(host: string, inventory: Inventory): DesiredBalancer[] {
  return listBalancers(inventory.platform)
    .filter(({ targets }) => select(inventory, targets).some(({ name }) => name === host))
    .map((balancer) => describeBalancer(balancer, inventory));
}

/** The hosts with DNS records: MinIO's. Throws ConfigError when there are none. */
export const hostsInDns = (inventory: Inventory): Host[] => requireHosts(inventory, MINIO, 'for DNS records');

const DATA_ROLES = ['db', 'redis', 'queue', 'storage', 'vectordb', 'backup', 'security', 'mail', 'orchestrator'];

const hasData = ({ role, subrole }: Host): boolean =>
  DATA_ROLES.includes(role) || (role === 'k3s' && subrole === 'master');

/** All that the Hetzner project should have. Throws ConfigError when the inventory lacks hosts for it. */
export function describeCloud(inventory: Inventory): DesiredCloud {
  const servers = inventory.hosts.map(({ name, privateIp }) => ({ host: name, address: privateIp }));
  const otherServers = (inventory.otherHosts ?? []).map(({ name }) => name);
  return {
    balancers: listDesiredBalancers(inventory),
    records: listDnsRecords(hostsInDns(inventory), inventory.platform),
    servers,
    otherServers,
    serversWithData: inventory.hosts.filter(hasData).map(({ name }) => name),
  };
}
