import { withNetmask } from '../../core/networks.ts';
import type { Inventory } from '../../inventory/index.ts';
import type { PlanRequest, Probe, ScriptHash } from '../contract/module.ts';
import type { Inputs, ScriptStep, Step } from '../contract/plan.ts';
import { clusterInputs, probesOn, withAddresses, workOn } from '../shared/inputs.ts';
import { checksStep, scriptStep, findProbeHost, failoverSteps, type FailoverVerb } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { findMembers, type Members } from './members.ts';

/** Port of the proxies, and of the load balancer in front of them. */
const ENTRY_PORT = 3306;

/** The module's hosts, and the inputs of all its scripts. */
interface Site extends Members {
  inputs: Inputs;
}

function findSite(inventory: Inventory): Site {
  const members = findMembers(inventory);
  const { network, mariadb, loadBalancers } = inventory.platform;
  const inputs = {
    ...clusterInputs(members),
    DATABASE: mariadb.database,
    // MariaDB's accounts don't take CIDR notation.
    NETWORK: withNetmask(network),
    BALANCER_ADDRESS: loadBalancers.mariadb.address,
  };
  return { ...members, inputs };
}

const CHECK_IDS = CHECKS.map((check) => check.id);

/** Throws ConfigError when the inventory lacks hosts. */
export function planProxysql(request: PlanRequest, hashOf: ScriptHash): Step[] {
  const site = findSite(request.inventory);
  switch (request.verb) {
    case 'status':
      return [checksStep('checks', 'Verify', [], 0)];
    case 'plan':
    case 'deploy':
      return [accountStep(site, hashOf), proxiesStep(site, hashOf), checksStep('checks', 'Verify', CHECK_IDS, 60)];
    case 'validate':
      return [testStep(site, hashOf), checksStep('checks', 'Verify', CHECK_IDS, 0)];
    case 'failover':
    case 'drill':
      return planFailover(request.verb, request.inventory, site, hashOf);
    case 'remove':
      return [removeStep(site, hashOf)];
  }
}

/** On one node: Galera replicates users. */
function accountStep({ servers, inputs }: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'account',
    title: 'Create the monitoring user',
    risk: 'safe',
    script: 'proxysql/deploy-account.sh',
    work: workOn(servers.slice(0, 1), inputs),
    timeoutSeconds: 120,
  });
}

/** One proxy at a time: the other keeps serving behind the load balancer. */
function proxiesStep({ proxies, inputs }: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Route port 3306 to the writer',
    effect: 'ProxySQL reloads or restarts, one proxy at a time',
    script: 'proxysql/deploy-proxy.sh',
    order: 'one-by-one',
    work: workOn(proxies, inputs),
    timeoutSeconds: 600,
    gateSeconds: 60,
  });
}

function testStep({ proxies, inputs }: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Test a write through each proxy',
    risk: 'safe',
    mode: 'read',
    script: 'proxysql/test-proxy.sh',
    work: workOn(proxies, inputs),
    timeoutSeconds: 90,
  });
}

function removeStep({ proxies, inputs }: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Uninstall ProxySQL',
    risk: 'destructive',
    effect: 'Applications lose MariaDB',
    script: 'proxysql/remove-proxy.sh',
    order: 'one-by-one',
    work: workOn(proxies, inputs),
    timeoutSeconds: 120,
  });
}

/** One status script per proxy; `assessProxysql` compares the answers. */
export function probesOf(inventory: Inventory): Probe[] {
  const { proxies, inputs } = findSite(inventory);
  return probesOn(proxies, inputs, 'proxysql/status-proxy.sh', 60);
}

/** Acceptable time without an acknowledged write, s; more is a warning, more than 60 s a failure. */
const OUTAGE_SECONDS = { failover: 5, drill: 10 } as const;

/** A failover neither depends on these checks nor affects them. They still run and are shown. */
const UNRELATED_CHECKS = ['admin-closed', 'load-balancer', 'monitor'];

/** Must pass before a failover or drill, and again after it. */
const FAILOVER_CHECKS = CHECK_IDS.filter((id) => !UNRELATED_CHECKS.includes(id));

/** After the writer is back, a drill also kills one of the proxies and starts it again. */
function proxyDrillSteps({ proxies, inputs }: Site, hashOf: ScriptHash): ScriptStep[] {
  return [
    scriptStep(hashOf, {
      id: 'kill-proxy',
      title: 'Kill one proxy and test the other',
      effect: 'Connections through one proxy are lost',
      script: 'proxysql/drill-proxy.sh',
      work: workOn(proxies, inputs),
      timeoutSeconds: 60,
      onlyChanged: true,
    }),
    scriptStep(hashOf, {
      id: 'recover-proxy',
      title: 'Start the killed proxy',
      effect: 'The proxy accepts connections again',
      script: 'proxysql/recover-proxy.sh',
      work: workOn(proxies, inputs),
      timeoutSeconds: 90,
      always: true,
    }),
  ];
}

/** Throws ConfigError when the inventory has no host for the write probe. */
function planFailover(verb: FailoverVerb, inventory: Inventory, site: Site, hashOf: ScriptHash): Step[] {
  const { proxies, servers, inputs } = site;
  const isDrill = verb === 'drill';
  const steps = failoverSteps({
    module: 'proxysql',
    verb,
    hashOf,
    must: FAILOVER_CHECKS,
    probeHost: findProbeHost('proxysql', inventory),
    servers,
    inputs,
    alwaysRecovers: true,
    endpoints: withAddresses(proxies).map((proxy) => `${proxy}:${ENTRY_PORT}`),
    outageSeconds: OUTAGE_SECONDS[verb],
    titles: {
      failover: isDrill ? 'Kill the writer and wait for failover' : 'Switch both proxies to another writer',
      recover: 'Bring the old writer back in sync',
    },
  });
  if (!isDrill) return steps;
  return steps.flatMap((step) => (step.id === 'recover' ? [step, ...proxyDrillSteps(site, hashOf)] : [step]));
}
