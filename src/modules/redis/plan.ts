import type { Host, Inventory } from '../../inventory/index.ts';
import type { PlanRequest, Probe, ScriptHash } from '../contract/module.ts';
import type { HostWork, ScriptStep, Step } from '../contract/plan.ts';
import { checksStep, scriptStep, findProbeHost, failoverSteps, type FailoverVerb } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { findMembers, MASTER_NAME, type Members } from './members.ts';

const SECRETS = ['REDIS_PASSWORD', 'SENTINEL_PASSWORD'];

const nameAndAddress = ({ name, privateIp }: Host): string => `${name}=${privateIp}`;

/** The steps of a verb. Throws ConfigError for the inventory. */
export function planRedis(request: PlanRequest, hashOf: ScriptHash): Step[] {
  const members = findMembers(request.inventory);
  switch (request.verb) {
    case 'status':
      return [checksStep('checks', 'Verify', [], 0)];
    case 'plan':
    case 'deploy':
      return [
        serversStep(members, hashOf),
        proxiesStep(members, hashOf),
        checksStep('checks', 'Verify', CHECK_IDS, 60),
      ];
    case 'validate':
      return [testStep(members, hashOf), checksStep('checks', 'Verify', CHECK_IDS, 0)];
    case 'failover':
    case 'drill':
      return planFailover(request.verb, request.inventory, members, hashOf);
    case 'remove':
      return planRemove(members, hashOf);
  }
}

const CHECK_IDS = CHECKS.map((check) => check.id);

/**
 * The seed first, since the others copy its data; then one at a time, to keep a majority of Sentinels and a replica.
 * The script restarts nothing that runs, so the primary doesn't have to be last.
 */
function serversStep(members: Members, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'servers',
    title: 'Install Redis and Sentinel',
    script: 'redis/deploy-server.sh',
    order: 'one-by-one',
    work: workOnServers(members),
    secrets: SECRETS,
    timeoutSeconds: 900,
    gateSeconds: 60,
  });
}

function workOnServers({ servers, seed }: Members): HostWork[] {
  const addresses = servers.map((host) => host.privateIp);
  return servers.map((host) => ({
    host: host.name,
    args: [host.privateIp, seed.privateIp, MASTER_NAME, ...addresses],
  }));
}

/** One proxy at a time: the load balancer uses the other one meanwhile. */
function proxiesStep(members: Members, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Route port 6379 to the primary',
    effect: 'HAProxy reloads',
    script: 'redis/deploy-proxy.sh',
    order: 'one-by-one',
    work: members.proxies.map((host) => ({
      host: host.name,
      args: [host.privateIp, MASTER_NAME, ...members.servers.map(nameAndAddress)],
    })),
    secrets: SECRETS,
    timeoutSeconds: 600,
    gateSeconds: 60,
  });
}

/** The steps of `deploy` on an adopted cluster: one proxy at a time gets our backend. Throws ConfigError for the inventory. */
export function planRepair(inventory: Inventory, hashOf: ScriptHash): Step[] {
  const { servers, proxies } = findMembers(inventory);
  return [
    scriptStep(hashOf, {
      id: 'proxies',
      title: 'Make HAProxy follow a failover',
      effect: 'HAProxy restarts, and its clients reconnect',
      script: 'redis/repair-proxy.sh',
      order: 'one-by-one',
      work: proxies.map((host) => ({ host: host.name, args: [host.privateIp, ...servers.map(nameAndAddress)] })),
      secrets: ['REDIS_PASSWORD'],
      timeoutSeconds: 180,
      gateSeconds: 60,
    }),
    checksStep('checks', 'Verify', CHECK_IDS, 60),
  ];
}

function testStep(members: Members, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Test a write through each HAProxy',
    risk: 'safe',
    mode: 'read',
    script: 'redis/test-proxy.sh',
    work: members.proxies.map((host) => ({
      host: host.name,
      args: [host.name, host.privateIp, ...members.servers.map((server) => server.privateIp)],
    })),
    secrets: SECRETS,
    timeoutSeconds: 60,
  });
}

/** One read-only script per host; `assessRedis` compares the answers. */
export function probesOf(inventory: Inventory): Probe[] {
  const { servers, proxies } = findMembers(inventory);
  return [
    ...servers.map((host) => ({
      host: host.name,
      script: 'redis/status-server.sh',
      args: [host.privateIp, ...servers.map((server) => server.privateIp)],
      secrets: SECRETS,
      timeoutSeconds: 20,
    })),
    ...proxies.map((host) => ({
      host: host.name,
      script: 'redis/status-proxy.sh',
      args: [host.privateIp, ...servers.map(nameAndAddress)],
      secrets: ['REDIS_PASSWORD'],
      timeoutSeconds: 20,
    })),
  ];
}

/** Longest acceptable outage in seconds; more is a warning, over 60 s a failure. */
const OUTAGE_SECONDS = { failover: 2, drill: 10 } as const;

/**
 * Checks that a failover neither needs nor affects: a node with a failing disk or full memory must still be able to
 * hand over, and a cluster that we didn't install may lack our settings. They are shown all the same.
 */
const UNRELATED_CHECKS = ['min-replicas', 'persistence', 'memory', 'eviction', 'password', 'keeps-state'];

/** The checks that must pass before a verb, and again after it. */
const FAILOVER_CHECKS: readonly string[] = CHECK_IDS.filter((id) => !UNRELATED_CHECKS.includes(id));

/** The steps of `failover` and `drill`. Throws ConfigError when the inventory has no host for the write probe. */
function planFailover(verb: FailoverVerb, inventory: Inventory, members: Members, hashOf: ScriptHash): Step[] {
  const addresses = members.servers.map((host) => host.privateIp);
  return failoverSteps({
    module: 'redis',
    verb,
    hashOf,
    must: FAILOVER_CHECKS,
    probeHost: findProbeHost('redis', inventory).name,
    servers: members.servers.map((host) => ({
      host: host.name,
      args: [host.privateIp, ...addresses],
    })),
    cluster: [addresses.join(',')],
    endpoints: members.proxies.map(nameAndAddress),
    outageSeconds: OUTAGE_SECONDS[verb],
    secrets: { failover: SECRETS, recover: SECRETS, probe: SECRETS },
    titles: {
      failover: verb === 'drill' ? 'Kill the primary and wait for failover' : 'Promote a replica',
      recover: 'Bring the old primary back as a replica',
    },
  });
}

/** The steps of `remove`: first the proxies stop routing, then all servers stop together. */
function planRemove(members: Members, hashOf: ScriptHash): ScriptStep[] {
  return [
    scriptStep(hashOf, {
      id: 'proxies',
      title: 'Close port 6379 on HAProxy',
      risk: 'destructive',
      effect: 'Applications lose Redis',
      order: 'one-by-one',
      script: 'redis/remove-proxy.sh',
      work: members.proxies.map((proxy) => ({ host: proxy.name, args: [proxy.privateIp] })),
      secrets: [],
      timeoutSeconds: 120,
    }),
    scriptStep(hashOf, {
      id: 'servers',
      title: 'Uninstall Redis and Sentinel, keep the data',
      risk: 'destructive',
      effect: 'Redis stops on all nodes',
      script: 'redis/remove-server.sh',
      work: members.servers.map((server) => ({ host: server.name, args: [server.privateIp, MASTER_NAME] })),
      secrets: SECRETS,
      timeoutSeconds: 180,
    }),
  ];
}
