import { ConfigError } from '../../core/errors.ts';
import { artifactArgs } from '../../inventory/artifacts.ts';
import type { Host, Inventory } from '../../inventory/index.ts';
import type { PlanRequest, Probe, ScriptHash } from '../contract/module.ts';
import type { ScriptStep, Step } from '../contract/plan.ts';
import { manifestArgs } from '../shared/kubernetes.ts';
import { checksStep, scriptStep, failoverSteps, type FailoverVerb } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { MANIFESTS } from './manifests.ts';
import { findMembers, namedMasters, type Members } from './members.ts';
import {
  INGRESS_NAMESPACE,
  PORTS,
  PROBE_NAMESPACE,
  PROGRAM,
  SETTINGS,
  SYSTEM_NAMESPACE,
  type K3sSettings,
} from './settings.ts';

const CHECK_IDS = CHECKS.map((check) => check.id);

/** Timeout of the port test between the nodes, s. */
const PORTS_SECONDS = 20;

/** Throws ConfigError when the inventory lacks hosts, and for `plan` and `deploy` when networks overlap. */
export function planK3s(request: PlanRequest, hashOf: ScriptHash): Step[] {
  const { inventory } = request;
  const members = findMembers(inventory);
  switch (request.verb) {
    case 'status':
      return [checksStep('checks', 'Verify', [], 0)];
    case 'plan':
    case 'deploy':
      assertNoOverlap(inventory);
      return deploySteps(inventory, members, hashOf);
    case 'validate':
      return [testStep(members, hashOf), checksStep('checks', 'Verify', CHECK_IDS, 0)];
    case 'failover':
    case 'drill':
      return planFailover(request.verb, members, hashOf);
    case 'remove':
      return planRemove(members, hashOf);
  }
}

/** A deploy starts K3s where it is stopped, and never restarts it. */
const NO_EFFECT = 'Nothing restarts';

/** Masters join one by one, so that etcd never has more learners than voters. */
function deploySteps({ artifacts }: Inventory, members: Members, hashOf: ScriptHash): Step[] {
  const [seed, ...others] = members.masters;
  const program = artifactArgs(PROGRAM, artifacts);
  return [
    portsStep(members, hashOf),
    mastersStep(members, hashOf, { id: 'seed', title: 'Start the first master', hosts: [seed], program }),
    mastersStep(members, hashOf, { id: 'masters', title: 'Join the other masters', hosts: others, program }),
    scriptStep(hashOf, {
      id: 'workers',
      title: 'Join the workers',
      effect: NO_EFFECT,
      script: 'k3s/deploy-worker.sh',
      order: 'first-then-rest',
      work: members.workers.map(({ name, privateIp }) => ({
        host: name,
        args: [name, privateIp, ...program, SETTINGS.pods, SETTINGS.services, seed.privateIp],
      })),
      secrets: ['AGENT_TOKEN'],
      timeoutSeconds: 900,
    }),
    scriptStep(hashOf, {
      id: 'cluster',
      title: 'Deploy the ingress and the network probe',
      risk: 'safe',
      script: 'k3s/deploy-cluster.sh',
      work: [{ host: seed.name, args: [seed.privateIp, ...MANIFESTS.flatMap(manifestArgs)] }],
      secrets: [],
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
function portsStep({ masters, workers }: Members, hashOf: ScriptHash): ScriptStep {
  const nodes = [...masters, ...workers];
  return scriptStep(hashOf, {
    id: 'ports',
    title: 'Test the ports between all nodes',
    risk: 'none',
    mode: 'read',
    script: 'k3s/test-ports.sh',
    work: nodes.map((node) => ({
      host: node.name,
      args: [
        String(PORTS_SECONDS),
        node.privateIp,
        (node.subrole === 'master' ? [PORTS.api, ...PORTS.etcd, ...PORTS.everyNode] : PORTS.everyNode).join(','),
        ...nodes
          .filter((peer) => peer !== node)
          .map((peer) => `${peer.name}=${peer.privateIp}=${portsOf(node, peer).join(',')}`),
      ],
    })),
    secrets: [],
    timeoutSeconds: PORTS_SECONDS + 20,
  });
}

function mastersStep(
  members: Members,
  hashOf: ScriptHash,
  { id, title, hosts, program }: { id: string; title: string; hosts: readonly Host[]; program: readonly string[] },
): ScriptStep {
  const { pods, services, dns } = SETTINGS;
  return scriptStep(hashOf, {
    id,
    title,
    effect: NO_EFFECT,
    script: 'k3s/deploy-server.sh',
    order: 'one-by-one',
    work: hosts.map(({ name }) => ({
      host: name,
      args: [name, ...program, pods, services, dns, ...namedMasters(members)],
    })),
    secrets: ['SERVER_TOKEN', 'AGENT_TOKEN'],
    timeoutSeconds: 900,
    gateSeconds: 60,
  });
}

function testStep(members: Members, hashOf: ScriptHash): ScriptStep {
  return scriptStep(hashOf, {
    id: 'masters',
    title: 'Test a write through each master',
    risk: 'safe',
    mode: 'read',
    script: 'k3s/test-server.sh',
    work: members.masters.map(({ name }) => ({ host: name, args: [name, ...namedMasters(members)] })),
    secrets: [],
    timeoutSeconds: 60,
  });
}

/** One status script per host; `assessK3s` compares the answers. */
export function probesOf(inventory: Inventory): Probe[] {
  const { masters, workers } = findMembers(inventory);
  const namespaces = [SYSTEM_NAMESPACE, INGRESS_NAMESPACE, PROBE_NAMESPACE].join(',');
  return [
    ...masters.map(({ name, privateIp }) => ({
      host: name,
      script: 'k3s/status-server.sh',
      args: [privateIp, namespaces],
      secrets: [],
      timeoutSeconds: 30,
    })),
    ...workers.map(({ name, privateIp }) => ({
      host: name,
      script: 'k3s/status-worker.sh',
      args: [privateIp],
      secrets: [],
      timeoutSeconds: 20,
    })),
  ];
}

interface Network {
  first: number;
  last: number;
}

function networkOf(text: string): Network | undefined {
  const match = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})(?:\/(\d{1,2}))?$/.exec(text);
  const parts = match?.slice(1, 5).map(Number) ?? [];
  const length = Number(match?.[5] ?? 32);
  if (match === null || parts.some((part) => part > 255) || length > 32) return undefined;
  const size = 2 ** (32 - length);
  const first = Math.floor(parts.reduce((sum, part) => sum * 256 + part, 0) / size) * size;
  return { first, last: first + size - 1 };
}

/** Whether two networks (`10.42.0.0/16`, or a single address) overlap; undefined when one of them is invalid. */
export function overlap(one: string, other: string): boolean | undefined {
  const [a, b] = [networkOf(one), networkOf(other)];
  if (a === undefined || b === undefined) return undefined;
  return a.first <= b.last && b.first <= a.last;
}

/** Throws ConfigError when the networks of pods and services overlap, or contain a host of the inventory. */
export function assertNoOverlap(inventory: Inventory, settings: K3sSettings = SETTINGS): void {
  const { pods, services, dns } = settings;
  const refuse = (what: string): never => {
    throw new ConfigError(`Can't use these networks for K3s: ${what}.`, {
      code: 'KEYBUZZ_NETWORKS_OVERLAP',
      fix: 'Choose others in src/modules/k3s/settings.ts before the first deploy, then deploy base and k3s.',
    });
  };
  const invalid = [pods, services, dns].find((network) => networkOf(network) === undefined);
  if (invalid !== undefined) refuse(`${invalid} is not a valid network`);
  if (overlap(pods, services) !== false) refuse(`the pod network ${pods} and the service network ${services} overlap`);
  if (overlap(dns, services) !== true) refuse(`the DNS address ${dns} is outside of the service network ${services}`);
  for (const { name, privateIp } of inventory.hosts) {
    const clash = [pods, services].find((network) => overlap(network, privateIp) !== false);
    if (clash !== undefined) refuse(`${clash} overlaps with ${privateIp} of ${name}`);
  }
}

/** Acceptable time without an acknowledged write through the other masters, s; etcd elects a leader within a few. */
const OUTAGE_SECONDS = 10;

/** Taking a master out neither depends on these checks nor affects them. They still run and are shown. */
const UNRELATED_CHECKS = ['certificates', 'snapshots', 'versions', 'room'];

/** Must pass before a failover or drill, and again after it. */
const FAILOVER_CHECKS = CHECK_IDS.filter((id) => !UNRELATED_CHECKS.includes(id));

const API_PORT = 6443;

/** The write probe runs on the first master, which is never taken out. */
function planFailover(verb: FailoverVerb, members: Members, hashOf: ScriptHash): Step[] {
  const [seed] = members.masters;
  return failoverSteps({
    module: 'k3s',
    verb,
    hashOf,
    must: FAILOVER_CHECKS,
    probeHost: seed.name,
    servers: members.masters.map(({ name }) => ({ host: name, args: [name, ...namedMasters(members)] })),
    alwaysRecovers: true,
    cluster: [seed.privateIp],
    endpoints: members.masters.map(({ name, privateIp }) => `${name}=${privateIp}:${API_PORT}`),
    outageSeconds: OUTAGE_SECONDS,
    limits: { failover: 420, recover: 300 },
    secrets: { failover: [], recover: [], probe: [] },
    titles: {
      failover: verb === 'drill' ? 'Kill a master and wait for failover' : 'Drain, restart and uncordon a master',
      recover: 'Bring the master back',
    },
  });
}

/** Workers first, so that the masters know of every pod as long as it runs. */
function planRemove({ masters, workers }: Members, hashOf: ScriptHash): ScriptStep[] {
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
      secrets: [],
      timeoutSeconds: 300,
      work: hosts.map(({ name }) => ({ host: name, args: [name] })),
    }),
  );
}
