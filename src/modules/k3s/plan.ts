import { ConfigError } from '../../core/errors.ts';
import { nthAddress, overlaps } from '../../core/networks.ts';
import type { Host, Inventory } from '../../inventory/index.ts';
import type { PlanRequest, Probe, ScriptHash } from '../contract/module.ts';
import type { Inputs, ScriptStep, Step } from '../contract/plan.ts';
import { clusterInputs, downloadInputs, probesOn, workOn } from '../shared/inputs.ts';
import { formatManifest } from '../shared/kubernetes.ts';
import { checksStep, scriptStep, failoverSteps, type FailoverVerb } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { INGRESS_NAMESPACE, PORTS, PROBE_NAMESPACE, PROGRAM, SYSTEM_NAMESPACE } from './constants.ts';
import { MANIFESTS } from './manifests.ts';
import { findMembers, type Members } from './members.ts';

/** The module's hosts, and the inputs of all its scripts. */
interface Site extends Members {
  inputs: Inputs;
}

function findSite(inventory: Inventory): Site {
  const members = findMembers(inventory);
  const { pods, services } = inventory.platform.k3s;
  const inputs = {
    ...clusterInputs({ servers: members.masters }),
    ...downloadInputs(PROGRAM, inventory.platform),
    POD_NETWORK: pods,
    SERVICE_NETWORK: services,
    CLUSTER_DNS: nthAddress(services, 10),
  };
  return { ...members, inputs };
}

const CHECK_IDS = CHECKS.map((check) => check.id);

/** Timeout of the port test between the nodes, s. */
const PORTS_SECONDS = 20;

/** Throws ConfigError when the inventory lacks hosts, and for `plan` and `deploy` when a network can't be used. */
export function planK3s(request: PlanRequest, hashOf: ScriptHash): Step[] {
  const { inventory } = request;
  const site = findSite(inventory);
  switch (request.verb) {
    case 'status':
      return [checksStep('checks', 'Verify', [], 0)];
    case 'plan':
    case 'deploy':
      assertUsableNetworks(inventory, site);
      return deploySteps(site, hashOf);
    case 'validate':
      return [testStep(site, hashOf), checksStep('checks', 'Verify', CHECK_IDS, 0)];
    case 'failover':
    case 'drill':
      return planFailover(request.verb, site, hashOf);
    case 'remove':
      return planRemove(site, hashOf);
  }
}

/** A deploy starts K3s where it is stopped, and never restarts it. */
const NO_EFFECT = 'Nothing restarts';

/** Masters join one by one, so that etcd never has more learners than voters. */
function deploySteps(site: Site, hashOf: ScriptHash): Step[] {
  const [seed, ...others] = site.masters;
  return [
    portsStep(site, hashOf),
    mastersStep(site, hashOf, { id: 'seed', title: 'Start the first master', hosts: [seed] }),
    mastersStep(site, hashOf, { id: 'masters', title: 'Join the other masters', hosts: others }),
    scriptStep(hashOf, {
      id: 'workers',
      title: 'Join the workers',
      effect: NO_EFFECT,
      script: 'k3s/deploy-worker.sh',
      order: 'first-then-rest',
      work: workOn(site.workers, site.inputs),
      timeoutSeconds: 900,
    }),
    scriptStep(hashOf, {
      id: 'cluster',
      title: 'Deploy the ingress and the network probe',
      risk: 'safe',
      script: 'k3s/deploy-cluster.sh',
      work: workOn([seed], {
        ...site.inputs,
        MANIFESTS: MANIFESTS.map(formatManifest),
        MANIFEST_NAMES: MANIFESTS.map(({ name }) => name),
        NAMESPACES: MANIFESTS.map(({ namespace }) => namespace),
      }),
      timeoutSeconds: 300,
    }),
    checksStep('checks', 'Verify', CHECK_IDS, 300),
  ];
}

/** Ports that `from` must reach on `to`. */
function portsOf(from: Host, to: Host): string[] {
  const isMaster = ({ subrole }: Host): boolean => subrole === 'master';
  const api = isMaster(to) ? [PORTS.api] : [];
  return [...api, ...(isMaster(from) && isMaster(to) ? PORTS.etcd : []), ...PORTS.everyNode];
}

/** Runs on all nodes at the same time: each answers the others' test packets. */
function portsStep({ masters, workers, inputs }: Site, hashOf: ScriptHash): ScriptStep {
  const nodes = [...masters, ...workers];
  return scriptStep(hashOf, {
    id: 'ports',
    title: 'Test the ports between all nodes',
    risk: 'none',
    mode: 'read',
    script: 'k3s/test-ports.sh',
    work: nodes.flatMap((node) =>
      workOn([node], {
        ...inputs,
        WAIT_SECONDS: String(PORTS_SECONDS),
        OWN_PORTS: node.subrole === 'master' ? [PORTS.api, ...PORTS.etcd, ...PORTS.everyNode] : PORTS.everyNode,
        PEERS: nodes
          .filter((peer) => peer !== node)
          .map((peer) => `${peer.name}=${peer.privateIp}=${portsOf(node, peer).join(',')}`),
      }),
    ),
    timeoutSeconds: PORTS_SECONDS + 20,
  });
}

function mastersStep(
  site: Site,
  hashOf: ScriptHash,
  { id, title, hosts }: { id: string; title: string; hosts: readonly Host[] },
): ScriptStep {
  return scriptStep(hashOf, {
    id,
    title,
    effect: NO_EFFECT,
    script: 'k3s/deploy-server.sh',
    order: 'one-by-one',
    work: workOn(hosts, site.inputs),
    timeoutSeconds: 900,
    gateSeconds: 60,
  });
}

function testStep(site: Site, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'masters',
    title: 'Test a write through each master',
    risk: 'safe',
    mode: 'read',
    script: 'k3s/test-server.sh',
    work: workOn(site.masters, site.inputs),
    timeoutSeconds: 60,
  });
}

/** One status script per host; `assessK3s` compares the answers. */
export function probesOf(inventory: Inventory): Probe[] {
  const { masters, workers, inputs } = findSite(inventory);
  const namespaces = [SYSTEM_NAMESPACE, INGRESS_NAMESPACE, PROBE_NAMESPACE];
  return [
    ...probesOn(masters, { ...inputs, NAMESPACES: namespaces }, 'k3s/status-server.sh', 30),
    ...probesOn(workers, inputs, 'k3s/status-worker.sh', 20),
  ];
}

/** Throws ConfigError when the network of pods or services contains a host, or that of pods is too small. */
function assertUsableNetworks({ hosts, platform: { k3s } }: Inventory, { masters, workers }: Members): void {
  for (const key of ['pods', 'services'] as const) {
    const host = hosts.find(({ privateIp }) => overlaps(k3s[key], privateIp));
    if (host === undefined) continue;
    throw new ConfigError(
      `Can't use this network for K3s: ${k3s[key]} overlaps with ${host.privateIp} of ${host.name}.`,
      {
        code: 'KEYBUZZ_NETWORKS_OVERLAP',
        fix: `Correct k3s.${key} in platform.yaml before the first deploy, then deploy base and k3s.`,
      },
    );
  }
  const nodes = masters.length + workers.length;
  if (2 ** (24 - Number(k3s.pods.split('/')[1])) < nodes) {
    throw new ConfigError(`The pod network ${k3s.pods} is too small: each of the ${nodes} K3s nodes needs a /24.`, {
      code: 'KEYBUZZ_NETWORK_TOO_SMALL',
      fix: 'Correct k3s.pods in platform.yaml before the first deploy, then deploy base and k3s.',
    });
  }
}

/** Acceptable time without an acknowledged write through the other masters, s; etcd elects a leader within a few. */
const OUTAGE_SECONDS = 10;

/** Taking a master out neither depends on these checks nor affects them. They still run and are shown. */
const UNRELATED_CHECKS = ['certificates', 'snapshots', 'versions', 'room'];

/** Must pass before a failover or drill, and again after it. */
const FAILOVER_CHECKS = CHECK_IDS.filter((id) => !UNRELATED_CHECKS.includes(id));

/** The write probe runs on the first master, which is never taken out. */
function planFailover(verb: FailoverVerb, site: Site, hashOf: ScriptHash): Step[] {
  const [seed] = site.masters;
  return failoverSteps({
    module: 'k3s',
    verb,
    hashOf,
    must: FAILOVER_CHECKS,
    probeHost: seed,
    servers: site.masters,
    inputs: site.inputs,
    alwaysRecovers: true,
    endpoints: site.masters.map(({ name, privateIp }) => `${name}=${privateIp}:${PORTS.api}`),
    outageSeconds: OUTAGE_SECONDS,
    limits: { failover: 420, recover: 300 },
    titles: {
      failover: verb === 'drill' ? 'Kill a master and wait for failover' : 'Drain, restart and uncordon a master',
      recover: 'Bring the master back',
    },
  });
}

/** Workers first, so that the masters know of every pod as long as it runs. */
function planRemove({ masters, workers, inputs }: Site, hashOf: ScriptHash): ScriptStep[] {
  const parts = [
    { id: 'workers', effect: 'All applications on K3s stop', hosts: workers },
    { id: 'masters', effect: "Applications can't be deployed any more", hosts: masters },
  ];
  return parts.map(({ id, effect, hosts }) =>
    scriptStep(hashOf, {
      id,
      title: `Uninstall K3s on the ${id}, keep the data`,
      risk: 'destructive',
      effect,
      script: 'k3s/remove-node.sh',
      timeoutSeconds: 300,
      work: workOn(hosts, inputs),
    }),
  );
}
