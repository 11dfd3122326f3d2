import type { Host, Inventory } from '../../inventory/index.ts';
import type { PlanRequest, Probe, ScriptHash } from '../contract/module.ts';
import type { Inputs, ScriptStep, Step } from '../contract/plan.ts';
import { clusterInputs, probesOn, withAddresses, workOn } from '../shared/inputs.ts';
import { checksStep, scriptStep, findProbeHost, failoverSteps, type FailoverVerb } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { findMembers, type Members } from './members.ts';

const CHECK_IDS = CHECKS.map((check) => check.id);

/** The module's hosts, and the inputs of all its scripts. */
interface Site extends Members {
  inputs: Inputs;
}

function findSite(inventory: Inventory): Site {
  const members = findMembers(inventory);
  const { cluster, vhost } = inventory.platform.rabbitmq;
  return { ...members, inputs: { ...clusterInputs(members), CLUSTER: cluster, VHOST: vhost } };
}

/** The steps of a verb. Throws ConfigError for the inventory. */
export function planRabbitmq(request: PlanRequest, hashOf: ScriptHash): Step[] {
  const site = findSite(request.inventory);
  switch (request.verb) {
    case 'status':
      return [checksStep('checks', 'Verify', [], 0)];
    case 'plan':
    case 'deploy':
      return deploySteps(site, hashOf);
    case 'validate':
      return [testStep(site, hashOf), checksStep('checks', 'Verify', CHECK_IDS, 0)];
    case 'failover':
    case 'drill':
      return planFailover(request.verb, request.inventory, site, hashOf);
    case 'remove':
      return planRemove(site, hashOf);
  }
}

/**
 * The first node bootstraps the cluster and gets the users, by which joining nodes recognise it. What is replicated to
 * every node is created once all have joined.
 */
function deploySteps(site: Site, hashOf: ScriptHash): Step[] {
  const [seed, ...others] = site.servers;
  return [
    serversStep(site, hashOf, { id: 'seed', title: 'Start the first node', hosts: [seed] }),
    sharedStep(site, hashOf, 'bootstrap', 'Import users and the virtual host'),
    serversStep(site, hashOf, { id: 'servers', title: 'Join the other nodes', hosts: others }),
    sharedStep(site, hashOf, 'complete', 'Import policies and the dead-letter queue'),
    proxiesStep(site, hashOf),
    checksStep('checks', 'Verify', CHECK_IDS, 60),
  ];
}

/** One at a time, to keep a majority. The script restarts nothing that runs. */
function serversStep(
  site: Site,
  hashOf: ScriptHash,
  { id, title, hosts }: { id: string; title: string; hosts: readonly Host[] },
): ScriptStep {
  return scriptStep(hashOf, {
    id,
    title,
    script: 'rabbitmq/deploy-server.sh',
    order: 'one-by-one',
    work: workOn(hosts, site.inputs),
    // Longer than the script's own timeouts; the longest is GROW_SECONDS, for copying queues.
    timeoutSeconds: 1500,
    gateSeconds: 60,
  });
}

function sharedStep(site: Site, hashOf: ScriptHash, part: 'bootstrap' | 'complete', title: string): ScriptStep {
  return scriptStep(hashOf, {
    id: part,
    title,
    risk: 'safe',
    script: 'rabbitmq/deploy-cluster.sh',
    work: workOn([site.servers[0]], { ...site.inputs, PART: part }),
    timeoutSeconds: 180,
  });
}

/** One proxy at a time: the load balancer uses the other one meanwhile. */
function proxiesStep(site: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Route port 5672 to the nodes in service',
    effect: 'HAProxy reloads',
    script: 'rabbitmq/deploy-proxy.sh',
    order: 'one-by-one',
    work: workOn(site.proxies, site.inputs),
    timeoutSeconds: 600,
    gateSeconds: 60,
  });
}

function testStep(site: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Test a message through each HAProxy',
    risk: 'safe',
    mode: 'read',
    script: 'rabbitmq/test-proxy.sh',
    work: workOn(site.proxies, site.inputs),
    timeoutSeconds: 60,
  });
}

/** One read-only script per host; `assessRabbitmq` compares the answers. */
export function probesOf(inventory: Inventory): Probe[] {
  const { servers, proxies, inputs } = findSite(inventory);
  return [
    ...probesOn(servers, inputs, 'rabbitmq/status-server.sh', 30),
    ...probesOn(proxies, inputs, 'rabbitmq/status-proxy.sh', 20),
  ];
}

/** Longest acceptable outage in seconds; more is a warning, over 60 s a failure. */
const OUTAGE_SECONDS = 10;

/** Checks that taking a node out neither needs nor affects; they are shown all the same. */
const UNRELATED_CHECKS = ['default-type', 'leader-spread', 'feature-flags', 'disk'];

/** The checks that must pass before a verb, and again after it. */
const FAILOVER_CHECKS = CHECK_IDS.filter((id) => !UNRELATED_CHECKS.includes(id));

/** The steps of `failover` and `drill`. Throws ConfigError when the inventory has no host for the write probe. */
function planFailover(verb: FailoverVerb, inventory: Inventory, site: Site, hashOf: ScriptHash): Step[] {
  return failoverSteps({
    module: 'rabbitmq',
    verb,
    hashOf,
    must: FAILOVER_CHECKS,
    probeHost: findProbeHost('rabbitmq', inventory),
    servers: site.servers,
    inputs: site.inputs,
    alwaysRecovers: true,
    endpoints: withAddresses(site.proxies),
    outageSeconds: OUTAGE_SECONDS,
    // Draining, stopping and booting a busy node can each take minutes.
    limits: { failover: 540, recover: 240 },
    titles: {
      failover: verb === 'drill' ? 'Kill one node and wait for new queue leaders' : 'Drain and restart one node',
      recover: 'Bring the node back into service',
    },
  });
}

/** The steps of `remove`: first the proxies stop routing, then all servers stop together. */
function planRemove(site: Site, hashOf: ScriptHash): ScriptStep[] {
  return [
    scriptStep(hashOf, {
      id: 'proxies',
      title: 'Close port 5672 on HAProxy',
      risk: 'destructive',
      effect: 'Applications lose RabbitMQ',
      order: 'one-by-one',
      script: 'rabbitmq/remove-proxy.sh',
      work: workOn(site.proxies, site.inputs),
      timeoutSeconds: 120,
    }),
    scriptStep(hashOf, {
      id: 'servers',
      title: 'Uninstall RabbitMQ, keep the data',
      risk: 'destructive',
      effect: 'RabbitMQ stops on all nodes',
      script: 'rabbitmq/remove-server.sh',
      work: workOn(site.servers, site.inputs),
      timeoutSeconds: 300,
    }),
  ];
}
