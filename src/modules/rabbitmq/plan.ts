import type { Host, Inventory } from '../../inventory/index.ts';
import type { PlanRequest, Probe, ScriptHash } from '../contract/module.ts';
import type { ScriptStep, Step } from '../contract/plan.ts';
import { checksStep, scriptStep, findProbeHost, failoverSteps, type FailoverVerb } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { findMembers, namedMembers, type Members, CLUSTER_NAME } from './members.ts';

const CHECK_IDS = CHECKS.map((check) => check.id);

/** Only an adopted cluster has these; they replace our own user names and virtual host. */
const NAMES = ['ADOPTED_USER', 'ADOPTED_VHOST'];

/** The steps of a verb. Throws ConfigError for the inventory. */
export function planRabbitmq(request: PlanRequest, hashOf: ScriptHash): Step[] {
  const members = findMembers(request.inventory);
  switch (request.verb) {
    case 'status':
      return [checksStep('checks', 'Verify', [], 0)];
    case 'plan':
    case 'deploy':
      return deploySteps(members, hashOf);
    case 'validate':
      return [testStep(members, hashOf), checksStep('checks', 'Verify', CHECK_IDS, 0)];
    case 'failover':
    case 'drill':
      return planFailover(request.verb, request.inventory, members, hashOf);
    case 'remove':
      return planRemove(members, hashOf);
  }
}

/**
 * The first node bootstraps the cluster and gets the users, by which joining nodes recognise it. What is replicated to
 * every node is created once all have joined.
 */
function deploySteps(members: Members, hashOf: ScriptHash): Step[] {
  const [seed, ...others] = members.servers;
  return [
    serversStep(members, hashOf, { id: 'seed', title: 'Start the first node', hosts: [seed] }),
    sharedStep(seed, hashOf, 'bootstrap', 'Import users and the virtual host'),
    serversStep(members, hashOf, { id: 'servers', title: 'Join the other nodes', hosts: others }),
    sharedStep(seed, hashOf, 'complete', 'Import policies and the dead-letter queue'),
    proxiesStep(members, hashOf),
    checksStep('checks', 'Verify', CHECK_IDS, 60),
  ];
}

/** One at a time, to keep a majority. The script restarts nothing that runs. */
function serversStep(
  members: Members,
  hashOf: ScriptHash,
  { id, title, hosts }: { id: string; title: string; hosts: readonly Host[] },
): ScriptStep {
  return scriptStep(hashOf, {
    id,
    title,
    script: 'rabbitmq/deploy-server.sh',
    order: 'one-by-one',
    work: hosts.map(({ name }) => ({ host: name, args: [name, CLUSTER_NAME, ...namedMembers(members)] })),
    secrets: ['ERLANG_COOKIE', 'MONITOR_PASSWORD'],
    // Longer than the script's own timeouts; the longest is GROW_SECONDS, for copying queues.
    timeoutSeconds: 1500,
    gateSeconds: 60,
  });
}

function sharedStep(seed: Host, hashOf: ScriptHash, part: 'bootstrap' | 'complete', title: string): ScriptStep {
  return scriptStep(hashOf, {
    id: part,
    title,
    risk: 'safe',
    script: 'rabbitmq/deploy-cluster.sh',
    work: [{ host: seed.name, args: [part] }],
    secrets: ['APP_PASSWORD', 'MONITOR_PASSWORD'],
    timeoutSeconds: 180,
  });
}

/** One proxy at a time: the load balancer uses the other one meanwhile. */
function proxiesStep(members: Members, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Route port 5672 to the nodes in service',
    effect: 'HAProxy reloads',
    script: 'rabbitmq/deploy-proxy.sh',
    order: 'one-by-one',
    work: members.proxies.map(({ name, privateIp }) => ({ host: name, args: [privateIp, ...namedMembers(members)] })),
    secrets: ['MONITOR_PASSWORD'],
    timeoutSeconds: 600,
    gateSeconds: 60,
  });
}

function testStep(members: Members, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Test a message through each HAProxy',
    risk: 'safe',
    mode: 'read',
    script: 'rabbitmq/test-proxy.sh',
    work: members.proxies.map(({ name, privateIp }) => ({ host: name, args: [name, privateIp] })),
    secrets: ['APP_PASSWORD', ...NAMES],
    timeoutSeconds: 60,
  });
}

/** One read-only script per host; `assessRabbitmq` compares the answers. */
export function probesOf(inventory: Inventory): Probe[] {
  const members = findMembers(inventory);
  return [
    ...members.servers.map(({ name }) => ({
      host: name,
      script: 'rabbitmq/status-server.sh',
      args: [name, ...namedMembers(members)],
      secrets: ['MONITOR_PASSWORD', ...NAMES],
      timeoutSeconds: 30,
    })),
    ...members.proxies.map(({ name, privateIp }) => ({
      host: name,
      script: 'rabbitmq/status-proxy.sh',
      args: [privateIp],
      secrets: ['APP_PASSWORD', ...NAMES],
      timeoutSeconds: 20,
    })),
  ];
}

/** Longest acceptable outage in seconds; more is a warning, over 60 s a failure. */
const OUTAGE_SECONDS = 10;

/** Checks that taking a node out neither needs nor affects; they are shown all the same. */
const UNRELATED_CHECKS = ['default-type', 'leader-spread', 'feature-flags', 'disk'];

/** The checks that must pass before a verb, and again after it. */
const FAILOVER_CHECKS = CHECK_IDS.filter((id) => !UNRELATED_CHECKS.includes(id));

/** The steps of `failover` and `drill`. Throws ConfigError when the inventory has no host for the write probe. */
function planFailover(verb: FailoverVerb, inventory: Inventory, members: Members, hashOf: ScriptHash): Step[] {
  return failoverSteps({
    module: 'rabbitmq',
    verb,
    hashOf,
    must: FAILOVER_CHECKS,
    probeHost: findProbeHost('rabbitmq', inventory).name,
    servers: members.servers.map(({ name }) => ({ host: name, args: [name, ...namedMembers(members)] })),
    alwaysRecovers: true,
    cluster: [namedMembers(members).join(',')],
    endpoints: members.proxies.map(({ name, privateIp }) => `${name}=${privateIp}`),
    outageSeconds: OUTAGE_SECONDS,
    // Draining, stopping and booting a busy node can each take minutes.
    limits: { failover: 540, recover: 240 },
    secrets: {
      failover: ['MONITOR_PASSWORD', ...NAMES],
      recover: ['MONITOR_PASSWORD', ...NAMES],
      probe: ['MONITOR_PASSWORD', 'APP_PASSWORD', ...NAMES],
    },
    titles: {
      failover: verb === 'drill' ? 'Kill one node and wait for new queue leaders' : 'Drain and restart one node',
      recover: 'Bring the node back into service',
    },
  });
}

/** The steps of `remove`: first the proxies stop routing, then all servers stop together. */
function planRemove(members: Members, hashOf: ScriptHash): ScriptStep[] {
  return [
    scriptStep(hashOf, {
      id: 'proxies',
      title: 'Close port 5672 on HAProxy',
      risk: 'destructive',
      effect: 'Applications lose RabbitMQ',
      order: 'one-by-one',
      script: 'rabbitmq/remove-proxy.sh',
      work: members.proxies.map(({ name, privateIp }) => ({ host: name, args: [privateIp] })),
      secrets: [],
      timeoutSeconds: 120,
    }),
    scriptStep(hashOf, {
      id: 'servers',
      title: 'Uninstall RabbitMQ, keep the data',
      risk: 'destructive',
      effect: 'RabbitMQ stops on all nodes',
      script: 'rabbitmq/remove-server.sh',
      work: members.servers.map(({ name }) => ({ host: name, args: [name] })),
      secrets: [],
      timeoutSeconds: 300,
    }),
  ];
}
