import { select, sshPortOf, type Host, type Inventory } from '../../inventory/index.ts';
import type { Module, Probe } from '../contract/module.ts';
import { probesOn } from '../shared/inputs.ts';
import { assessInventory, type ModuleRoles } from './assess.ts';
import { CHECKS } from './checks.ts';

/** The other hosts that share a role with this one, which it must reach. */
function peersOf(host: Host, inventory: Inventory, modules: readonly ModuleRoles[]): Host[] {
  const groups = modules
    .flatMap(({ roles = {} }) => Object.values(roles))
    .map(({ hosts }) => select(inventory, hosts))
    .filter((group) => group.includes(host));
  return [...new Set(groups.flat())].filter((peer) => peer !== host);
}

/** Each host reports its route to the next host in the file, and which of its peers it can't reach. */
function probesOf(inventory: Inventory, modules: readonly ModuleRoles[]): Probe[] {
  const { hosts } = inventory;
  return hosts.flatMap((host, index) => {
    const inputs = {
      NEXT_ADDRESS: (hosts[index + 1] ?? hosts[0] ?? host).privateIp,
      SSH_PORT: String(sshPortOf(inventory)),
      PEER_ADDRESSES: peersOf(host, inventory, modules).map(({ privateIp }) => privateIp),
    };
    return probesOn([host], inputs, 'inventory/status-host.sh', 20);
  });
}

/**
 * Module 1: checks that the servers match servers.tsv, and that `modules` have the hosts they need. It changes nothing, so
 * `status` is its only verb.
 */
export function createInventory(modules: readonly ModuleRoles[]): Module {
  return {
    name: 'inventory',
    number: 1,
    title: 'Inventory',
    requires: [],
    // Not `roles`: each module reports missing hosts itself.
    requiredChecks: ['unique', 'reachable', 'identity', 'private-route', 'peers'],
    verbs: ['status'],
    locks: [],
    credentials: [],
    checks: CHECKS,
    hosts: ({ hosts }) => hosts,
    plan: () => [
      { kind: 'checks', id: 'checks', title: 'Check all hosts', risk: 'none', must: [], deadlineSeconds: 0 },
    ],
    probes: (inventory) => probesOf(inventory, modules),
    assess: (inventory, answers) => assessInventory(inventory, answers, modules),
  };
}
