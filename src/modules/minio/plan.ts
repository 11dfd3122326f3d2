import { artifactArgs } from '../../inventory/artifacts.ts';
import type { Host, Inventory } from '../../inventory/index.ts';
import type { PlanRequest, Probe, Restarted, ScriptHash } from '../contract/module.ts';
import type { ScriptStep, Step } from '../contract/plan.ts';
import { dnsRecordsStep } from '../shared/dns-records.ts';
import { checksStep, findProbeHost, failoverSteps, scriptStep, type FailoverVerb } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { findServers, namedMembers, volumesOf } from './members.ts';
import { API_PORT, DATA, DRIVES_PER_NODE, ENTRY, SERVER_PIN } from './settings.ts';

const CHECK_IDS = CHECKS.map((check) => check.id);

const SECRETS = ['ROOT_PASSWORD', 'ROOT_USER', 'ADOPTED_USER'];

/** A heal visits every object, so this only ends one that hangs. */
const HEAL_SECONDS = 7 * 24 * 3600;

/** Acceptable time without an acknowledged object through the remaining nodes, s; more is a warning, more than 60 s a failure. */
const OUTAGE_SECONDS = { failover: 5, drill: 10 } as const;

/** Taking a node out neither depends on these checks nor affects them. They still run and are shown. */
const UNRELATED_CHECKS = ['disk', 'end-of-life'];

/** Must pass before a failover or drill, and again after it. */
const FAILOVER_CHECKS = CHECK_IDS.filter((id) => !UNRELATED_CHECKS.includes(id));

/** Throws ConfigError when the inventory lacks hosts. */
export function planMinio(request: PlanRequest, hashOf: ScriptHash): Step[] {
  const servers = findServers(request.inventory);
  switch (request.verb) {
    case 'status':
      return [checksStep('checks', 'Verify', [], 0)];
    case 'plan':
    case 'deploy':
      return [
        dnsRecordsStep(servers),
        ...deploySteps(request.inventory, servers, hashOf),
        healStep('deploy', servers, hashOf),
        checksStep('checks', 'Verify', CHECK_IDS, 60),
      ];
    case 'validate':
      return [testStep(servers, hashOf), checksStep('checks', 'Verify', CHECK_IDS, 0)];
    case 'failover':
    case 'drill':
      return planFailover(request.verb, request.inventory, servers, hashOf);
    case 'remove':
      return [removeStep(servers, hashOf)];
  }
}

const namesOf = (servers: readonly Host[]): string => servers.map(({ fqdn }) => fqdn).join(',');

/** All nodes start together: a node serves only once enough of them run. */
function deploySteps({ artifacts }: Inventory, servers: readonly Host[], hashOf: ScriptHash): Step[] {
  const shared = [
    volumesOf(servers, DRIVES_PER_NODE, DATA),
    String(DRIVES_PER_NODE),
    namesOf(servers),
    ...artifactArgs(SERVER_PIN, artifacts),
    ...namedMembers(servers),
  ];
  const work = servers.map(({ name }) => ({ host: name, args: [name, ...shared] }));
  return [
    scriptStep(hashOf, {
      id: 'install',
      title: 'Install and configure MinIO',
      risk: 'safe',
      script: 'minio/install-server.sh',
      order: 'first-then-rest',
      work,
      secrets: SECRETS,
      timeoutSeconds: 900,
    }),
    scriptStep(hashOf, {
      id: 'start',
      title: 'Start MinIO on all nodes',
      effect: 'File storage pauses if MinIO restarts',
      script: 'minio/start-server.sh',
      work,
      secrets: SECRETS,
      timeoutSeconds: 300,
    }),
  ];
}

/** One node heals the objects of all. */
function healStep(cause: 'deploy' | 'failover', servers: readonly Host[], hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'heal',
    title: 'Heal the objects that a node missed',
    risk: 'safe',
    script: 'minio/heal-objects.sh',
    work: servers.slice(0, 1).map(({ name }) => ({ host: name, args: [name, cause, ...namedMembers(servers)] })),
    secrets: SECRETS,
    timeoutSeconds: HEAL_SECONDS,
  });
}

/** What `deploy` does on an adopted MinIO. */
export function planHeal(inventory: Inventory, hashOf: ScriptHash): Step[] {
  return [healStep('deploy', findServers(inventory), hashOf), checksStep('checks', 'Verify', ['healing'], 60)];
}

/**
 * Heals through the restarted node, the only one that is sure to be up then. It is a `read` step because the host may
 * be unreachable for a preview.
 */
export function planCatchUp(inventory: Inventory, { host, service = '-' }: Restarted, hashOf: ScriptHash): Step[] {
  const servers = findServers(inventory);
  if (!servers.some(({ name }) => name === host)) return [];
  return [
    scriptStep(hashOf, {
      id: 'heal-minio',
      title: 'Heal MinIO if its node was away',
      risk: 'safe',
      mode: 'read',
      script: 'minio/heal-after-restart.sh',
      work: [{ host, args: [host, service, ...namedMembers(servers)] }],
      of: 'minio',
      secrets: SECRETS,
      timeoutSeconds: HEAL_SECONDS,
    }),
  ];
}

function testStep(servers: readonly Host[], hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'servers',
    title: 'Test an object through each node',
    risk: 'safe',
    mode: 'read',
    script: 'minio/test-server.sh',
    order: 'one-by-one',
    work: servers.map(({ name }) => ({ host: name, args: [name, ENTRY, ...namedMembers(servers)] })),
    secrets: SECRETS,
    timeoutSeconds: 90,
  });
}

function planFailover(verb: FailoverVerb, inventory: Inventory, servers: readonly Host[], hashOf: ScriptHash): Step[] {
  return failoverSteps({
    module: 'minio',
    verb,
    hashOf,
    must: FAILOVER_CHECKS,
    probeHost: findProbeHost('minio', inventory).name,
    servers: servers.map(({ name }) => ({ host: name, args: [name, ...namedMembers(servers)] })),
    alwaysRecovers: true,
    catchUp: healStep('failover', servers, hashOf),
    cluster: [namedMembers(servers).join(',')],
    endpoints: [
      ...servers.map(({ name, privateIp }) => `${name}=${privateIp}:${API_PORT}`),
      `${ENTRY.split('.')[0] ?? ''}=${ENTRY}:${API_PORT}`,
    ],
    outageSeconds: OUTAGE_SECONDS[verb],
    secrets: { failover: SECRETS, recover: SECRETS, probe: SECRETS },
    titles: {
      failover: verb === 'drill' ? 'Kill one node and check the others' : 'Stop one node for maintenance',
      recover: 'Bring the node back',
    },
  });
}

function removeStep(servers: readonly Host[], hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'servers',
    title: 'Uninstall MinIO, keep the data',
    risk: 'destructive',
    effect: 'Applications lose file storage',
    script: 'minio/remove-server.sh',
    work: servers.map(({ name }) => ({ host: name, args: [] })),
    secrets: [],
    timeoutSeconds: 300,
  });
}

/** One status script per node; `assessMinio` compares the answers. */
export function probesOf(inventory: Inventory): Probe[] {
  const servers = findServers(inventory);
  return servers.map(({ name }) => ({
    host: name,
    script: 'minio/status-server.sh',
    args: [name, ENTRY, namesOf(servers), ...namedMembers(servers)],
    secrets: SECRETS,
    timeoutSeconds: 40,
  }));
}
