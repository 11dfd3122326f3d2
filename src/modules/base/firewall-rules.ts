import { select, getSshPort, type Host, type Inventory } from '../../inventory/index.ts';
import type { Roles } from '../contract/module.ts';
import { listOpenPorts, type OpenPort, type PortOwner } from '../shared/ports.ts';

/** Incoming traffic to allow. The rule's comment on the host is `keybuzz:<name>`. */
interface FirewallRule extends Omit<OpenPort, 'sources'> {
  /** A network, an address, or `any`. */
  from: string;
}

/** Ports of hosts that belong to no module, and HAProxy's own port for statistics. */
const OTHERS: readonly PortOwner[] = [
  { hosts: { role: 'lb', subrole: 'internal-haproxy' }, ports: { haproxy: ['8404 from network'] } },
  { hosts: { stack: 'postgres-standalone' }, ports: { postgresql: ['5432 from network'] } },
  // These serve the public, so the firewall must not close them.
  { hosts: { role: 'lb', subrole: 'api-gateway' }, ports: { gateway: ['80 from any', '443 from any'] } },
  { hosts: { role: 'mail', subrole: 'mx' }, ports: { mail: ['25 from any'] } },
  {
    hosts: { role: 'mail', subrole: 'core' },
    ports: { mail: [25, 80, 443, 465, 587, 993].map((port) => `${port} from any` as const) },
  },
];

/** Who may log in: the private network, the orchestrator's public address and `hosts.sshFrom`. */
export function listSshSources(inventory: Inventory): string[] {
  const { platform } = inventory;
  const admins = select(inventory, { role: 'orchestrator' }).flatMap(({ publicIp }) => (publicIp ? [publicIp] : []));
  const sources = [platform.network, ...admins, ...platform.hosts.sshFrom];
  // UFW writes a single address without `/32`.
  return [...new Set(sources.map((source) => source.replace(/\/32$/, '')))];
}

/** A host's rules, with those for SSH first. `clusters` has the roles of each module that runs on the hosts. */
export function listFirewallRules(host: Host, inventory: Inventory, clusters: readonly Roles[]): FirewallRule[] {
  const ssh: OpenPort = {
    name: 'ssh',
    protocol: 'tcp',
    port: String(getSshPort(inventory)),
    sources: listSshSources(inventory),
    isClusterOnly: false,
  };
  const services = [...clusters.map((roles) => Object.values(roles)), OTHERS].flatMap((roles) =>
    listOpenPorts(host, roles, inventory),
  );
  return [ssh, ...services].flatMap(({ sources, ...port }) => sources.map((from) => ({ ...port, from })));
}
