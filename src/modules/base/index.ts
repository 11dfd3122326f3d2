import type { Module } from '../contract/module.ts';
import { assessBase } from './assess.ts';
import { CHECKS } from './checks.ts';
import { planBase, probesOf } from './plan.ts';

/** Seconds after which a host reverts an unconfirmed change of sshd and firewall. */
const ROLLBACK_SECONDS = 120;

/**
 * Module 2: what every host needs, whatever runs on it. `modules` are those that run on the hosts: base opens their ports,
 * and takes all of their locks, so that there is no failover while hosts are being changed.
 */
export function createBase(
  modules: readonly Pick<Module, 'locks' | 'roles'>[],
  rollbackSeconds = ROLLBACK_SECONDS,
): Module {
  const options = { rollbackSeconds, roles: modules.flatMap(({ roles = {} }) => Object.values(roles)) };
  return {
    name: 'base',
    number: 2,
    title: 'Hosts',
    isPlural: true,
    requires: ['inventory'],
    isPerHost: true,
    verbs: ['status', 'plan', 'deploy'],
    locks: [...new Set(['base', ...modules.flatMap(({ locks }) => locks)])].sort(),
    credentials: [],
    checks: CHECKS,
    checklist: [
      { section: 'base', title: 'Base system on all hosts' },
      {
        section: 'base',
        title: 'Private network',
        modules: ['inventory'],
        checks: ['reachable', 'private-route', 'peers'],
      },
      { section: 'base', title: 'Internal DNS', checks: ['resolver'] },
    ],
    hosts: (inventory) => inventory.hosts,
    plan: (request, hashOf) => planBase(request, hashOf, options),
    probes: (inventory) => probesOf(inventory, options),
    assess: assessBase,
  };
}
