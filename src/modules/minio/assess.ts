import { count } from '../../core/text.ts';
import { matchesHost, type Platform } from '../../inventory/index.ts';
import type { CheckResult, HostAnswer } from '../contract/checks.ts';
import {
  assessChecks,
  assessDisk,
  countFindings,
  readNumber,
  listErrors,
  readStatus,
  type Findings,
  type ServiceFindings,
  type Assessment,
  parseGroups,
  definePrograms,
  type HostStatus,
} from '../shared/assess.ts';
import { s3Host } from '../shared/dns-records.ts';
import { SERVER_COUNT, type Site } from '../shared/roles.ts';
import { CHECKS, DISK_PERCENT_MAX, DISK_PERCENT_WARN } from './checks.ts';

const formatRatio = ({ clean }: { clean: number }): string => `${clean}/${SERVER_COUNT}`;

/** Expects HTTP 200 from these health endpoints of every node. `problems` says what another status means. */
function assessHealth(servers: Servers, problems: Readonly<Record<string, string>>): Findings & { clean: number } {
  return assessNodes(servers, ({ host, facts }, found) => {
    for (const [fact, problem] of Object.entries(problems)) {
      const code = facts[`minio.${fact}`];
      if (code === undefined) found.unknowns.push(`${host.name} did not report its ${fact} status`);
      else if (code !== '200') found.faults.push(`${problem} ${host.name} (HTTP ${code})`);
    }
  });
}

/** Needs no login, so a node that rejects our password can still be live. */
function assessLive(servers: Servers): Assessment {
  const findings: ServiceFindings = { faults: [], unknowns: listErrors(servers), warnings: [], stopped: [] };
  let clean = 0;
  for (const status of servers.filter(({ error }) => error === '')) {
    const { host, facts } = status;
    const problem = findProblem(status, 'minio');
    const code = facts['minio.live'];
    if (code === '200') clean += 1;
    else if (problem?.isStopped === true) {
      findings.faults.push(problem.text);
      findings.stopped.push({ service: PROGRAMS.minio, host: host.name });
    } else if (code !== undefined) findings.faults.push(`MinIO on ${host.name} is unhealthy (HTTP ${code})`);
    else findings.unknowns.push(`MinIO on ${host.name} did not report its health`);
  }
  return { ...findings, value: formatRatio({ clean }), passText: `All ${SERVER_COUNT} nodes are running` };
}

function assessQuorum(servers: Servers): Assessment {
  const findings = assessHealth(servers, { write: 'No write quorum on', read: 'No read quorum on' });
  return { ...findings, value: formatRatio(findings), passText: `All ${SERVER_COUNT} nodes accept reads and writes` };
}

const NOT_HEALED =
  'KeyBuzz has not healed MinIO since a node started or was away, so one more failure could lose objects. ' +
  'Type `deploy minio` to heal it';

/** A heal covers all nodes, and is recorded on the one that ran it. */
const isHealed = (servers: Servers): boolean => servers.some(({ facts }) => facts['minio.healed'] === 'yes');

function assessMaintenance(servers: Servers): Assessment {
  const findings = assessHealth(servers, { maintenance: 'Writes would stop without' });
  const passText = 'Any one node can fail safely';
  if (countFindings(findings) > 0 || isHealed(servers)) return { ...findings, value: formatRatio(findings), passText };
  return { ...findings, faults: [NOT_HEALED], value: formatRatio({ clean: 0 }), passText };
}

function assessDrives(servers: Servers, platform: Platform): Assessment {
  const isOurs = (node: PeerNode) => servers.some(({ host }) => matchesHost(host, node.name));
  let drives = 0;
  let perNode = 0;
  const parities = new Set<number>();
  const findings = assessPeers(servers, (status, nodes, found) => {
    const { name } = status.host;
    const parity = readNumber(status, 'minio.parity');
    if (parity === undefined) found.unknowns.push(`${name} did not report its parity`);
    else parities.add(parity);
    const missing = servers
      .filter(({ host }) => !nodes.some((node) => matchesHost(host, node.name) && node.isOnline))
      .map(({ host }) => host.fqdn);
    const unexpected = nodes.filter((node) => !isOurs(node)).map((node) => node.name);
    if (missing.length > 0) found.faults.push(`${name} can't reach ${missing.join(', ')}`);
    // Such nodes hold a share of the objects, and a deploy would configure MinIO without them.
    if (unexpected.length > 0) found.faults.push(`${name} sees nodes outside the inventory: ${unexpected.join(', ')}`);
    for (const node of nodes.filter(({ isOnline }) => isOnline)) {
      if (node.ok < node.drives || node.drives === 0) {
        const state = ['none', 'offline'].includes(node.fault) ? '' : ` (${node.fault.replaceAll('-', ' ')})`;
        found.faults.push(`${node.name} has ${node.ok} of ${node.drives} drives online${state}`);
      }
    }
    perNode = Math.max(perNode, ...nodes.filter(isOurs).map((node) => node.drives));
    drives = Math.max(
      drives,
      nodes.filter(isOurs).reduce((sum, node) => sum + node.ok, 0),
    );
  });
  for (const { host } of servers.filter(({ facts }) => facts['minio.unowned'] === 'yes')) {
    findings.faults.push(
      `A drive of ${host.name} does not belong to the user minio. Type \`deploy minio\` to repair it`,
    );
  }
  const [parity = 0] = parities;
  if (parities.size > 1) findings.faults.push(`Nodes report different parities: ${[...parities].join(', ')}`);
  if (parities.has(0)) findings.warnings.push('Parity is 0: the loss of any drive loses objects');
  // What MinIO reports comes first: the setting doesn't describe an adopted cluster.
  const value = `${drives}/${SERVER_COUNT * (perNode || platform.minio.drivesPerNode)}`;
  const passText = `All drives are online, and objects survive the loss of ${count(parity, 'drive')} (EC:${parity})`;
  return { ...findings, faults: [...new Set(findings.faults)], value, passText };
}

/** Only fails when a heal would help: it needs all nodes and drives. */
function assessHealing(servers: Servers, platform: Platform): Assessment {
  const passText = 'Every node has its part of every object';
  const { faults, unknowns, stopped = [] } = assessDrives(servers, platform);
  const healing = servers.flatMap((status) => readPeers(status) ?? []).filter((node) => node.healing > 0);
  const warnings = [...new Set(healing.map(({ name }) => `MinIO is filling a new drive on ${name}`))];
  const obstacles = [...faults, ...unknowns];
  if (obstacles.length > 0) return { faults: [], unknowns: obstacles, warnings, stopped, value: 'unknown', passText };
  if (!isHealed(servers)) return { faults: [NOT_HEALED], unknowns: [], warnings, value: 'no', passText };
  return { faults: [], unknowns: [], warnings, value: 'yes', passText };
}

function assessCluster(servers: Servers): Assessment {
  const ids = new Set<string>();
  const findings = assessPeers(servers, (status, _, found) => {
    const id = status.facts['minio.deployment'];
    if (id === undefined) found.unknowns.push(`${status.host.name} did not report its deployment ID`);
    else ids.add(id);
  });
  const versions = [...listVersions(servers)].sort();
  if (ids.size > 1) findings.faults.push(`Nodes belong to different clusters: ${[...ids].sort().join(', ')}`);
  if (versions.length > 1) findings.faults.push(`Nodes run different versions: ${versions.join(', ')}`);
  const value = versions.join(',') || 'unknown';
  return { ...findings, value, passText: `One cluster, and all nodes run ${value}` };
}

/** What a failed request to the S3 endpoint means, by the fact `entry`. */
const ENTRY_FAULTS: Readonly<Record<string, string>> = {
  stopped: 'refuses connections from',
  silent: 'does not respond to',
  unavailable: 'is unavailable (HTTP 503) for',
  refuses: 'rejects signed requests from',
};

/** All nodes share the endpoint, so it isn't a service that has stopped on one of them. */
function assessEntry(servers: Servers, platform: Platform): Assessment {
  const entry = s3Host(platform);
  const findings: Findings = { faults: [], unknowns: listErrors(servers), warnings: [] };
  let clean = 0;
  for (const status of servers.filter(({ error }) => error === '')) {
    const { host, facts } = status;
    const fault = ENTRY_FAULTS[facts.entry ?? ''];
    const problem = definePrograms({ entry }).findProblem(status, 'entry');
    const code = facts['entry.unsigned'];
    if (fault !== undefined) findings.faults.push(`${entry} ${fault} ${host.name}`);
    else if (problem !== undefined) findings[problem.kind].push(problem.text);
    else if (code === undefined) findings.unknowns.push(`${host.name} did not test an unsigned request to ${entry}`);
    else if (code !== '403') {
      findings.faults.push(`${entry} returned HTTP ${code}, not 403, to an unsigned request from ${host.name}`);
    } else clean += 1;
  }
  return { ...findings, value: formatRatio({ clean }), passText: `${entry} accepts signed requests only` };
}

function assessDnsRecords(servers: Servers, platform: Platform): Assessment {
  // A node that the cluster knows by its address needs no name.
  const peers = servers.flatMap((status) => readPeers(status) ?? []);
  const named = servers.filter(({ host }) => peers.every(({ name }) => name !== host.privateIp));
  const expected = [
    ...named.map(({ host }) => ({ name: host.fqdn, addresses: [host.privateIp] })),
    { name: s3Host(platform), addresses: servers.map(({ host }) => host.privateIp) },
  ];
  const findings: Findings = { faults: [], unknowns: listErrors(servers), warnings: [] };
  let clean = 0;
  for (const { host, facts } of servers.filter(({ error }) => error === '')) {
    const before = countFindings(findings);
    for (const { name, addresses } of expected) {
      const found = facts[`dns.${name}`]?.split(',').sort().join(', ');
      if (found === undefined) findings.unknowns.push(`${host.name} did not report the address of ${name}`);
      else if (found !== [...addresses].sort().join(', ')) {
        findings.faults.push(`${name} ${found === '' ? 'does not resolve' : `resolves to ${found}`} on ${host.name}`);
      }
    }
    if (countFindings(findings) === before) clean += 1;
  }
  if (findings.faults.length > 0) {
    const records = expected.map(({ name, addresses }) => `${name} A ${addresses.join(' ')}`).join(', ');
    findings.faults.push(`Deploy lb if the zone is at Hetzner, or create these records at its DNS host: ${records}`);
  }
  return { ...findings, value: formatRatio({ clean }), passText: 'All names resolve to the nodes' };
}

function assessDrivesSpace(servers: Servers): Assessment {
  const assessment = assessDisk(servers, { warn: DISK_PERCENT_WARN, most: DISK_PERCENT_MAX });
  for (const { host, error, facts } of servers) {
    if (error !== '') continue;
    if (facts['disk.own'] === undefined) assessment.unknowns.push(`${host.name} did not report where its drives are`);
    else if (facts['disk.own'] !== 'yes') {
      assessment.warnings.push(`MinIO uses the system disk of ${host.name}, and may fill it`);
    }
  }
  return assessment;
}

const END_OF_LIFE_ADVICE =
  "MinIO gets no more security updates, and anyone who knows a user's name can write without the password. " +
  'Keep the names secret, and move to Garage, SeaweedFS or AIStor';

function assessEndOfLife(servers: Servers): Assessment {
  const findings = assessPeers(servers, () => undefined);
  const value = [...listVersions(servers)].sort().join(',') || 'unknown';
  // One node's version is enough to warn, even if the others are unreachable.
  return value === 'unknown'
    ? { ...findings, value, passText: '' }
    : { faults: [], unknowns: [], warnings: [END_OF_LIFE_ADVICE], value, passText: '' };
}

const ASSESSMENTS: Record<string, (servers: Servers, platform: Platform) => Assessment> = {
  live: assessLive,
  quorum: assessQuorum,
  maintenance: assessMaintenance,
  drives: assessDrives,
  healing: assessHealing,
  'one-cluster': assessCluster,
  entry: assessEntry,
  'dns-records': assessDnsRecords,
  disk: assessDrivesSpace,
  'end-of-life': assessEndOfLife,
};

/** Compares the nodes' answers. One result per check, in the order of CHECKS. */
export function assessMinio(site: Site<'servers'>, answers: readonly HostAnswer[]): CheckResult[] {
  const servers = site.servers.map((host) => readStatus(host, answers));
  return assessChecks(CHECKS, ASSESSMENTS, servers, site.platform);
}

/** The programs that a status script reports on. */
const PROGRAMS = { minio: 'MinIO', 'minio.info': 'MinIO' };

const { assessEach, findProblem } = definePrograms(PROGRAMS);

/** In the order of their names. */
type Servers = readonly HostStatus[];

/** A node as another one reports it. */
interface PeerNode {
  name: string;
  isOnline: boolean;
  version: string;
  /** Numbers of drives: all, online, healing. */
  drives: number;
  ok: number;
  healing: number;
  /** The state of a drive that is not ok, such as `permission-denied`; else `none`. */
  fault: string;
}

/** The cluster as this node sees it; undefined when it did not report it. */
function readPeers(status: HostStatus): PeerNode[] | undefined {
  const text = status.facts['minio.servers'];
  if (text === undefined) return undefined;
  const nodes = parseGroups(text).map((fields): PeerNode => {
    const count = (key: string): number => Number(fields.get(key) ?? Number.NaN);
    return {
      name: fields.get('host') ?? '',
      isOnline: fields.get('state') === 'online',
      version: fields.get('version') ?? 'none',
      fault: fields.get('fault') ?? 'none',
      drives: count('all'),
      ok: count('ok'),
      healing: count('healing'),
    };
  });
  return nodes.length > 0 && nodes.every(({ drives, ok, healing }) => [drives, ok, healing].every(Number.isInteger))
    ? nodes
    : undefined;
}

/** Assesses each node that responds and has joined the others. */
function assessNodes(
  servers: Servers,
  assess: (status: HostStatus, found: Findings) => void,
): Findings & { clean: number } {
  return assessEach(servers, 'minio', (status, found) => {
    if (status.facts['minio.info'] !== 'waiting') assess(status, found);
    else found.faults.push(`MinIO on ${status.host.name} is waiting for the other nodes`);
  });
}

/** Assesses the cluster as each node sees it. A node that can't tell, as it waits for a silent one, is not at fault. */
function assessPeers(
  servers: Servers,
  assess: (status: HostStatus, nodes: PeerNode[], found: Findings) => void,
): Findings & { clean: number } {
  return assessNodes(servers, (status, found) => {
    const nodes = readPeers(status);
    const problem = findProblem(status, 'minio.info');
    if (problem?.kind === 'unknowns') found.unknowns.push(problem.text);
    else if (nodes === undefined) found.unknowns.push(`${status.host.name} did not report its nodes and drives`);
    else assess(status, nodes, found);
  });
}

/** All versions that run, according to any node. */
const listVersions = (servers: Servers): Set<string> =>
  new Set(
    servers
      .flatMap((status) => readPeers(status) ?? [])
      .flatMap(({ isOnline, version }) => (isOnline ? [version] : [])),
  );
