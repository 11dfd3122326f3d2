import * as z from 'zod';
import type { Host } from '../../inventory/index.ts';
import type { HostReport } from '../contract/checks.ts';
import type { Refusal } from '../contract/module.ts';
import type { Choice } from '../contract/plan.ts';
import { DISK } from '../shared/disk.ts';
import { flag, groups, quote, readReport, readReports, text, wholeNumber, type ReportOn } from '../shared/facts.ts';
import { cause, type Finding } from '../shared/findings.ts';
import type { Site } from '../shared/roles.ts';

export const SEE_MARIADB = 'Type `status mariadb` to check the nodes.';

/** A row of runtime_mysql_servers. */
const Backend = z.object({ group: text, host: text, status: text });
type Backend = z.infer<typeof Backend>;

const ADMIN = {
  program: 'ProxySQL admin',
  key: 'admin',
  facts: {
    /** It accepts the default login. */
    factory: flag(),
    /** The active rows of runtime_mysql_galera_hostgroups. */
    galera: groups(z.object({ writers: text, backups: text, max: text, active: text })).transform((rows) =>
      rows.filter(({ active }) => active === '1'),
    ),
    servers: groups(Backend),
    /** The application user, if it exists. */
    users: groups(z.object({ group: text })),
    rules: groups(z.object({ group: text })),
    /** Of servers, users and query rules. */
    checksums: groups(z.object({ name: text, checksum: text })).refine(({ length }) => length >= 3),
    /** Rows that are only in memory or only on disk. */
    unsaved: wholeNumber,
    /** Failed health checks of the last minute. */
    errors: wholeNumber,
  },
};

/** A proxy passes on MariaDB's errors, so its own log may not explain them. */
function explainReply(error: string, { name }: Host): Finding | undefined {
  if (!/^ERROR \d/.test(error)) return undefined;
  return cause(`Queries through ${name} fail: ${quote(error)}`, { fix: SEE_MARIADB });
}

/** The port for applications; `node` is the address that a login through it reached. */
const ENTRY = { program: 'ProxySQL', key: 'entry', facts: { node: text }, explain: explainReply };

/** What a proxy's host finds when it connects to each of these. */
const CONNECTIONS = {
  facts: {
    entry: text,
    'peer-admin': z.enum(['open', 'closed', 'silent']),
    balancer: text,
    'balancer.node': text.optional(),
  },
};

/** Where a proxy sends writes: its only active Galera hostgroups, or without any the application user's hostgroup. */
interface Hostgroups {
  writers: string;
  backups?: string;
  max?: string;
}

interface Admin extends ReportOn<typeof ADMIN> {
  hostgroups: Hostgroups | undefined;
  /** Addresses that are ONLINE in the writer hostgroup. */
  writers: string[];
}

function findHostgroups({ known: { galera, users = [] } }: ReportOn<typeof ADMIN>): Hostgroups | undefined {
  if (galera === undefined || galera.length > 1) return undefined;
  const [user] = users;
  return galera[0] ?? (user && { writers: user.group });
}

/** Addresses that are ONLINE in this hostgroup. */
export function listOnline(backends: readonly Backend[], hostgroup: string | undefined): string[] {
  return backends.filter(({ group, status }) => group === hostgroup && status === 'ONLINE').map(({ host }) => host);
}

function readAdmin(host: Host, reports: readonly HostReport[]): Admin {
  const report = readReport(ADMIN, host, reports);
  const hostgroups = findHostgroups(report);
  const admin = { ...report, hostgroups, writers: listOnline(report.known.servers ?? [], hostgroups?.writers) };
  const isEntryStopped = readReport(CONNECTIONS, host, reports).known.entry === 'stopped';
  if (report.problem?.stopped === undefined || !isEntryStopped) return admin;
  // Applications can't connect either, so ProxySQL as a whole is stopped.
  return { ...admin, problem: { ...report.problem, stopped: { service: ENTRY.program, host: host.name } } };
}

/** Combines the hosts' answers. */
export function readCluster(site: Site<'servers' | 'proxies'>, reports: readonly HostReport[]) {
  const { proxies, servers, platform } = site;
  const admins = proxies.map((host) => readAdmin(host, reports));
  const writers = [...new Set(admins.flatMap((admin) => admin.writers))];
  const isSpread = admins.every(({ hostgroups }) => hostgroups?.max === undefined);
  const isAgreed = writers.length === 1 && admins.every((admin) => admin.writers.length === 1);
  return {
    admins,
    entries: readReports(ENTRY, proxies, reports),
    connections: readReports(CONNECTIONS, proxies, reports),
    disks: readReports(DISK, proxies, reports),
    /** Names of the Galera nodes behind the proxies, by address. */
    nodes: new Map(servers.map(({ name, privateIp }) => [privateIp, name])),
    /** Addresses that queries should reach: the only writer of both proxies, or all writers without Galera hostgroups. */
    targets: isAgreed || isSpread ? writers : [],
    balancerAddress: platform.loadBalancers.mariadb.address,
  };
}

/** The cluster as its proxies report it. */
export type Cluster = ReturnType<typeof readCluster>;

/** Chooses the node that a failover or drill takes out, which is the one writer of both proxies. */
export function chooseWriter({ targets: [writer = '', ...others], nodes, admins }: Cluster): Choice | Refusal {
  const host = nodes.get(writer);
  if (host !== undefined && others.length === 0) return { hosts: [host] };
  const withoutWriter = admins.find(({ writers }) => writers.length === 0);
  const obstacle = withoutWriter
    ? `The proxy on ${withoutWriter.host.name} reports no writer`
    : "The proxies don't route to the same node";
  return { reason: `${obstacle}, so there can be no failover.`, fix: 'Type `status proxysql` to see all checks.' };
}
