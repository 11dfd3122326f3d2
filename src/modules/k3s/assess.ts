import { count } from '../../core/text.ts';
import type { CheckResult, HostAnswer } from '../contract/checks.ts';
import {
  assessChecks,
  parseGroups,
  listOutsiders,
  matchNodes,
  readNumber,
  listErrors,
  type Findings,
  type ServiceFindings,
  type HostStatus,
  type Assessment,
  assessDisk,
  definePrograms,
  readStatus,
} from '../shared/assess.ts';
import { SERVER_COUNT, type Site } from '../shared/roles.ts';
import {
  CHECKS,
  CERTIFICATE_DAYS_LEAST,
  DISK_PERCENT_MAX,
  DISK_PERCENT_WARN,
  ETCD_PERCENT_MAX,
  ETCD_PERCENT_WARN,
  SNAPSHOT_HOURS_MAX,
} from './checks.ts';
import { INGRESS_NAMESPACE, PROBE_NAMESPACE, PROGRAM, SYSTEM_NAMESPACE } from './constants.ts';

const formatRatio = ({ clean }: { clean: number }): string => `${clean}/${SERVER_COUNT}`;

const listNames = ({ masters, workers }: Cluster): string[] =>
  [...masters, ...workers].map(({ host }) => host.name).sort();

/** Masters often report the same, as they read the same etcd: each finding is shown only once. */
const distinct = (findings: Findings): Findings => ({
  ...findings,
  faults: [...new Set(findings.faults)],
  warnings: [...new Set(findings.warnings)],
});

/** Assesses the node list of each master. */
function assessNodeLists(
  { masters }: Cluster,
  assess: (nodes: readonly NodeStatus[], found: Findings) => void,
): Findings {
  const findings = assessEach(masters, 'api', ({ host }, found) => {
    const nodes = masters.find((status) => status.host === host)?.nodes;
    if (nodes === undefined) found.unknowns.push(`${host.name} did not report its nodes`);
    else assess(nodes, found);
  });
  return distinct(findings);
}

const matchHosts = ({ masters, workers }: Cluster, nodes: readonly NodeStatus[]) =>
  matchNodes([...masters, ...workers], nodes, ({ host }, { name }) => host.name === name);

function assessApi({ masters }: Cluster): Assessment {
  const findings = assessEach(masters, 'api', ({ host, facts }, found) => {
    if (facts['api.ready'] === undefined) found.unknowns.push(`${host.name} did not report whether its API is ready`);
    else if (facts['api.ready'] !== 'yes') found.faults.push(`The API of ${host.name} is not ready`);
  });
  return { ...findings, value: formatRatio(findings), passText: `The API is ready on all ${SERVER_COUNT} masters` };
}

function assessNodes(cluster: Cluster): Assessment {
  const expected = listNames(cluster);
  const ready = new Map<string, boolean>();
  const kubectl = cluster.isKubeadm ? 'kubectl' : 'k3s kubectl';
  const findings = assessNodeLists(cluster, (nodes, found) => {
    const { ours, outsiders, missing } = matchHosts(cluster, nodes);
    if (missing.length > 0) found.faults.push(`Missing from the cluster: ${missing.join(', ')}`);
    listOutsiders(outsiders, found);
    for (const { name, ready: status, reason, pressure, isCordoned } of ours) {
      ready.set(name, (ready.get(name) ?? true) && status === 'True');
      if (status !== 'True') found.faults.push(`${name} is not ready (${reason})`);
      if (pressure !== 'none') found.faults.push(`${name} reports ${pressure}`);
      if (isCordoned) found.warnings.push(`${name} is cordoned (${kubectl} uncordon ${name})`);
    }
  });
  const value = `${expected.filter((name) => ready.get(name) === true).length}/${expected.length}`;
  return { ...findings, value, passText: `All ${expected.length} nodes are ready` };
}

function assessEtcd(cluster: Cluster): Assessment {
  const leaders: string[] = [];
  const findings = assessEach(cluster.masters, 'etcd', (status, found) => {
    const { name } = status.host;
    const hasLeader = readNumber(status, 'etcd.has-leader');
    const [isLeader, isLearner] = [readNumber(status, 'etcd.is-leader'), readNumber(status, 'etcd.is-learner')];
    if (hasLeader === undefined || isLeader === undefined || isLearner === undefined) {
      found.unknowns.push(`${name} did not report the state of etcd`);
      return;
    }
    if (hasLeader !== 1) found.faults.push(`etcd on ${name} has no leader`);
    if (isLearner !== 0) found.faults.push(`etcd on ${name} is a learner, which has no vote`);
    if (isLeader === 1) leaders.push(name);
  });
  const masters = cluster.masters.map(({ host }) => host.name);
  const votes = assessNodeLists(cluster, (nodes, found) => {
    const namesWhere = (matches: (node: NodeStatus) => boolean) => nodes.filter(matches).map(({ name }) => name);
    const voters = namesWhere(({ voter }) => voter === 'True');
    const nonVoters = masters.filter((name) => !voters.includes(name));
    // Only K3s sets that condition. With kubeadm, the metrics above are enough.
    if (nonVoters.length > 0 && !cluster.isKubeadm) found.faults.push(`Not voting in etcd: ${nonVoters.join(', ')}`);
    const extraMasters = namesWhere(({ name, isMaster }) => isMaster && !masters.includes(name));
    if (extraMasters.length > 0) found.faults.push(`Not a master in the inventory: ${extraMasters.join(', ')}`);
  });
  if (leaders.length > 1) findings.faults.push(`etcd has several leaders: ${leaders.join(', ')}`);
  else if (leaders.length === 0 && findings.clean === SERVER_COUNT) findings.faults.push('etcd has no leader');
  // Both name the unreachable hosts.
  const unknowns = [...new Set([...findings.unknowns, ...votes.unknowns])];
  const faults = [...findings.faults, ...votes.faults];
  const stopped = [findings, votes].flatMap((each) => each.stopped ?? []);
  const value = leaders.join(',') || 'no-leader';
  const passText = `All ${SERVER_COUNT} masters vote, and ${value} is the leader`;
  return { faults, unknowns, warnings: [], stopped, value, passText };
}

interface Workload {
  name: string;
  kind: string;
  wanted: number;
  ready: number;
}

function readWorkloads(status: HostStatus, namespaces: readonly string[]): Workload[] | undefined {
  const text = status.facts['api.workloads'];
  if (text === undefined) return undefined;
  return parseGroups(text)
    .filter((fields) => namespaces.includes(fields.get('space') ?? ''))
    .map((fields) => ({
      name: `${fields.get('space') ?? ''}/${fields.get('name') ?? ''}`,
      kind: fields.get('kind') ?? '',
      wanted: Number(fields.get('wanted') ?? Number.NaN),
      ready: Number(fields.get('ready') ?? Number.NaN),
    }));
}

/** Expects all wanted pods to be ready. `needed` workloads must exist and want at least that many pods. */
function assessWorkloads(
  { masters }: Cluster,
  namespaces: readonly string[],
  needed: Readonly<Record<string, number>>,
  passText: string,
): Assessment {
  let [ready, wanted] = [0, 0];
  const findings = assessEach(masters, 'api', (status, found) => {
    const workloads = readWorkloads(status, namespaces);
    if (workloads === undefined) {
      found.unknowns.push(`${status.host.name} did not report its pods`);
      return;
    }
    ready = workloads.reduce((sum, workload) => sum + workload.ready, 0);
    wanted = workloads.reduce((sum, workload) => sum + workload.wanted, 0);
    for (const workload of workloads.filter((each) => !(each.ready >= each.wanted))) {
      found.faults.push(`${workload.ready} of ${workload.wanted} pods of ${workload.name} are ready`);
    }
    for (const [id, least] of Object.entries(needed)) {
      const workload = workloads.find((each) => each.name === id);
      if (workload === undefined) found.faults.push(`${id} is missing`);
      else if (workload.wanted < least) {
        found.faults.push(`${id} is set to ${count(workload.wanted, 'pod')}, but needs ${least}`);
      }
    }
  });
  return { ...distinct(findings), value: `${ready}/${wanted}`, passText };
}

function assessIngress({ workers, isKubeadm }: Cluster): Assessment {
  const findings: ServiceFindings = { faults: [], unknowns: listErrors(workers), warnings: [], stopped: [] };
  let clean = 0;
  for (const { host, facts } of workers.filter(({ error }) => error === '')) {
    const kubelet = [facts.kubelet, 'the kubelet', '200'] as const;
    const ingress = [
      [facts['ingress.http'], 'port 80', '200'],
      [facts['ingress.health'], 'port 10254', '200'],
      [facts['ingress.tls'], 'TLS on port 443', 'yes'],
    ] as const;
    const before = findings.faults.length + findings.unknowns.length;
    for (const [actual, what, expected] of isKubeadm ? [kubelet] : [kubelet, ...ingress]) {
      if (actual === undefined) findings.unknowns.push(`${host.name} did not report the state of ${what}`);
      else if (actual !== expected) {
        const problem = /^\d+$/.test(actual) ? `returns ${actual}, not ${expected}` : 'is not responding';
        findings.faults.push(`On ${host.name}, ${what} ${problem}`);
      }
    }
    // The kubelet is a part of K3s.
    if (facts.kubelet === 'none') findings.stopped.push({ service: SERVICES.api, host: host.name });
    if (findings.faults.length + findings.unknowns.length === before) clean += 1;
  }
  const value = `${clean}/${workers.length}`;
  const passText = isKubeadm
    ? `The kubelet is healthy on all ${workers.length} workers; not checked: the cluster's own ingress`
    : `The ingress is healthy on all ${workers.length} workers`;
  return { ...findings, value, passText };
}

function assessVersions(cluster: Cluster): Assessment {
  const versions = new Set<string>();
  const findings = assessNodeLists(cluster, (nodes) => {
    for (const { version } of matchHosts(cluster, nodes).ours) versions.add(version);
  });
  const value = [...versions].sort().join(',') || 'unknown';
  if (versions.size > 1) findings.faults.push(`Nodes run different versions: ${value}`);
  else if (versions.size === 1 && !versions.has(cluster.pinnedVersion) && !cluster.isKubeadm) {
    findings.warnings.push(`All nodes run ${value}, but ${cluster.pinnedVersion} is pinned`);
  }
  return { ...findings, value, passText: `All nodes run ${value}` };
}

const notForKubeadm = (reason: string): Assessment => ({
  faults: [],
  unknowns: [],
  warnings: [],
  value: '-',
  passText: `Does not apply to a kubeadm cluster: ${reason}`,
});

const ASSESSMENTS: Record<string, (cluster: Cluster) => Assessment> = {
  api: assessApi,
  nodes: assessNodes,
  etcd: assessEtcd,
  workloads: (cluster) => {
    const ingress = { [`${INGRESS_NAMESPACE}/ingress-nginx-controller`]: cluster.workers.length };
    const needed = { [`${SYSTEM_NAMESPACE}/coredns`]: 1, ...(cluster.isKubeadm ? {} : ingress) };
    const namespaces = [SYSTEM_NAMESPACE, INGRESS_NAMESPACE];
    return assessWorkloads(cluster, namespaces, needed, 'All system pods are ready');
  },
  'pod-network': (cluster) => {
    if (cluster.isKubeadm) return notForKubeadm('it has no probe of ours');
    const needed = { [`${PROBE_NAMESPACE}/probe`]: cluster.masters.length + cluster.workers.length };
    return assessWorkloads(cluster, [PROBE_NAMESPACE], needed, 'Pods on all nodes find and reach each other');
  },
  ingress: assessIngress,
  certificates: assessCertificates,
  snapshots: (cluster) => (cluster.isKubeadm ? notForKubeadm('it takes no snapshots') : assessSnapshots(cluster)),
  versions: assessVersions,
  room: assessRoom,
};

/** Compares the hosts' answers. One result per check, in the order of CHECKS. */
export function assessK3s(site: Site<'servers' | 'workers'>, answers: readonly HostAnswer[]): CheckResult[] {
  const cluster = readCluster(site, answers);
  return assessChecks(CHECKS, ASSESSMENTS, cluster);
}

/** Days until the first certificate of any master expires. */
function assessCertificates({ masters, isKubeadm }: Cluster): Assessment {
  const fix = isKubeadm ? 'run kubeadm certs renew all there' : 'restart K3s there to renew it';
  const findings: Findings = { faults: [], unknowns: listErrors(masters), warnings: [] };
  let fewest = Number.POSITIVE_INFINITY;
  for (const status of masters.filter(({ error }) => error === '')) {
    const text = status.facts['cert.days'];
    const days = text !== undefined && /^-?\d{1,6}$/.test(text) ? Number(text) : undefined;
    if (days === undefined) findings.unknowns.push(`${status.host.name} did not report its certificates`);
    else {
      fewest = Math.min(fewest, days);
      const expiry = days < 0 ? 'has expired' : `expires in ${count(days, 'day')}`;
      const fault = `A certificate of ${status.host.name} ${expiry}: ${fix}`;
      if (days < CERTIFICATE_DAYS_LEAST) findings.faults.push(fault);
    }
  }
  const value = Number.isFinite(fewest) ? `${fewest}d` : 'unknown';
  return { ...findings, value, passText: `The next one expires in ${fewest} days` };
}

/** Age of the newest etcd snapshot on any master. */
function assessSnapshots({ masters }: Cluster): Assessment {
  const findings: Findings = { faults: [], unknowns: listErrors(masters), warnings: [] };
  const answering = masters.filter(({ error }) => error === '');
  const ages = answering.flatMap(({ facts }) => facts['snapshot.hours'] ?? []);
  if (ages.length < answering.length) findings.unknowns.push('Not every master reported its snapshots');
  const hours = Math.min(...ages.filter((text) => /^\d{1,9}$/.test(text)).map(Number));
  if (ages.length === SERVER_COUNT && !Number.isFinite(hours)) {
    findings.warnings.push('No master has an etcd snapshot: run k3s etcd-snapshot save');
  } else if (hours > SNAPSHOT_HOURS_MAX && Number.isFinite(hours)) {
    findings.warnings.push(`The newest etcd snapshot is ${hours} h old`);
  }
  const value = Number.isFinite(hours) ? `${hours}h` : 'none';
  return { ...findings, value, passText: `The newest one is ${hours} h old` };
}

/** Disk usage of all nodes, and the size of etcd's database. */
function assessRoom({ masters, workers }: Cluster): Assessment {
  const disks = assessDisk([...masters, ...workers], { warn: DISK_PERCENT_WARN, most: DISK_PERCENT_MAX });
  const databases = assessEach(masters, 'etcd', (status, found) => {
    const [size, quota] = [readNumber(status, 'etcd.size'), readNumber(status, 'etcd.quota')];
    if (size === undefined || quota === undefined || quota === 0) {
      found.unknowns.push(`${status.host.name} did not report the size of etcd`);
      return;
    }
    const percent = Math.round((size / quota) * 100);
    const text = `etcd on ${status.host.name} uses ${percent}% of its quota`;
    if (percent >= ETCD_PERCENT_MAX) found.faults.push(text);
    else if (percent >= ETCD_PERCENT_WARN) found.warnings.push(text);
  });
  return {
    ...databases,
    value: disks.value,
    passText: disks.passText,
    cause: disks.cause,
    faults: [...disks.faults, ...databases.faults],
    unknowns: [...new Set([...disks.unknowns, ...databases.unknowns])],
    warnings: [...disks.warnings, ...databases.warnings],
  };
}

/** A node as a master's API reports it. */
interface NodeStatus {
  name: string;
  /** Status of its Ready condition: True, False or Unknown. */
  ready: string;
  reason: string;
  isMaster: boolean;
  isCordoned: boolean;
  /** Its pressure conditions that are True, joined by `+`, or `none`. */
  pressure: string;
  /** Status of its EtcdIsVoter condition. */
  voter: string;
  version: string;
}

interface MasterStatus extends HostStatus {
  /** Undefined when its API did not list them. */
  nodes: NodeStatus[] | undefined;
}

/** The cluster as its hosts report it. */
interface Cluster {
  masters: MasterStatus[];
  workers: HostStatus[];
  /** It was set up with kubeadm, so it has none of what `deploy k3s` adds. */
  isKubeadm: boolean;
  pinnedVersion: string;
}

function parseNodes(text: string | undefined): NodeStatus[] | undefined {
  if (text === undefined) return undefined;
  const nodes = parseGroups(text).map((fields): NodeStatus => {
    const of = (name: string): string => fields.get(name) ?? '';
    return {
      name: of('name').replace(/\..*/, ''),
      ready: of('ready'),
      reason: of('reason'),
      pressure: of('pressure'),
      isMaster: of('master') === 'yes',
      isCordoned: of('closed') === 'yes',
      voter: of('voter'),
      version: of('version'),
    };
  });
  return nodes.some(({ name, version }) => name === '' || version === '') ? undefined : nodes;
}

function readCluster(site: Site<'servers' | 'workers'>, answers: readonly HostAnswer[]): Cluster {
  const { servers: masters, workers } = site;
  const distributions = masters.map((host) => readStatus(host, answers).facts.distribution);
  return {
    masters: masters.map((host): MasterStatus => {
      const status = readStatus(host, answers);
      return { ...status, nodes: parseNodes(status.facts['api.nodes']) };
    }),
    workers: workers.map((host) => readStatus(host, answers)),
    isKubeadm: distributions.includes('kubeadm') && !distributions.includes('k3s'),
    pinnedVersion: (site.platform.downloads.pins[PROGRAM.name] ?? PROGRAM).version,
  };
}

/** The services that a status script reports on. */
const SERVICES = { api: 'Kubernetes', etcd: 'etcd' };

const { assessEach } = definePrograms(SERVICES);
