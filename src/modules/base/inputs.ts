import { findOrchestrator, listLoadBalancers, getSshPort, type Host, type Inventory } from '../../inventory/index.ts';
import type { Roles } from '../contract/module.ts';
import type { Inputs } from '../contract/plan.ts';
import { listPortNumbers } from '../shared/ports.ts';
import { listFirewallRules, listSshSources } from './firewall-rules.ts';

/** The inputs of deploy-host.sh and status-host.sh. `clusters` has the roles of each module that runs on the hosts. */
export function hostInputs(host: Host, inventory: Inventory, clusters: readonly Roles[]): Inputs {
  const rules = listFirewallRules(host, inventory, clusters);
  const clusterRules = rules.filter(({ isClusterOnly }) => isClusterOnly);
  const { platform } = inventory;
  const orchestrator = findOrchestrator(inventory) ?? host;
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
    CLUSTER_PORTS: [
      ...new Set(clusterRules.flatMap((rule) => listPortNumbers(rule).map((port) => `${port}/${rule.protocol}`))),
    ],
    RULES: rules.map(({ name, protocol, port, from }) => `${name} ${protocol} ${port} ${from}`),
  };
}
