import { count, listNames } from '../../core/text.ts';
import { matchesHost, type Host } from '../../inventory/index.ts';
import type { Refusal } from '../contract/module.ts';
import { eachNodeIn, matchNodes, testEach, type Check } from '../shared/checks.ts';
import { diskCheck, findUnwritable } from '../shared/disk.ts';
import { nodeHost, s3Host } from '../shared/dns-records.ts';
import { attempt, cause, fail, warn, type Finding, type Findings } from '../shared/findings.ts';
import { testNetwork } from '../shared/network.ts';
import { SERVER_COUNT } from '../shared/roles.ts';
import type { Cluster, Peer } from './cluster.ts';

const eachNode = eachNodeIn<Cluster>();

const isOnline = ({ state }: Peer): boolean => state === 'online';

/** `problem` says what another status than 200 means. */
const testHealth = (code: string, problem: string): Findings => code !== '200' && fail(`${problem} (HTTP ${code})`);

/** All versions that run, according to any node. */
const listVersions = ({ peers }: Cluster): string[] =>
  [...new Set(peers.filter(isOnline).map(({ version }) => version))].sort();

/** The facts of the nodes that have reported their view of the cluster. */
const listViews = ({ views }: Cluster) =>
  views.flatMap(({ problem, known }) =>
    problem === undefined && known.servers !== undefined ? [{ ...known, servers: known.servers }] : [],
  );

const matchPeers = ({ servers }: Cluster, peers: readonly Peer[]) =>
  matchNodes(servers, peers, ({ host }, peer) => matchesHost(host, peer.host));

const NOT_HEALED = fail(
  'KeyBuzz has not healed MinIO since a node started or was away, so one more failure could lose objects',
  { repair: { name: 'heal' } },
);

// MinIO, docs/metrics/healthcheck. It needs no login, so a node that rejects our password can still be live.
const live = eachNode('servers', {
  id: 'live',
  title: 'All nodes are running',
  failure: 'A MinIO node is not running',
  criterion: '/minio/health/live returns 200 on all three nodes',
  gates: ['failover'],
  test: ({ label, facts }) => testHealth(facts.live, `${label} is unhealthy`),
  passText: `All ${SERVER_COUNT} nodes are running`,
});

// MinIO, docs/metrics/healthcheck.
const quorum = eachNode('joined', {
  id: 'quorum',
  title: 'All nodes accept reads and writes',
  failure: 'A MinIO node does not accept reads or writes',
  criterion: '/minio/health/cluster and /minio/health/cluster/read return 200 on all three nodes',
  isBeyondDeploy: true,
  isVital: true,
  gates: ['failover'],
  test: ({ host, facts }) => [
    attempt(() => testHealth(facts.write, `No write quorum on ${host.name}`)),
    attempt(() => testHealth(facts.read, `No read quorum on ${host.name}`)),
  ],
  passText: `All ${SERVER_COUNT} nodes accept reads and writes`,
});

// MinIO, docs/metrics/healthcheck.
const maintenance: Check<Cluster> = {
  id: 'maintenance',
  title: 'One node can fail safely',
  failure: "MinIO can't spare another node",
  criterion:
    '/minio/health/cluster?maintenance=true returns 200 on all nodes (412: writes would stop without it), ' +
    'and no node has been away since the last heal',
  isBeyondDeploy: true,
  gates: ['failover', 'restart'],
  assess({ joined, isHealed }) {
    const { findings, value } = testEach(joined, ({ host, facts }) =>
      testHealth(facts.maintenance, `Writes would stop without ${host.name}`),
    );
    if (findings.length === 0 && !isHealed) return { findings: NOT_HEALED, value: { ...value, ok: 0 } };
    return { findings, value, passText: 'Any one node can fail safely' };
  },
};

function testPeerDrives({ host, ok, all, fault }: Peer): Findings {
  const state = ['none', 'offline'].includes(fault) ? '' : ` (${fault.replaceAll('-', ' ')})`;
  return (ok < all || all === 0) && fail(`${host} has ${ok} of ${all} drives online${state}`);
}

/** Tests the nodes and drives as the node of this name sees them. */
function testView(cluster: Cluster, name: string, peers: readonly Peer[]): Findings {
  const online = peers.filter(isOnline);
  const missing = cluster.servers
    .filter(({ host }) => !online.some((peer) => matchesHost(host, peer.host)))
    .map(({ host }) => nodeHost(host, cluster.platform));
  const outsiders = matchPeers(cluster, peers).outsiders.map(({ host }) => host);
  return [
    missing.length > 0 && fail(`${name} can't reach ${missing.join(', ')}`),
    // Such nodes hold a share of the objects, and a deploy would configure MinIO without them.
    outsiders.length > 0 && fail(`${name} sees nodes outside the inventory: ${outsiders.join(', ')}`),
    online.map(testPeerDrives),
  ];
}

/** Why a drive is offline, unless a missing volume explains it. */
function testDirectories({ servers, peers, disks }: Cluster): Findings {
  if (disks.some(({ known }) => known.unmounted !== undefined)) return undefined;
  // Otherwise only platform.yaml has the missing drive.
  const isAnyOffline = peers.some(({ ok, all }) => ok < all);
  return servers.map(({ host, known: { unowned, 'missing-drive': path } }) => [
    unowned === true && cause(`A drive of ${host.name} does not belong to the user minio`),
    isAnyOffline && path !== undefined && cause(`${path} is missing on ${host.name}`),
  ]);
}

// MinIO admin API, ServerInfo (madmin.InfoMessage).
const drives: Check<Cluster> = {
  id: 'drives',
  title: 'All drives are online',
  failure: 'A MinIO drive is offline',
  criterion: 'every node sees all nodes of the inventory online, no others, and all of their drives in state ok',
  gates: ['failover'],
  assess(cluster) {
    const views = listViews(cluster);
    const parities = [...new Set(views.flatMap(({ parity }) => parity ?? []))];
    const [parity = 0] = parities;
    const ours = views.map(({ servers }) => matchPeers(cluster, servers).ours);
    const online = Math.max(0, ...ours.map((peers) => peers.reduce((sum, { ok }) => sum + ok, 0)));
    // What MinIO reports comes first: the setting doesn't describe an adopted cluster.
    const perNode = Math.max(0, ...ours.flat().map(({ all }) => all)) || cluster.platform.minio.drivesPerNode;
    return {
      findings: [
        testEach(cluster.views, ({ host, facts }) => [
          testView(cluster, host.name, facts.servers),
          attempt(() => facts.parity === 0 && warn('Parity is 0: the loss of any drive loses objects')),
        ]).findings,
        testDirectories(cluster),
        testNetwork(cluster.networks),
        parities.length > 1 && fail(`Nodes report different parities: ${parities.join(', ')}`),
      ],
      value: { ok: online, of: SERVER_COUNT * perNode },
      passText: `All drives are online, and objects survive the loss of ${count(parity, 'drive')} (EC:${parity})`,
    };
  },
};

// Our own measurement: a node does not catch up by itself. New drives are in ServerInfo.
const healing: Check<Cluster> = {
  id: 'healing',
  title: 'All objects are healed',
  failure: 'A MinIO node may lack its part of some objects',
  criterion:
    'no node or drive has been away since KeyBuzz last healed all objects; a warning while MinIO fills a new drive',
  gates: ['failover'],
  assess(cluster) {
    const filling = cluster.peers.map(
      (peer) => peer.healing > 0 && warn(`MinIO is filling a new drive on ${peer.host}`),
    );
    // It only fails when a heal would help, and that needs all nodes and drives.
    const found = attempt(() => drives.assess(cluster).findings);
    const obstacles = ['fail', 'unknown']
      .flatMap((severity) => found.filter(({ answer }) => answer === severity))
      .map((finding): Finding => ({ ...finding, answer: 'unknown' }));
    if (obstacles.length > 0) return { findings: [obstacles, filling], value: 'unknown' };
    if (!cluster.isHealed) return { findings: [NOT_HEALED, filling], value: 'no' };
    return { findings: filling, value: 'yes', passText: 'Every node has its part of every object' };
  },
};

/** The safety rule of a heal: it needs all nodes and drives. */
export function refuseHeal(cluster: Cluster): Refusal | undefined {
  const obstacle = attempt(() => [cluster.disks.map(findUnwritable), drives.assess(cluster).findings]).find(
    ({ answer }) => answer !== 'warn',
  );
  return obstacle && { reason: `${obstacle.text}.`, fix: 'A heal needs all nodes and drives. Type `status minio`.' };
}

// MinIO admin API, ServerInfo.
const oneCluster: Check<Cluster> = {
  id: 'one-cluster',
  title: 'One cluster, one version',
  failure: 'MinIO nodes run different clusters or versions',
  criterion: 'all nodes report the same deployment ID, and the same version for every node',
  gates: ['failover'],
  assess(cluster) {
    const ids = new Set<string>();
    const { findings } = testEach(cluster.views, ({ facts }) => {
      // Without its list of nodes, its versions are unknown.
      if (facts.servers.length > 0) ids.add(facts.deployment);
      return [];
    });
    const versions = listVersions(cluster);
    const value = versions.join(',') || 'unknown';
    return {
      findings: [
        findings,
        ids.size > 1 && fail(`Nodes belong to different clusters: ${[...ids].sort().join(', ')}`),
        versions.length > 1 && fail(`Nodes run different versions: ${versions.join(', ')}`),
      ],
      value,
      passText: `One cluster, and all nodes run ${value}`,
    };
  },
};

/** An outage if nodes work, but the S3 endpoint leads to none of them. */
function testEndpoint({ servers, entries, resolvers, platform }: Cluster): Findings {
  const name = s3Host(platform);
  const addresses = resolvers.flatMap(({ known }) => known[`dns.${name}`]?.split(',') ?? []);
  const named = servers.filter(({ host }) => addresses.includes(host.privateIp));
  const working = servers.filter(({ known }) => known.write === '200');
  const isDead = entries.every(({ problem, hostProblem }) => hostProblem !== undefined || problem?.answer === 'fail');
  if (!isDead || working.length === 0 || named.some((server) => working.includes(server))) return undefined;
  // The applications of an adopted cluster may use another name or port.
  if (named.length === 0 && !servers.some(({ known }) => known.ours)) return undefined;
  const fix = `Point its DNS records at ${listNames(servers.map(({ host }) => host.privateIp))}.`;
  return cause(`${name} leads to no working node`, { isOutage: true, fix });
}

// Amazon S3 API: ListBuckets, Signature Version 4.
const entry: Check<Cluster> = {
  id: 'entry',
  title: 'The S3 endpoint works',
  failure: 'The S3 endpoint does not work',
  criterion: 'on each node, the S3 endpoint accepts a request signed with our password, and rejects an unsigned one',
  isBeyondDeploy: true,
  isSetting: true,
  manualFix: 'Check that the DNS name of the S3 endpoint points to MinIO.',
  gates: ['failover'],
  assess(cluster) {
    const { entries, platform } = cluster;
    const name = s3Host(platform);
    const { findings, value } = testEach(
      entries,
      ({ host, facts: { unsigned } }) =>
        unsigned !== '403' &&
        fail(`${name} returned HTTP ${unsigned}, not 403, to an unsigned request from ${host.name}`),
    );
    return { findings: [testEndpoint(cluster), findings], value, passText: `${name} accepts signed requests only` };
  },
};

// The platform's document, module 6. MinIO finds its own drives by these names.
const dnsRecords: Check<Cluster> = {
  id: 'dns-records',
  title: 'DNS names resolve to the nodes',
  failure: 'DNS names of MinIO have wrong addresses',
  criterion: 'on each node, the names of all nodes and s3 resolve to exactly their addresses in servers.tsv',
  isSetting: true,
  manualFix: 'Correct the DNS records or `/etc/hosts`.',
  gates: ['failover'],
  assess({ resolvers, peers, platform }) {
    const hosts = resolvers.map(({ host }) => host);
    // An adopted cluster may know a node by its address or by another name. That node doesn't need ours.
    const named = hosts.filter((node) =>
      peers.every(({ host }) => host === nodeHost(node, platform) || !matchesHost(node, host)),
    );
    const expected = [
      ...named.map((node) => ({ name: nodeHost(node, platform), addresses: [node.privateIp] })),
      { name: s3Host(platform), addresses: hosts.map(({ privateIp }) => privateIp) },
    ];
    const { findings, value } = testEach(resolvers, ({ label, facts }) =>
      expected.map(({ name, addresses }) =>
        attempt(() => {
          const found = (facts[`dns.${name}`] ?? '').split(',').sort().join(', ');
          const outcome = found === '' ? 'does not resolve' : `resolves to ${found}`;
          return found !== [...addresses].sort().join(', ') && fail(`${name} ${outcome} on ${label}`);
        }),
      ),
    );
    const records = expected.map(({ name, addresses }) => `${name} A ${addresses.join(' ')}`).join(', ');
    const advice = fail(`Deploy lb if the zone is at Hetzner, or create these records at its DNS host: ${records}`);
    return {
      findings: [findings, findings.some(({ answer }) => answer === 'fail') && advice],
      value,
      passText: 'All names resolve to the nodes',
    };
  },
};

/** Disk usage at which the check warns and fails, percent. */
const DISK_PERCENT = { warn: 80, fail: 95 };

const diskSpace = diskCheck('MinIO', DISK_PERCENT);

/** Whether the other MinIO nodes report this host's node as offline, for example because it is stopped or cut off. */
function isAway({ views }: Cluster, host: Host): boolean {
  const others = views.filter((view) => view.host.name !== host.name);
  const seen = others.flatMap(({ known }) => known.servers ?? []).filter((peer) => matchesHost(host, peer.host));
  return seen.length > 0 && !seen.some(isOnline);
}

/**
 * An outage if an unwritable disk leaves fewer than the two nodes that a write needs. The check `quorum` misses that,
 * because the health endpoints count a full drive as online.
 */
function testWritableNodes(cluster: Cluster): Findings {
  const unwritable = cluster.disks.flatMap((one) => findUnwritable(one) ?? []).at(-1);
  const writable = cluster.disks.filter((one) => findUnwritable(one) === undefined && !isAway(cluster, one.host));
  return unwritable && writable.length < 2 && { ...unwritable, isOutage: true };
}

// MinIO, deployment checklist: separate drives. The limits are our own choice, see README.md.
const disk: Check<Cluster> = {
  ...diskSpace,
  gates: ['failover'],
  failure: 'A MinIO disk may fill up or is read-only',
  criterion:
    `each drive's file system is mounted, writable and less than ${DISK_PERCENT.warn}% full (fails from ${DISK_PERCENT.fail}%); ` +
    "a warning if it is also the system's",
  assess(cluster) {
    const space = diskSpace.assess(cluster);
    const { findings } = testEach(
      cluster.disks,
      ({ label, facts }) => !facts.own && warn(`MinIO uses the system disk of ${label}, and may fill it`),
    );
    return { ...space, findings: [space.findings, findings, testWritableNodes(cluster)] };
  },
};

const END_OF_LIFE = warn(
  "MinIO gets no more security updates, and anyone who knows a user's name can write without the password. " +
    'Keep the names secret, and move to Garage, SeaweedFS or AIStor',
);

// github.com/minio/minio, README of 2026-02-12: no longer maintained.
const endOfLife: Check<Cluster> = {
  id: 'end-of-life',
  title: 'MinIO gets security updates',
  failure: 'MinIO gets no more security updates',
  criterion: 'the installed software is still maintained; MinIO is not, so this always warns',
  upkeep: 'end of life',
  assess(cluster) {
    const versions = listVersions(cluster);
    // One node's version is enough to warn, even if the others are unreachable.
    if (versions.length > 0) return { findings: END_OF_LIFE, value: versions.join(',') };
    const { findings } = testEach(cluster.views, ({ facts }) => facts.servers.length > 0 && END_OF_LIFE);
    return { findings, value: 'unknown' };
  },
};

export const CHECKS: Check<Cluster>[] = [
  live,
  quorum,
  maintenance,
  drives,
  healing,
  oneCluster,
  entry,
  dnsRecords,
  disk,
  endOfLife,
];
