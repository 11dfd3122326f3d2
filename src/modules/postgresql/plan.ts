import type { Inventory } from '../../inventory/index.ts';
import type { PlanRequest, Probe, ScriptHash, Promotion } from '../contract/module.ts';
import type { ScriptStep, Step } from '../contract/plan.ts';
import { checksStep, scriptStep, findProbeHost, failoverSteps, type FailoverVerb } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { findMembers, type Members } from './members.ts';
import { type PostgresqlSettings, ENTRY_PORTS, PATRONI_PORT } from './settings.ts';

const CHECK_IDS = CHECKS.map((check) => check.id);

/** What it takes to log in through an endpoint. */
const CLIENT_SECRETS = ['APP_PASSWORD', 'APP_USER', 'APP_DATABASE'];

/** The steps of a verb. Throws ConfigError for the inventory. */
export function planPostgresql(request: PlanRequest, settings: PostgresqlSettings, hashOf: ScriptHash): Step[] {
  const members = findMembers(request.inventory);
  switch (request.verb) {
    case 'status':
      return [checksStep('checks', 'Verify', [], 0)];
    case 'plan':
    case 'deploy':
      return [
        ...(settings.store === 'etcd3' ? [storeStep(members, settings, hashOf)] : []),
        serversStep(members, settings, hashOf),
        clusterStep(members, settings, hashOf),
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

/**
 * One at a time, to keep a majority and a replica. The script restarts nothing that runs, so the primary doesn't have
 * to be last.
 */
function serversStep(members: Members, settings: PostgresqlSettings, hashOf: ScriptHash): ScriptStep {
  const { scope, major, network, synchronous, store } = settings;
  return scriptStep(hashOf, {
    id: 'servers',
    title: 'Install PostgreSQL and Patroni',
    effect: 'Patroni reloads',
    script: 'postgresql/deploy-server.sh',
    order: 'one-by-one',
    work: members.servers.map(({ name }) => ({
      host: name,
      args: [name, scope, major, network, synchronous, store, ...namedMembers(members)],
    })),
    secrets: MEMBER_SECRETS,
    timeoutSeconds: 1800,
    gateSeconds: 60,
  });
}

/** Runs on every server, as the primary isn't known beforehand. */
function clusterStep(members: Members, settings: PostgresqlSettings, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'cluster',
    title: 'Create databases, users and extensions',
    risk: 'safe',
    script: 'postgresql/deploy-cluster.sh',
    work: members.servers.map(({ name }) => ({
      host: name,
      args: [name, settings.network, settings.synchronous, ...namedMembers(members)],
    })),
    secrets: ['POSTGRES_PASSWORD', 'APP_PASSWORD', 'PATRONI_PASSWORD'],
    timeoutSeconds: 180,
  });
}

/** One proxy at a time: the load balancer uses the other one meanwhile. */
function proxiesStep(members: Members, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Set up HAProxy and PgBouncer',
    effect: 'HAProxy and PgBouncer reload',
    script: 'postgresql/deploy-proxy.sh',
    order: 'one-by-one',
    work: members.proxies.map((host) => ({ host: host.name, args: [host.privateIp, ...namedMembers(members)] })),
    secrets: ['APP_PASSWORD'],
    timeoutSeconds: 600,
    gateSeconds: 60,
  });
}

/** Tests each proxy's endpoints, waiting up to `waitSeconds` until they route to the primary. */
function testStep(members: Members, hashOf: ScriptHash, waitSeconds = 0): ScriptStep {
  const addresses = members.servers.map((server) => server.privateIp).join(',');
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Test a write through each HAProxy',
    risk: 'safe',
    mode: 'read',
    script: 'postgresql/test-proxy.sh',
    work: members.proxies.map((host) => ({
      host: host.name,
      args: [host.name, host.privateIp, addresses, String(waitSeconds)],
    })),
    secrets: CLIENT_SECRETS,
    timeoutSeconds: 90 + waitSeconds,
  });
}

/** One read-only script per host; `assessPostgresql` compares the answers. */
export function probesOf(inventory: Inventory): Probe[] {
  const members = findMembers(inventory);
  return [
    ...members.servers.map(({ name }) => ({
      host: name,
      script: 'postgresql/status-server.sh',
      args: [name, ...namedMembers(members)],
      secrets: ['POSTGRES_PASSWORD', 'APP_DATABASE'],
      timeoutSeconds: 20,
    })),
    ...members.proxies.map((host) => ({
      host: host.name,
      script: 'postgresql/status-proxy.sh',
      args: [host.privateIp],
      secrets: CLIENT_SECRETS,
      timeoutSeconds: 30,
    })),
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

/** `name=address` of each server, first the one that bootstraps a new cluster. */
export function namedMembers({ servers }: Members): string[] {
  return servers.map((server) => `${server.name}=${server.privateIp}`);
}

/** The write probe's targets: the servers' addresses, and each endpoint that applications use. */
export function probeTargets({ servers, proxies }: Members): { cluster: string[]; endpoints: string[] } {
  return {
    cluster: [servers.map((server) => server.privateIp).join(',')],
    endpoints: proxies.flatMap(({ name, privateIp }) =>
      [ENTRY_PORTS.write, ENTRY_PORTS.pooler].map((port) => `${name}-${port}=${privateIp}:${port}`),
    ),
  };
}

/** The steps of `failover` and `drill`. Throws ConfigError when the inventory has no host for the write probe. */
function planFailover(verb: FailoverVerb, inventory: Inventory, members: Members, hashOf: ScriptHash): Step[] {
  const isDrill = verb === 'drill';
  const proxies = isDrill ? [] : [members.proxies.map(({ privateIp }) => privateIp).join(',')];
  return failoverSteps({
    module: 'postgresql',
    verb,
    hashOf,
    must: FAILOVER_CHECKS,
    probeHost: findProbeHost('postgresql', inventory).name,
    ...probeTargets(members),
    servers: members.servers.map(({ name }) => ({ host: name, args: [name, ...proxies, ...namedMembers(members)] })),
    outageSeconds: OUTAGE_SECONDS[verb],
    secrets: {
      failover: isDrill ? [] : ['POSTGRES_PASSWORD', ...CLIENT_SECRETS],
      recover: [],
      probe: CLIENT_SECRETS,
    },
    titles: {
      failover: isDrill ? 'Kill the primary and wait for failover' : 'Promote a replica',
      recover: 'Bring the old primary back as a replica',
    },
  });
}

/** The steps of `remove`: first the proxies stop routing, then all servers stop together. */
function planRemove(members: Members, hashOf: ScriptHash): ScriptStep[] {
  return [
    scriptStep(hashOf, {
      id: 'proxies',
      title: 'Close ports 5432, 5433 and 6432',
      risk: 'destructive',
      effect: 'Applications lose PostgreSQL',
      order: 'one-by-one',
      script: 'postgresql/remove-proxy.sh',
      work: members.proxies.map((proxy) => ({ host: proxy.name, args: [proxy.privateIp] })),
      secrets: [],
      timeoutSeconds: 120,
    }),
    scriptStep(hashOf, {
      id: 'servers',
      title: 'Uninstall PostgreSQL, keep the data',
      risk: 'destructive',
      effect: 'PostgreSQL stops on all nodes',
      script: 'postgresql/remove-server.sh',
      work: members.servers.map(({ name }) => ({ host: name, args: [name, ...namedMembers(members)] })),
      secrets: [],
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
export function planPromotion(members: Members, lost: string, hashOf: ScriptHash): Promotion | undefined {
  const remaining = members.servers.filter(({ name }) => name !== lost);
  if (remaining.length === members.servers.length) return undefined;
  const promote = scriptStep(hashOf, {
    id: 'promote',
    title: 'Promote the most recent replica',
    risk: 'destructive',
    effect: 'Writes work again, the last ones may be lost',
    script: 'postgresql/promote-server.sh',
    work: remaining.map(({ name }) => ({ host: name, args: [name, lost, ...namedMembers(members)] })),
    secrets: ['PATRONI_PASSWORD'],
    timeoutSeconds: 180,
  });
  const test = testStep({ ...members, servers: remaining }, hashOf, ENDPOINT_SECONDS);
  return { ports: [ENTRY_PORTS.write, PATRONI_PORT], steps: [promote, test] };
}

/** The secrets in a member's configuration, whichever store it uses. */
export const MEMBER_SECRETS = [
  'POSTGRES_PASSWORD',
  'REPLICATION_PASSWORD',
  'PATRONI_PASSWORD',
  'RAFT_PASSWORD',
  'ETCD_PASSWORD',
];

/**
 * Installs etcd on each server. All at once, as a single node has no majority; it restarts nothing that runs, so an
 * existing majority stays.
 */
export function storeStep(members: Members, { scope }: PostgresqlSettings, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'store',
    title: 'Install etcd',
    risk: 'safe',
    script: 'postgresql/deploy-etcd.sh',
    work: members.servers.map(({ name }) => ({ host: name, args: [name, scope, ...namedMembers(members)] })),
    secrets: ['ETCD_PASSWORD', 'ETCD_ROOT_PASSWORD'],
    timeoutSeconds: 600,
  });
}
