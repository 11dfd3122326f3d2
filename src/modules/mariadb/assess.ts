import { matchesHost } from '../../inventory/index.ts';
import type { CheckResult, HostAnswer } from '../contract/checks.ts';
import {
  assessChecks,
  expectValue,
  assessDisk,
  listOutsiders,
  matchNodes,
  readNumber,
  type Findings,
  type HostStatus,
  type Assessment,
  listErrors,
  definePrograms,
  readStatus,
} from '../shared/assess.ts';
import { SERVER_COUNT, type Site } from '../shared/roles.ts';
import {
  CHECKS,
  CONFLICT_PERCENT_WARN,
  COVER_SECONDS,
  DISK_PERCENT_MAX,
  DISK_PERCENT_WARN,
  PAUSED_PERCENT_MAX,
  PAUSED_PERCENT_WARN,
  QUEUE_WARN,
} from './checks.ts';

type Assess = (members: readonly HostStatus[]) => Assessment;

/** Expects these values on every node. `describe` words a difference; default: the names and values of the facts. */
function expectValues(
  expected: Readonly<Record<string, string>>,
  passText: string,
  describe?: (host: string, value: string) => string,
): Assess {
  return (members) => {
    const findings = assessMembers(members, (status, found) => {
      for (const [key, value] of Object.entries(expected)) {
        const actual = status.facts[`mariadb.${key}`];
        if (describe === undefined || actual === undefined) expectValue(status, `mariadb.${key}`, value, found);
        else if (actual !== value) found.faults.push(describe(status.host.name, actual));
      }
    });
    return { ...findings, value: `${findings.clean}/${SERVER_COUNT}`, passText };
  };
}

/** Expects the same value from all nodes that respond. A difference is a fault, or a warning unless `isFault`. */
function expectEqual(members: readonly HostStatus[], key: string, findings: Findings, isFault = true): void {
  const values = new Map<string, string[]>();
  for (const { host, facts } of members.filter((status) => status.facts.mariadb === 'answers')) {
    const value = facts[`mariadb.${key}`];
    if (value === undefined) findings.unknowns.push(`${host.name} did not report ${key}`);
    else values.set(value, [...(values.get(value) ?? []), host.name]);
  }
  if (values.size < 2) return;
  const differences = [...values].map(([value, names]) => `${value} on ${names.join(' and ')}`).join(', ');
  (isFault ? findings.faults : findings.warnings).push(`${key} differs: ${differences}`);
}

/**
 * Parses wsrep_incoming_addresses. An arbitrator (garbd) is an empty item. A node adds all of its bind_address, as in
 * `10.0.0.170,127.0.0.1:3306`, so there can be more items than nodes.
 */
function parsePeers(addresses: string): { name: string }[] {
  const names = addresses.split(',').map((item) => item.replace(/:\d+$/, '') || 'an arbitrator');
  return names.filter((name) => name !== '127.0.0.1').map((name) => ({ name }));
}

/** Identifies the group of connected nodes that this one is in. Without quorum, Galera gives it no ID. */
function identifyComponent({ host, facts }: HostStatus): string {
  if (facts['mariadb.wsrep_cluster_status'] !== 'Primary') return host.name;
  return [facts['mariadb.wsrep_cluster_state_uuid'], facts['mariadb.wsrep_cluster_conf_id']].join();
}

function assessConnected(members: readonly HostStatus[]): Assessment {
  const findings = assessMembers(members, (status, found) => {
    const addresses = status.facts['mariadb.wsrep_incoming_addresses'];
    if (addresses === undefined) {
      found.unknowns.push(`${getName(status)} did not report wsrep_incoming_addresses`);
      return;
    }
    const peers = matchNodes(members, parsePeers(addresses), ({ host }, { name }) => matchesHost(host, name));
    // A cluster that we didn't install may list `AUTO`, or the addresses of another network.
    const hasOurAddresses = peers.ours.length > 0;
    const isAway = (node: HostStatus) =>
      node.facts.mariadb === 'answers'
        ? peers.outsiders.length === 0 || identifyComponent(node) !== identifyComponent(status)
        : hasOurAddresses;
    const missing = members.filter((node) => peers.missing.includes(getName(node)) && isAway(node)).map(getName);
    if (missing.length > 0) found.faults.push(`${getName(status)} is not connected to ${missing.join(', ')}`);
    if (hasOurAddresses) listOutsiders(peers.outsiders, found);
  });
  return {
    ...findings,
    value: `${findings.clean}/${SERVER_COUNT}`,
    passText: `All ${SERVER_COUNT} nodes are connected`,
  };
}

function assessOneCluster(members: readonly HostStatus[]): Assessment {
  const findings = assessMembers(members, () => undefined);
  expectEqual(members, 'wsrep_cluster_state_uuid', findings);
  expectEqual(members, 'wsrep_cluster_conf_id', findings);
  const value = members.find(({ facts }) => facts.mariadb === 'answers')?.facts['mariadb.wsrep_cluster_conf_id'] ?? '-';
  return { ...findings, value, passText: `All nodes are in the same cluster (view ${value})` };
}

/** `wsrep_local_state` other than 4 (Synced). */
const STATES: Readonly<Record<string, string>> = {
  0: 'is not in a cluster',
  1: 'is joining the cluster',
  2: 'is sending a full copy to another node, or is desynced',
  3: 'has joined and is catching up',
};

function assessSynced(members: readonly HostStatus[]): Assessment {
  const findings = assessMembers(members, ({ host, facts }, found) => {
    const state = facts['mariadb.wsrep_local_state'];
    if (state === undefined) found.unknowns.push(`${host.name} did not report wsrep_local_state`);
    else if (state !== '4') found.faults.push(`${host.name} ${STATES[state] ?? `has wsrep_local_state ${state}`}`);
  });
  return { ...findings, value: `${findings.clean}/${SERVER_COUNT}`, passText: `All ${SERVER_COUNT} nodes are in sync` };
}

/** What a node's number means, and where it warns and fails. */
interface Limits {
  /** What a host did not report if the number is missing. */
  what: string;
  describe: (host: string, value: number) => string;
  /** The text for the highest number when all are within the limits. */
  passText: (highest: number) => string;
  unit: string;
  warn: number;
  max: number;
}

/** Warns or fails when a node's number reaches a limit. The result's value is the highest number. */
function assessLimits(numberFor: (status: HostStatus) => number | undefined, limits: Limits): Assess {
  const { what, describe, passText, unit, warn, max } = limits;
  return (members) => {
    let highest = 0;
    const findings = assessMembers(members, (status, found) => {
      const value = numberFor(status);
      if (value === undefined) {
        found.unknowns.push(`${status.host.name} did not report ${what}`);
        return;
      }
      highest = Math.max(highest, value);
      const text = describe(status.host.name, round(value));
      if (value >= max) found.faults.push(text);
      else if (value >= warn) found.warnings.push(text);
    });
    return { ...findings, value: `${round(highest)}${unit}`, passText: passText(round(highest)) };
  };
}

const round = (value: number): number => Math.round(value * 100) / 100;

function conflictPercent(status: HostStatus): number | undefined {
  const failed = readNumber(status, 'mariadb.wsrep_local_cert_failures');
  const replicated = readNumber(status, 'mariadb.wsrep_replicated');
  return failed === undefined || replicated === undefined ? undefined : (failed * 100) / Math.max(1, replicated);
}

function assessSettings(members: readonly HostStatus[]): Assessment {
  const { value, passText, ...findings } = expectValues(
    { binlog_format: 'ROW', innodb_autoinc_lock_mode: '2' },
    'All nodes have the required settings, the same cluster name and the same version',
  )(members);
  expectEqual(members, 'wsrep_cluster_name', findings);
  expectEqual(members, 'version', findings, false);
  return { ...findings, value, passText };
}

function assessIstCover(members: readonly HostStatus[]): Assessment {
  let shortest = Number.POSITIVE_INFINITY;
  const findings = assessMembers(members, (status, found) => {
    const keys = ['gcache-bytes', 'uptime', 'wsrep_replicated_bytes', 'wsrep_received_bytes'];
    const [cache, uptime, sent, received] = keys.map((key) => readNumber(status, `mariadb.${key}`));
    if (cache === undefined || uptime === undefined || sent === undefined || received === undefined) {
      found.unknowns.push(`${status.host.name} did not report the size of gcache or the rate of writes`);
      return;
    }
    const seconds = Math.floor((cache * Math.max(1, uptime)) / Math.max(1, sent + received));
    shortest = Math.min(shortest, seconds);
    if (seconds < COVER_SECONDS) {
      found.warnings.push(`gcache on ${status.host.name} holds ${seconds} s of writes, less than ${COVER_SECONDS} s`);
    }
  });
  const hours = Number.isFinite(shortest) ? `${Math.floor(shortest / 3600)}h` : 'unknown';
  return { ...findings, value: hours, passText: `Every gcache holds at least ${COVER_SECONDS / 60} min of writes` };
}

/** Includes stopped nodes: they are the ones that somebody is about to start. */
function assessRestart(members: readonly HostStatus[]): Assessment {
  const findings: Findings = { faults: [], unknowns: listErrors(members), warnings: [] };
  let safe = 0;
  for (const { host, facts } of members.filter(({ error }) => error === '')) {
    const setting = facts['mariadb.bootstrap-setting'];
    if (setting === 'none') safe += 1;
    else if (setting === undefined) findings.unknowns.push(`${host.name} did not report how MariaDB starts`);
    else findings.faults.push(`${host.name} starts with ${setting}, so a restart or reboot could split the cluster`);
  }
  return { ...findings, value: `${safe}/${SERVER_COUNT}`, passText: 'No node bootstraps a new cluster when it starts' };
}

const ASSESSMENTS: Record<string, Assess> = {
  primary: expectValues(
    { wsrep_cluster_status: 'Primary' },
    `All ${SERVER_COUNT} nodes have quorum`,
    (host, value) => `${host} has no quorum (${value})`,
  ),
  'cluster-size': assessConnected,
  'one-cluster': assessOneCluster,
  synced: assessSynced,
  ready: expectValues({ wsrep_on: 'ON', wsrep_ready: 'ON', wsrep_connected: 'ON' }, 'All nodes accept queries'),
  'in-service': expectValues(
    { wsrep_desync: 'OFF', wsrep_desync_count: '0', wsrep_reject_queries: 'NONE', read_only: 'OFF' },
    'No node is desynced, read-only or rejecting queries',
  ),
  'caught-up': expectValues(
    { 'caught-up': 'yes' },
    'All nodes have the latest writes',
    (host) => `${host} does not have the latest writes`,
  ),
  'flow-control': assessLimits((status) => readNumber(status, 'mariadb.paused-percent'), {
    what: 'its pauses for flow control',
    describe: (host, value) => `Flow control paused ${host} for ${value}% of the time`,
    passText: (highest) => `Flow control paused nodes for at most ${highest}% of the time`,
    unit: '%',
    warn: PAUSED_PERCENT_WARN,
    max: PAUSED_PERCENT_MAX,
  }),
  queues: assessLimits((status) => readNumber(status, 'mariadb.queue'), {
    what: 'its replication queues',
    describe: (host, value) => `${value} writes are queued on ${host}`,
    passText: (highest) => `Longest replication queue: ${highest}`,
    unit: '',
    warn: QUEUE_WARN,
    max: Number.POSITIVE_INFINITY,
  }),
  settings: assessSettings,
  'ist-cover': assessIstCover,
  certification: assessLimits(conflictPercent, {
    what: 'its write conflicts',
    describe: (host, value) => `${value}% of the writes on ${host} had conflicts`,
    passText: (highest) => `At most ${highest}% of the writes on a node had conflicts`,
    unit: '%',
    warn: CONFLICT_PERCENT_WARN,
    max: Number.POSITIVE_INFINITY,
  }),
  'app-database': expectValues(
    { databases: '1' },
    'Applications can log in and see their database on all nodes',
    (host) => `Applications can't see their database on ${host}`,
  ),
  bootstrap: assessBootstrap,
  'restart-safe': assessRestart,
  disk: (members) => assessDisk(members, { warn: DISK_PERCENT_WARN, most: DISK_PERCENT_MAX }),
};

/** Compares the nodes' answers. One result per check, in the order of CHECKS. */
export function assessMariadb(site: Site<'servers'>, answers: readonly HostAnswer[]): CheckResult[] {
  const members = site.servers.map((host) => readStatus(host, answers));
  return assessChecks(CHECKS, ASSESSMENTS, members);
}

const getName = ({ host }: HostStatus): string => host.name;

/** A stopped node and its last known position. */
interface Stopped {
  status: HostStatus;
  position: Position | 'none';
}

function positionText({ status, position }: Stopped): string {
  return `${getName(status)} ${position === 'none' ? 'has no data' : `${position.uuid}:${position.seqno}`}`;
}

/** Advice for a cluster that no node can safely bootstrap by itself. */
function adviceFor(seed: HostStatus, newest: readonly HostStatus[], stopped: readonly Stopped[]): string {
  const [chosen] = newest;
  if (chosen === undefined) return '';
  const isSeedEmpty = stopped.some(({ status, position }) => status === seed && position === 'none');
  const bootstrap = isSeedEmpty
    ? 'run galera_new_cluster there'
    : 'set safe_to_bootstrap: 1 in its grastate.dat, and 0 on the others';
  return [
    `${getName(chosen)} has the newest data: ${bootstrap}, then deploy again`,
    'see "All nodes are down" in the README of mariadb',
  ].join('; ');
}

/** Name of the only node that can bootstrap without losing writes. Without one, adds a fault and returns `none`. */
function assessStopped(seed: HostStatus, stopped: readonly Stopped[], findings: Findings): string {
  const withData = stopped.flatMap(({ status, position }) => (position === 'none' ? [] : [{ status, position }]));
  if (withData.length === 0) return getName(seed);
  const positions = stopped.map(positionText).join(', ');
  if (new Set(withData.map(({ position }) => position.uuid)).size > 1) {
    findings.faults.push(
      `MariaDB is stopped on all nodes, with data of different clusters: ${positions}; decide which data to keep`,
    );
    return 'none';
  }
  const highest = Math.max(...withData.map(({ position }) => position.seqno));
  const newest = withData.filter(({ position }) => position.seqno === highest).map(({ status }) => status);
  const mayBootstrap = stopped.filter(({ status, position }) =>
    position === 'none' ? status === seed : status.facts['mariadb.safe-to-bootstrap'] === '1',
  );
  const [only] = mayBootstrap;
  if (only !== undefined && mayBootstrap.length === 1 && newest.includes(only.status)) return getName(only.status);
  const names = mayBootstrap.map(({ status }) => getName(status)).join(' and ');
  const reason =
    only === undefined
      ? 'none can bootstrap the cluster'
      : mayBootstrap.length > 1
        ? `${names} could each bootstrap the cluster`
        : `${names} would bootstrap the cluster without the newest data`;
  const advice = adviceFor(seed, newest, stopped);
  findings.faults.push(`MariaDB is stopped on all nodes, and ${reason}: ${positions}; ${advice}`);
  return 'none';
}

/** Why a stopped node's position is unknown. */
function whyUnknown(status: HostStatus): string {
  if (status.facts['disk.unmounted'] !== undefined)
    return `${getName(status)} may have newer data on its missing volume`;
  if (status.facts['mariadb.position'] === 'adopted') {
    return `MariaDB on ${getName(status)} is stopped; see "Adopted" in the README of mariadb`;
  }
  return status.facts['mariadb.position'] === 'starting'
    ? `MariaDB on ${getName(status)} is starting or stopping; check again when that is done`
    : `MariaDB on ${getName(status)} was not shut down cleanly; deploy finds its last write`;
}

/** Whether the cluster runs, or can be bootstrapped without losing writes. */
function assessBootstrap(members: readonly HostStatus[]): Assessment {
  const findings: Findings = { faults: [], unknowns: [], warnings: [] };
  const isPrimary = (status: HostStatus) => status.facts['mariadb.wsrep_cluster_status'] === 'Primary';
  const running = members.filter(isPrimary).map(getName);
  if (running.length > 0) return { ...findings, value: 'running', passText: `Running on ${running.join(', ')}` };
  const listening = members.filter(({ error, facts }) => error === '' && facts.mariadb !== 'stopped');
  if (listening.length > 0) {
    const names = listening.map(getName).join(', ');
    const isCertain = listening.every(({ facts }) => facts['mariadb.wsrep_cluster_status'] !== undefined);
    const text = `MariaDB runs on ${names}, but no node has quorum; see "No quorum" in the README of mariadb`;
    (isCertain ? findings.faults : findings.unknowns).push(text);
  }
  findings.unknowns.push(...listErrors(members));
  const stopped = members.flatMap((status): Stopped[] => {
    if (status.error !== '' || listening.includes(status)) return [];
    const position = readPosition(status);
    if (position !== undefined) return [{ status, position }];
    findings.unknowns.push(whyUnknown(status));
    return [];
  });
  const [first] = members;
  if (first === undefined || stopped.length < members.length) return { ...findings, value: 'unknown', passText: '-' };
  const seed = assessStopped(first, stopped, findings);
  return { ...findings, value: seed, passText: `MariaDB is not running; deploy bootstraps the cluster on ${seed}` };
}

/** The last write that a stopped node has. */
interface Position {
  /** The cluster's id. */
  uuid: string;
  /** Writes are numbered in the order of their commit. */
  seqno: number;
}

const programs = definePrograms({ mariadb: 'MariaDB' });

/** Assesses the nodes whose MariaDB responds, and adds a finding for each of the others. */
function assessMembers(
  members: readonly HostStatus[],
  assess: (status: HostStatus, findings: Findings) => void,
): Findings & { clean: number } {
  return programs.assessEach(members, 'mariadb', assess);
}

/** `none` when the node never was in a cluster, undefined when its position is unknown. */
function readPosition(status: HostStatus): Position | 'none' | undefined {
  if (status.facts['disk.unmounted'] !== undefined) return undefined;
  const text = status.facts['mariadb.position'] ?? '';
  if (text === 'none') return 'none';
  const [, uuid, seqno] = /^([0-9a-f-]{36}):(-?\d{1,15})$/.exec(text) ?? [];
  return uuid === undefined || seqno === undefined ? undefined : { uuid, seqno: Number(seqno) };
}
