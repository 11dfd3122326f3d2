import { listLoadBalancers, select, getSshPort, type Host, type Inventory } from '../../inventory/index.ts';
import type { Role } from '../contract/module.ts';
import type { Inputs } from '../contract/plan.ts';
import { listFirewallRules, listSshSources } from './firewall-rules.ts';

/** The inputs of deploy-host.sh and status-host.sh. `roles` are those of the modules that run on the hosts. */
export function hostInputs(host: Host, inventory: Inventory, roles: readonly Role[]): Inputs {
  const { platform } = inventory;
  const [orchestrator = host] = select(inventory, { role: 'orchestrator' });
  const pairs = (values: Readonly<Record<string, string>>) =>
    Object.entries(values).map(([key, value]) => `${key}=${value}`);
  return {
    DOMAIN: platform.domain,
    TIME_ZONE: platform.hosts.timeZone,
    RESOLVERS: platform.hosts.resolvers,
    SYSCTL: pairs(platform.hosts.sysctl),
    SSHD: pairs(platform.hosts.sshd),
    SSH_PORT: String(getSshPort(inventory)),
    SSH_SOURCES: listSshSources(inventory),
    POD_NETWORK: platform.k3s.pods,
    SERVICE_NETWORK: platform.k3s.services,
    ORCHESTRATOR_ADDRESS: orchestrator.privateIp,
    PLATFORM_ADDRESSES: [
      ...inventory.hosts.map(({ privateIp }) => privateIp),
      ...listLoadBalancers(platform).map(({ address }) => address),
    ],
    RULES: listFirewallRules(host, inventory, roles).map(
      ({ name, protocol, port, from }) => `${name} ${protocol} ${port} ${from}`,
    ),
  };
}
