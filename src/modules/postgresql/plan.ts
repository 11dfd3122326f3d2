import type { Inventory } from '../../inventory/index.ts';
import type { PlanRequest, Probe, ScriptHash, Promotion } from '../contract/module.ts';
import type { Inputs, ScriptStep, Step } from '../contract/plan.ts';
import { clusterInputs, probesOn, workOn } from '../shared/inputs.ts';
import { checksStep, scriptStep, findProbeHost, failoverSteps, type FailoverVerb } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { findMembers, type Members } from './members.ts';
import { ENTRY_PORTS, PATRONI_PORT } from './ports.ts';

const CHECK_IDS = CHECKS.map((check) => check.id);

/** The module's hosts, and the inputs of all its scripts. */
export interface Site extends Members {
  inputs: Inputs;
}

/** Throws ConfigError like `findMembers`. */
export function findSite(inventory: Inventory): Site {
  const members = findMembers(inventory);
  const { network, postgresql } = inventory.platform;
  const inputs = {
    ...clusterInputs(members),
    CLUSTER: postgresql.cluster,
    NETWORK: network,
    // Also the name of the applications' user.
    DATABASE: postgresql.database,
    STORE: postgresql.store,
    VERSION: postgresql.version,
    SYNCHRONOUS: String(postgresql.synchronous),
  };
  return { ...members, inputs };
}

/** The steps of a verb. Throws ConfigError for the inventory. */
export function planPostgresql(request: PlanRequest, hashOf: ScriptHash): Step[] {
  const site = findSite(request.inventory);
  switch (request.verb) {
    case 'status':
      return [checksStep('checks', 'Verify', [], 0)];
    case 'plan':
    case 'deploy':
      return [
        ...(request.inventory.platform.postgresql.store === 'etcd3' ? [storeStep(site, hashOf)] : []),
        serversStep(site, hashOf),
        clusterStep(site, hashOf),
        proxiesStep(site, hashOf),
        checksStep('checks', 'Verify', CHECK_IDS, 60),
      ];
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
 * One at a time, to keep a majority and a replica. The script restarts nothing that runs, so the primary doesn't have
 * to be last.
 */
function serversStep(site: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'servers',
    title: 'Install PostgreSQL and Patroni',
    effect: 'Patroni reloads',
    script: 'postgresql/deploy-server.sh',
    order: 'one-by-one',
    work: workOn(site.servers, site.inputs),
    timeoutSeconds: 1800,
    gateSeconds: 60,
  });
}

/** Runs on every server, as the primary isn't known beforehand. */
function clusterStep(site: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'cluster',
    title: 'Create databases, users and extensions',
    risk: 'safe',
    script: 'postgresql/deploy-cluster.sh',
    work: workOn(site.servers, site.inputs),
    timeoutSeconds: 180,
  });
}

/** One proxy at a time: the load balancer uses the other one meanwhile. */
function proxiesStep(site: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Set up HAProxy and PgBouncer',
    effect: 'HAProxy and PgBouncer reload',
    script: 'postgresql/deploy-proxy.sh',
    order: 'one-by-one',
    work: workOn(site.proxies, site.inputs),
    timeoutSeconds: 600,
    gateSeconds: 60,
  });
}

/** Tests each proxy's endpoints, waiting up to `waitSeconds` until they route to the primary. */
function testStep(site: Site, hashOf: ScriptHash, waitSeconds = 0): ScriptStep {
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Test a write through each HAProxy',
    risk: 'safe',
    mode: 'read',
    script: 'postgresql/test-proxy.sh',
    work: workOn(site.proxies, { ...site.inputs, WAIT_SECONDS: String(waitSeconds) }),
    timeoutSeconds: 90 + waitSeconds,
  });
}

/** One read-only script per host; `assessPostgresql` compares the answers. */
export function probesOf(inventory: Inventory): Probe[] {
  const { servers, proxies, inputs } = findSite(inventory);
  return [
    ...probesOn(servers, inputs, 'postgresql/status-server.sh', 20),
    ...probesOn(proxies, inputs, 'postgresql/status-proxy.sh', 30),
  ];
}

/**
 * Longest acceptable outage in seconds; more is a warning, over 60 s a failure. A killed primary's lock lasts for ttl
 * (20 s; Patroni's default of 30 s if adopted), then come the election and HAProxy's check.
 */
const OUTAGE_SECONDS = { failover: 10, drill: 35 } as const;

/** Checks that a failover neither needs nor affects; they are shown all the same. */
const UNRELATED_CHECKS = ['dcs-supported', 'password', 'unit', 'pgvector', 'disk', 'backup'];

/** The checks that must pass before a verb, and again after it. */
export const FAILOVER_CHECKS = CHECK_IDS.filter((id) => !UNRELATED_CHECKS.includes(id));

/** `name=address:port` of each endpoint that applications write to. */
export function listEndpoints({ proxies }: Members): string[] {
  return proxies.flatMap(({ name, privateIp }) =>
    [ENTRY_PORTS.write, ENTRY_PORTS.pooler].map((port) => `${name}-${port}=${privateIp}:${port}`),
  );
}

/** The steps of `failover` and `drill`. Throws ConfigError when the inventory has no host for the write probe. */
function planFailover(verb: FailoverVerb, inventory: Inventory, site: Site, hashOf: ScriptHash): Step[] {
  const isDrill = verb === 'drill';
  return failoverSteps({
    module: 'postgresql',
    verb,
    hashOf,
    must: FAILOVER_CHECKS,
    probeHost: findProbeHost('postgresql', inventory),
    servers: site.servers,
    inputs: site.inputs,
    endpoints: listEndpoints(site),
    outageSeconds: OUTAGE_SECONDS[verb],
    titles: {
      failover: isDrill ? 'Kill the primary and wait for failover' : 'Promote a replica',
      recover: 'Bring the old primary back as a replica',
    },
  });
}

/** The steps of `remove`: first the proxies stop routing, then all servers stop together. */
function planRemove(site: Site, hashOf: ScriptHash): ScriptStep[] {
  return [
    scriptStep(hashOf, {
      id: 'proxies',
      title: 'Close ports 5432, 5433 and 6432',
      risk: 'destructive',
      effect: 'Applications lose PostgreSQL',
      order: 'one-by-one',
      script: 'postgresql/remove-proxy.sh',
      work: workOn(site.proxies, site.inputs),
      timeoutSeconds: 120,
    }),
    scriptStep(hashOf, {
      id: 'servers',
      title: 'Uninstall PostgreSQL, keep the data',
      risk: 'destructive',
      effect: 'PostgreSQL stops on all nodes',
      script: 'postgresql/remove-server.sh',
      work: workOn(site.servers, site.inputs),
      timeoutSeconds: 420,
    }),
  ];
}

/** Seconds until the endpoints reach a new primary: HAProxy checks Patroni every second, then PgBouncer reconnects. */
const ENDPOINT_SECONDS = 60;

/**
 * The steps after the lost primary's host was powered off: the other nodes agree which of them has most of its writes,
 * and that one is promoted. Undefined when the host is not a node.
 */
export function planPromotion(inventory: Inventory, lost: string, hashOf: ScriptHash): Promotion | undefined {
  const site = findSite(inventory);
  const remaining = site.servers.filter(({ name }) => name !== lost);
  if (remaining.length === site.servers.length) return undefined;
  const promote = scriptStep(hashOf, {
    id: 'promote',
    title: 'Promote the most recent replica',
    risk: 'destructive',
    effect: 'Writes work again, the last ones may be lost',
    script: 'postgresql/promote-server.sh',
    work: workOn(remaining, { ...site.inputs, LOST: lost }),
    timeoutSeconds: 180,
  });
  const inputs = { ...site.inputs, ...clusterInputs({ servers: remaining }) };
  const test = testStep({ ...site, inputs }, hashOf, ENDPOINT_SECONDS);
  return { ports: [ENTRY_PORTS.write, PATRONI_PORT], steps: [promote, test] };
}

/**
 * Installs etcd on each server. All at once, as a single node has no majority; it restarts nothing that runs, so an
 * existing majority stays.
 */
export function storeStep(site: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'store',
    title: 'Install etcd',
    risk: 'safe',
    script: 'postgresql/deploy-etcd.sh',
    work: workOn(site.servers, site.inputs),
    timeoutSeconds: 600,
  });
}
