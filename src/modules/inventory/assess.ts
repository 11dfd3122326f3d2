import { count, listNames } from '../../core/text.ts';
import { matchesHost, listLoadBalancers, type Inventory } from '../../inventory/index.ts';
import type { CheckResult, HostAnswer } from '../contract/checks.ts';
import type { Module } from '../contract/module.ts';
import { readStatus } from '../shared/assess.ts';
import { expectFact, assessHosts, type HostCheck } from '../shared/assess-hosts.ts';
import { missingHosts } from '../shared/roles.ts';
import { SERVERS } from './checks.ts';

/** What the inventory needs to know about a module. */
export type ModuleRoles = Pick<Module, 'title' | 'roles'>;

/** KeyBuzz itself needs a host, as modules do. */
const BOT: ModuleRoles = { title: 'KeyBuzz', roles: { orchestrator: { hosts: { role: 'orchestrator' }, count: 1 } } };

function duplicatesIn(values: readonly string[]): string[] {
  return [...new Set(values.filter((value, index) => value !== '' && values.indexOf(value) !== index))];
}

function assessUnique({ hosts, platform }: Inventory): CheckResult {
  const duplicates = [
    ...duplicatesIn(hosts.map(({ name }) => name)),
    ...duplicatesIn(hosts.map(({ fqdn }) => fqdn)),
    ...duplicatesIn([
      ...listLoadBalancers(platform).map(({ address }) => address),
      ...hosts.flatMap(({ privateIp, publicIp }) => [...new Set([privateIp, publicIp])]),
    ]),
  ];
  const value = String(hosts.length);
  if (duplicates.length > 0) {
    return { check: 'unique', answer: 'fail', value, text: `Used twice: ${duplicates.join(', ')}` };
  }
  return { check: 'unique', answer: 'pass', value, text: 'No name, address or FQDN is used twice' };
}

function assessServers({ hosts, otherHosts = [] }: Inventory): CheckResult {
  const value = String(hosts.length);
  const isExpected = hosts.length === SERVERS;
  const others = listNames(otherHosts.map(({ name, env }) => `${name} (${env})`));
  const managed = `${count(hosts.length, 'host')}${isExpected ? '' : `, expected ${SERVERS}`}`;
  const text = others === '' ? managed : `${managed}; in another environment: ${others}`;
  return { check: 'servers', answer: isExpected ? 'pass' : 'warn', value, text };
}

function assessRoles(inventory: Inventory, modules: readonly ModuleRoles[]): CheckResult {
  const all = [BOT, ...modules];
  const lacking = all.flatMap(({ title, roles = {} }) => {
    const missing = missingHosts(roles, inventory);
    return missing.length === 0 ? [] : [`${title} needs ${missing.join(', ')}`];
  });
  const value = `${all.length - lacking.length}/${all.length}`;
  if (lacking.length > 0) return { check: 'roles', answer: 'fail', value, text: lacking.join('; ') };
  return { check: 'roles', answer: 'pass', value, text: 'Every module has its hosts' };
}

/** Any response is enough: the worker connects only to hosts that have the key in known_hosts. */
const REACHABLE: HostCheck = { check: 'reachable', passText: (on) => `SSH works on ${on}`, assess: () => [] };

const IDENTITY: HostCheck = {
  check: 'identity',
  passText: (on) => `Correct on ${on}`,
  assess: (facts, host) => [
    ...expectFact(facts, {
      key: 'address',
      wanted: 'yes',
      what: 'Private address',
      broken: 'The private address is missing',
    }),
    ...(matchesHost(host, facts.name ?? '')
      ? []
      : expectFact(facts, { key: 'name', wanted: host.name, what: 'Host name' })),
  ],
};

const PRIVATE_ROUTE: HostCheck = {
  check: 'private-route',
  passText: (on) => `The private route works on ${on}`,
  assess: (facts, host) => {
    if (facts['route.source'] === undefined) return [{ answer: 'unknown', text: 'Private route not reported' }];
    return facts['route.source'] === host.privateIp ? [] : [{ answer: 'fail', text: 'No private route' }];
  },
};

/** The fact has the addresses of unreachable peers; findings name their hosts. */
function assessPeers({ hosts }: Inventory): HostCheck {
  const findName = (address: string) => hosts.find(({ privateIp }) => privateIp === address)?.name ?? address;
  return {
    check: 'peers',
    passText: (on) => `All connections work on ${on}`,
    assess: (facts) => {
      const unreachable = facts['peers.unreachable'];
      if (unreachable === undefined || facts.peers === undefined)
        return [{ answer: 'unknown', text: 'Connections not reported' }];
      const names = unreachable
        .split(',')
        .filter((address) => address !== '')
        .map(findName);
      return names.map((name) => ({ answer: 'fail', text: `Can't reach ${name}` }));
    },
  };
}

/** One result per check, in the order of CHECKS: first what the file alone shows, then what the hosts report. */
export function assessInventory(
  inventory: Inventory,
  answers: readonly HostAnswer[],
  modules: readonly ModuleRoles[],
): CheckResult[] {
  const hosts = inventory.hosts.map((host) => readStatus(host, answers));
  return [
    assessUnique(inventory),
    assessServers(inventory),
    assessRoles(inventory, modules),
    ...[REACHABLE, IDENTITY, PRIVATE_ROUTE, assessPeers(inventory)].map((check) => assessHosts(hosts, check)),
  ];
}
