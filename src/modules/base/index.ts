import { ConfigError } from '../../core/errors.ts';
import { overlaps } from '../../core/networks.ts';
import type { Inventory } from '../../inventory/index.ts';
import type { Module, Roles } from '../contract/module.ts';
import { defineModule } from '../shared/define-module.ts';
import { checksStep, type ScriptTask } from '../shared/steps.ts';
import { splitIntoBatches } from './batches.ts';
import { CHECKS } from './checks.ts';
import { hostInputs } from './inputs.ts';
import { findLockoutFacts, refuseLockout } from './sshd-trial.ts';
import { readFleet } from './state.ts';

/** Seconds after which a host reverts an unconfirmed change of sshd and firewall. */
const ROLLBACK_SECONDS = 120;

/** Try a host for this much longer than it waits before it reverts: then we can connect again, and learn that it did. */
const CONFIRM_GRACE_SECONDS = 60;

/** Throws ConfigError if the firewalls would shut out a host. Simulated hosts, on loopback addresses, have no firewall. */
function assertHostsInNetwork({ hosts, platform: { network } }: Inventory): void {
  const host = hosts.find(({ privateIp }) => !overlaps(network, privateIp) && !overlaps('127.0.0.0/8', privateIp));
  if (host === undefined) return;
  throw new ConfigError(`Can't deploy base: ${host.privateIp} of ${host.name} is outside of the network ${network}.`, {
    code: 'KEYBUZZ_HOST_OUTSIDE_NETWORK',
    fix: 'Set network in platform.yaml to the private network of your hosts.',
  });
}

/**
 * In the first batch one host goes first, as a trial of everything including sshd and firewall. The script succeeds only when
 * its changes are in effect. There is no gate of checks: one that fails on a broken host would keep Resume from repairing it.
 */
function deployBatches(inventory: Inventory, clusters: readonly Roles[], rollbackSeconds: number): ScriptTask[] {
  const roles = clusters.flatMap((cluster) => Object.values(cluster));
  return splitIntoBatches(inventory, roles).map((hosts, index, { length }) => ({
    id: `host-${index + 1}`,
    title: `Set up ${hosts.length === 1 ? (hosts[0]?.name ?? '') : `${hosts.length} hosts`} (batch ${index + 1} of ${length})`,
    effect: 'The firewall blocks ports that no rule allows',
    script: 'deploy-host.sh',
    on: hosts,
    inputs: (host) => hostInputs(host, inventory, clusters),
    order: index === 0 ? 'first-then-rest' : 'together',
    timeoutSeconds: 900,
    confirm: {
      script: 'base/confirm-host.sh',
      scriptHash: '',
      timeoutSeconds: rollbackSeconds + CONFIRM_GRACE_SECONDS,
    },
  }));
}

/**
 * Module 2: what every host needs, whatever runs on it. `modules` are those that run on the hosts: base opens their ports,
 * and takes all of their locks, so that there is no failover while hosts are being changed.
 */
export function createBase(
  modules: readonly Pick<Module, 'locks' | 'roles'>[],
  rollbackSeconds = ROLLBACK_SECONDS,
): Module {
  const clusters = modules.map(({ roles = {} }) => roles);
  const must = CHECKS.filter(({ isBeyondDeploy }) => !isBeyondDeploy).map(({ id }) => id);
  return defineModule({
    name: 'base',
    number: 2,
    title: 'Hosts',
    isPlural: true,
    requires: ['inventory'],
    isPerHost: true,
    locks: [...new Set(['base', ...modules.flatMap(({ locks }) => locks)])].sort(),
    hosts: ({ hosts }) => hosts,
    inputs: () => ({ ROLLBACK_SECONDS: String(rollbackSeconds) }),
    status: (site) => [
      {
        script: 'status-host.sh',
        on: site.hosts,
        inputs: (host) => hostInputs(host, site, clusters),
        timeoutSeconds: 45,
      },
    ],
    checks: CHECKS,
    monitoring: { lacksSettingsAtFirst: true, diskCheck: 'disk' },
    read: readFleet,
    addFacts: findLockoutFacts,
    guard: refuseLockout,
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
    operations: {
      deploy(site) {
        assertHostsInNetwork(site);
        return [...deployBatches(site, clusters, rollbackSeconds), checksStep('checks', 'Check all hosts', must, 120)];
      },
    },
  });
}
