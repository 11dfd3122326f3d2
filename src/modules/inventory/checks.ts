import { matchesHost } from '../../inventory/index.ts';
import type { Check } from '../shared/checks.ts';
import { eachHost, expectFact, expectSetting } from '../shared/each-host.ts';
import { fail } from '../shared/findings.ts';
import { isUnused, missingHosts } from '../shared/roles.ts';
import type { Fleet, ModuleRoles } from './state.ts';

/** KeyBuzz itself needs a host, as modules do. */
const BOT: ModuleRoles = {
  title: 'KeyBuzz',
  roles: { orchestrator: { hosts: { role: 'orchestrator' }, count: 1, isMinimum: true } },
};

/** The module's checks, in the order of their results. */
export const CHECKS: Check<Fleet>[] = [
  {
    id: 'roles',
    title: 'Every module has its hosts',
    failure: 'A module lacks hosts',
    criterion: 'the inventory has as many hosts of each role as the modules in use need',
    // Each module reports missing hosts itself.
    isAdvisory: true,
    assess({ inventory, modules }) {
      const all = [BOT, ...modules.filter(({ roles = {} }) => !isUnused(roles, inventory))];
      const findings = all.flatMap(({ title, roles = {} }) => {
        const missing = missingHosts(roles, inventory);
        return missing.length === 0 ? [] : fail(`${title} needs ${missing.join(', ')}`);
      });
      return { findings, value: { ok: all.length - findings.length, of: all.length } };
    },
  },
  // sshd(8): SSH_KNOWN_HOSTS FILE FORMAT
  eachHost({
    id: 'reachable',
    title: 'All hosts are reachable',
    failure: 'Hosts are unreachable',
    criterion: 'each host responds over SSH with the key in known_hosts',
    passText: (hosts) => `SSH works on ${hosts}`,
    // Any response is enough: the worker connects only to hosts that have the key in known_hosts.
    test: () => [],
  }),
  eachHost({
    id: 'identity',
    title: 'Names and addresses match the inventory',
    failure: 'Names or addresses do not match the inventory',
    criterion: 'each host has the name and private address of its row',
    passText: (hosts) => `Correct on ${hosts}`,
    test: ({ host, facts, known }) => [
      expectFact(facts, 'address', 'yes', 'The private address is missing'),
      !matchesHost(host, known.name ?? '') && expectSetting('Host name', () => facts.name, host.name),
    ],
  }),
  // ip-route(8): get
  eachHost({
    id: 'private-route',
    title: 'Hosts use the private network',
    failure: 'Hosts do not use the private network',
    criterion: 'packets from each host to another have its private address as their source',
    passText: (hosts) => `The private route works on ${hosts}`,
    test: ({ host, facts }) => facts['route.source'] !== host.privateIp && fail('No private route'),
  }),
  eachHost({
    id: 'peers',
    title: 'Hosts of a module reach each other',
    failure: 'Hosts of a module do not reach each other',
    criterion: 'each host of a module can connect to sshd on every other one over the private network',
    passText: (hosts) => `All connections work on ${hosts}`,
    test({ facts: { 'peers.unreachable': unreachable } }, { inventory }) {
      const findName = (address: string) =>
        inventory.hosts.find(({ privateIp }) => privateIp === address)?.name ?? address;
      return unreachable.map((address) => fail(`Can't reach ${findName(address)}`));
    },
  }),
];
