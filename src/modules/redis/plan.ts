import type { Inventory } from '../../inventory/index.ts';
import type { PlanRequest, Probe, ScriptHash } from '../contract/module.ts';
import type { Inputs, ScriptStep, Step } from '../contract/plan.ts';
import { clusterInputs, probesOn, withAddresses, workOn } from '../shared/inputs.ts';
import { checksStep, scriptStep, findProbeHost, failoverSteps, type FailoverVerb } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { findMembers, type Members } from './members.ts';

/** The module's hosts, and the inputs of all its scripts. */
interface Site extends Members {
  inputs: Inputs;
}

function findSite(inventory: Inventory): Site {
  const members = findMembers(inventory);
  // CLUSTER is the "master name" in Sentinel of a cluster that we deploy. Other verbs get the name from Sentinel.
  return { ...members, inputs: { ...clusterInputs(members), CLUSTER: inventory.platform.redis.cluster } };
}

/** The steps of a verb. Throws ConfigError for the inventory. */
export function planRedis(request: PlanRequest, hashOf: ScriptHash): Step[] {
  const site = findSite(request.inventory);
  switch (request.verb) {
    case 'status':
      return [checksStep('checks', 'Verify', [], 0)];
    case 'plan':
    case 'deploy':
      return [serversStep(site, hashOf), proxiesStep(site, hashOf), checksStep('checks', 'Verify', CHECK_IDS, 60)];
    case 'validate':
      return [testStep(site, hashOf), checksStep('checks', 'Verify', CHECK_IDS, 0)];
    case 'failover':
    case 'drill':
      return planFailover(request.verb, request.inventory, site, hashOf);
    case 'remove':
      return planRemove(site, hashOf);
  }
}

const CHECK_IDS = CHECKS.map((check) => check.id);

/**
 * The seed first, since the others copy its data; then one at a time, to keep a majority of Sentinels and a replica.
 * The script restarts nothing that runs, so the primary doesn't have to be last.
 */
function serversStep(site: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'servers',
    title: 'Install Redis and Sentinel',
    script: 'redis/deploy-server.sh',
    order: 'one-by-one',
    work: workOn(site.servers, site.inputs),
    timeoutSeconds: 900,
    gateSeconds: 60,
  });
}

/** One proxy at a time: the load balancer uses the other one meanwhile. */
function proxiesStep(site: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Route port 6379 to the primary',
    effect: 'HAProxy reloads',
    script: 'redis/deploy-proxy.sh',
    order: 'one-by-one',
    work: workOn(site.proxies, site.inputs),
    timeoutSeconds: 600,
    gateSeconds: 60,
  });
}

/** The steps of `deploy` on an adopted cluster: one proxy at a time gets our backend. Throws ConfigError for the inventory. */
export function planRepair(inventory: Inventory, hashOf: ScriptHash): Step[] {
  const { proxies, inputs } = findSite(inventory);
  return [
    scriptStep(hashOf, {
      id: 'proxies',
      title: 'Make HAProxy follow a failover',
      effect: 'HAProxy restarts, and its clients reconnect',
      script: 'redis/repair-proxy.sh',
      order: 'one-by-one',
      work: workOn(proxies, inputs),
      timeoutSeconds: 180,
      gateSeconds: 60,
    }),
    checksStep('checks', 'Verify', CHECK_IDS, 60),
  ];
}

function testStep(site: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Test a write through each HAProxy',
    risk: 'safe',
    mode: 'read',
    script: 'redis/test-proxy.sh',
    work: workOn(site.proxies, site.inputs),
    timeoutSeconds: 60,
  });
}

/** One read-only script per host; `assessRedis` compares the answers. */
export function probesOf(inventory: Inventory): Probe[] {
  const { servers, proxies, inputs } = findSite(inventory);
  return [
    ...probesOn(servers, inputs, 'redis/status-server.sh', 20),
    ...probesOn(proxies, inputs, 'redis/status-proxy.sh', 20),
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
function planFailover(verb: FailoverVerb, inventory: Inventory, site: Site, hashOf: ScriptHash): Step[] {
  return failoverSteps({
    module: 'redis',
    verb,
    hashOf,
    must: FAILOVER_CHECKS,
    probeHost: findProbeHost('redis', inventory),
    servers: site.servers,
    inputs: site.inputs,
    endpoints: withAddresses(site.proxies),
    outageSeconds: OUTAGE_SECONDS[verb],
    titles: {
      failover: verb === 'drill' ? 'Kill the primary and wait for failover' : 'Promote a replica',
      recover: 'Bring the old primary back as a replica',
    },
  });
}

/** The steps of `remove`: first the proxies stop routing, then all servers stop together. */
function planRemove(site: Site, hashOf: ScriptHash): ScriptStep[] {
  return [
    scriptStep(hashOf, {
      id: 'proxies',
      title: 'Close port 6379 on HAProxy',
      risk: 'destructive',
      effect: 'Applications lose Redis',
      order: 'one-by-one',
      script: 'redis/remove-proxy.sh',
      work: workOn(site.proxies, site.inputs),
      timeoutSeconds: 120,
    }),
    scriptStep(hashOf, {
      id: 'servers',
      title: 'Uninstall Redis and Sentinel, keep the data',
      risk: 'destructive',
      effect: 'Redis stops on all nodes',
      script: 'redis/remove-server.sh',
      work: workOn(site.servers, site.inputs),
      timeoutSeconds: 180,
    }),
  ];
}
