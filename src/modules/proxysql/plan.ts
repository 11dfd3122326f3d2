import type { Inventory } from '../../inventory/index.ts';
import type { PlanRequest, Probe, ScriptHash } from '../contract/module.ts';
import type { ScriptStep, Step } from '../contract/plan.ts';
import { checksStep, scriptStep, findProbeHost, failoverSteps, type FailoverVerb } from '../shared/steps.ts';
import { ALL_LOGINS, APP_LOGIN } from '../shared/mariadb-credentials.ts';
import { CHECKS } from './checks.ts';
import { findMembers, type Members } from './members.ts';
import { BALANCER, PROXY_NETWORK, VERSION, WRITER_IS_ALSO_READER, ENTRY_PORT } from './settings.ts';

const CHECK_IDS = CHECKS.map((check) => check.id);

/** Throws ConfigError when the inventory lacks hosts. */
export function planProxysql(request: PlanRequest, hashOf: ScriptHash): Step[] {
  const members = findMembers(request.inventory);
  switch (request.verb) {
    case 'status':
      return [checksStep('checks', 'Verify', [], 0)];
    case 'plan':
    case 'deploy':
      return [
        accountStep(members, hashOf),
        proxiesStep(members, hashOf),
        checksStep('checks', 'Verify', CHECK_IDS, 60),
      ];
    case 'validate':
      return [testStep(members, hashOf), checksStep('checks', 'Verify', CHECK_IDS, 0)];
    case 'failover':
    case 'drill':
      return planFailover(request.verb, request.inventory, members, hashOf);
    case 'remove':
      return [removeStep(members, hashOf)];
  }
}

const addressesOf = ({ servers }: Members): string[] => servers.map((server) => server.privateIp);

/** On one node: Galera replicates users. */
function accountStep({ servers }: Members, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'account',
    title: 'Create the monitoring user',
    risk: 'safe',
    script: 'proxysql/deploy-account.sh',
    work: servers.slice(0, 1).map(({ name }) => ({ host: name, args: [PROXY_NETWORK] })),
    secrets: ['MONITOR_PASSWORD', 'ROOT_PASSWORD'],
    timeoutSeconds: 120,
  });
}

/** One proxy at a time: the other keeps serving behind the load balancer. */
function proxiesStep(members: Members, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Route port 3306 to the writer',
    effect: 'ProxySQL reloads or restarts, one proxy at a time',
    script: 'proxysql/deploy-proxy.sh',
    order: 'one-by-one',
    work: members.proxies.map(({ name, privateIp }) => ({
      host: name,
      args: [privateIp, VERSION, WRITER_IS_ALSO_READER, ...addressesOf(members)],
    })),
    secrets: ['ADMIN_PASSWORD', 'MONITOR_PASSWORD', ...APP_LOGIN],
    timeoutSeconds: 600,
    gateSeconds: 60,
  });
}

function testStep(members: Members, hashOf: ScriptHash): ScriptStep {
  const addresses = addressesOf(members).join(',');
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Test a write through each proxy',
    risk: 'safe',
    mode: 'read',
    script: 'proxysql/test-proxy.sh',
    work: members.proxies.map(({ name, privateIp }) => ({ host: name, args: [name, privateIp, addresses] })),
    secrets: APP_LOGIN,
    timeoutSeconds: 90,
  });
}

function removeStep({ proxies }: Members, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'proxies',
    title: 'Uninstall ProxySQL',
    risk: 'destructive',
    effect: 'Applications lose MariaDB',
    script: 'proxysql/remove-proxy.sh',
    order: 'one-by-one',
    work: proxies.map(({ name }) => ({ host: name, args: [] })),
    secrets: [],
    timeoutSeconds: 120,
  });
}

/** One status script per proxy; `assessProxysql` compares the answers. */
export function probesOf(inventory: Inventory): Probe[] {
  const { proxies } = findMembers(inventory);
  return proxies.map((proxy) => ({
    host: proxy.name,
    script: 'proxysql/status-proxy.sh',
    args: [proxy, ...proxies.filter((other) => other !== proxy)].map(({ privateIp }) => privateIp).concat(BALANCER),
    secrets: [...APP_LOGIN, 'ADMIN_PASSWORD'],
    timeoutSeconds: 60,
  }));
}

/** Acceptable time without an acknowledged write, s; more is a warning, more than 60 s a failure. */
const OUTAGE_SECONDS = { failover: 5, drill: 10 } as const;

/** A failover neither depends on these checks nor affects them. They still run and are shown. */
const UNRELATED_CHECKS = ['admin-closed', 'load-balancer', 'monitor'];

/** Must pass before a failover or drill, and again after it. */
const FAILOVER_CHECKS = CHECK_IDS.filter((id) => !UNRELATED_CHECKS.includes(id));

/** After the writer is back, a drill also kills one of the proxies and starts it again. */
function proxyDrillSteps({ proxies }: Members, hashOf: ScriptHash): ScriptStep[] {
  const [survivor, killed = survivor] = proxies;
  return [
    scriptStep(hashOf, {
      id: 'kill-proxy',
      title: 'Kill one proxy and test the other',
      effect: 'Connections through one proxy are lost',
      script: 'proxysql/drill-proxy.sh',
      work: proxies.map(({ name, privateIp }) => ({
        host: name,
        args: [privateIp, killed.privateIp, survivor.privateIp],
      })),
      secrets: APP_LOGIN,
      timeoutSeconds: 60,
      onlyChanged: true,
    }),
    scriptStep(hashOf, {
      id: 'recover-proxy',
      title: 'Start the killed proxy',
      effect: 'The proxy accepts connections again',
      script: 'proxysql/recover-proxy.sh',
      work: proxies.map(({ name }) => ({ host: name, args: [] })),
      secrets: [],
      timeoutSeconds: 90,
      always: true,
    }),
  ];
}

/** Throws ConfigError when the inventory has no host for the write probe. */
function planFailover(verb: FailoverVerb, inventory: Inventory, members: Members, hashOf: ScriptHash): Step[] {
  const { proxies, servers } = members;
  const isDrill = verb === 'drill';
  const named = servers.map(({ name, privateIp }) => `${name}=${privateIp}`);
  const proxyAddresses = proxies.map(({ privateIp }) => privateIp).join(',');
  const steps = failoverSteps({
    module: 'proxysql',
    verb,
    hashOf,
    must: FAILOVER_CHECKS,
    probeHost: findProbeHost('proxysql', inventory).name,
    servers: servers.map(({ name }) => ({ host: name, args: [name, proxyAddresses, ...named] })),
    alwaysRecovers: true,
    cluster: [servers.map(({ privateIp }) => privateIp).join(',')],
    endpoints: proxies.map(({ name, privateIp }) => `${name}=${privateIp}:${ENTRY_PORT}`),
    outageSeconds: OUTAGE_SECONDS[verb],
    secrets: { failover: ALL_LOGINS, recover: ALL_LOGINS, probe: APP_LOGIN },
    titles: {
      failover: isDrill ? 'Kill the writer and wait for failover' : 'Switch both proxies to another writer',
      recover: 'Bring the old writer back in sync',
    },
  });
  if (!isDrill) return steps;
  return steps.flatMap((step) => (step.id === 'recover' ? [step, ...proxyDrillSteps(members, hashOf)] : [step]));
}
