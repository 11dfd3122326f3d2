import type { Host } from '../../inventory/index.ts';
import type { HostReport } from '../contract/checks.ts';
import { matchNodes, skipStopped, withDanger } from '../shared/checks.ts';
import {
  example,
  flag,
  readReport,
  readReports,
  text,
  wholeNumber,
  type Report,
  type ReportOn,
} from '../shared/facts.ts';
import type { Findings } from '../shared/findings.ts';
import { NETWORK } from '../shared/network.ts';
import { findPrimary } from '../shared/primary.ts';
import type { Site } from '../shared/roles.ts';
import { explainRejection } from './errors.ts';
import { readNodes } from './nodes.ts';
import { findConfirmedPrimary, mayHaveData } from './primary.ts';

const PORTS = { redis: '6379', sentinel: '26379' };

/** Orders the nodes: the primary of a new or restored cluster comes first. */
export const seedFirst = (a: Host, b: Host): number => Number(b.subrole === 'master') - Number(a.subrole === 'master');

/** A replica or Sentinel, as a primary or another Sentinel lists it. */
interface Peer {
  ip: string;
  port: string;
}

/** Describes the facts about a HAProxy. */
export const PROXY = {
  program: 'HAProxy',
  key: 'proxy',
  facts: {
    run_id: text,
    /** The nodes that pass HAProxy's health check. This fact is there whenever HAProxy itself responds. */
    up: text,
    /** True if KeyBuzz has deployed this HAProxy. */
    ours: example('yes', flag()),
    /** `follows`, or the reason why HAProxy would not follow a failover. */
    entry: example('follows', text),
  },
};

/** The timer redis-update-master, and its last result if it has one. */
export const UPDATER = {
  key: 'updater',
  facts: {
    timer: example('active', text),
    state: example('ok', text),
    master: text,
    reason: text,
    age: example('1', wholeNumber),
    since: example('3600', wholeNumber),
  },
};

export type Proxy = ReportOn<typeof PROXY>;
export type Updater = ReportOn<typeof UPDATER> & { proxy: Proxy };

const NO_PRIMARY = 'Redis has no confirmed primary, so a node with old data could overwrite newer data';

/** Parses the reports of the module's hosts. */
export function readCluster(site: Site<'servers' | 'proxies'>, reports: readonly HostReport[]) {
  const nodes = readNodes(site.servers, reports);
  const isSafe = findConfirmedPrimary(nodes) !== undefined || !nodes.servers.some(mayHaveData);
  // A host on which Redis is not installed has nothing that could start.
  const mustWait = (host: Host) =>
    !isSafe && nodes.servers.some((one) => one.host === host && one.known.installed !== false);
  const servers = nodes.servers.map((one) => (mustWait(one.host) ? withDanger(one, NO_PRIMARY) : one));
  const sentinels = nodes.sentinels.map((one) => (mustWait(one.host) ? withDanger(one, NO_PRIMARY) : one));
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
    /**
     * The servers that a check tests if it gates nothing. A Redis that is stopped or hangs is left out, because `persistence` and
     * the checks that gate a failover report it.
     */
    running: skipStopped(servers),
    sentinels,
    proxies,
    networks: readReports(NETWORK, site.servers, reports),
    updaters: proxies.map((proxy) => ({ ...readReport(UPDATER, proxy.host, reports), proxy })),
  };
}

/** The cluster as its nodes report it. */
export type Cluster = ReturnType<typeof readCluster>;

/**
 * Returns an outage if the primary rejects writes for a reason that belongs to the check `id`. An old primary to which no HAProxy
 * routes causes no outage.
 */
export function testWrites({ primaries, proxies }: Cluster, id: string): Findings {
  const routes = proxies.flatMap(({ known }) => known.run_id ?? []);
  return primaries.map(({ host, known: { run_id: runId = '', 'write.error': error } }) => {
    if (error === undefined || !routes.includes(runId)) return undefined;
    const { check, finding } = explainRejection(error, host);
    return check === id && { ...finding, isOutage: true };
  });
}

/** Returns a peer's address and port, such as `10.0.0.124:6379`. */
export const formatPeer = ({ ip, port }: Peer): string => `${ip}:${port}`;

/** Compares peers with our nodes. The port tells a node from a second instance or a `redis-cli --rdb` on its host. */
export function matchPeers<One extends Peer>(
  nodes: readonly Report<unknown>[],
  peers: readonly One[],
  program: keyof typeof PORTS,
) {
  return matchNodes(nodes, peers, ({ host }, { ip, port }) => host.privateIp === ip && port === PORTS[program]);
}
