import type { CheckResult, HostAnswer } from '../contract/checks.ts';
import {
  addCause,
  assessChecks,
  expectBetween,
  expectMounted,
  listOutsiders,
  readNumber,
  listErrors,
  type Findings,
  type HostStatus,
  type Assessment,
} from '../shared/assess.ts';
import { SERVER_COUNT, type Site } from '../shared/roles.ts';
import { assessEntry, assessProxies, assessUpdater } from './assess-proxies.ts';
import {
  CHECKS,
  LAG_BYTES_MAX,
  LINK_IDLE_SECONDS_MAX,
  MEMORY_SHARE_MAX,
  MEMORY_SHARE_WARN,
  MIN_REPLICAS_MAX_LAG_MAX,
  SETTLED_SECONDS_MIN,
} from './checks.ts';
import {
  assessEach,
  readCluster,
  matchPeers,
  nameAt,
  parsePeers,
  primaryName,
  reportMissingPrimary,
  unknownRoles,
  type Cluster,
} from './cluster.ts';

const REPLICA_COUNT = SERVER_COUNT - 1;

type Assess = (cluster: Cluster) => Assessment;

/** Facts with the value they must have, and what any other value means, as the end of "Redis on redis-02 ...". */
type Expected = Readonly<Record<string, readonly [wanted: string, problem: (value: string) => string]>>;

function expectFacts(status: HostStatus, expected: Expected, found: Findings): void {
  for (const [key, [wanted, problem]] of Object.entries(expected)) {
    const program = `${key.startsWith('redis.') ? 'Redis' : 'Sentinel'} on ${status.host.name}`;
    const value = status.facts[key];
    if (value === undefined) found.unknowns.push(`${program} did not report ${key.slice(key.indexOf('.') + 1)}`);
    else if (value !== wanted) found.faults.push(`${program} ${problem(value)}`);
  }
}

function assessOnePrimary(cluster: Cluster): Assessment {
  const unknowns = [...listErrors(cluster.servers), ...unknownRoles(cluster)];
  const findings: Findings = { faults: [], unknowns, warnings: [] };
  if (cluster.primary === undefined) reportMissingPrimary(cluster, findings);
  const names = cluster.primaries.map(({ host }) => host.name).join(',');
  const value = names || (findings.faults.length > 0 ? 'none' : 'unknown');
  return { ...findings, value, passText: `${names} is the only primary` };
}

function assessSentinelsAgree(cluster: Cluster): Assessment {
  const votes = new Map<string, string[]>();
  const findings = assessEach(cluster.servers, 'sentinel', (status, found) => {
    const address = status.facts['sentinel.ip'];
    if (address === undefined) found.unknowns.push(`Sentinel on ${status.host.name} did not report a primary`);
    else votes.set(address, [...(votes.get(address) ?? []), status.host.name]);
  });
  if (votes.size > 1) {
    const reports = [...votes].map(([address, by]) => `${nameAt(cluster, address)} according to ${by.join(' and ')}`);
    findings.faults.push(`The Sentinels disagree about the primary: ${reports.join(', ')}`);
  }
  for (const address of votes.keys()) {
    const target = cluster.servers.find((status) => status.host.privateIp === address);
    const role = target?.facts['redis.role'];
    if (target === undefined) findings.faults.push(`The Sentinels' primary, ${address}, is not in the inventory`);
    else if (target.error !== '') findings.unknowns.push(`Could not check whether ${target.host.name} is the primary`);
    else if (role !== 'master') {
      const actual = role === undefined ? 'its role is unknown' : 'it is a replica';
      findings.faults.push(`The Sentinels report ${target.host.name} as the primary, but ${actual}`);
    }
  }
  const agreeing = Math.max(0, ...[...votes.values()].map((by) => by.length));
  const names = [...votes.keys()].map((address) => nameAt(cluster, address)).join(', ');
  return { ...findings, value: `${agreeing}/${SERVER_COUNT}`, passText: `All Sentinels report ${names} as primary` };
}

function assessQuorum(cluster: Cluster): Assessment {
  const findings = assessEach(cluster.servers, 'sentinel', (status, found) => {
    expectFacts(status, { 'sentinel.ckquorum': ['ok', (reply) => `has no quorum (${reply})`] }, found);
  });
  return { ...findings, value: `${findings.clean}/${SERVER_COUNT}`, passText: 'Every Sentinel has a quorum' };
}

/** Compares the Sentinels and replicas that one Sentinel knows with our nodes. */
function assessKnownPeers(status: HostStatus, { servers }: Cluster, found: Findings): void {
  const sentinel = `Sentinel on ${status.host.name}`;
  const { 'sentinel.peers': listed, 'sentinel.ip': primary } = status.facts;
  if (listed === undefined || primary === undefined) {
    found.unknowns.push(`${sentinel} did not report the nodes it sees`);
    return;
  }
  const withRole = (role: string) => parsePeers(listed).filter(({ fields }) => fields.get('role') === role);
  const others = servers.filter((node) => node !== status);
  const followers = servers.filter(({ host }) => host.privateIp !== primary);
  const sentinels = matchPeers(others, withRole('sentinel'), 'sentinel');
  const replicas = matchPeers(followers, withRole('replica'), 'redis');
  const missing = [
    ...sentinels.missing.map((name) => `Sentinel on ${name}`),
    ...replicas.missing.map((name) => `Redis on ${name}`),
  ];
  if (missing.length > 0) found.faults.push(`${sentinel} does not see ${missing.join(', ')}`);
  listOutsiders([...sentinels.outsiders, ...replicas.outsiders], found);
  for (const { name } of sentinels.outsiders.filter(({ fields }) => fields.get('state') === 'down')) {
    found.faults.push(`${sentinel} counts ${name} for its majority, which is down (SENTINEL RESET removes it)`);
  }
  for (const { name } of replicas.outsiders.filter(({ fields }) => fields.get('state') === 'candidate')) {
    found.warnings.push(`Sentinel may promote ${name}, which HAProxy does not route to: set replica-priority 0 there`);
  }
}

function assessPeers(cluster: Cluster): Assessment {
  const expected: Expected = { 'sentinel.flags': ['master', (flags) => `has these flags for the primary: ${flags}`] };
  const findings = assessEach(cluster.servers, 'sentinel', (status, found) => {
    assessKnownPeers(status, cluster, found);
    expectFacts(status, expected, found);
  });
  const passText = `Each Sentinel sees ${SERVER_COUNT - 1} others and ${REPLICA_COUNT} replicas`;
  return {
    ...findings,
    warnings: [...new Set(findings.warnings)],
    value: `${findings.clean}/${SERVER_COUNT}`,
    passText,
  };
}

function assessTilt(cluster: Cluster): Assessment {
  const findings = assessEach(cluster.servers, 'sentinel', (status, found) => {
    expectFacts(status, { 'sentinel.tilt': ['0', () => 'is in TILT mode'] }, found);
  });
  return { ...findings, value: `${findings.clean}/${SERVER_COUNT}`, passText: 'No Sentinel is in TILT mode' };
}

function assessLinks(cluster: Cluster): Assessment {
  const { primary } = cluster;
  const others = cluster.servers.filter((status) => !cluster.primaries.includes(status));
  const findings = assessEach(others, 'redis', (status, found) => {
    const { name } = status.host;
    const { 'redis.master_host': followed, 'redis.master_link_status': link } = status.facts;
    const idleSeconds = readNumber(status, 'redis.master_last_io_seconds_ago');
    if (followed === undefined || link === undefined) {
      found.unknowns.push(`${name} did not report which node it follows`);
    } else if (primary !== undefined && followed !== primary.host.privateIp) {
      found.faults.push(`${name} follows ${nameAt(cluster, followed)}, not the primary`);
    } else if (link !== 'up') found.faults.push(`${name} is not connected to the primary`);
    else if (idleSeconds === undefined) found.unknowns.push(`${name} did not report when it last received data`);
    else if (idleSeconds >= LINK_IDLE_SECONDS_MAX) {
      found.faults.push(`${name} has received nothing from the primary for ${idleSeconds} s`);
    }
  });
  if (primary === undefined) reportMissingPrimary(cluster, findings);
  const connected = primary === undefined ? 0 : findings.clean;
  const passText = `${others.map((status) => status.host.name).join(' and ')} follow ${primaryName(cluster)}`;
  return { ...findings, value: `${connected}/${REPLICA_COUNT}`, passText };
}

/** Compares the replicas that are online according to the primary with our other nodes. */
function onlineReplicas({ servers, primary }: Cluster) {
  const online = parsePeers(primary?.facts['redis.replicas'] ?? '').filter(
    ({ fields }) => fields.get('state') === 'online',
  );
  const others = servers.filter((node) => node !== primary);
  return matchPeers(others, online, 'redis');
}

function assessLag(cluster: Cluster): Assessment {
  const { primary } = cluster;
  // Check every server, so that an unreachable replica doesn't pass as one that keeps up.
  const findings = assessEach(cluster.servers, 'redis', () => undefined);
  let value = 'unknown';
  if (primary === undefined) reportMissingPrimary(cluster, findings);
  else {
    const offset = readNumber(primary, 'redis.master_repl_offset') ?? Number.NaN;
    const { ours, outsiders, missing } = onlineReplicas(cluster);
    listOutsiders(outsiders, findings);
    if (missing.length > 0) findings.faults.push(`Not replicating from ${primaryName(cluster)}: ${missing.join(', ')}`);
    const lags = ours.map(({ address, fields }) => ({
      name: nameAt(cluster, address),
      bytes: offset - Number(fields.get('offset')),
    }));
    const highest = Math.max(0, ...lags.map(({ bytes }) => bytes));
    if (Number.isNaN(highest + offset)) findings.unknowns.push(`${primaryName(cluster)} did not report its offsets`);
    else value = String(highest);
    for (const { name, bytes } of lags.filter((lag) => lag.bytes >= LAG_BYTES_MAX)) {
      findings.faults.push(`${name} is ${(bytes / 1024 ** 2).toFixed(1)} MiB behind`);
    }
  }
  return { ...findings, value, passText: `The replicas are at most ${value} bytes behind` };
}

function assessMinReplicas(cluster: Cluster): Assessment {
  const findings = assessEach(cluster.servers, 'redis', (status, found) => {
    expectBetween(status, 'redis.min-replicas-to-write', { least: 1, most: REPLICA_COUNT }, found);
    expectBetween(status, 'redis.min-replicas-max-lag', { least: 1, most: MIN_REPLICAS_MAX_LAG_MAX }, found);
  });
  // Redis only counts good replicas when it needs some.
  if (cluster.primary?.facts['redis.min-replicas-to-write'] === '0') return { ...findings, value: 'off', passText: '' };
  const good = cluster.primary && readNumber(cluster.primary, 'redis.min_slaves_good_slaves');
  // Redis counts any replica as good, also one that can't take over.
  const maxLag =
    (cluster.primary && readNumber(cluster.primary, 'redis.min-replicas-max-lag')) ?? MIN_REPLICAS_MAX_LAG_MAX;
  const ours = onlineReplicas(cluster).ours.filter(({ fields }) => Number(fields.get('lag')) <= maxLag).length;
  if (cluster.primary === undefined) reportMissingPrimary(cluster, findings);
  else if (good === undefined) findings.unknowns.push(`${primaryName(cluster)} did not report its replicas`);
  else if (good < 1) {
    findings.faults.push(
      `${primaryName(cluster)} rejects all writes, because no replica keeps up: bring a replica back, ` +
        'or see "Only one node is left" in the README of the module',
    );
  } else if (ours === 0) findings.faults.push(`Only replicas outside the cluster keep up with ${primaryName(cluster)}`);
  const value = good === undefined ? 'unknown' : `${ours}/${REPLICA_COUNT}`;
  return { ...findings, value, passText: `Writes need a replica, and ${ours} of ${REPLICA_COUNT} keep up` };
}

function assessPersistence(cluster: Cluster): Assessment {
  const expected: Expected = {
    'redis.loading': ['0', () => 'is still loading its data'],
    'redis.aof_last_write_status': ['ok', () => 'could not write to its append-only file'],
    'redis.rdb_last_bgsave_status': ['ok', () => 'could not write its last snapshot'],
  };
  const findings = assessEach(cluster.servers, 'redis', (status, found) => {
    expectFacts(status, expected, found);
  });
  for (const { host, facts } of cluster.servers) {
    const directory = facts['redis.empty'];
    if (directory !== undefined && facts['disk.unmounted'] === undefined) {
      addCause(`${directory} has lost its data on ${host.name}`, findings);
    }
  }
  expectMounted(cluster.servers, findings);
  const passText = 'The last writes to disk succeeded on all nodes';
  return { ...findings, value: `${findings.clean}/${SERVER_COUNT}`, passText };
}

function assessMemory(cluster: Cluster): Assessment {
  let highest = 0;
  const findings = assessEach(cluster.servers, 'redis', (status, found) => {
    const used = readNumber(status, 'redis.used_memory');
    const maxMemory = readNumber(status, 'redis.maxmemory');
    const limit = maxMemory === 0 ? readNumber(status, 'redis.total_system_memory') : maxMemory;
    if (used === undefined || limit === undefined || limit === 0) {
      found.unknowns.push(`${status.host.name} did not report its memory usage`);
      return;
    }
    highest = Math.max(highest, used / limit);
    const text = `Redis on ${status.host.name} uses ${Math.round((used / limit) * 100)}% of its memory`;
    if (used / limit >= MEMORY_SHARE_MAX) found.faults.push(text);
    else if (used / limit >= MEMORY_SHARE_WARN) found.warnings.push(text);
  });
  const value = `${Math.round(highest * 100)}%`;
  return { ...findings, value, passText: `At most ${value} of the memory is used` };
}

type AssessNode = (status: HostStatus, found: Findings) => void;

const expecting =
  (expected: Expected): AssessNode =>
  (status, found) =>
    expectFacts(status, expected, found);

/** Expects settings of Redis, of Sentinel or of both on every node. */
function assessSettings(
  { servers }: Cluster,
  settings: { redis: AssessNode; sentinel?: AssessNode },
  passText: string,
): Assessment {
  const parts = (['redis', 'sentinel'] as const).flatMap((program) => {
    const assess = settings[program];
    return assess === undefined ? [] : assessEach(servers, program, assess);
  });
  return {
    faults: parts.flatMap(({ faults }) => faults),
    unknowns: [...new Set(parts.flatMap(({ unknowns }) => unknowns))],
    warnings: [],
    stopped: parts.flatMap(({ stopped = [] }) => stopped),
    value: `${parts.reduce((sum, { clean }) => sum + clean, 0)}/${parts.length * SERVER_COUNT}`,
    passText,
  };
}

function assessEviction(cluster: Cluster): Assessment {
  const redis = expecting({
    'redis.maxmemory_policy': ['noeviction', (policy) => `has the eviction policy ${policy}`],
  });
  return assessSettings(cluster, { redis }, 'The policy is noeviction on all nodes');
}

function assessPassword(cluster: Cluster): Assessment {
  const wanted = ['yes', () => 'has no password'] as const;
  const settings = {
    redis: expecting({ 'redis.password': wanted }),
    sentinel: expecting({ 'sentinel.password': wanted }),
  };
  const assessment = assessSettings(cluster, settings, 'Every Redis and Sentinel requires a password');
  for (const { host } of cluster.servers.filter(({ facts }) => facts['sentinel.password'] === 'protected')) {
    assessment.faults.push(
      `Sentinel on ${host.name} has no password, so its protected mode rejects the other Sentinels`,
    );
  }
  return assessment;
}

/** Compares the role in which a Redis would start with its current one. */
function assessSavedRole({ host, facts }: HostStatus, cluster: Cluster, found: Findings): void {
  const { 'redis.saved-primary': saved, 'redis.master_host': current = 'none' } = facts;
  const role = (primary: string) => (primary === 'none' ? 'a primary' : `a replica of ${nameAt(cluster, primary)}`);
  if (facts['redis.has-file'] !== 'yes' || saved === current) return;
  if (saved === undefined) found.unknowns.push(`Could not read the configuration file of Redis on ${host.name}`);
  else found.faults.push(`Redis on ${host.name} is ${role(current)}, but would restart as ${role(saved)}`);
}

function assessKeepsState(cluster: Cluster): Assessment {
  const expected: Expected = {
    'redis.has-file': ['yes', () => 'has no configuration file, so a restart resets its role'],
    'redis.aof_enabled': ['1', () => 'has no append-only file'],
  };
  const redis: AssessNode = (status, found) => {
    expectFacts(status, expected, found);
    assessSavedRole(status, cluster, found);
  };
  const sentinel = expecting({ 'sentinel.saved': ['yes', () => 'could not save its state'] });
  return assessSettings(cluster, { redis, sentinel }, 'Every Redis and Sentinel saves its state');
}

const ASSESSMENTS: Record<string, Assess> = {
  'one-primary': assessOnePrimary,
  'sentinels-agree': assessSentinelsAgree,
  ckquorum: assessQuorum,
  'sentinel-peers': assessPeers,
  tilt: assessTilt,
  settled: assessSettled,
  'replica-links': assessLinks,
  'replication-lag': assessLag,
  'min-replicas': assessMinReplicas,
  persistence: assessPersistence,
  memory: assessMemory,
  eviction: assessEviction,
  password: assessPassword,
  'keeps-state': assessKeepsState,
  'haproxy-points-to-primary': assessProxies,
  'entry-follows': assessEntry,
  'update-primary': assessUpdater,
};

/** One result per check, in the order of CHECKS. */
export function assessRedis(site: Site<'servers' | 'proxies'>, answers: readonly HostAnswer[]): CheckResult[] {
  const cluster = readCluster(site, answers);
  return assessChecks(CHECKS, ASSESSMENTS, cluster);
}

/** Whether the last failover is long enough ago for another one. */
function assessSettled(cluster: Cluster): Assessment {
  let youngest = Number.POSITIVE_INFINITY;
  const findings = assessEach(cluster.servers, 'sentinel', (status, found) => {
    const { name } = status.host;
    const sinceMs = readNumber(status, 'sentinel.role-reported-time');
    if (sinceMs === undefined) {
      found.unknowns.push(`Sentinel on ${name} did not report when it last saw a failover`);
      return;
    }
    const seconds = Math.floor(sinceMs / 1000);
    youngest = Math.min(youngest, seconds);
    if ((status.facts['sentinel.flags'] ?? '').includes('failover_in_progress')) {
      found.faults.push(`Sentinel on ${name} is running a failover`);
    } else if (seconds < SETTLED_SECONDS_MIN) {
      found.faults.push(`Sentinel on ${name} saw a failover ${seconds} s ago`);
    }
  });
  const value = findings.clean === SERVER_COUNT ? `${youngest}s` : `${findings.clean}/${SERVER_COUNT}`;
  return { ...findings, value, passText: `No failover in the last ${youngest} s` };
}
