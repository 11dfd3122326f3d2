import { eachNodeIn, nameNodes, testEach, type Check } from '../shared/checks.ts';
import { findUnwritable } from '../shared/disk.ts';
import { attempt, cause, fail, unknown, warn, type Findings } from '../shared/findings.ts';
import { testNetwork } from '../shared/network.ts';
import { nameAt, tally } from '../shared/primary.ts';
import { SERVER_COUNT } from '../shared/roles.ts';
import { formatPeer, matchPeers, type Cluster } from './cluster.ts';
import type { Sentinel } from './nodes.ts';

const eachNode = eachNodeIn<Cluster>();

/**
 * Every Sentinel must have known the primary for this long before the next failover: the time in which Sentinel
 * corrects an old primary. Its own pause (2 x failover-timeout) only applies after a failed failover.
 */
const SETTLED_SECONDS_MIN = 10;

/** Whether the address that Sentinels report is that of a primary. */
function testElected({ servers }: Cluster, address: string): Findings {
  const server = servers.find(({ host }) => host.privateIp === address);
  if (server === undefined) return fail(`The Sentinels' primary, ${address}, is not in the inventory`);
  const { host, hostProblem, known } = server;
  if (hostProblem !== undefined) return unknown(`Could not check whether ${host.name} is the primary`);
  const actual = known.role === undefined ? 'its role is unknown' : 'it is a replica';
  return known.role !== 'master' && fail(`The Sentinels report ${host.name} as the primary, but ${actual}`);
}

/** Compares the Sentinels and replicas that one Sentinel knows with our nodes. */
function matchKnownPeers({ host, facts: { peers, ip } }: Sentinel, { servers }: Cluster) {
  const withRole = (role: string) => peers.filter((peer) => peer.role === role);
  const others = servers.filter((server) => server.host !== host);
  const followers = servers.filter((server) => server.host.privateIp !== ip);
  return {
    sentinels: matchPeers(others, withRole('sentinel'), 'sentinel'),
    replicas: matchPeers(followers, withRole('replica'), 'redis'),
  };
}

function testKnownPeers(label: string, { sentinels, replicas }: ReturnType<typeof matchKnownPeers>): Findings {
  const missing = [
    ...sentinels.missing.map((name) => `Sentinel on ${name}`),
    ...replicas.missing.map((name) => `Redis on ${name}`),
  ];
  const down = sentinels.outsiders.filter(({ state }) => state === 'down').map(formatPeer);
  const candidates = replicas.outsiders.filter(({ state }) => state === 'candidate').map(formatPeer);
  return [
    missing.length > 0 && fail(`${label} does not see ${missing.join(', ')}`),
    down.map((peer) => fail(`${label} counts ${peer} for its majority, which is down (SENTINEL RESET removes it)`)),
    candidates.map((peer) =>
      warn(`Sentinel may promote ${peer}, which HAProxy does not route to: set replica-priority 0 there`),
    ),
  ];
}

/** Sentinel would also promote a replica whose disk takes no writes. */
function testCandidates({ servers, primary }: Cluster): Findings {
  const replicas = servers.filter((server) => server !== primary);
  if (replicas.some(({ known }) => known.slave_priority !== 0)) return replicas.map(({ disk }) => findUnwritable(disk));
  return cause(`No replica can take over: ${nameNodes(replicas)} have replica-priority 0`, {
    fix: 'Run `CONFIG SET replica-priority 100` and `CONFIG REWRITE` there.',
  });
}

/** The sources are in redis.io, High availability with Redis Sentinel. */
export const SENTINEL_CHECKS: Check<Cluster>[] = [
  // SENTINEL GET-MASTER-ADDR-BY-NAME, and clients must verify with ROLE
  {
    id: 'sentinels-agree',
    title: 'Sentinels agree on the primary',
    failure: 'The Sentinels do not agree on the primary',
    criterion: 'all three Sentinels report the same address, and Redis has the role `master` there',
    gates: ['failover'],
    isBeyondDeploy: true,
    assess(cluster) {
      const votes = tally(cluster.sentinels, ({ known }) => known.ip);
      const addresses = [...votes.keys()];
      const opinions = [...votes].map(
        ([address, by]) => `${nameAt(cluster, address)} according to ${by.join(' and ')}`,
      );
      return {
        findings: [
          testEach(
            cluster.sentinels,
            ({ label, known }) => known.ip === undefined && unknown(`${label} did not report a primary`),
          ).findings,
          votes.size > 1 && fail(`The Sentinels disagree about the primary: ${opinions.join(', ')}`),
          addresses.map((address) => testElected(cluster, address)),
        ],
        value: { ok: Math.max(0, ...[...votes.values()].map(({ length }) => length)), of: SERVER_COUNT },
        passText: `All Sentinels report ${addresses.map((address) => nameAt(cluster, address)).join(', ')} as primary`,
      };
    },
  },

  // The command for monitoring
  eachNode('sentinels', {
    id: 'ckquorum',
    title: 'Every Sentinel has a quorum',
    failure: 'A Sentinel has no quorum for a failover',
    criterion: 'SENTINEL CKQUORUM returns OK on all three Sentinels',
    gates: ['failover'],
    test: ({ label, facts }) => facts.ckquorum !== 'ok' && fail(`${label} has no quorum (${facts.ckquorum})`),
  }),

  // SENTINEL MASTER, SENTINELS and REPLICAS
  {
    id: 'sentinel-peers',
    title: 'Sentinels see all nodes',
    failure: 'A Sentinel does not see all nodes',
    criterion:
      'each Sentinel sees the other two and both replicas, of which it may promote one, and its only flag for the primary is `master`',
    gates: ['failover'],
    isBeyondDeploy: true,
    assess(cluster) {
      const outsiders: string[] = [];
      const tested = testEach(cluster.sentinels, (sentinel) => {
        const { label, facts } = sentinel;
        return [
          attempt(() => {
            const peers = matchKnownPeers(sentinel, cluster);
            outsiders.push(...[...peers.sentinels.outsiders, ...peers.replicas.outsiders].map(formatPeer));
            return testKnownPeers(label, peers);
          }),
          attempt(() => facts.flags !== 'master' && fail(`${label} has these flags for the primary: ${facts.flags}`)),
        ];
      });
      const others = SERVER_COUNT - 1;
      return {
        ...tested,
        findings: [tested.findings, testNetwork(cluster.networks), testCandidates(cluster)],
        outsiders,
        passText: `Each Sentinel sees ${others} others and ${others} replicas`,
      };
    },
  },

  // TILT mode
  eachNode('sentinels', {
    id: 'tilt',
    title: 'No Sentinel is in TILT mode',
    failure: 'A Sentinel is in TILT mode',
    criterion: 'sentinel_tilt is 0 on all three Sentinels; in TILT mode, a Sentinel takes no part in failovers',
    gates: ['failover'],
    isBeyondDeploy: true,
    test: ({ label, facts }) => facts.tilt && fail(`${label} is in TILT mode`),
  }),

  // SENTINEL MASTER: role-reported-time and flags
  {
    id: 'settled',
    title: `No failover in the last ${SETTLED_SECONDS_MIN} s`,
    failure: 'Redis has just failed over',
    criterion: `every Sentinel has known the primary for ${SETTLED_SECONDS_MIN} s, and none is running a failover`,
    gates: ['failover'],
    isBeyondDeploy: true,
    assess({ sentinels }) {
      const secondsSettled = ({ facts }: Sentinel) => Math.floor(facts['role-reported-time'] / 1000);
      const tested = testEach(sentinels, (sentinel) => {
        const { label, known } = sentinel;
        const seconds = secondsSettled(sentinel);
        if (known.flags?.includes('failover_in_progress')) return fail(`${label} is running a failover`);
        return seconds < SETTLED_SECONDS_MIN && fail(`${label} saw a failover ${seconds} s ago`);
      });
      if (tested.findings.length > 0) return tested;
      const youngest = Math.min(...sentinels.map(secondsSettled));
      return { findings: [], value: `${youngest}s`, passText: `No failover in the last ${youngest} s` };
    },
  },
];
