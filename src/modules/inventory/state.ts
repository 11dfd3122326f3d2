import type { Inventory } from '../../inventory/index.ts';
import type { HostReport } from '../contract/checks.ts';
import type { Module } from '../contract/module.ts';
import { readReports, text } from '../shared/facts.ts';

const HOST = {
  facts: {
    name: text,
    /** `yes`: the host has the private address of its row. */
    address: text,
    /** The source address of its packets to another host; empty without a route. */
    'route.source': text,
    /** Addresses of the peers that it can't reach. */
    'peers.unreachable': text.transform((list) => list.split(',').filter(Boolean)),
  },
};

/** What the inventory needs to know about a module. */
export type ModuleRoles = Pick<Module, 'title' | 'roles'>;

/** Parses the hosts' answers for the checks. */
export function readFleet(inventory: Inventory, reports: readonly HostReport[], modules: readonly ModuleRoles[]) {
  return { hosts: readReports(HOST, inventory.hosts, reports), inventory, modules };
}

/** The hosts' reports, with the inventory and the modules that the checks compare them with. */
export type Fleet = ReturnType<typeof readFleet>;
