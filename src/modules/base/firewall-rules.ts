import { select, getSshPort, type Host, type Inventory, type Platform } from '../../inventory/index.ts';
import type { Role } from '../contract/module.ts';

/** Incoming traffic to allow. */
interface FirewallRule {
  /** The service that needs it. The rule's comment on the host is `keybuzz:<name>`. */
  name: string;
  protocol: 'tcp' | 'udp' | 'any';
  /** A port, a range `2379:2380`, or `any`. */
  port: string;
  /** A network, an address, or `any`. */
  from: string;
}

/** Ports of hosts that belong to no module, and HAProxy's own port for statistics. */
const OTHERS: readonly Pick<Role, 'hosts' | 'ports'>[] = [
  { hosts: { role: 'lb', subrole: 'internal-haproxy' }, ports: { haproxy: ['8404'] } },
  { hosts: { stack: 'postgres-standalone' }, ports: { postgresql: ['5432'] } },
  // These serve the public, so the firewall must not close them.
  { hosts: { role: 'lb', subrole: 'api-gateway' }, ports: { gateway: ['80 from any', '443 from any'] } },
  { hosts: { role: 'mail', subrole: 'mx' }, ports: { mail: ['25 from any'] } },
  {
    hosts: { role: 'mail', subrole: 'core' },
    ports: { mail: ['25', '80', '443', '465', '587', '993'].map((port) => `${port} from any`) },
  },
];

/** The source of a rule as UFW writes it, which is a single address without `/32`. */
function resolveSource(source: string, { k3s }: Platform): string {
  return source === 'pods' || source === 'services' ? k3s[source] : source.replace(/\/32$/, '');
}

/** Parses a port of a role: `8472/udp`, `80 from any`, `any from pods`. */
function parseRule(name: string, text: string, platform: Platform): FirewallRule {
  const [opened = '', source = platform.network] = text.split(' from ');
  const [port = '', protocol] = opened.split('/');
  const from = resolveSource(source, platform);
  if (port === 'any') return { name, protocol: 'any', port, from };
  return { name, protocol: protocol === 'udp' ? 'udp' : 'tcp', port, from };
}

/** Who may log in: the private network, the orchestrator's public address and `hosts.sshFrom`. */
export function listSshSources(inventory: Inventory): string[] {
  const { platform } = inventory;
  const admins = select(inventory, { role: 'orchestrator' }).flatMap(({ publicIp }) => (publicIp ? [publicIp] : []));
  const sources = [platform.network, ...admins, ...platform.hosts.sshFrom];
  return [...new Set(sources.map((source) => resolveSource(source, platform)))];
}

/** A host's rules, with those for SSH first. */
export function listFirewallRules(host: Host, inventory: Inventory, roles: readonly Role[]): FirewallRule[] {
  const { platform } = inventory;
  const ssh = listSshSources(inventory).map((from) =>
    parseRule('ssh', `${getSshPort(inventory)} from ${from}`, platform),
  );
  const services = [...roles, ...OTHERS]
    .filter(({ hosts }) => select({ hosts: [host] }, hosts).length > 0)
    .flatMap(({ ports = {} }) => Object.entries(ports));
  return [...ssh, ...services.flatMap(([name, ports]) => ports.map((port) => parseRule(name, port, platform)))];
}
