import { listNames } from '../../core/text.ts';
import { select, type Inventory } from '../../inventory/index.ts';
import { readAdopted } from '../../jobs/store/adopted.ts';
import type { HostReport } from '../../modules/contract/checks.ts';
import type { Module } from '../../modules/contract/module.ts';
import { portsIn } from '../../modules/contract/services.ts';
import { CHECK_RULE } from '../alerts/alarm-rules.ts';
import { failure } from '../alerts/source.ts';
import type { MonitorSource } from './round.ts';

/** The hosts on which `adopt` has recorded a service of the module. */
function listRecords({ roles = {}, adoption }: Module, inventory: Inventory, reports: readonly HostReport[]): string[] {
  return Object.entries(roles).flatMap(([role, { hosts }]) => {
    const ports = portsIn(adoption?.ports[role]?.join());
    const names = select(inventory, hosts).map(({ name }) => name);
    return reports
      .filter(({ host, facts }) => names.includes(host) && portsIn(facts.adopted).some((port) => ports.includes(port)))
      .map(({ host }) => host);
  });
}

/** Alerts about the modules that are adopted according to their hosts, but not according to Redis. */
export const adoptionSource: MonitorSource = {
  subject: 'adoption',
  title: "An adoption is missing in KeyBuzz's database",
  pages: 'on-request',
  noun: 'This module',
  follows: ({ monitoring }) => monitoring?.listsServices === true,
  async *observe({ context: { store, modules, inventory }, probes: { reports } }) {
    const adopted = await readAdopted(store);
    const observations = modules.flatMap((module) => {
      const { name, title } = module;
      const hosts = adopted.includes(name) ? [] : listRecords(module, inventory, reports);
      const text = `${title} was adopted on ${listNames(hosts)}, but raises no alerts now. Type \`adopt ${name}\`.`;
      return hosts.length === 0 ? [] : [failure(name, text)];
    });
    // A host that could not be checked may still have its record.
    const covers = (name: string) => adopted.includes(name) || reports.every(({ outcome }) => outcome === 'ok');
    // `adopt` writes to the hosts before it writes to Redis, so one failure must not open the alert.
    yield { observations, rule: CHECK_RULE, covers };
  },
};
