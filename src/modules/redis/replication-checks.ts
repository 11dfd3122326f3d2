import { listHosts, listProblems, testEach, type Check } from '../shared/checks.ts';
import { attempt, fail, unknown, type Findings } from '../shared/findings.ts';
import { nameAt } from '../shared/primary.ts';
import { SERVER_COUNT } from '../shared/roles.ts';
import { formatPeer, matchPeers, testWrites, type Cluster } from './cluster.ts';
import type { Server } from './nodes.ts';
import { LINK_IDLE_SECONDS_MAX } from './primary.ts';

const REPLICA_COUNT = SERVER_COUNT - 1;
const MIB = 1024 ** 2;

/** A replica must lag less than this. */
const LAG_BYTES_MAX = MIB;

/** The highest `min-replicas-max-lag` that passes, in seconds. */
const MIN_REPLICAS_MAX_LAG_MAX = 10;

function testLink({ host: { name }, facts }: Server, cluster: Cluster): Findings {
  const { master_host: followed, master_link_status: link } = facts;
  if (cluster.primary !== undefined && followed !== cluster.primary.host.privateIp) {
    return fail(`${name} follows ${nameAt(cluster, followed)}, not the primary`);
  }
  if (link !== 'up') return fail(`${name} is not connected to the primary`);
  const seconds = facts.master_last_io_seconds_ago;
  return seconds >= LINK_IDLE_SECONDS_MAX && fail(`${name} has received nothing from the primary for ${seconds} s`);
}

/** Compares the replicas that are online according to the primary with our other nodes. */
function matchOnlineReplicas({ servers, primary }: Cluster) {
  const online = primary?.facts.replicas.filter(({ state }) => state === 'online') ?? [];
  const others = servers.filter((server) => server !== primary);
  return matchPeers(others, online, 'redis');
}

function testSetting(
  { host, facts }: Server,
  name: 'min-replicas-to-write' | 'min-replicas-max-lag',
  most: number,
): Findings {
  return attempt(() => {
    const setting = `${host.name} has ${name} ${facts[name]}`;
    return facts[name] < 1 ? fail(`${setting}, below 1`) : facts[name] > most && fail(`${setting}, above ${most}`);
  });
}

/** Redis counts any replica as good, also one that can't take over: `ours` is how many of our nodes keep up. */
function testGoodReplicas({ host, facts }: Server, ours: number): Findings {
  if (facts.min_slaves_good_slaves > 0)
    return ours === 0 && fail(`Only replicas outside the cluster keep up with ${host.name}`);
  return fail(`${host.name} rejects all writes, because no replica keeps up`, {
    fix: 'Bring a replica back, or see "Only one node is left" in docs/incidents/redis.md.',
  });
}

/** The sources are in redis.io, Redis replication. */
export const REPLICATION_CHECKS: Check<Cluster>[] = [
  // INFO replication
  {
    id: 'replica-links',
    title: 'Replicas are connected',
    failure: 'A Redis replica is not connected to the primary',
    criterion: `both replicas follow the primary, with the link up and active in the last ${LINK_IDLE_SECONDS_MAX} s`,
    gates: ['failover', 'restart'],
    isBeyondDeploy: true,
    assess(cluster) {
      const { servers, primaries, primary, primaryName, missingPrimary } = cluster;
      const replicas = servers.filter((server) => !primaries.includes(server));
      const { findings, value } = testEach(replicas, (replica) => testLink(replica, cluster));
      return {
        findings: [testWrites(cluster, 'replica-links'), findings, missingPrimary],
        value: { ok: primary === undefined ? 0 : value.ok, of: REPLICA_COUNT },
        passText: `${listHosts(replicas).join(' and ')} follow ${primaryName}`,
      };
    },
  },

  // master_repl_offset
  {
    id: 'replication-lag',
    title: 'Replication lag is low',
    failure: 'Redis replication lag is high',
    criterion: `both replicas are online and less than ${LAG_BYTES_MAX / MIB} MiB behind the primary`,
    gates: ['failover'],
    isBeyondDeploy: true,
    assess(cluster) {
      const { servers, primary, primaryName, missingPrimary } = cluster;
      // Of every server, so that an unreachable replica doesn't pass as one that keeps up.
      const problems = listProblems(servers);
      if (primary === undefined) return { findings: [problems, missingPrimary], value: 'unknown' };

      const { ours, outsiders, missing } = matchOnlineReplicas(cluster);
      const written = primary.known.master_repl_offset;
      const lags = ours.flatMap(({ ip, offset }) =>
        written === undefined || offset === undefined ? [] : { name: nameAt(cluster, ip), bytes: written - offset },
      );
      const isMeasured = written !== undefined && lags.length === ours.length;
      const highest = Math.max(0, ...lags.map(({ bytes }) => bytes));
      return {
        findings: [
          problems,
          missing.length > 0 && fail(`Not replicating from ${primaryName}: ${missing.join(', ')}`),
          !isMeasured && unknown(`${primaryName} did not report its offsets`),
          lags.map(
            ({ name, bytes }) => bytes >= LAG_BYTES_MAX && fail(`${name} is ${(bytes / MIB).toFixed(1)} MiB behind`),
          ),
        ],
        value: isMeasured ? String(highest) : 'unknown',
        passText: `The replicas are at most ${highest} bytes behind`,
        outsiders: outsiders.map(formatPeer),
      };
    },
  },

  // Allow writes only with N attached replicas; our own measurement. No gate: an adopted cluster may lack the setting.
  {
    id: 'min-replicas',
    title: 'Writes are protected by a replica',
    failure: 'Redis writes are not protected by a replica',
    criterion: `a replica keeps up, min-replicas-to-write >= 1, min-replicas-max-lag <= ${MIN_REPLICAS_MAX_LAG_MAX}`,
    isSetting: true,
    manualFix:
      'While both replicas are in sync, set `min-replicas-to-write 1` and `min-replicas-max-lag 10` on each node.',
    assess(cluster) {
      const { running, primary, missingPrimary } = cluster;
      const { findings } = testEach(running, (server) => [
        testSetting(server, 'min-replicas-to-write', REPLICA_COUNT),
        testSetting(server, 'min-replicas-max-lag', MIN_REPLICAS_MAX_LAG_MAX),
      ]);
      if (primary === undefined) return { findings: [findings, missingPrimary], value: 'unknown' };
      // Redis only counts good replicas when it needs some.
      if (primary.known['min-replicas-to-write'] === 0) return { findings, value: 'off' };

      const maxLag = primary.known['min-replicas-max-lag'] ?? MIN_REPLICAS_MAX_LAG_MAX;
      const ok = matchOnlineReplicas(cluster).ours.filter(({ lag }) => lag !== undefined && lag <= maxLag).length;
      return {
        findings: [findings, attempt(() => testGoodReplicas(primary, ok))],
        value: primary.known.min_slaves_good_slaves === undefined ? 'unknown' : { ok, of: REPLICA_COUNT },
        passText: `Writes need a replica, and ${ok} of ${REPLICA_COUNT} keep up`,
      };
    },
  },
];
