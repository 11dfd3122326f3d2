import { count } from '../../core/text.ts';
import {
  currentSettingsCheck,
  eachNodeIn,
  listHosts,
  listResponding,
  matchNodes,
  measureEach,
  testEach,
  testPeers,
  type Check,
} from '../shared/checks.ts';
import { diskCheck } from '../shared/disk.ts';
import {
  attempt,
  cause,
  compareVersions,
  fail,
  grade,
  warn,
  type Assessment,
  type Findings,
} from '../shared/findings.ts';
import { SERVER_COUNT } from '../shared/roles.ts';
import { API, type Cluster, type Node, type Workload } from './cluster.ts';
import { INGRESS_NAMESPACE, PROBE_NAMESPACE, SYSTEM_NAMESPACE } from './constants.ts';

const eachNode = eachNodeIn<Cluster>();

const matchHosts = ({ masters, workers }: Cluster, listed: readonly Node[]) =>
  matchNodes([...masters, ...workers], listed, ({ host }, { name }) => host.name === name);

/** What is known from the masters whose API responds. */
const listViews = ({ apis }: Cluster) => listResponding(apis).map(({ known }) => known);

/** Each node as each of those masters lists it. */
const listNodes = (cluster: Cluster): Node[] => listViews(cluster).flatMap((view) => view.nodes ?? []);

const NO_ETCD = 'this K3s keeps its data in SQLite or an external database';

const notApplicable = (reason: string): Assessment => ({
  findings: [],
  value: '-',
  passText: `Does not apply: ${reason}`,
});

// kubernetes.io/docs/reference/using-api/health-checks: /readyz, which includes etcd.
const api = eachNode('apis', {
  id: 'api',
  title: 'The API is ready on all masters',
  failure: 'The API of a K3s master is not ready',
  criterion: '/readyz returns 200 on each master',
  isVital: true,
  gates: ['failover'],
  test: ({ host, facts }) => !facts.ready && fail(`The API of ${host.name} is not ready`),
  passText: 'The API is ready on every master',
});

// kubernetes.io/docs/reference/node/node-status: Conditions.
const nodes: Check<Cluster> = {
  id: 'nodes',
  title: 'All nodes are ready',
  failure: 'Not all K3s nodes are ready',
  criterion: 'every K3s host is a node with Ready=True and no pressure; a cordoned one is a warning',
  gates: ['failover'],
  assess(cluster) {
    const kubectl = cluster.isKubeadm ? 'kubectl' : 'k3s kubectl';
    const testNode = ({ name, ready, reason, pressure, cordoned }: Node): Findings => [
      ready !== 'True' && fail(`${name} is not ready (${reason})`),
      pressure !== 'none' && fail(`${name} reports ${pressure}`),
      cordoned && warn(`${name} is cordoned (${kubectl} uncordon ${name})`),
    ];
    const { findings } = testEach(cluster.apis, ({ facts }) => {
      const { ours, missing } = matchHosts(cluster, facts.nodes);
      return [missing.length > 0 && fail(`Missing from the cluster: ${missing.join(', ')}`), ours.map(testNode)];
    });
    const { ours, outsiders } = matchHosts(cluster, listNodes(cluster));
    const unready = ours.filter(({ ready }) => ready !== 'True').map(({ name }) => name);
    const ready = new Set(ours.map(({ name }) => name).filter((name) => !unready.includes(name)));
    const names = listHosts([...cluster.masters, ...cluster.workers]);
    const total = names.length;
    return {
      findings,
      value: { ok: ready.size, of: total },
      faulty: names.filter((name) => !ready.has(name) || ours.some((node) => node.name === name && node.cordoned)),
      passText: `All ${total} nodes are ready`,
      outsiders: outsiders.map(({ name }) => name),
    };
  },
};

function testVoters({ masters, isKubeadm }: Cluster, listed: readonly Node[]): Findings {
  const names = listHosts(masters);
  const nonVoters = names.filter((name) => !listed.some((node) => node.name === name && node.voter === 'True'));
  const extraMasters = listed.filter(({ name, master }) => master && !names.includes(name)).map(({ name }) => name);
  return [
    // Only K3s sets that condition. With kubeadm, etcd's metrics are enough.
    nonVoters.length > 0 && !isKubeadm && fail(`Not voting in etcd: ${nonVoters.join(', ')}`),
    extraMasters.length > 0 && fail(`Not a master in the inventory: ${extraMasters.join(', ')}`),
  ];
}

// etcd.io/docs: the metrics has_leader, is_leader and is_learner. K3s sets the condition EtcdIsVoter.
const etcd: Check<Cluster> = {
  id: 'etcd',
  title: 'etcd is healthy',
  failure: 'etcd is unhealthy on the K3s masters',
  criterion:
    'etcd has one leader, and all masters vote (EtcdIsVoter=True, none is a learner); fewer than three are a warning',
  isBeyondDeploy: true,
  gates: ['failover', 'restart'],
  assess(cluster) {
    const { length } = cluster.masters;
    const tooFew =
      length < SERVER_COUNT && warn(`With ${count(length, 'master')}, the API can't survive the loss of one`);
    if (cluster.etcds.length === 0) return { ...notApplicable(NO_ETCD), findings: length === 1 && tooFew };
    const leaders: string[] = [];
    const members = testPeers(cluster.etcds, ({ host, label, facts }) => {
      const { 'has-leader': hasLeader, 'is-leader': isLeader, 'is-learner': isLearner } = facts;
      if (isLeader) leaders.push(host.name);
      return [
        !hasLeader && fail(`${label} has no leader`),
        isLearner && fail(`${label} is a learner, which has no vote`),
      ];
    });
    const value = leaders.join(',') || 'no-leader';
    return {
      findings: [
        members.findings,
        tooFew,
        leaders.length > 1 && fail(`etcd has several leaders: ${leaders.join(', ')}`),
        leaders.length === 0 && members.findings.length === 0 && fail('etcd has no leader'),
        testEach(cluster.apis, ({ facts }) => testVoters(cluster, facts.nodes)).findings,
      ],
      value,
      faulty: members.faulty,
      passText: `All ${length} masters vote, and ${value} is the leader`,
    };
  },
};

/** Expects all wanted pods to be ready. `needed` workloads must exist and want at least that many pods. */
function assessWorkloads(
  cluster: Cluster,
  namespaces: readonly string[],
  needed: Readonly<Record<string, number>>,
): Assessment {
  const select = (all: readonly Workload[]) =>
    all
      .filter(({ namespace }) => namespaces.includes(namespace))
      .map((each) => ({ ...each, id: `${each.namespace}/${each.name}` }));
  const { findings } = testEach(cluster.apis, ({ facts }) => {
    const listed = select(facts.workloads);
    return [
      listed.map(({ id, ready, wanted }) => ready < wanted && fail(`${ready} of ${wanted} pods of ${id} are ready`)),
      Object.entries(needed).map(([id, least]) => {
        const wanted = listed.find((each) => each.id === id)?.wanted;
        if (wanted === undefined) return fail(`${id} is missing`);
        return wanted < least && fail(`${id} is set to ${count(wanted, 'pod')}, but needs ${least}`);
      }),
    ];
  });
  const counted = select(listViews(cluster).findLast((view) => view.workloads !== undefined)?.workloads ?? []);
  const sum = (field: 'ready' | 'wanted'): number => counted.reduce((total, each) => total + each[field], 0);
  return { findings, value: { ok: sum('ready'), of: sum('wanted') } };
}

// kubernetes.io/docs/reference/kubernetes-api/workload-resources: the status of Deployment and DaemonSet.
const workloads: Check<Cluster> = {
  id: 'workloads',
  title: 'All system pods are ready',
  failure: 'Some K3s system pods are not ready',
  criterion: 'every Deployment and DaemonSet of kube-system and the ingress has all of its pods, and they are ready',
  gates: ['failover'],
  assess: (cluster) =>
    assessWorkloads(cluster, [SYSTEM_NAMESPACE, INGRESS_NAMESPACE], {
      [`${SYSTEM_NAMESPACE}/coredns`]: 1,
      ...(!cluster.isForeign && { [`${INGRESS_NAMESPACE}/ingress-nginx-controller`]: cluster.workers.length }),
    }),
};

// The DaemonSet keybuzz-probe, see README.md.
const podNetwork: Check<Cluster> = {
  id: 'pod-network',
  title: 'Pod network and DNS work',
  failure: 'The pod network or DNS of K3s is failing',
  criterion: 'a probe pod on each node finds all others by DNS and reaches each of them',
  isBeyondDeploy: true,
  gates: ['failover'],
  assess(cluster) {
    if (cluster.isForeign) return notApplicable('only a cluster that KeyBuzz deployed has the probe');
    const needed = { [`${PROBE_NAMESPACE}/probe`]: cluster.masters.length + cluster.workers.length };
    return {
      ...assessWorkloads(cluster, [PROBE_NAMESPACE], needed),
      passText: 'Pods on all nodes find and reach each other',
    };
  },
};

const KUBELET_PROBE = { fact: 'kubelet', what: 'the kubelet', expected: '200' } as const;

const INGRESS_PROBES = [
  { fact: 'ingress.http', what: 'port 80', expected: '200' },
  { fact: 'ingress.health', what: 'port 10254', expected: '200' },
  { fact: 'ingress.tls', what: 'TLS on port 443', expected: 'yes' },
] as const;

// kubernetes.github.io/ingress-nginx: default server, health check port. The load balancers check the same.
const ingress: Check<Cluster> = {
  id: 'ingress',
  title: 'The ingress is healthy on all workers',
  failure: 'The ingress is unhealthy on a K3s worker',
  criterion:
    'on every worker /healthz returns 200 on ports 80 and 10254, port 443 accepts TLS, and the kubelet is healthy',
  isVital: true,
  gates: ['failover'],
  assess({ workers, isForeign }) {
    const probes = isForeign ? [KUBELET_PROBE] : [KUBELET_PROBE, ...INGRESS_PROBES];
    const { findings, value, faulty } = testPeers(workers, ({ host, facts }) =>
      probes.map(({ fact, what, expected }) =>
        attempt(() => {
          const actual = facts[fact];
          if (actual === expected) return [];
          const problem = /^\d+$/.test(actual) ? `returns ${actual}, not ${expected}` : 'is not responding';
          const fault = fail(`On ${host.name}, ${what} ${problem}`);
          // The kubelet is a part of K3s.
          const isStopped = fact === 'kubelet' && actual === 'none';
          return isStopped ? { ...fault, stopped: { service: API.program, host: host.name } } : fault;
        }),
      ),
    );
    const passText = isForeign
      ? `The kubelet is healthy on all ${workers.length} workers; not checked: the cluster's own ingress`
      : `The ingress is healthy on all ${workers.length} workers`;
    return { findings, value, faulty, passText };
  },
};

/** Days for which every certificate must still be valid. */
const CERTIFICATE_DAYS_MIN = 30;

// docs.k3s.io/cli/certificate: they are renewed when K3s starts within 120 days of their end.
const certificates: Check<Cluster> = {
  id: 'certificates',
  title: 'No certificate expires soon',
  failure: 'A K3s certificate expires soon',
  criterion: `the certificates of each master are valid for at least ${CERTIFICATE_DAYS_MIN} more days`,
  isBeyondDeploy: true,
  upkeep: 'certificates',
  assess({ masters, isKubeadm }) {
    const fix = isKubeadm ? 'run kubeadm certs renew all there' : 'restart K3s there to renew it';
    const { findings } = testEach(masters, ({ label, facts: { 'cert.days': days } }) => {
      const expiry = days < 0 ? 'has expired' : `expires in ${count(days, 'day')}`;
      return days < CERTIFICATE_DAYS_MIN && fail(`A certificate of ${label} ${expiry}: ${fix}`);
    });
    const fewest = Math.min(...masters.flatMap(({ known }) => known['cert.days'] ?? []));
    const value = Number.isFinite(fewest) ? `${fewest}d` : 'unknown';
    return { findings, value, passText: `The next one expires in ${fewest} days` };
  },
};

/** Age at which the newest snapshot is too old: two scheduled ones (every 6 h) are missing, or one at K3s' default of 12 h. */
const SNAPSHOT_HOURS_MAX = 13;

// docs.k3s.io/cli/etcd-snapshot. The limit is our own choice, see README.md.
const snapshots: Check<Cluster> = {
  id: 'snapshots',
  title: 'There is a recent etcd snapshot',
  failure: 'K3s has no recent etcd snapshot',
  criterion: `the newest snapshot on any master is at most ${SNAPSHOT_HOURS_MAX} h old; otherwise a warning`,
  isBeyondDeploy: true,
  upkeep: 'backups',
  assess({ masters, etcds, isKubeadm }) {
    if (isKubeadm) return notApplicable('kubeadm takes no snapshots');
    if (etcds.length === 0) return notApplicable(NO_ETCD);
    const { findings, measured } = measureEach(masters, ({ facts }) => facts['snapshot.hours']);
    const hours = Math.min(...measured);
    if (!Number.isFinite(hours)) {
      const none = warn('No master has an etcd snapshot: run k3s etcd-snapshot save');
      return { findings: findings.length > 0 ? findings : none, value: 'none' };
    }
    return {
      findings: [findings, hours > SNAPSHOT_HOURS_MAX && warn(`The newest etcd snapshot is ${hours} h old`)],
      value: `${hours}h`,
      passText: `The newest one is ${hours} h old`,
    };
  },
};

// kubernetes.io/releases/version-skew-policy.
const versions: Check<Cluster> = {
  id: 'versions',
  title: 'All nodes run the pinned version',
  failure: 'Not all K3s nodes run the pinned version',
  criterion: 'all nodes run the same version; if it is not the pinned one, or only patch releases differ, a warning',
  assess(cluster) {
    const { pinnedVersion, isForeign } = cluster;
    const { findings, measured } = measureEach(cluster.apis, ({ facts }) => matchHosts(cluster, facts.nodes).ours);
    const running = new Set(measured.flat().map(({ version }) => version));
    const value = [...running].sort().join(',') || 'unknown';
    const isUnpinned = running.size === 1 && !running.has(pinnedVersion) && !isForeign;
    return {
      findings: [
        findings,
        compareVersions(running, `Nodes run different versions: ${value}`),
        isUnpinned && warn(`All nodes run ${value}, but ${pinnedVersion} is pinned`),
      ],
      value,
      passText: `All nodes run ${value}`,
    };
  },
};

/** Disk usage at which the check warns and fails, percent. */
const DISK_PERCENT = { warn: 85, fail: 95 };

/** The same for the database, percent of etcd's quota: at 100% etcd accepts no writes. */
const ETCD_PERCENT = { warn: 80, fail: 95 };

// etcd.io/docs: Space quota. The limits are our own choice, see README.md.
const room: Check<Cluster> = {
  id: 'room',
  title: 'Enough disk and etcd space',
  failure: 'K3s is low on space, or a disk is read-only',
  criterion: `data disks are mounted, writable and less than ${DISK_PERCENT.warn}% full (fails from ${DISK_PERCENT.fail}%), and etcd uses less than ${ETCD_PERCENT.warn}% of its quota (fails from ${ETCD_PERCENT.fail}%)`,
  isCause: true,
  assess(cluster) {
    const disks = diskCheck('K3s', DISK_PERCENT).assess(cluster);
    const databases = testEach(cluster.etcds, ({ label, facts }) => {
      const percent = Math.round((facts.size / facts.quota) * 100);
      const usage = `${label} uses ${percent}% of its quota`;
      if (facts['out-of-space'] === true) {
        const fix = 'Compact and defragment etcd on each master, then run `etcdctl alarm disarm`.';
        return cause(`etcd is out of space and refuses writes: ${usage}`, { isOutage: true, fix });
      }
      return grade(percent, ETCD_PERCENT, usage);
    });
    return { ...disks, findings: [disks.findings, databases.findings] };
  },
};

export const CHECKS: Check<Cluster>[] = [
  api,
  nodes,
  etcd,
  workloads,
  podNetwork,
  ingress,
  certificates,
  snapshots,
  versions,
  currentSettingsCheck('K3s', 'k3s'),
  room,
];
