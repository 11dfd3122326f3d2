import * as z from 'zod';
import type { HostReport } from '../contract/checks.ts';
import { DISK } from '../shared/disk.ts';
import { nodeHost, s3Host } from '../shared/dns-records.ts';
import { flag, groups, readReport, readReports, text, wholeNumber, type ReportOn } from '../shared/facts.ts';
import { fail } from '../shared/findings.ts';
import { NETWORK } from '../shared/network.ts';
import type { Site } from '../shared/roles.ts';

/** A node as another one reports it. */
const Peer = z.object({
  host: text,
  state: text,
  version: text,
  /** `all`, `ok` and `healing` count the node's drives. */
  all: wholeNumber,
  ok: wholeNumber,
  healing: wholeNumber,
  /** The state of a drive that is not ok, such as `permission-denied`. */
  fault: text.default('none'),
});
export type Peer = z.infer<typeof Peer>;

const MINIO = {
  program: 'MinIO',
  key: 'minio',
  facts: {
    /** HTTP statuses of the health endpoints. */
    live: text,
    write: text,
    read: text,
    maintenance: text,
    /** `waiting` until the node has joined the others. */
    info: text,
    deployment: text,
    parity: wholeNumber,
    servers: groups(Peer).refine((peers) => peers.length > 0),
    healed: flag(),
    /** True if KeyBuzz has deployed the node. */
    ours: flag().optional(),
    'missing-drive': text.optional(),
    unowned: flag().optional(),
  },
};
type Server = ReportOn<typeof MINIO>;

/** The admin API, which needs a login, unlike the health endpoints. */
const ADMIN_API = { program: 'MinIO', key: 'minio.info', facts: {} };

/** The fact `own` is true if no drive is on the system's file system. */
const DRIVES = { ...DISK, facts: { ...DISK.facts, own: flag() } };

/** What a failed request to the S3 endpoint means, by the fact `entry`. */
const ENTRY_FAULTS = new Map([
  ['stopped', 'refuses connections from'],
  ['silent', 'does not respond to'],
  ['unavailable', 'is unavailable (HTTP 503) for'],
  ['refuses', 'rejects signed requests from'],
]);

/** All nodes share the endpoint, so it isn't a service that has stopped on one of them. */
function readEntries({ servers, platform }: Site<'servers'>, reports: readonly HostReport[]) {
  const program = s3Host(platform);
  return servers.map((host) => {
    const report = readReport({ program, key: 'entry', facts: { unsigned: text } }, host, reports);
    const fault = ENTRY_FAULTS.get(readReport({ facts: { entry: text } }, host, reports).known.entry ?? '');
    return fault === undefined ? report : { ...report, problem: fail(`${program} ${fault} ${host.name}`) };
  });
}

function requireJoined(server: Server): Server {
  const waiting = server.known.info === 'waiting' ? fail(`${server.label} is waiting for the other nodes`) : undefined;
  return { ...server, problem: server.problem ?? waiting };
}

/**
 * Adds the problem of a node whose admin API gave no result. That problem is `unknown` and no fault, because the node
 * may only be waiting for an unreachable node.
 */
function requireLogin(server: Server, reports: readonly HostReport[]): Server {
  const { problem } = readReport(ADMIN_API, server.host, reports);
  return { ...server, problem: server.problem ?? (problem?.answer === 'unknown' ? problem : undefined) };
}

/** The cluster as its nodes report it. */
export function readCluster(site: Site<'servers'>, reports: readonly HostReport[]) {
  const servers = readReports(MINIO, site.servers, reports);
  const joined = servers.map(requireJoined);
  const names = [...site.servers.map((host) => nodeHost(host, site.platform)), s3Host(site.platform)];
  const addresses = Object.fromEntries(names.map((name) => [`dns.${name}`, text]));
  return {
    platform: site.platform,
    servers,
    /** All nodes, where a node that is still waiting for the others has a `problem`. */
    joined,
    /** All nodes as in `joined`, where a node whose admin API gave no result has a `problem`, too. */
    views: joined.map((server) => requireLogin(server, reports)),
    /** Every node as each of the nodes sees it. */
    peers: servers.flatMap(({ known }) => known.servers ?? []),
    /** A heal covers all nodes, and is recorded on the one that ran it. */
    isHealed: servers.some(({ known }) => known.healed),
    entries: readEntries(site, reports),
    resolvers: readReports({ facts: addresses }, site.servers, reports),
    networks: readReports(NETWORK, site.servers, reports),
    disks: readReports(DRIVES, site.servers, reports),
  };
}

export type Cluster = ReturnType<typeof readCluster>;
