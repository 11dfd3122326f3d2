import { unescape } from 'node:querystring';
import * as z from 'zod';
import { matchesHost, type Host } from '../../inventory/index.ts';
import type { HostReport } from '../contract/checks.ts';
import { DISK } from '../shared/disk.ts';
import { flag, groups, json, readReports, text, wholeNumber, type ReportOn } from '../shared/facts.ts';
import type { Assessment } from '../shared/findings.ts';
import { NETWORK } from '../shared/network.ts';
import { findPrimary } from '../shared/primary.ts';
import type { Site } from '../shared/roles.ts';
import { objectName } from '../shared/unreplicated.ts';
import { explainEtcd, explainRoute, explainServer } from './errors.ts';
import type { ENTRY_PORTS } from './ports.ts';

/** A row of pg_stat_replication: a replica, a backup tool or a logical subscriber. */
const Stream = z.object({
  name: text.default('').transform((name) => unescape(name) || 'an unnamed stream'),
  state: text.optional(),
  sync: text.optional(),
  /** In bytes. A stream that replays nothing has none, and a replica may be ahead of the position just read. */
  lag: text
    .regex(/^-?\d+$/)
    .transform(Number)
    .optional()
    .catch(undefined),
});
export type Stream = z.infer<typeof Stream>;

/** A node's defects, separated by spaces, or `none`. */
const defects = text.transform((fact) => (fact === 'none' ? [] : fact.split(' ')));

/** Parses a list of names that are separated by spaces. The script leaves the fact out if the list is empty. */
const names = (name: z.ZodType<string, string>) =>
  text
    .transform((fact) => fact.split(' '))
    .pipe(z.array(name))
    .default([]);

const POSTGRESQL = {
  program: 'PostgreSQL',
  key: 'postgresql',
  facts: {
    recovery: flag('t', 'f'),
    timeline: text,
    replicas: groups(Stream).default([]),
    /** `synchronous_standby_names` is set. */
    synchronous: flag('t', 'f'),
    /** pgvector is installed; missing when the application database can't be queried. */
    vector: flag('1', '0'),
    distance: text,
    archive: z.enum(['on', 'off', 'failing']),
    /** How far its WAL goes, in bytes. */
    position: wholeNumber,
    /** Where the WAL that a primary still has begins. */
    'oldest-wal': wholeNumber,
    /** It also gets WAL from an archive. */
    restores: flag('t', 'f'),
    /** The primary's inactive slots, the largest first. */
    'idle-slots': groups(z.object({ name: text.regex(/^\w+$/), bytes: wholeNumber })).default([]),
    /** The node's replication slots that are neither temporary nor invalidated. */
    slots: names(text.regex(/^\w{1,63}$/)),
    /** The primary's unlogged tables that have data, as `database.schema.table`. */
    unlogged: names(objectName),
    /** The primary has looked for unlogged tables in each of its databases. */
    'all-databases': flag(),
    /** The size of the file system that holds the data. */
    'disk-bytes': wholeNumber.optional(),
    /** The setting `data_checksums` is on. */
    checksums: flag('on', 'off'),
    /** The databases in which the node has read a page with a wrong checksum, since their statistics were last reset. */
    damaged: json(z.array(text)).default([]),
    /** The database with the oldest transaction or multixact ID, and whether it allows connections. */
    oldest: json(z.object({ database: text, age: z.number(), isOpen: z.boolean() })),
    /** What keeps VACUUM from freezing: "slot old_backup". */
    'xid-holder': text.optional(),
    /** `limit` is without the reserved ones, `user` has most of them, and `stuck` ones wait long for a replica. */
    sessions: json(z.object({ used: z.number(), limit: z.number(), user: text.nullable(), stuck: z.number() })),
  },
  explain: explainServer,
};

/** A number that Patroni may leave out, or may report as null or "unknown". */
const count = z.number().int().nonnegative().optional().catch(undefined);

/** A node as Patroni lists it. `lag` is in bytes. */
const Member = z.object({ name: z.string(), role: z.string(), host: z.string().optional(), lag: count });
export type Member = z.infer<typeof Member>;

const PATRONI = {
  program: 'Patroni',
  key: 'patroni',
  facts: {
    /** GET /cluster */
    cluster: json(
      z.object({
        members: z.array(Member),
        pause: z.boolean().optional(),
        scheduled_switchover: z.unknown().optional(),
      }),
    ),
    /** GET /patroni */
    patroni: json(
      z.object({
        state: z.string().optional(),
        timeline: count,
        /** How far the node has received and applied the WAL, in bytes. */
        xlog: z.object({ received_location: count, replayed_location: count }).optional().catch(undefined),
        tags: z.record(z.string(), z.unknown()).optional(),
        pending_restart: z.boolean().optional(),
        patroni: z.object({ name: z.string().optional() }).optional(),
      }),
    ),
  },
};

/** What a server's files say, also while Patroni is down. */
const SETUP = {
  facts: {
    /** The store in the file that we wrote; an adopted node has none. */
    store: text.optional(),
    /** The store in the file that Patroni runs with. */
    'patroni.store': text.optional(),
    'patroni.no-password': defects,
    'detached-unit': defects,
    /** A rebuild has stopped Patroni, and not started it again. */
    rebuilding: flag().optional(),
    /** A restore has moved its data aside, and not replaced it yet. */
    restoring: flag().optional(),
  },
};

const RAFT = {
  program: 'RAFT',
  key: 'raft',
  facts: { leader: text, partners: groups(z.object({ address: text, connected: flag() })) },
};

const ETCD = {
  program: 'etcd',
  key: 'etcd',
  facts: {
    leader: text,
    health: text,
    members: groups(z.object({ name: text, address: text, voter: flag() })),
    /** In bytes, like the quota. */
    size: wholeNumber,
    quota: wholeNumber,
    alarms: text.optional(),
  },
  explain: explainEtcd,
};

/** The node that answers a query through a port of a proxy. */
const ROUTE = {
  node: text,
  recovery: flag('t', 'f'),
  // The rest is only reported for port 5432.
  'read-only': flag('on', 'off'),
  /** `synchronous_commit` */
  commit: text,
  /** The SQLSTATE and message with which a write was refused. */
  refusal: text.optional(),
};

export type Server = ReportOn<typeof POSTGRESQL>;
export type Patroni = ReportOn<typeof PATRONI>;
export type Setup = ReportOn<typeof SETUP>;
export type Raft = ReportOn<typeof RAFT>;
export type Etcd = ReportOn<typeof ETCD>;
export type Route = ReportOn<{ facts: typeof ROUTE }>;
export type Endpoint = keyof typeof ENTRY_PORTS;

/** Combines the hosts' answers. */
export function readCluster(site: Site<'servers' | 'proxies'>, reports: readonly HostReport[]) {
  const readRoutes = (key: Endpoint, program: string) =>
    readReports({ program, key, facts: ROUTE, explain: explainRoute }, site.proxies, reports);
  return {
    ...findPrimary('PostgreSQL', readReports(POSTGRESQL, site.servers, reports), {
      isPrimary: ({ known: { recovery } }) => (recovery === undefined ? undefined : !recovery),
    }),
    patronis: readReports(PATRONI, site.servers, reports),
    setups: readReports(SETUP, site.servers, reports),
    rafts: readReports(RAFT, site.servers, reports),
    etcds: readReports(ETCD, site.servers, reports),
    disks: readReports(DISK, site.servers, reports),
    networks: readReports(NETWORK, site.servers, reports),
    /** Each endpoint has one route for each proxy. */
    routes: {
      write: readRoutes('write', 'HAProxy'),
      read: readRoutes('read', 'HAProxy'),
      pooler: readRoutes('pooler', 'PgBouncer'),
    },
    /** True if platform.yaml asks for synchronous replication. */
    wantsSynchronous: site.platform.postgresql.synchronous,
  };
}

/** The cluster as its nodes report it. */
export type Cluster = ReturnType<typeof readCluster>;

/** A node's name in Patroni and in pg_stat_replication; a cluster that we didn't install may not use host names. */
export function patroniName({ patronis }: Cluster, host: Host): string {
  const own = patronis.find((patroni) => patroni.host === host)?.known.patroni?.patroni;
  const listed = patronis.flatMap(({ known }) => known.cluster?.members ?? []);
  const atHost = listed.find((member) => member.host !== undefined && matchesHost(host, member.host));
  return own?.name ?? atHost?.name ?? host.name;
}

/** Returns the function `assess` of a check that needs the primary. Without a single primary, the check says why there is none. */
export function onPrimary(assess: (primary: Server, cluster: Cluster) => Assessment) {
  return (cluster: Cluster): Assessment =>
    cluster.primary === undefined ? { findings: cluster.missingPrimary, value: '-' } : assess(cluster.primary, cluster);
}
