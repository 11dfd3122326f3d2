import { withNetmask } from '../../core/networks.ts';
import type { Inventory } from '../../inventory/index.ts';
import type { PlanRequest, Probe, ScriptHash } from '../contract/module.ts';
import type { Inputs, ScriptStep, Step } from '../contract/plan.ts';
import { clusterInputs, probesOn, withAddresses, workOn } from '../shared/inputs.ts';
import { checksStep, findProbeHost, failoverSteps, scriptStep, type FailoverVerb } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { findMembers, type Members } from './members.ts';

/** Port for clients: ProxySQL and the write probe. */
const MARIADB_PORT = 3306;

/** The module's hosts, and the inputs of all its scripts. */
interface Site extends Members {
  inputs: Inputs;
}

function findSite(inventory: Inventory): Site {
  const members = findMembers(inventory);
  const { network, mariadb } = inventory.platform;
  const inputs = {
    ...clusterInputs(members),
    CLUSTER: mariadb.cluster,
    DATABASE: mariadb.database,
    GCACHE: mariadb.gcache,
    // MariaDB's accounts don't take CIDR notation.
    NETWORK: withNetmask(network),
  };
  return { ...members, inputs };
}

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
  const site = findSite(request.inventory);
  switch (request.verb) {
    case 'status':
      return [checksStep('checks', 'Verify', [], 0)];
    case 'plan':
    case 'deploy':
      return [...deploySteps(site, hashOf), checksStep('checks', 'Verify', CHECK_IDS, 60)];
    case 'validate':
      return [testStep(site, hashOf), checksStep('checks', 'Verify', CHECK_IDS, 0)];
    case 'failover':
    case 'drill':
      return planFailover(request.verb, request.inventory, site, hashOf);
    case 'remove':
      return [removeStep(site, hashOf)];
  }
}

/**
 * If no node runs, the only one that may bootstraps the cluster. The others then join, or restart with a new
 * configuration, one at a time, to keep quorum.
 */
function deploySteps(site: Site, hashOf: ScriptHash): Step[] {
  const work = workOn(site.servers, site.inputs);
  return [
    scriptStep(hashOf, {
      id: 'install',
      title: 'Install MariaDB and Galera',
      risk: 'safe',
      script: 'mariadb/install-server.sh',
      order: 'first-then-rest',
      work,
      timeoutSeconds: 900,
    }),
    checksStep('may-bootstrap', 'Find the node that can bootstrap the cluster', [BOOTSTRAP], 0),
    scriptStep(hashOf, {
      id: 'bootstrap',
      title: 'Start the first node',
      effect: 'MariaDB starts on one node',
      script: 'mariadb/bootstrap-server.sh',
      work,
      timeoutSeconds: 300,
    }),
    scriptStep(hashOf, {
      id: 'servers',
      title: 'Start and sync all nodes',
      effect: 'If MariaDB needs a restart, one node is down at a time',
      script: 'mariadb/join-server.sh',
      order: 'one-by-one',
      work,
      timeoutSeconds: 1800,
      gateSeconds: 60,
    }),
    scriptStep(hashOf, {
      id: 'cluster',
      title: 'Create the application database and user',
      risk: 'safe',
      script: 'mariadb/deploy-cluster.sh',
      work: work.slice(0, 1),
      timeoutSeconds: 120,
    }),
  ];
}

function testStep(site: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'servers',
    title: 'Test a write on each node',
    risk: 'safe',
    mode: 'read',
    script: 'mariadb/test-server.sh',
    work: workOn(site.servers, site.inputs),
    timeoutSeconds: 90,
  });
}

function planFailover(verb: FailoverVerb, inventory: Inventory, site: Site, hashOf: ScriptHash): Step[] {
  const isDrill = verb === 'drill';
  return failoverSteps({
    module: 'mariadb',
    verb,
    hashOf,
    must: FAILOVER_CHECKS,
    probeHost: findProbeHost('mariadb', inventory),
    servers: site.servers,
    inputs: site.inputs,
    alwaysRecovers: true,
    endpoints: withAddresses(site.servers).map((server) => `${server}:${MARIADB_PORT}`),
    outageSeconds: OUTAGE_SECONDS[verb],
    titles: {
      failover: isDrill ? 'Kill one node and wait for failover' : 'Stop one node',
      recover: 'Start and sync the stopped node',
    },
  });
}

/** One at a time, so that Galera marks the last one as having the newest data (`safe_to_bootstrap`). */
function removeStep(site: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'servers',
    title: 'Uninstall MariaDB, keep the data',
    risk: 'destructive',
    effect: 'Applications lose MariaDB',
    script: 'mariadb/remove-server.sh',
    order: 'one-by-one',
    work: workOn(site.servers, site.inputs),
    timeoutSeconds: 420,
  });
}

/** One status script per server; `assessMariadb` compares the answers. */
export function probesOf(inventory: Inventory): Probe[] {
  const { servers, inputs } = findSite(inventory);
  return probesOn(servers, inputs, 'mariadb/status-server.sh', 60);
}
