import * as z from 'zod';
import { PROXY, UPDATER } from '../../src/modules/redis/cluster.ts';
import { describeRedis, describeSentinel } from '../../src/modules/redis/nodes.ts';
import { text, type Subject } from '../../src/modules/shared/facts.ts';

// This file builds the facts of a healthy Redis cluster, for both the demo and the unit tests. Most values are the examples in the
// module's schemas, so a new fact needs no change here.

type Facts = Record<string, string>;

/** A node of the cluster, with its private IP and the `run_id` of its Redis. */
export interface RedisNode {
  address: string;
  runId: string;
}

/** The private IPs of the nodes on which Redis runs, with the primary first, and of the nodes on which Sentinel runs. */
export interface Topology {
  servers: readonly string[];
  sentinels: readonly string[];
}

/** The replication offset of both replicas. They are 142 bytes behind the example of `master_repl_offset`. */
const REPLICA_OFFSET = 54_313;

/** Returns the facts that have an example in the subject's schema, and the fact that the subject's program responds. */
function listExamples({ program, key = '', facts }: Subject<z.ZodRawShape>): Facts {
  const examples = Object.entries(facts).flatMap(([name, schema]): [string, string][] => {
    const example = z.globalRegistry.get(schema)?.example;
    return typeof example === 'string' ? [[`${key}.${name}`, example]] : [];
  });
  return { ...(program !== undefined && { [key]: 'answers' }), ...Object.fromEntries(examples) };
}

function listRoleFacts(address: string, { servers: [primary = '', ...replicas] }: Topology): Facts {
  if (address !== primary) {
    return {
      'redis.role': 'slave',
      'redis.master_host': primary,
      'redis.saved-primary': primary,
      'redis.master_link_status': 'up',
      'redis.master_last_io_seconds_ago': '1',
      'redis.min_slaves_good_slaves': '0',
    };
  }
  const listed = replicas.map((replica) => `ip=${replica},port=6379,state=online,offset=${REPLICA_OFFSET},lag=0`);
  return {
    'redis.role': 'master',
    'redis.saved-primary': 'none',
    'redis.min_slaves_good_slaves': String(replicas.length),
    ...(listed.length > 0 && { 'redis.replicas': listed.join(' ') }),
  };
}

/** Returns the fact `sentinel.peers` of the Sentinel at this address, which lists the other Sentinels and the replicas. */
export function listPeers(address: string, { servers: [primary], sentinels }: Topology): string {
  return [
    ...sentinels.filter((one) => one !== address).map((one) => `ip=${one},port=26379,role=sentinel,state=up`),
    ...sentinels.filter((one) => one !== primary).map((one) => `ip=${one},port=6379,role=replica,state=candidate`),
  ].join(' ');
}

/** Returns what a healthy node reports about its Redis. */
export function listRedisFacts({ address, runId }: RedisNode, topology: Topology): Facts {
  return { ...listExamples(describeRedis(text)), 'redis.run_id': runId, ...listRoleFacts(address, topology) };
}

/** Returns what a healthy node reports about its Sentinel. */
export function listSentinelFacts({ address }: RedisNode, topology: Topology): Facts {
  const [primary = ''] = topology.servers;
  return {
    ...listExamples(describeSentinel(text)),
    'sentinel.ip': primary,
    'sentinel.saved-primary': primary,
    'sentinel.peers': listPeers(address, topology),
  };
}

/** Returns what a healthy proxy reports while it routes to this primary. */
export function listProxyFacts({ address, runId }: RedisNode): Facts {
  return { ...listExamples(PROXY), 'proxy.run_id': runId, ...listExamples(UPDATER), 'updater.master': address };
}
