import type { Host, Inventory } from '../../inventory/index.ts';
import type { PlanRequest, Probe, Restarted, ScriptHash } from '../contract/module.ts';
import type { Inputs, ScriptStep, Step } from '../contract/plan.ts';
import { dnsRecordsStep, s3Host } from '../shared/dns-records.ts';
import { clusterInputs, downloadInputs, probesOn, withAddresses, workOn } from '../shared/inputs.ts';
import { checksStep, findProbeHost, failoverSteps, scriptStep, type FailoverVerb } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { API_PORT, findServers, volumesOf } from './members.ts';
import { SERVER_PIN } from './pin.ts';

/** The module's hosts, and the inputs of all its scripts. */
interface Site {
  servers: Host[];
  inputs: Inputs;
}

function findSite(inventory: Inventory): Site {
  const servers = findServers(inventory);
  const { platform } = inventory;
  const inputs = {
    ...clusterInputs({ servers }),
    SERVER_FQDNS: servers.map(({ fqdn }) => fqdn),
    S3_HOST: s3Host(platform),
    DRIVES_PER_NODE: String(platform.minio.drivesPerNode),
    VOLUMES: volumesOf(servers, platform.minio.drivesPerNode),
  };
  return { servers, inputs };
}

const CHECK_IDS = CHECKS.map((check) => check.id);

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
  const site = findSite(request.inventory);
  switch (request.verb) {
    case 'status':
      return [checksStep('checks', 'Verify', [], 0)];
    case 'plan':
    case 'deploy':
      return [
        dnsRecordsStep(site.servers, request.inventory.platform),
        ...deploySteps(request.inventory, site, hashOf),
        healStep('deploy', site, hashOf),
        checksStep('checks', 'Verify', CHECK_IDS, 60),
      ];
    case 'validate':
      return [testStep(site, hashOf), checksStep('checks', 'Verify', CHECK_IDS, 0)];
    case 'failover':
    case 'drill':
      return planFailover(request.verb, request.inventory, site, hashOf);
    case 'remove':
      return [removeStep(site, hashOf)];
  }
}

/** All nodes start together: a node serves only once enough of them run. */
function deploySteps({ platform }: Inventory, { servers, inputs }: Site, hashOf: ScriptHash): Step[] {
  const work = workOn(servers, { ...inputs, ...downloadInputs(SERVER_PIN, platform) });
  return [
    scriptStep(hashOf, {
      id: 'install',
      title: 'Install and configure MinIO',
      risk: 'safe',
      script: 'minio/install-server.sh',
      order: 'first-then-rest',
      work,
      timeoutSeconds: 900,
    }),
    scriptStep(hashOf, {
      id: 'start',
      title: 'Start MinIO on all nodes',
      effect: 'File storage pauses if MinIO restarts',
      script: 'minio/start-server.sh',
      work,
      timeoutSeconds: 300,
    }),
  ];
}

/** One node heals the objects of all. */
function healStep(cause: 'deploy' | 'failover', { servers, inputs }: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'heal',
    title: 'Heal the objects that a node missed',
    risk: 'safe',
    script: 'minio/heal-objects.sh',
    work: workOn(servers.slice(0, 1), { ...inputs, CAUSE: cause }),
    timeoutSeconds: HEAL_SECONDS,
  });
}

/** What `deploy` does on an adopted MinIO. */
export function planHeal(inventory: Inventory, hashOf: ScriptHash): Step[] {
  return [healStep('deploy', findSite(inventory), hashOf), checksStep('checks', 'Verify', ['healing'], 60)];
}

/**
 * Heals through the restarted node, the only one that is sure to be up then. It is a `read` step because the host may
 * be unreachable for a preview.
 */
export function planCatchUp(inventory: Inventory, { host, service = '' }: Restarted, hashOf: ScriptHash): Step[] {
  const { servers, inputs } = findSite(inventory);
  const restarted = servers.filter(({ name }) => name === host);
  if (restarted.length === 0) return [];
  return [
    scriptStep(hashOf, {
      id: 'heal-minio',
      title: 'Heal MinIO if its node was away',
      risk: 'safe',
      mode: 'read',
      script: 'minio/heal-after-restart.sh',
      work: workOn(restarted, { ...inputs, RESTARTED_SERVICE: service }),
      of: 'minio',
      timeoutSeconds: HEAL_SECONDS,
    }),
  ];
}

function testStep({ servers, inputs }: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'servers',
    title: 'Test an object through each node',
    risk: 'safe',
    mode: 'read',
    script: 'minio/test-server.sh',
    order: 'one-by-one',
    work: workOn(servers, inputs),
    timeoutSeconds: 90,
  });
}

function planFailover(verb: FailoverVerb, inventory: Inventory, site: Site, hashOf: ScriptHash): Step[] {
  const { servers, inputs } = site;
  return failoverSteps({
    module: 'minio',
    verb,
    hashOf,
    must: FAILOVER_CHECKS,
    probeHost: findProbeHost('minio', inventory),
    servers,
    inputs,
    alwaysRecovers: true,
    catchUp: healStep('failover', site, hashOf),
    endpoints: [...withAddresses(servers), `s3=${s3Host(inventory.platform)}`].map(
      (endpoint) => `${endpoint}:${API_PORT}`,
    ),
    outageSeconds: OUTAGE_SECONDS[verb],
    titles: {
      failover: verb === 'drill' ? 'Kill one node and check the others' : 'Stop one node for maintenance',
      recover: 'Bring the node back',
    },
  });
}

function removeStep({ servers, inputs }: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'servers',
    title: 'Uninstall MinIO, keep the data',
    risk: 'destructive',
    effect: 'Applications lose file storage',
    script: 'minio/remove-server.sh',
    work: workOn(servers, inputs),
    timeoutSeconds: 300,
  });
}

/** One status script per node; `assessMinio` compares the answers. */
export function probesOf(inventory: Inventory): Probe[] {
  const { servers, inputs } = findSite(inventory);
  return probesOn(servers, inputs, 'minio/status-server.sh', 40);
}
