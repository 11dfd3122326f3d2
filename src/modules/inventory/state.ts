import type { Inventory } from '../../inventory/index.ts';
import type { HostReport } from '../contract/checks.ts';
import type { Module } from '../contract/module.ts';
import { readReports, text, type ReportOn } from '../shared/facts.ts';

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

export interface Fleet {
  hosts: ReportOn<typeof HOST>[];
  inventory: Inventory;
  modules: readonly ModuleRoles[];
}

/** Parses the hosts' answers for the checks. */
export function readFleet(
  inventory: Inventory,
  reports: readonly HostReport[],
  modules: readonly ModuleRoles[],
): Fleet {
  return { hosts: readReports(HOST, inventory.hosts, reports), inventory, modules };
}
