import type { Inventory } from '../../inventory/index.ts';
import type { PlanRequest, Probe, ScriptHash } from '../contract/module.ts';
import type { ScriptStep, Step } from '../contract/plan.ts';
import { checksStep, findProbeHost, failoverSteps, scriptStep, type FailoverVerb } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { ALL_LOGINS, APP_LOGIN } from '../shared/mariadb-credentials.ts';
import { findMembers, type Members } from './members.ts';
import { APP_NETWORK, CLUSTER_NAME, GCACHE_SIZE, MARIADB_PORT } from './settings.ts';

/** The check that must pass before the cluster is bootstrapped. */
const BOOTSTRAP = 'bootstrap';

const CHECK_IDS = CHECKS.map((check) => check.id);

/**
 * Acceptable time without an acknowledged write on the remaining nodes, s; more is a warning, more than 60 s a failure.
 * A node that is stopped cleanly leaves at once. A killed one is dropped after 2 s, or Galera's default of 5 s if adopted.
 */
const OUTAGE_SECONDS = { failover: 3, drill: 10 } as const;

/** Stopping a node neither depends on these checks nor affects them. They still run and are shown. */
const UNRELATED_CHECKS = [BOOTSTRAP, 'restart-safe', 'queues', 'ist-cover', 'certification', 'disk'];

/** Must pass before a failover or drill, and again after it. */
const FAILOVER_CHECKS = CHECK_IDS.filter((id) => !UNRELATED_CHECKS.includes(id));

/** Throws ConfigError when the inventory lacks hosts. */
export function planMariadb(request: PlanRequest, hashOf: ScriptHash): Step[] {
  const members = findMembers(request.inventory);
  switch (request.verb) {
    case 'status':
      return [checksStep('checks', 'Verify', [], 0)];
    case 'plan':
    case 'deploy':
      return [...deploySteps(members, hashOf), checksStep('checks', 'Verify', CHECK_IDS, 60)];
    case 'validate':
      return [testStep(members, hashOf), checksStep('checks', 'Verify', CHECK_IDS, 0)];
    case 'failover':
    case 'drill':
      return planFailover(request.verb, request.inventory, members, hashOf);
    case 'remove':
      return [removeStep(members, hashOf)];
  }
}

/** `name=address` of each server, the seed first. */
function namedMembers({ servers }: Members): string[] {
  return servers.map((server) => `${server.name}=${server.privateIp}`);
}

/** Arguments on each server: its own name, `options`, and all nodes. */
function workOf(members: Members, ...options: string[]): ScriptStep['work'] {
  return members.servers.map(({ name }) => ({ host: name, args: [name, ...options, ...namedMembers(members)] }));
}

/**
 * If no node runs, the only one that may bootstraps the cluster. The others then join, or restart with a new
 * configuration, one at a time, to keep quorum.
 */
function deploySteps(members: Members, hashOf: ScriptHash): Step[] {
  const work = workOf(members, CLUSTER_NAME, GCACHE_SIZE);
  const [seed] = members.servers;
  return [
    scriptStep(hashOf, {
      id: 'install',
      title: 'Install MariaDB and Galera',
      risk: 'safe',
      script: 'mariadb/install-server.sh',
      order: 'first-then-rest',
      work,
      secrets: [],
      timeoutSeconds: 900,
    }),
    checksStep('may-bootstrap', 'Find the node that can bootstrap the cluster', [BOOTSTRAP], 0),
    scriptStep(hashOf, {
      id: 'bootstrap',
      title: 'Start the first node',
      effect: 'MariaDB starts on one node',
      script: 'mariadb/bootstrap-server.sh',
      work,
      secrets: [],
      timeoutSeconds: 300,
    }),
    scriptStep(hashOf, {
      id: 'servers',
      title: 'Start and sync all nodes',
      effect: 'If MariaDB needs a restart, one node is down at a time',
      script: 'mariadb/join-server.sh',
      order: 'one-by-one',
      work,
      secrets: [],
      timeoutSeconds: 1800,
      gateSeconds: 60,
    }),
    scriptStep(hashOf, {
      id: 'cluster',
      title: 'Create the application database and user',
      risk: 'safe',
      script: 'mariadb/deploy-cluster.sh',
      work: [{ host: seed.name, args: [APP_NETWORK] }],
      secrets: ['APP_PASSWORD'],
      timeoutSeconds: 120,
    }),
  ];
}

function testStep(members: Members, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'servers',
    title: 'Test a write on each node',
    risk: 'safe',
    mode: 'read',
    script: 'mariadb/test-server.sh',
    work: workOf(members),
    secrets: APP_LOGIN,
    timeoutSeconds: 90,
  });
}

function planFailover(verb: FailoverVerb, inventory: Inventory, members: Members, hashOf: ScriptHash): Step[] {
  const isDrill = verb === 'drill';
  return failoverSteps({
    module: 'mariadb',
    verb,
    hashOf,
    must: FAILOVER_CHECKS,
    probeHost: findProbeHost('mariadb', inventory).name,
    servers: workOf(members),
    alwaysRecovers: true,
    cluster: [members.servers.map((server) => server.privateIp).join(',')],
    endpoints: members.servers.map(({ name, privateIp }) => `${name}=${privateIp}:${MARIADB_PORT}`),
    outageSeconds: OUTAGE_SECONDS[verb],
    secrets: { failover: ALL_LOGINS, recover: ALL_LOGINS, probe: APP_LOGIN },
    titles: {
      failover: isDrill ? 'Kill one node and wait for failover' : 'Stop one node',
      recover: 'Start and sync the stopped node',
    },
  });
}

/** One at a time, so that Galera marks the last one as having the newest data (`safe_to_bootstrap`). */
function removeStep(members: Members, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'servers',
    title: 'Uninstall MariaDB, keep the data',
    risk: 'destructive',
    effect: 'Applications lose MariaDB',
    script: 'mariadb/remove-server.sh',
    order: 'one-by-one',
    work: members.servers.map(({ name }) => ({ host: name, args: [] })),
    secrets: [],
    timeoutSeconds: 420,
  });
}

/** One status script per server; `assessMariadb` compares the answers. */
export function probesOf(inventory: Inventory): Probe[] {
  return findMembers(inventory).servers.map(({ name, privateIp }) => ({
    host: name,
    script: 'mariadb/status-server.sh',
    args: [privateIp],
    secrets: ALL_LOGINS,
    timeoutSeconds: 60,
  }));
}
