import * as z from 'zod';
import { matchesHost, type Host } from '../../inventory/index.ts';
import type { HostReport } from '../contract/checks.ts';
import { DISK, type DiskReport } from '../shared/disk.ts';
import { example, flag, groups, readReport, readReports, text, wholeNumber, type ReportOn } from '../shared/facts.ts';
import { explainError } from './errors.ts';

// These are the facts that scripts/lib/node/status.py reports about the Redis and the Sentinel of each node. A fact that every
// healthy node reports has an example, which was recorded from Redis 8.0.2. sandbox/fleet/redis-facts.ts adds the facts that
// depend on a node's role.

/** Returns the schema of a node's address. Redis may know a node by its host name, so a name becomes the node's private IP. */
const addressOf = (nodes: readonly Host[]) =>
  text.transform((reported) => nodes.find((host) => matchesHost(host, reported))?.privateIp ?? reported);

type Address = z.ZodType<string>;

/** A number in a list of replicas. If it is malformed, it is left out, and the rest of the list still counts. */
const measure = wholeNumber.optional().catch(undefined);

/** Describes the facts about a node's Redis. */
export const describeRedis = (address: Address) => ({
  program: 'Redis',
  key: 'redis',
  explain: explainError,
  facts: {
    run_id: text,
    role: z.enum(['master', 'slave']),
    /** Only a replica has the three facts about its primary. */
    master_host: address,
    master_link_status: text,
    /** Redis reports -1 while the link is down. */
    master_last_io_seconds_ago: wholeNumber,
    master_repl_offset: example('54455', wholeNumber),
    replicas: groups(z.object({ ip: address, port: text, state: text, offset: measure, lag: measure })).default([]),
    min_slaves_good_slaves: wholeNumber,
    'min-replicas-to-write': example('1', wholeNumber),
    'min-replicas-max-lag': example('5', wholeNumber),
    loading: example('0', flag('1', '0')),
    aof_enabled: example('1', flag('1', '0')),
    aof_last_write_status: example('ok', text),
    rdb_last_bgsave_status: example('ok', text),
    used_memory: example('1067336', wholeNumber),
    /** 0 means that there is no limit. */
    maxmemory: example('0', wholeNumber),
    total_system_memory: example(
      '25276063744',
      wholeNumber.refine((bytes) => bytes > 0),
    ),
    maxmemory_policy: example('noeviction', text),
    connected_clients: wholeNumber,
    /** Redis reports this fact since version 6.2. */
    maxclients: wholeNumber.optional(),
    /** Sentinel never promotes a replica whose priority is 0. */
    slave_priority: wholeNumber.optional(),
    /** A primary's reply to a write that it rejects. */
    'write.error': text.optional(),
    password: example('yes', flag()),
    'has-file': example('yes', flag()),
    /** The primary that the node would follow after a restart, or `none`. */
    'saved-primary': address,
    /** The path of the data directory, if a deployed node has lost its data. */
    empty: text.optional(),
    /** When a node that doesn't respond last wrote its data, in Unix seconds. It is 0 if the node has no data. */
    written: wholeNumber.refine((seconds) => seconds < 1e11).optional(),
    /** False if the host has neither a unit nor a container for Redis. Only a node that doesn't respond reports this fact. */
    installed: flag().optional(),
    /** True if a restore has stopped the node or its Sentinel, and has not started them yet. */
    restoring: flag().optional(),
  },
});

/** Describes the facts about a node's Sentinel. */
export const describeSentinel = (address: Address) => ({
  program: 'Sentinel',
  key: 'sentinel',
  facts: {
    /** The facts `ip`, `flags` and `role-reported-time` describe the primary. */
    ip: address,
    flags: example('master', text),
    'role-reported-time': example('61234', wholeNumber),
    /** `ok`, or Sentinel's reply. */
    ckquorum: example('ok', text),
    peers: groups(z.object({ ip: address, port: text, state: text, role: text })),
    tilt: example('0', flag('1', '0')),
    password: example('yes', z.enum(['yes', 'no', 'protected'])),
    /** True if the file of a running Sentinel has the primary that the Sentinel currently names. */
    saved: example('yes', flag()),
    /** The primary in the Sentinel's file. A stopped Sentinel has this fact, too. */
    'saved-primary': address.optional(),
    /** The `config-epoch` in the Sentinel's file. It is missing if the Sentinel has never been able to write the file. */
    'saved-epoch': example('0', wholeNumber.optional()),
  },
});

export type Server = ReportOn<ReturnType<typeof describeRedis>> & { disk: DiskReport };
export type Sentinel = ReportOn<ReturnType<typeof describeSentinel>>;

/** What the hosts have reported about their Redis and their Sentinel. Both lists have the same order. */
export interface Nodes {
  servers: Server[];
  sentinels: Sentinel[];
}

/** Parses the reports of these hosts. */
export function readNodes(hosts: readonly Host[], reports: readonly HostReport[]): Nodes {
  const address = addressOf(hosts);
  const servers = readReports(describeRedis(address), hosts, reports);
  return {
    servers: servers.map((server) => ({ ...server, disk: readReport(DISK, server.host, reports) })),
    sentinels: readReports(describeSentinel(address), hosts, reports),
  };
}
