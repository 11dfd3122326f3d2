import { eachNodeIn, measureEach, skipStopped, testEach, type Check } from '../shared/checks.ts';
import { findUnwritable, testMounted } from '../shared/disk.ts';
import { attempt, cause, fail, grade, unknown, warn, type Assessment, type Findings } from '../shared/findings.ts';
import { nameAt } from '../shared/primary.ts';
import { testWrites, type Cluster } from './cluster.ts';
import { cannotSave } from './errors.ts';
import type { Sentinel, Server } from './nodes.ts';
import { hasSaved } from './primary.ts';

const eachNode = eachNodeIn<Cluster>();

/** Used share of Redis' memory limit (of the host's memory if there is none) from which `memory` warns, and fails. */
const MEMORY_SHARE = { warn: 0.85, fail: 0.95 };

/** Used share of `maxclients` from which `memory` warns. */
const CONNECTION_SHARE_WARN = 0.8;

const formatPercent = (share: number): string => `${Math.round(share * 100)}%`;

/** Tests every Redis and every Sentinel that is not down, and counts them together. */
function testBoth(
  { running, sentinels }: Cluster,
  tests: { redis: (server: Server) => Findings; sentinel: (sentinel: Sentinel) => Findings },
): Assessment {
  const redis = testEach(running, tests.redis);
  const sentinel = testEach(skipStopped(sentinels), tests.sentinel);
  return {
    findings: [redis.findings, sentinel.findings],
    value: { ok: redis.value.ok + sentinel.value.ok, of: redis.value.of + sentinel.value.of },
  };
}

/** A missing volume is the better explanation of an empty directory. */
function testHasData({ host, facts: { empty }, disk }: Server): Findings {
  if (empty === undefined || disk.facts.unmounted !== undefined) return undefined;
  return cause(`${empty} has lost its data on ${host.name}`);
}

function testConnections({ label, known: { connected_clients: used = 0, maxclients = Infinity } }: Server): Findings {
  return used >= maxclients * CONNECTION_SHARE_WARN && warn(`${label} uses ${used} of ${maxclients} connections`);
}

/** Compares the role in which a Redis would start with its current one. */
function testSavedRole({ label, known }: Server, cluster: Cluster): Findings {
  const { 'saved-primary': saved, master_host: current = 'none' } = known;
  if (!known['has-file'] || saved === current) return undefined;
  if (saved === undefined) return unknown(`Could not read the configuration file of ${label}`);
  const role = (primary: string) => (primary === 'none' ? 'a primary' : `a replica of ${nameAt(cluster, primary)}`);
  return fail(`${label} is ${role(current)}, but would restart as ${role(saved)}`);
}

/**
 * None of these gates a failover: a node with a failing disk or full memory must still be able to hand over, and an
 * adopted cluster may lack our settings. Among these checks, only `persistence` reports a Redis that is down.
 */
export const NODE_CHECKS: Check<Cluster>[] = [
  // redis.io, Redis persistence: INFO persistence
  {
    id: 'persistence',
    title: 'Persistence works',
    failure: 'Redis persistence is not working',
    criterion:
      'on all nodes: the data is there and not loading, its volume is mounted, and the last writes to disk succeeded',
    isBeyondDeploy: true,
    assess(cluster) {
      // Such a disk explains the node's own error.
      const servers = cluster.servers.map((server) => ({
        ...server,
        problem: findUnwritable(server.disk) ?? server.problem,
      }));
      const { findings, value } = testEach(servers, ({ host, label, facts }) => [
        attempt(() => facts.loading && fail(`${label} is still loading its data`)),
        attempt(() => facts.aof_last_write_status !== 'ok' && cannotSave(host)),
        attempt(() => facts.rdb_last_bgsave_status !== 'ok' && cannotSave(host)),
      ]);
      return {
        findings: [
          servers.map(({ disk }) => [testMounted(disk), findUnwritable(disk)]),
          testWrites(cluster, 'persistence'),
          servers.map(testHasData),
          findings,
        ],
        value,
        passText: 'The last writes to disk succeeded on all nodes',
      };
    },
  },

  // redis.io, Key eviction: maxmemory
  {
    id: 'memory',
    title: 'Enough memory and connections',
    failure: 'Redis is low on memory',
    criterion:
      `less than ${formatPercent(MEMORY_SHARE.warn)} of maxmemory is used, or of the host's memory without that limit ` +
      `(fails at ${formatPercent(MEMORY_SHARE.fail)}), and less than ${formatPercent(CONNECTION_SHARE_WARN)} of maxclients`,
    isCause: true,
    assess(cluster) {
      const { running } = cluster;
      const { findings, measured } = measureEach(
        running,
        ({ facts }) => facts.used_memory / (facts.maxmemory || facts.total_system_memory),
        (share, { label }) => grade(share, MEMORY_SHARE, `${label} uses ${formatPercent(share)} of its memory`),
      );
      const value = formatPercent(Math.max(0, ...measured));
      return {
        findings: [testWrites(cluster, 'memory'), findings, running.map(testConnections)],
        value,
        passText: `At most ${value} of the memory is used`,
      };
    },
  },

  // redis.io, Key eviction: eviction policies
  eachNode('running', {
    id: 'eviction',
    title: 'Keys are never evicted',
    failure: 'Redis has a policy that evicts keys',
    criterion: 'maxmemory-policy is noeviction on all running nodes',
    isSetting: true,
    manualFix:
      'Without eviction, a full Redis refuses writes. If it is well under `maxmemory` and not just a cache, set `maxmemory-policy noeviction` on each node.',
    test: ({ label, facts: { maxmemory_policy: policy } }) =>
      policy !== 'noeviction' && fail(`${label} has the eviction policy ${policy}`),
    passText: 'The policy is noeviction on all running nodes',
  }),

  // redis.io, Redis security; High availability with Redis Sentinel: authentication
  {
    id: 'password',
    title: 'Redis and Sentinel require a password',
    failure: 'Redis or Sentinel does not require a password',
    criterion: 'every running Redis and Sentinel rejects a PING without a password',
    isSetting: true,
    manualFix:
      "Plan a downtime: nodes, Sentinels, HAProxy, your apps and KeyBuzz's `redis.env` must all get the password together.",
    isBeyondDeploy: true,
    assess(cluster) {
      const { findings, value } = testBoth(cluster, {
        redis: ({ label, facts }) => !facts.password && fail(`${label} has no password`),
        sentinel: ({ label, facts }) => facts.password !== 'yes' && fail(`${label} has no password`),
      });
      // In protected mode a Sentinel refuses the health check too, so the test above doesn't reach it.
      const closed = cluster.sentinels
        .filter(({ known }) => known.password === 'protected')
        .map(({ label }) => fail(`${label} has no password, so its protected mode rejects the other Sentinels`));
      return { findings: [findings, closed], value, passText: 'Every running Redis and Sentinel requires a password' };
    },
  },

  // redis.io, High availability with Redis Sentinel: Sentinel persistent state; our own measurement
  {
    id: 'keeps-state',
    title: 'Roles and data survive a restart',
    failure: 'Redis or Sentinel loses its state on a restart',
    criterion:
      'every running Redis has an append-only file and would start in its current role, ' +
      "and every running Sentinel's file has the last failover",
    isSetting: true,
    manualFix:
      'Start Redis and Sentinel from files that they can rewrite. If the append-only file is off, run `CONFIG SET appendonly yes` before any restart.',
    assess(cluster) {
      const tested = testBoth(cluster, {
        redis(server) {
          const { label, facts } = server;
          return [
            attempt(
              () => !facts['has-file'] && fail(`${label} has no configuration file, so a restart resets its role`),
            ),
            attempt(() => !facts.aof_enabled && fail(`${label} has no append-only file`)),
            testSavedRole(server, cluster),
          ];
        },
        sentinel: (sentinel) =>
          !(sentinel.facts.saved && hasSaved(sentinel)) && fail(`${sentinel.label} could not save its state`),
      });
      return { ...tested, passText: 'Every running Redis and Sentinel saves its state' };
    },
  },
];
