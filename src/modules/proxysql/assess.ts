import { count } from '../../core/text.ts';
import type { CheckResult, HostAnswer, StoppedService } from '../contract/checks.ts';
import {
  assessChecks,
  countFindings,
  expectMounted,
  parseGroups,
  listOutsiders,
  readNumber,
  listErrors,
  type Findings,
  type Assessment,
  definePrograms,
  readStatus,
  type HostStatus,
} from '../shared/assess.ts';
import { SERVER_COUNT, type Site } from '../shared/roles.ts';
import { CHECKS } from './checks.ts';

type Assess = (cluster: Cluster) => Assessment;

/** Assesses the proxies whose admin interface responds. */
function assessProxies(
  assess: (proxy: ProxyStatus, found: Findings, cluster: Cluster) => void,
  passText: string,
): Assess {
  return (cluster) => {
    const findings = assessEach(cluster.proxies, 'admin', (status, found) => {
      const proxy = cluster.proxies.find((one) => one.host === status.host);
      if (proxy !== undefined) assess(proxy, found, cluster);
    });
    const stopped = (findings.stopped ?? []).map((one) => ({ ...one, service: nameStoppedPart(cluster, one) }));
    return { ...findings, stopped, value: `${findings.clean}/${cluster.proxies.length}`, passText };
  };
}

/** ProxySQL as a whole if applications can't connect to that host either, otherwise only its admin interface. */
function nameStoppedPart({ proxies }: Cluster, { service, host }: StoppedService): string {
  return proxies.some((proxy) => proxy.host.name === host && proxy.facts.entry === 'stopped') ? PROXYSQL : service;
}

const assessAdmin = assessProxies((proxy, found) => {
  const factory = proxy.facts['admin.factory'];
  if (factory === 'yes') found.faults.push(`ProxySQL on ${proxy.host.name} accepts the default admin password`);
  else if (factory !== 'no') {
    found.unknowns.push(`${proxy.host.name} did not report whether the default admin password is disabled`);
  }
}, 'The default admin password is disabled on both proxies');

/** Each proxy tests the other's port, so an unreachable one leaves the other unknown. */
function assessAdminClosed({ proxies }: Cluster): Assessment {
  const findings: Findings = { faults: [], unknowns: listErrors(proxies), warnings: [] };
  for (const { host, facts } of proxies.filter(({ error }) => error === '')) {
    const peer = proxies.find((proxy) => proxy.host !== host)?.host.name ?? 'the other proxy';
    const state = facts['peer-admin'];
    if (state === 'open') findings.faults.push(`${host.name} can connect to the admin port of ${peer}`);
    else if (state !== 'closed' && state !== 'silent') {
      findings.unknowns.push(`${host.name} did not report whether it can connect to port 6032 of ${peer}`);
    }
  }
  return { ...findings, value: 'closed', passText: 'The admin port is closed to other hosts' };
}

const assessGroups = assessProxies(({ host, facts, groups }, found) => {
  if (facts['admin.galera'] === undefined) found.unknowns.push(`${host.name} did not report its Galera hostgroups`);
  else if (groups?.max === undefined) found.faults.push(`${host.name} needs one active row in mysql_galera_hostgroups`);
  else if (groups.max !== '1') found.faults.push(`${host.name} allows ${groups.max} writers, not 1`);
}, 'Both proxies allow one writer');

const assessBackends = assessProxies(({ host, facts, groups, backends }, found, { members }) => {
  if (facts['admin.servers'] === undefined || groups === undefined) {
    found.unknowns.push(`${host.name} did not report the state of the MariaDB nodes`);
    return;
  }
  const serving = backends.filter(({ group }) => group === groups.writers || group === groups.backups);
  const online = new Set(serving.filter(({ status }) => status === 'ONLINE').map((backend) => backend.host));
  for (const [address, name] of members) {
    if (online.has(address)) continue;
    const states = backends
      .filter((backend) => backend.host === address)
      .map(({ group, status }) => `${status} in hostgroup ${group}`);
    found.faults.push(`${name} is ${states.join(', ') || 'not listed'} on ${host.name}`);
  }
  const outsiders = backends.filter((backend) => !members.has(backend.host));
  listOutsiders(
    outsiders.map((backend) => ({ name: backend.host })),
    found,
  );
  const writable = new Set(outsiders.filter((backend) => serving.includes(backend)).map((backend) => backend.host));
  if (writable.size > 0) found.faults.push(`${host.name} may write to unknown hosts: ${[...writable].join(', ')}`);
}, `All ${SERVER_COUNT} MariaDB nodes are online on both proxies`);

function assessWriter(cluster: Cluster): Assessment {
  const assessment = assessProxies(
    ({ host, facts, groups, writers }, found) => {
      if (facts['admin.servers'] === undefined || groups === undefined) {
        found.unknowns.push(`${host.name} did not report its writer`);
      } else if (writers.length === 0) found.faults.push(`${host.name} has no writer`);
      else if (writers.length > 1) {
        const names = writers.map((address) => findName(cluster, address));
        found.faults.push(`${host.name} has ${writers.length} writers: ${names.join(', ')}`);
      }
    },
    `Both proxies write to ${nameWriters(cluster)}`,
  )(cluster);
  const choices = cluster.proxies.flatMap(({ host, writers }) =>
    writers.map((writer) => `${host.name} writes to ${findName(cluster, writer)}`),
  );
  const isSplit = cluster.proxies.every(({ writers }) => writers.length === 1) && cluster.targets.length !== 1;
  if (isSplit) assessment.faults.push(choices.join(', '));
  return { ...assessment, value: nameWriters(cluster) };
}

function assessAgreement(cluster: Cluster): Assessment {
  const checksums = new Map<string, Map<string, string>>();
  const assessment = assessProxies(({ host, facts }, found) => {
    const rows = parseGroups(facts['admin.checksums'] ?? '');
    if (rows.length < 3) found.unknowns.push(`${host.name} did not report its checksums`);
    for (const row of rows) {
      const name = row.get('name') ?? '';
      checksums.set(name, new Map([...(checksums.get(name) ?? []), [host.name, row.get('checksum') ?? '']]));
    }
  }, 'Servers, users and query rules are the same on both proxies')(cluster);
  const areKnown = countFindings(assessment) === 0;
  const different = [...checksums].filter(([, byProxy]) => new Set(byProxy.values()).size > 1);
  for (const [name, byProxy] of different) {
    assessment.faults.push(`${name} differ between ${[...byProxy.keys()].join(' and ')}`);
  }
  return { ...assessment, value: different.length > 0 ? 'no' : areKnown ? 'yes' : 'unknown' };
}

const assessUnsaved = assessProxies((proxy, found) => {
  const unsaved = readNumber(proxy, 'admin.unsaved');
  if (unsaved === undefined) found.unknowns.push(`${proxy.host.name} did not report unsaved changes`);
  else if (unsaved > 0) found.faults.push(`${proxy.host.name} has unsaved changes in ${count(unsaved, 'row')}`);
}, 'The configuration is saved to disk on both proxies');

function assessSaved(cluster: Cluster): Assessment {
  const assessment = assessUnsaved(cluster);
  expectMounted(cluster.proxies, assessment);
  return assessment;
}

const assessStale = assessProxies(({ host, facts, groups }, found) => {
  const users = parseGroups(facts['admin.users'] ?? '');
  if (groups === undefined || facts['admin.users'] === undefined || facts['admin.rules'] === undefined) {
    found.unknowns.push(`${host.name} did not report its users and query rules`);
    return;
  }
  if (users.length === 0) found.faults.push(`The application user is missing on ${host.name}`);
  const targets = [...users, ...parseGroups(facts['admin.rules'])].map((row) => row.get('group') ?? '');
  const others = [...new Set(targets)].filter((group) => group !== groups.writers);
  if (others.length > 0) {
    found.faults.push(`${host.name} sends some queries to hostgroup ${others.join(', ')}, not to the writer`);
  }
}, 'Both proxies send all queries to the writer');

function assessEntry(cluster: Cluster): Assessment {
  const findings = assessEach(cluster.proxies, 'entry', ({ host, facts }, found) => {
    const node = facts['entry.node'];
    if (node === undefined) found.unknowns.push(`${host.name} did not report which node it routes to`);
    else if (cluster.targets.length > 0 && !cluster.targets.includes(node)) {
      found.faults.push(`${host.name} routes to ${findName(cluster, node)}, not to the writer ${nameWriters(cluster)}`);
    }
  });
  if (cluster.targets.length === 0) findings.unknowns.push('The proxies do not agree on a writer');
  const value = `${findings.clean}/${cluster.proxies.length}`;
  return { ...findings, value, passText: `Both proxies route to ${nameWriters(cluster)}` };
}

/** Why nobody can log in through the load balancer, by the fact `balancer`. */
const LOGIN_PROBLEMS: Readonly<Record<string, string>> = {
  silent: 'no response',
  refuses: 'rejected',
  'wrong-password': 'wrong password',
  'no-client': 'no client installed',
};

function assessBalancer(cluster: Cluster): Assessment {
  const address = cluster.balancerAddress;
  const findings: Findings = { faults: [], unknowns: listErrors(cluster.proxies), warnings: [] };
  const reachable = cluster.proxies.filter(({ error }) => error === '');
  const absent = reachable.filter(({ facts }) => facts.balancer === 'absent');
  const expected = cluster.targets.length === 0 ? 'but there is no common writer' : `not to ${nameWriters(cluster)}`;
  for (const { host, facts } of reachable.filter((proxy) => !absent.includes(proxy))) {
    const { balancer, 'balancer.node': node } = facts;
    if (balancer === undefined) findings.unknowns.push(`${host.name} did not report the state of ${address}`);
    else if (balancer !== 'answers') {
      findings.faults.push(
        `Applications can't log in through ${address}:3306 (${LOGIN_PROBLEMS[balancer] ?? balancer})`,
      );
    } else if (!cluster.targets.includes(node ?? '')) {
      findings.faults.push(`${address} routes to ${findName(cluster, node ?? 'no node')}, ${expected}`);
    }
  }
  if (absent.length > 0) findings.warnings.push(`Port 3306 of the load balancer ${address} is closed; see status lb`);
  return {
    ...findings,
    faults: [...new Set(findings.faults)],
    value: balancerState(findings),
    passText: `${address} routes to ${nameWriters(cluster)}`,
  };
}

function balancerState({ faults, unknowns, warnings }: Findings): string {
  if (faults.length > 0) return 'failing';
  if (unknowns.length > 0) return 'unknown';
  return warnings.length > 0 ? 'closed' : 'working';
}

const assessMonitor = assessProxies((proxy, found) => {
  const errors = readNumber(proxy, 'admin.errors');
  if (errors === undefined) found.unknowns.push(`${proxy.host.name} did not report failed health checks`);
  else if (errors > 0) {
    found.warnings.push(`${count(errors, 'health check')} failed on ${proxy.host.name} in the last minute`);
  }
}, 'No health check failed in the last minute');

const ASSESSMENTS: Record<string, Assess> = {
  admin: assessAdmin,
  'admin-closed': assessAdminClosed,
  'galera-hostgroups': assessGroups,
  backends: assessBackends,
  'one-writer': assessWriter,
  agree: assessAgreement,
  saved: assessSaved,
  'no-stale-reads': assessStale,
  entry: assessEntry,
  'load-balancer': assessBalancer,
  monitor: assessMonitor,
};

/** Compares the proxies' answers. One result per check, in the order of CHECKS. */
export function assessProxysql(site: Site<'servers' | 'proxies'>, answers: readonly HostAnswer[]): CheckResult[] {
  const cluster = readCluster(site, answers);
  return assessChecks(CHECKS, ASSESSMENTS, cluster);
}

/** A row of runtime_mysql_servers. */
interface Backend {
  group: string;
  host: string;
  status: string;
}

interface ProxyStatus extends HostStatus {
  /** The only active row of the Galera hostgroups. Without any, writes go to the application user's hostgroup. */
  groups: { writers: string; backups?: string; max?: string } | undefined;
  backends: Backend[];
  /** Addresses that are ONLINE in the writer hostgroup. */
  writers: string[];
}

interface Cluster {
  proxies: ProxyStatus[];
  /** Names of the Galera nodes behind the proxies, by address. */
  members: ReadonlyMap<string, string>;
  /** Addresses that queries should reach: the only writer of both proxies, or all writers without Galera hostgroups. */
  targets: string[];
  balancerAddress: string;
}

/** The name of the host with this address, or the address if it isn't a node of ours. */
function findName({ members }: Cluster, address: string): string {
  return members.get(address) ?? address;
}

/** The names of the writers, or `none`. */
function nameWriters(cluster: Cluster): string {
  return cluster.targets.map((address) => findName(cluster, address)).join(', ') || 'none';
}

function readProxyStatus(status: HostStatus): ProxyStatus {
  const active = parseGroups(status.facts['admin.galera'] ?? '').filter((row) => row.get('active') === '1');
  const [row] = active;
  const [writers, backups, max] = ['writers', 'backups', 'max'].map((key) => row?.get(key));
  const isKnown = active.length === 1 && writers !== undefined && backups !== undefined && max !== undefined;
  const hasNone = status.facts['admin.galera'] !== undefined && active.length === 0;
  const own = parseGroups(status.facts['admin.users'] ?? '')[0]?.get('group');
  const groups = isKnown ? { writers, backups, max } : hasNone && own !== undefined ? { writers: own } : undefined;
  const backends = parseGroups(status.facts['admin.servers'] ?? '').map((fields) => ({
    group: fields.get('group') ?? '',
    host: fields.get('host') ?? '',
    status: fields.get('status') ?? '',
  }));
  return {
    ...status,
    groups,
    backends,
    writers: backends
      .filter(({ group, status: state }) => group === groups?.writers && state === 'ONLINE')
      .map(({ host }) => host),
  };
}

function readCluster(site: Site<'servers' | 'proxies'>, answers: readonly HostAnswer[]): Cluster {
  const { proxies, servers } = site;
  const statuses = proxies.map((host) => readProxyStatus(readStatus(host, answers)));
  const writers = [...new Set(statuses.flatMap((status) => status.writers))];
  const isSpread = statuses.every(({ groups }) => groups?.max === undefined);
  const isAgreed = writers.length === 1 && statuses.every((status) => status.writers.length === 1);
  return {
    proxies: statuses,
    members: new Map(servers.map(({ name, privateIp }) => [privateIp, name])),
    targets: isAgreed || isSpread ? writers : [],
    balancerAddress: site.platform.loadBalancers.mariadb.address,
  };
}

const PROXYSQL = 'ProxySQL';

const { assessEach } = definePrograms({ admin: 'ProxySQL admin', entry: PROXYSQL });
