import { eachNodeIn, listHosts, listProblems, matchNodes, reportOn, testEach, type Check } from '../shared/checks.ts';
import { findUnwritable } from '../shared/disk.ts';
import { attempt, cause, fail, unknown, warn, type Finding, type Findings } from '../shared/findings.ts';
import { tally } from '../shared/primary.ts';
import { SERVER_COUNT } from '../shared/roles.ts';
import { onPrimary, patroniName, type Cluster, type Patroni, type Route, type Server, type Stream } from './cluster.ts';

const eachNode = eachNodeIn<Cluster>();

const REPLICA_COUNT = SERVER_COUNT - 1;

/** A replica must lag less than this; Patroni promotes none that lags more (`maximum_lag_on_failover`). */
const LAG_BYTES_MAX = 1024 ** 2;

const toNames = (entries: readonly { name: string }[]): string[] => entries.map(({ name }) => name);

const isStreaming = ({ state }: Stream): boolean => state === 'streaming';

/** Whether commits wait for this stream. */
export const isAwaited = (stream: Stream): boolean =>
  isStreaming(stream) && (stream.sync === 'sync' || stream.sync === 'quorum');

/** Compares a list of names in Patroni with these servers. */
function matchByName<Entry extends { name: string }>(cluster: Cluster, servers: Server[], listed: Entry[]) {
  return matchNodes(servers, listed, ({ host }, { name }) => patroniName(cluster, host) === name);
}

/** Tells the primary's streams to our replicas from its others. */
function matchStreams(cluster: Cluster, isWanted: (stream: Stream) => boolean = () => true) {
  const { servers, primary } = cluster;
  const replicas = servers.filter((server) => server !== primary);
  return matchByName(cluster, replicas, primary?.facts.replicas.filter(isWanted) ?? []);
}

/** The names of the replicas that don't stream from the primary; none without a primary. */
export function listDetached(cluster: Cluster): string[] {
  return cluster.primary === undefined ? [] : matchStreams(cluster, isStreaming).missing;
}

/** Why a replica that doesn't stream never will, if that is known. */
function explainDetached({ servers, setups, primary }: Cluster, name: string): Findings {
  const repair = { name: 'rebuild', target: name };
  if (reportOn(setups, name)?.known.rebuilding === true)
    return cause(`The rebuild of ${name} is unfinished`, { repair });
  const { position = Infinity, restores = false } = reportOn(servers, name)?.known ?? {};
  if (position >= (primary?.known['oldest-wal'] ?? 0)) return undefined;
  const gone = 'the primary no longer has the WAL it needs';
  if (!restores) return cause(`${name} can't catch up: ${gone}`, { repair });
  return cause(`${name} can only catch up from the archive: ${gone}`, {
    fix: `If its log shows no progress, type \`repair postgresql ${name}\`.`,
  });
}

/**
 * A replica that follows the primary without a connection to it. That is normal just after a failover. But Patroni also
 * leaves it so for good if it can't follow the WAL of two quick promotions, which only its log shows.
 */
function adviseOnDisconnected(cluster: Cluster): Pick<Finding, 'fix'> {
  const { servers, patronis, primary, routes } = cluster;
  if (primary === undefined || [...servers, ...routes.write].some(({ problem }) => problem !== undefined)) return {};
  const followers = patronis.filter((patroni) => findLeader(patroni) === patroniName(cluster, primary.host));
  const name = matchStreams(cluster).missing.find((one) => reportOn(followers, one) !== undefined);
  if (name === undefined) return {};
  return {
    fix:
      `If ${name} doesn't reconnect within a minute, type \`services ${name}\` for its log. ` +
      `If that repeats an error about a WAL record, segment or timeline, type \`repair postgresql ${name}\`.`,
  };
}

/** Patroni takes a `failover_priority` of 0 for `nofailover`. */
export function isBarred({ known }: Patroni): boolean {
  const { nofailover, failover_priority: priority } = known.patroni?.tags ?? {};
  return Boolean(nofailover ?? Number(priority ?? 1) <= 0);
}

/** The problems of every server, so that an unreachable replica doesn't pass as a healthy one. */
function listAllProblems({ servers, missingPrimary }: Cluster): Findings {
  return [listProblems(servers), missingPrimary];
}

/** The primary according to one Patroni, or `none`. */
export function findLeader({ known: { cluster } }: Patroni): string | undefined {
  return cluster && (cluster.members.find(({ role }) => role.endsWith('leader'))?.name ?? 'none');
}

function testTimelines({ servers }: Cluster): Findings {
  const timelines = tally(servers, ({ known }) => known.timeline);
  const groups = [...timelines].map(([timeline, on]) => `${on.join(' and ')} on ${timeline}`);
  return [
    testEach(
      servers,
      ({ host, known }) => known.timeline === undefined && unknown(`${host.name} did not report its timeline`),
    ).findings,
    timelines.size > 1 && fail(`The nodes are on different timelines: ${groups.join(', ')}`),
  ];
}

function testCommits({ host, facts }: Server, { ours, outsiders }: ReturnType<typeof matchStreams>): Findings {
  const commits = `Commits on ${host.name}`;
  if (!facts.synchronous) return fail(`${commits} don't wait for a replica, so they can be lost`);
  if (ours.length > 0) return undefined;
  if (outsiders.length === 0) return fail(`${commits} wait for a synchronous replica, but none is streaming`);
  return fail(`${commits} wait only for ${toNames(outsiders).join(', ')}, so a failover can lose them`);
}

function testCommitMode({ known: { commit } }: Route): Findings {
  if (commit !== 'off' && commit !== 'local') return undefined;
  return fail(`Applications have synchronous_commit ${commit}, so a failover can lose their commits`, {
    fix: "Reset it: it may be set for the server, the applications' database or their user.",
  });
}

export const REPLICATION_CHECKS: Check<Cluster>[] = [
  // patroni.readthedocs.io, Patroni REST API: GET /cluster
  {
    id: 'members-agree',
    title: 'All nodes agree on the primary',
    failure: 'PostgreSQL nodes disagree on the primary',
    criterion: 'Patroni lists all three nodes and the same primary on each of them, and that one is not in recovery',
    gates: ['failover'],
    isBeyondDeploy: true,
    assess(cluster) {
      const { servers, patronis, primary, primaryName } = cluster;
      const outsiders: string[] = [];
      const { findings } = testEach(patronis, ({ label, facts }) => {
        const members = matchByName(cluster, servers, facts.cluster.members);
        outsiders.push(...toNames(members.outsiders));
        return members.missing.length > 0 && fail(`${label} does not list ${members.missing.join(', ')}`);
      });
      const votes = tally(patronis, findLeader);
      const opinions = [...votes].map(([leader, by]) => `${leader} according to ${by.join(' and ')}`);
      const leaderless = votes.get('none');
      const value = [...votes.keys()].join(',') || 'none';
      const isMistaken = votes.size === 1 && primary !== undefined && patroniName(cluster, primary.host) !== value;
      return {
        findings: [
          findings,
          votes.size > 1 && fail(`The nodes disagree on the primary: ${opinions.join(', ')}`),
          leaderless && fail(`Patroni on ${leaderless.join(' and ')} reports no primary`),
          isMistaken && fail(`Patroni reports ${value} as the primary, but it is ${primaryName}`),
        ],
        value,
        passText: `All ${SERVER_COUNT} nodes report ${value} as the primary`,
        outsiders,
      };
    },
  },

  // postgresql.org/docs, The Cumulative Statistics System: pg_stat_replication, and received_tli of pg_stat_wal_receiver
  {
    id: 'replicas',
    title: 'Both replicas are streaming',
    failure: 'A PostgreSQL replica is not streaming',
    criterion: 'both replicas are streaming from the primary, and all three nodes are on the same timeline',
    gates: ['failover', 'restart'],
    isBeyondDeploy: true,
    assess(cluster) {
      const { primary, primaryName } = cluster;
      const { ours, outsiders, missing } = matchStreams(cluster, isStreaming);
      const streaming = [...new Set(toNames(ours))];
      const listed = `${streaming.join(', ') || 'none'} (${streaming.length}/${REPLICA_COUNT})`;
      const tooFew = fail(`Replicas streaming from ${primaryName}: ${listed}`, adviseOnDisconnected(cluster));
      return {
        findings: [
          listAllProblems(cluster),
          primary && missing.length > 0 && tooFew,
          listDetached(cluster).map((name) => explainDetached(cluster, name)),
          testTimelines(cluster),
        ],
        faulty: listDetached(cluster),
        value: { ok: streaming.length, of: REPLICA_COUNT },
        passText: `${REPLICA_COUNT} replicas are streaming from ${primaryName}`,
        outsiders: toNames(outsiders),
      };
    },
  },

  // Patroni, dynamic configuration: maximum_lag_on_failover
  {
    id: 'replication-lag',
    title: 'Replication lag is low',
    failure: 'PostgreSQL replication lag is high',
    criterion: 'both replicas are less than 1 MB behind the primary',
    gates: ['failover'],
    isBeyondDeploy: true,
    assess(cluster) {
      const { primary, primaryName } = cluster;
      const { ours, missing } = matchStreams(cluster);
      const testLag = ({ name, lag }: Stream): Findings => {
        if (lag === undefined) return unknown(`${primaryName} did not report the lag of ${name}`);
        return lag >= LAG_BYTES_MAX && fail(`${name} is ${Math.round(lag / 1024 ** 2)} MB behind`);
      };
      const lags = ours.flatMap(({ lag }) => lag ?? []);
      const value = lags.length > 0 && lags.length === ours.length ? String(Math.max(...lags)) : 'unknown';
      return {
        findings: [
          listAllProblems(cluster),
          ours.map(testLag),
          primary && missing.length > 0 && fail(`Not connected to ${primaryName}: ${missing.join(', ')}`),
        ],
        value,
        passText: `The replicas are at most ${value} bytes behind`,
      };
    },
  },

  // Patroni, replication modes: synchronous_mode
  {
    id: 'synchronous-replica',
    title: 'Synchronous replication is on',
    failure: 'PostgreSQL commits are not replicated synchronously',
    criterion: 'commits wait for a streaming replica, so a failover loses none; platform.yaml can turn this off',
    gates: ['failover'],
    isSetting: true,
    manualFix: 'Set `synchronous_mode: true` with `patronictl edit-config`.',
    assess(cluster) {
      const { wantsSynchronous, primary, missingPrimary } = cluster;
      if (!wantsSynchronous)
        return { findings: [], value: 'off', passText: 'Synchronous replication is turned off in platform.yaml' };
      if (primary === undefined) return { findings: missingPrimary, value: 'none' };
      const awaited = matchStreams(cluster, isAwaited);
      const value = toNames(awaited.ours).join(',') || 'none';
      return {
        findings: [attempt(() => testCommits(primary, awaited)), cluster.routes.write.map(testCommitMode)],
        value,
        passText: `Commits wait for ${value}`,
      };
    },
  },

  // Patroni, YAML Configuration Settings: Tags
  {
    id: 'candidates',
    title: 'A replica may take over',
    failure: 'No PostgreSQL replica can take over',
    criterion: 'no replica has a full or read-only disk, or the tag nofailover (a warning if only one has it)',
    gates: ['failover'],
    isBeyondDeploy: true,
    assess: onPrimary((primary, { patronis, disks }) => {
      const replicas = patronis.filter(({ host }) => host !== primary.host);
      // It may go on streaming for a while, but would crash as the primary.
      const unwritable = disks.filter(({ host }) => host !== primary.host).map(findUnwritable);
      const barred = listHosts(replicas.filter(isBarred));
      const fix = "Remove the tag from Patroni's configuration file, then reload Patroni.";
      const findings =
        barred.length === REPLICA_COUNT
          ? cause(`No replica can take over: ${barred.join(' and ')} have the tag nofailover`, { fix })
          : barred.map((name) => warn(`${name} can't take over: it has the tag nofailover`));
      return {
        findings: [findings, replicas.map(({ hostProblem }) => hostProblem), unwritable],
        value: { ok: REPLICA_COUNT - barred.length, of: REPLICA_COUNT },
        passText: 'No replica has the tag nofailover',
      };
    }),
  },

  // Patroni REST API: pause and scheduled_switchover of GET /cluster, pending_restart of GET /patroni
  eachNode('patronis', {
    id: 'not-paused',
    title: 'Patroni is not paused',
    failure: 'Patroni is paused, or a change is pending',
    criterion: 'no node reports a pause or a scheduled switchover; a pending restart is a warning',
    gates: ['failover', 'restart'],
    isBeyondDeploy: true,
    test: ({ host, label, facts: { cluster, patroni } }) => [
      cluster.pause && fail(`${label} is paused and won't fail over (patronictl resume)`),
      cluster.scheduled_switchover !== undefined && fail(`${label} reports a scheduled switchover`),
      patroni.pending_restart &&
        warn(`PostgreSQL on ${host.name} needs a restart to apply a setting (patronictl restart, replicas first)`),
    ],
  }),
];
