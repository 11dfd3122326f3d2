import { select, getSshPort, type Host, type Inventory } from '../../inventory/index.ts';
import type { Module } from '../contract/module.ts';
import { defineModule } from '../shared/define-module.ts';
import { CHECKS } from './checks.ts';
import { readFleet, type ModuleRoles } from './state.ts';

/** The other hosts that share a role with this one, which it must reach. */
function findPeers(host: Host, inventory: Inventory, modules: readonly ModuleRoles[]): Host[] {
  const groups = modules
    .flatMap(({ roles = {} }) => Object.values(roles))
    .map(({ hosts }) => select(inventory, hosts))
    .filter((group) => group.includes(host));
  return [...new Set(groups.flat())].filter((peer) => peer !== host);
}

/**
 * Module 1: checks that the servers match servers.tsv, and that `modules` have the hosts they need. It changes nothing, so
 * `status` is its only verb.
 */
export function createInventory(modules: readonly ModuleRoles[]): Module {
  return defineModule({
    name: 'inventory',
    number: 1,
    title: 'Inventory',
    locks: [],
    checks: CHECKS,
    monitoring: { beginsWith: 'base' },
    hosts: ({ hosts }) => hosts,
    // Each host reports its route to the next host in the file, and which of its peers it can't reach.
    status: (site) => [
      {
        script: 'status-host.sh',
        on: site.hosts,
        inputs: (host) => ({
          NEXT_ADDRESS: (site.hosts[site.hosts.indexOf(host) + 1] ?? site.hosts[0] ?? host).privateIp,
          SSH_PORT: String(getSshPort(site)),
          PEER_ADDRESSES: findPeers(host, site, modules).map(({ privateIp }) => privateIp),
        }),
        timeoutSeconds: 20,
      },
    ],
    read: (site, reports) => readFleet(site, reports, modules),
  });
}
