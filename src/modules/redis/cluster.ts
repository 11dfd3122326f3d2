import * as z from 'zod';
import { matchesHost, type Host } from '../../inventory/index.ts';
import type { HostReport, StoppedService } from '../contract/checks.ts';
import { matchNodes } from '../shared/checks.ts';
import { DISK, findUnwritable, type DiskReport } from '../shared/disk.ts';
import {
  flag,
  groups,
  readReport,
  readReports,
  text,
  wholeNumber,
  type Report,
  type ReportOn,
} from '../shared/facts.ts';
import type { Findings } from '../shared/findings.ts';
import { NETWORK, type NetworkReport } from '../shared/network.ts';
import { findPrimary, type Replicated } from '../shared/primary.ts';
import type { Site } from '../shared/roles.ts';
import { explainError, explainRejection } from './errors.ts';

const PORTS = { redis: '6379', sentinel: '26379' };

/** Orders the nodes: the primary of a new or restored cluster comes first. */
export const seedFirst = (a: Host, b: Host): number => Number(b.subrole === 'master') - Number(a.subrole === 'master');

/** A replica or Sentinel as another one lists it. */
const Peer = z.object({ ip: text, port: text, state: text });
type Peer = z.infer<typeof Peer>;

/** A number that may be garbled without hiding the rest of its list. */
const measure = wholeNumber.optional().catch(undefined);

const REDIS = {
  program: 'Redis',
  key: 'redis',
  explain: explainError,
  facts: {
    run_id: text,
    role: z.enum(['master', 'slave']),
    /** Only a replica has this and the next two. */
    master_host: text,
    master_link_status: text,
    /** Redis reports -1 while the link is down. */
    master_last_io_seconds_ago: wholeNumber,
    /** Only while the link is down. If it has had none since its start, Redis reports -1, and Redis 6.0 the Unix time. */
    master_link_down_since_seconds: wholeNumber.refine((seconds) => seconds < 1e9),
    master_repl_offset: wholeNumber,
    replicas: groups(Peer.extend({ offset: measure, lag: measure })).default([]),
    min_slaves_good_slaves: wholeNumber,
    'min-replicas-to-write': wholeNumber,
    'min-replicas-max-lag': wholeNumber,
    loading: flag('1', '0'),
    aof_enabled: flag('1', '0'),
    aof_last_write_status: text,
    rdb_last_bgsave_status: text,
    used_memory: wholeNumber,
    /** 0 is no limit. */
    maxmemory: wholeNumber,
    total_system_memory: wholeNumber.refine((bytes) => bytes > 0),
    maxmemory_policy: text,
    connected_clients: wholeNumber,
    /** Missing before Redis 6.2. */
    maxclients: wholeNumber.optional(),
    /** Sentinel never promotes a replica with 0. */
    slave_priority: wholeNumber.optional(),
    /** A primary's reply to a write that it rejects. */
    'write.error': text.optional(),
    password: flag(),
    'has-file': flag(),
    /** The address that it would follow after a restart, or `none`. */
    'saved-primary': text,
    /** We deployed it. */
    ours: flag().optional(),
    /** The data directory, if it has lost its data. */
    empty: text.optional(),
    /** When a stopped node last wrote a file, in Unix seconds; 0 if it has none. */
    written: wholeNumber.optional(),
    /** The same for its append-only files, if it has any. A snapshot is written at every stop, however old its data is. */
    appended: wholeNumber.optional(),
    /** A stopped node has a unit or container. */
    installed: flag().optional(),
    /** A restore has stopped it or its Sentinel, and not started it yet. */
    restoring: flag().optional(),
  },
};

const SENTINEL = {
  program: 'Sentinel',
  key: 'sentinel',
  facts: {
    /** This and the next two are about the primary. */
    ip: text,
    flags: text,
    'role-reported-time': wholeNumber,
    /** `ok`, or Sentinel's reply. */
    ckquorum: text,
    peers: groups(Peer.extend({ role: text })),
    tilt: flag('1', '0'),
    password: z.enum(['yes', 'no', 'protected']),
    saved: flag(),
  },
};

const PROXY = {
  program: 'HAProxy',
  key: 'proxy',
  facts: {
    run_id: text,
    /** The nodes that pass its health check. Reported whenever HAProxy itself responds. */
    up: text,
    /** We deployed it. */
    ours: flag(),
    /** `follows`, or why it would not follow a failover. */
    entry: text,
  },
};

/** The timer redis-update-master, and its last result if it has one. */
const UPDATER = {
  key: 'updater',
  facts: { timer: text, state: text, master: text, reason: text, age: wholeNumber, since: wholeNumber },
};

export type Server = ReportOn<typeof REDIS> & { disk: DiskReport };
export type Sentinel = ReportOn<typeof SENTINEL>;
export type Proxy = ReportOn<typeof PROXY>;
export type Updater = ReportOn<typeof UPDATER> & { proxy: Proxy };

/** The cluster as its nodes report it. */
export interface Cluster extends Replicated<Server> {
  sentinels: Sentinel[];
  proxies: Proxy[];
  updaters: Updater[];
  networks: NetworkReport[];
}

type Nodes = Pick<Cluster, 'servers' | 'sentinels'>;

/** Nodes that are stopped together write their last files within this time. */
const STOP_SECONDS = 60;

/** The node that most Sentinels name as the primary. */
export function findElected({ servers, sentinels }: Nodes): Server | undefined {
  const votes = sentinels.flatMap(({ known }) => known.ip ?? []);
  return servers.find(({ host }) => 2 * votes.filter((ip) => matchesHost(host, ip)).length > servers.length);
}

/**
 * Whether no running Sentinel is sure to know of the last failover. One that can't save its state names the first primary
 * again after a restart. That shows: it learns the replicas from that node, so it knows only those that have followed it since.
 */
export function mayHaveForgotten({ servers, sentinels }: Nodes): boolean {
  const running = sentinels.filter(({ known }) => known.ip !== undefined);
  const remembers = ({ known: { saved, peers = [] } }: Sentinel) =>
    saved === true || peers.filter(({ role }) => role === 'replica').length >= servers.length - 1;
  return !running.some(remembers);
}

/** Whether a replica has been connected to a primary since its start. */
const wasConnected = ({ known }: Server): boolean =>
  known.master_link_status === 'up' || known.master_link_down_since_seconds !== undefined;

/** Whether a replica would know of the last failover. Ours save their role; an adopted one may restart in its first. */
const isWitness = (server: Server): boolean =>
  server.known.role === 'slave' && (server.known.ours === true || wasConnected(server));

/** The elected node, or else the one that the running replicas follow, unless a Sentinel names another. */
export function findLastPrimary(nodes: Nodes): Server | undefined {
  if (mayHaveForgotten(nodes)) return nodes.servers.find((one) => nodes.servers.some((other) => hearsFrom(other, one)));
  const elected = findElected(nodes);
  if (elected !== undefined || !nodes.servers.some(isWitness)) return elected;
  const followed = nodes.servers.flatMap(({ known }) => known.master_host ?? []);
  // The Sentinel that leads a failover names the old primary until all replicas follow the new one.
  const settled = nodes.sentinels.filter(({ known }) => !known.flags?.includes('failover_in_progress'));
  const named = [...followed, ...settled.flatMap(({ known }) => known.ip ?? [])];
  return nodes.servers.find(({ host }) => named.every((ip) => matchesHost(host, ip)));
}

/** A node whose files are newer than those of this stopped one. */
function findNewer({ known: { written } }: Server, servers: readonly Server[]): Server | undefined {
  if (written === undefined) return undefined;
  return servers.find(({ known }) =>
    known.role === 'slave' ? written === 0 : (known.appended ?? known.written ?? 0) > written + STOP_SECONDS,
  );
}

/** Whether a stopped node has data, and no fault of its own. */
export function canStart({ known: { written = 0 }, problem, disk }: Server): boolean {
  return written > 0 && problem?.isCause !== true && findUnwritable(disk) === undefined;
}

const isAbsent = ({ state, known }: Server): boolean =>
  state === 'stopped' && known.written === undefined && !known.installed;

/** A node whose data may be newer. If the last primary is unknown or has lost its data, any node's may be. */
function findMaybeNewer(server: Server, servers: readonly Server[], last: Server | undefined): Server | undefined {
  const { written } = server.known;
  if (server === last && written !== 0) return undefined;
  // Newer files don't overrule the Sentinels: an old primary that runs alone writes to them whenever a key expires.
  if (last !== undefined && last.known.written !== 0) return last;
  const replica = servers.find(({ known }) => known.role === 'slave');
  if (replica !== undefined || isAbsent(server)) return replica;
  return servers.find((one) => one !== server && one.known.written !== 0 && findNewer(one, servers) === undefined);
}

/** Seconds since a replica last heard from its primary; Sentinel pings every second. */
export const LINK_IDLE_SECONDS_MAX = 10;

/** If a primary vanishes, its replicas still report their link as up for a minute. */
function hearsFrom({ known }: Server, primary: Server): boolean {
  const { master_host: ip = '', master_link_status: link, master_last_io_seconds_ago: silence = Infinity } = known;
  return matchesHost(primary.host, ip) && link === 'up' && silence < LINK_IDLE_SECONDS_MAX;
}

function isStillPrimary(last: Server, { servers, sentinels }: Nodes): boolean {
  if (last.known.role === 'master' || servers.some((server) => hearsFrom(server, last))) return true;
  // Without a free connection it refuses us, but still replies to the Sentinels.
  return last.state === 'refuses' && sentinels.some(({ known }) => known.flags === 'master');
}

/** A node that acts as the primary, although nothing confirms that it was the last one. */
function findUnconfirmed(nodes: Nodes): Server | undefined {
  return findLastPrimary(nodes) === undefined ? nodes.servers.find(({ known }) => known.role === 'master') : undefined;
}

const mayHaveData = (server: Server): boolean => !isAbsent(server) && server.known.written !== 0;

const describeOldPrimary = (primary: Server, other: Server): string =>
  `${primary.host.name} may be an old primary, and could overwrite newer data on ${other.host.name}`;

/** Why a stopped or hung node must not start. Without a primary it may become that, and the others would copy it. */
function findDanger(server: Server, nodes: Nodes): string | undefined {
  const { name } = server.host;
  const last = findLastPrimary(nodes);
  if (last !== undefined && isStillPrimary(last, nodes)) return undefined;
  const unconfirmed = findUnconfirmed(nodes);
  if (unconfirmed !== undefined) {
    if (mayHaveData(server)) return describeOldPrimary(unconfirmed, server);
    const isFollowed = nodes.servers.some(({ known }) => matchesHost(server.host, known.master_host ?? ''));
    if (!isFollowed) return undefined;
  }
  const newer = findNewer(server, nodes.servers) ?? findMaybeNewer(server, nodes.servers, last);
  return newer && `Redis has no primary, and ${name} could overwrite newer data on ${newer.host.name}`;
}

type Danger = Pick<StoppedService, 'danger' | 'isSafeWithNode'>;

/** Why a stopped Sentinel must not start: within seconds, two of them promote a running node, however old its data is. */
function findSentinelDanger({ host }: Sentinel, nodes: Nodes): Danger | undefined {
  const { servers } = nodes;
  if (findElected(nodes) !== undefined || servers.some((one) => one.host === host && isAbsent(one))) return undefined;
  const unconfirmed = findUnconfirmed(nodes);
  if (unconfirmed !== undefined) {
    const other = servers.find((one) => one.problem !== undefined && mayHaveData(one));
    return other && { danger: describeOldPrimary(unconfirmed, other) };
  }
  const replicas = servers.filter(({ known }) => known.role === 'slave');
  const candidates = replicas.filter(({ known }) => known.slave_priority !== 0);
  // Sentinel skips a replica that lost its link long ago, but not one that has had none since its start.
  const restarted = candidates.find((one) => !wasConnected(one));
  const replica = restarted ?? candidates[0];
  // The first Sentinel can't promote it, and may know the last primary.
  if (replica === undefined || nodes.sentinels.every(({ state }) => state === 'stopped')) return undefined;
  const last = findLastPrimary(nodes);
  if (last !== undefined && isStillPrimary(last, nodes)) return undefined;
  const canComeBack = last !== undefined && canStart(last) && findDanger(last, nodes) === undefined;
  // Without the last primary, a promotion is the way out.
  if (last !== undefined && !canComeBack && restarted === undefined) return undefined;
  const skipped = restarted && replicas.find((one) => one !== restarted);
  const newer = canComeBack ? last : (skipped ?? servers.find(canStart));
  if (newer === undefined) return undefined;
  const danger = `The Sentinels could promote ${replica.host.name}, which may have older data than ${newer.host.name}`;
  return { danger, ...(canComeBack && last.host === host && { isSafeWithNode: true }) };
}

function withDanger<One extends Server | Sentinel>(report: One, found: Danger | undefined): One {
  const { problem } = report;
  if (problem?.stopped === undefined || found?.danger === undefined) return report;
  return { ...report, problem: { ...problem, stopped: { ...problem.stopped, ...found } } };
}

/** Combines the hosts' answers. */
export function readCluster(site: Site<'servers' | 'proxies'>, reports: readonly HostReport[]): Cluster {
  const nodes = {
    servers: site.servers.map((host) => ({
      ...readReport(REDIS, host, reports),
      disk: readReport(DISK, host, reports),
    })),
    sentinels: readReports(SENTINEL, site.servers, reports),
  };
  const servers = nodes.servers.map((one) => withDanger(one, { danger: findDanger(one, nodes) }));
  const sentinels = nodes.sentinels.map((one) => withDanger(one, findSentinelDanger(one, nodes)));
  const proxies = readReports(PROXY, site.proxies, reports);
  const roles = findPrimary('Redis', servers, {
    isPrimary: ({ known: { role } }) => role && role === 'master',
    // A Redis that hangs serves no client, whatever its role.
    mayHidePrimary: ({ problem }) => problem?.answer === 'unknown',
  });
  const fix = 'Sentinel corrects this within a minute. If it lasts, read its log.';
  return {
    ...roles,
    missingPrimary: roles.missingPrimary.map((finding) => (roles.primaries.length > 1 ? { ...finding, fix } : finding)),
    sentinels,
    proxies,
    networks: readReports(NETWORK, site.servers, reports),
    updaters: proxies.map((proxy) => ({ ...readReport(UPDATER, proxy.host, reports), proxy })),
  };
}

/** The outage that belongs to this check, if the primary rejects writes. An old primary that gets no clients causes none. */
export function testWrites({ primaries, proxies }: Cluster, id: string): Findings {
  const routes = proxies.flatMap(({ known }) => known.run_id ?? []);
  return primaries.map(({ host, known: { run_id: runId = '', 'write.error': error } }) => {
    if (error === undefined || !routes.includes(runId)) return undefined;
    const { check, finding } = explainRejection(error, host);
    return check === id && { ...finding, isOutage: true };
  });
}

/** `10.0.0.124:6379` */
export const formatPeer = ({ ip, port }: Peer): string => `${ip}:${port}`;

/** Compares peers with our nodes. The port tells a node from a second instance or a `redis-cli --rdb` on its host. */
export function matchPeers<One extends Peer>(
  nodes: readonly Report<unknown>[],
  peers: readonly One[],
  program: keyof typeof PORTS,
) {
  return matchNodes(nodes, peers, ({ host }, { ip, port }) => matchesHost(host, ip) && port === PORTS[program]);
}
