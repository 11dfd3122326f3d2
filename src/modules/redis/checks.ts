import type { CheckSpec } from '../contract/checks.ts';

/** Seconds since a replica last heard from its primary; Sentinel pings every second. */
export const LINK_IDLE_SECONDS_MAX = 10;

/** A replica must lag less than this. */
export const LAG_BYTES_MAX = 1024 * 1024;

/**
 * Used share of Redis' memory limit (of the host's memory if there is none) from which `memory` warns, and from which
 * it fails.
 */
export const MEMORY_SHARE_WARN = 0.85;
export const MEMORY_SHARE_MAX = 0.95;

/** The highest `min-replicas-max-lag` that passes, in seconds. */
export const MIN_REPLICAS_MAX_LAG_MAX = 10;

/**
 * Every Sentinel must have known the primary for this long before the next failover: the time in which Sentinel
 * corrects an old primary. Its own pause (2 x failover-timeout) only applies after a failed failover.
 */
export const SETTLED_SECONDS_MIN = 10;

/**
 * Seconds after which the last result of a HAProxy's timer is stale, and after which `unknown` turns from a warning
 * into a failure.
 */
export const UPDATE_STALE_SECONDS = 10;
export const UPDATE_UNKNOWN_SECONDS_MAX = 10;

const SENTINEL_DOC = 'redis.io, High availability with Redis Sentinel';
const REPLICATION_DOC = 'redis.io, Redis replication';
const MEASURED = 'our own measurement (README.md of this module)';
const OWN_LIMIT = 'judgement, see README.md of this module';

/** The module's checks, in the order of `assessRedis`'s results. */
export const CHECKS: readonly CheckSpec[] = [
  {
    id: 'one-primary',
    title: 'One primary',
    failure: 'Redis does not have exactly one primary',
    criterion: 'exactly one of the three Redis nodes has the role `master`',
    source: `${REPLICATION_DOC}: ROLE`,
  },
  {
    id: 'sentinels-agree',
    title: 'Sentinels agree on the primary',
    failure: 'The Sentinels do not agree on the primary',
    criterion: 'all three Sentinels report the same address, and Redis has the role `master` there',
    source: `${SENTINEL_DOC}: SENTINEL GET-MASTER-ADDR-BY-NAME, and clients must verify with ROLE`,
  },
  {
    id: 'ckquorum',
    title: 'Every Sentinel has a quorum',
    failure: 'A Sentinel has no quorum for a failover',
    criterion: 'SENTINEL CKQUORUM returns OK on all three Sentinels',
    source: `${SENTINEL_DOC}: the command for monitoring`,
  },
  {
    id: 'sentinel-peers',
    title: 'Sentinels see all nodes',
    failure: 'A Sentinel does not see all nodes',
    criterion: 'each Sentinel sees the other two and both replicas, and its only flag for the primary is `master`',
    source: `${SENTINEL_DOC}: SENTINEL MASTER, SENTINELS and REPLICAS`,
  },
  {
    id: 'tilt',
    title: 'No Sentinel is in TILT mode',
    failure: 'A Sentinel is in TILT mode',
    criterion: 'sentinel_tilt is 0 on all three Sentinels; in TILT mode, a Sentinel takes no part in failovers',
    source: `${SENTINEL_DOC}: TILT mode`,
  },
  {
    id: 'settled',
    title: `No failover in the last ${SETTLED_SECONDS_MIN} s`,
    failure: 'Redis has just failed over',
    criterion: `every Sentinel has known the primary for ${SETTLED_SECONDS_MIN} s, and none is running a failover`,
    source: `${SENTINEL_DOC}: SENTINEL MASTER, role-reported-time and flags; the limit is ${OWN_LIMIT}`,
  },
  {
    id: 'replica-links',
    title: 'Replicas are connected',
    failure: 'A Redis replica is not connected to the primary',
    criterion: `both replicas follow the primary, with the link up and active in the last ${LINK_IDLE_SECONDS_MAX} s`,
    source: `${REPLICATION_DOC}: INFO replication; the limit is ${OWN_LIMIT}`,
  },
  {
    id: 'replication-lag',
    title: 'Replication lag is low',
    failure: 'Redis replication lag is high',
    criterion: `both replicas are online and less than ${LAG_BYTES_MAX / 1024 ** 2} MiB behind the primary`,
    source: `${REPLICATION_DOC}: master_repl_offset; the limit is ${OWN_LIMIT}`,
  },
  {
    id: 'min-replicas',
    title: 'Writes are protected by a replica',
    failure: 'Redis writes are not protected by a replica',
    criterion: `a replica keeps up, min-replicas-to-write >= 1, min-replicas-max-lag <= ${MIN_REPLICAS_MAX_LAG_MAX}`,
    source: `${REPLICATION_DOC}: allow writes only with N attached replicas; ${MEASURED}`,
    isSetting: true,
  },
  {
    id: 'persistence',
    title: 'Persistence works',
    failure: 'Redis persistence is not working',
    criterion:
      'on all nodes: the data is there and not loading, its volume is mounted, and the last writes to disk succeeded',
    source: 'redis.io, Redis persistence: INFO persistence',
  },
  {
    id: 'memory',
    title: 'Enough memory',
    failure: 'Redis is low on memory',
    criterion:
      `less than ${MEMORY_SHARE_WARN * 100}% of maxmemory is used, or of the host's memory without that limit ` +
      `(fails at ${MEMORY_SHARE_MAX * 100}%)`,
    source: `redis.io, Key eviction: maxmemory; the limit is ${OWN_LIMIT}`,
    isCause: true,
  },
  {
    id: 'eviction',
    title: 'Keys are never evicted',
    failure: 'Redis has a policy that evicts keys',
    criterion: 'maxmemory-policy is noeviction on all nodes',
    source: 'redis.io, Key eviction: eviction policies',
    isSetting: true,
  },
  {
    id: 'password',
    title: 'Redis and Sentinel require a password',
    failure: 'Redis or Sentinel does not require a password',
    criterion: 'every Redis and Sentinel rejects a PING without a password',
    source: `redis.io, Redis security; ${SENTINEL_DOC}: authentication`,
    isSetting: true,
  },
  {
    id: 'keeps-state',
    title: 'Roles and data survive a restart',
    failure: 'Redis or Sentinel loses its state on a restart',
    criterion:
      'every Redis has an append-only file and would start in its current role, ' +
      "and every Sentinel's file has the last failover",
    source: `${SENTINEL_DOC}: Sentinel persistent state; ${MEASURED}`,
    isSetting: true,
  },
  {
    id: 'haproxy-points-to-primary',
    title: 'HAProxy routes to the primary',
    failure: 'HAProxy does not route to the primary',
    criterion: 'the run_id behind port 6379 of each HAProxy is that of the only primary',
    source: `redis.io, INFO server: run_id; ${MEASURED}`,
    isVital: true,
  },
  {
    id: 'entry-follows',
    title: 'HAProxy would follow a failover',
    failure: 'HAProxy would not follow a Redis failover',
    criterion:
      'the configuration that each HAProxy runs has all nodes behind port 6379, checks them for `role:master` and a ' +
      'connected replica, and closes the sessions of a node that fails the check',
    source: `HAProxy configuration manual: option tcp-check; ${MEASURED}`,
  },
  {
    id: 'update-primary',
    title: 'HAProxy tracks the primary',
    failure: 'HAProxy does not track the primary',
    criterion: `redis-update-master on each HAProxy found the primary at most ${UPDATE_STALE_SECONDS} s ago; an adopted one may rely on its health check`,
    source: `the platform's redis-update-master; ${MEASURED}`,
  },
];
