import * as z from 'zod';
import type { HostReport } from '../contract/checks.ts';
import type { Refusal } from '../contract/module.ts';
import type { Choice } from '../contract/plan.ts';
import { LATER_RESTART } from '../shared/checks.ts';
import { DISK } from '../shared/disk.ts';
import { flag, groups, readReports, text, wholeNumber } from '../shared/facts.ts';
import type { Site } from '../shared/roles.ts';
import { PROGRAM } from './constants.ts';

/** A node as a master's API reports it. */
const Node = z.object({
  /** A node may be registered by its FQDN. */
  name: text.transform((name) => name.replace(/\..*/, '')).pipe(text.min(1)),
  /** Status of its Ready condition: True, False or Unknown. */
  ready: text,
  reason: text,
  /** When its Ready condition has last changed, as an ISO time. */
  since: text.default(''),
  master: flag(),
  cordoned: flag(),
  /** Its pressure conditions that are True, joined by `+`, or `none`. */
  pressure: text,
  /** Status of its EtcdIsVoter condition. */
  voter: text,
  version: text.min(1),
});
export type Node = z.infer<typeof Node>;

/** The pods of a Deployment or DaemonSet. */
const Workload = z.object({ namespace: text, name: text, wanted: wholeNumber, ready: wholeNumber });
export type Workload = z.infer<typeof Workload>;

export const API = {
  program: 'Kubernetes',
  key: 'api',
  facts: { ready: flag(), nodes: groups(Node), workloads: groups(Workload) },
};

const ETCD = {
  program: 'etcd',
  key: 'etcd',
  facts: {
    'has-leader': flag('1', '0'),
    'is-leader': flag('1', '0'),
    'is-learner': flag('1', '0'),
    /** Bytes. */
    size: wholeNumber,
    quota: wholeNumber.refine((bytes) => bytes > 0),
    /** It has the alarm NOSPACE, which stays until it is disarmed. */
    'out-of-space': flag().optional(),
  },
};

const MASTER = {
  facts: {
    distribution: text,
    /** K3s' configuration file: ours, foreign or absent. */
    config: text,
    /** The master has been part of a cluster. */
    'has-data': flag().optional(),
    /** The state of the master's API, such as `stopped`. */
    api: text,
    /** `other`: it runs without an etcd of its own. */
    datastore: text.optional(),
    /** Until its first certificate expires; negative once it has. */
    'cert.days': text.regex(/^-?\d{1,6}$/).transform(Number),
    /** Age of its newest etcd snapshot: infinite without one. One that is dated in the future doesn't count. */
    'snapshot.hours': wholeNumber.or(text.regex(/^(none|-\d+)$/).transform(() => Infinity)),
  },
};

/** HTTP statuses, or `none` without a response. `ingress.tls` is `yes` or `no`. */
const WORKER = { facts: { kubelet: text, 'ingress.http': text, 'ingress.health': text, 'ingress.tls': text } };

/** The cluster as its hosts report it. */
export function readCluster(site: Site<'servers' | 'workers'>, reports: readonly HostReport[]) {
  const masters = readReports(MASTER, site.servers, reports);
  const distributions = masters.map(({ known }) => known.distribution);
  const isKubeadm = distributions.includes('kubeadm') && !distributions.includes('k3s');
  const isOurs = masters.some(({ known }) => known.config === 'ours');
  return {
    masters,
    workers: readReports(WORKER, site.workers, reports),
    apis: readReports(API, site.servers, reports),
    /** None if K3s has another datastore. */
    etcds:
      masters.some(({ known }) => known.datastore === 'other') && !isOurs
        ? []
        : readReports(ETCD, site.servers, reports),
    disks: readReports(DISK, [...site.servers, ...site.workers], reports),
    restarts: readReports(LATER_RESTART, [...site.servers, ...site.workers], reports),
    isKubeadm,
    /** Someone else set it up, so it has none of what `deploy k3s` adds. */
    isForeign: isKubeadm || (distributions.includes('k3s') && !isOurs),
    pinnedVersion: (site.platform.downloads.pins[PROGRAM.name] ?? PROGRAM).version,
  };
}

export type Cluster = ReturnType<typeof readCluster>;

/**
 * Chooses the master whose cluster a new master joins. That is the first master that is running. If none is running, the first
 * master may start a new cluster, but only if it is certain that no other master has data. Otherwise PARTNER is empty.
 */
export function chooseForDeploy({ masters }: Cluster): Choice {
  const isNew = masters.slice(1).every(({ known }) => known.api === 'stopped' && known['has-data'] !== true);
  const running = masters.find(({ known }) => known.api !== undefined && known.api !== 'stopped');
  const partner = running ?? (isNew ? masters[0] : undefined);
  return { inputs: { PARTNER: partner?.host.privateIp ?? '' } };
}

/**
 * Chooses the master that a failover or drill takes out. That is the master that has been Ready for the longest time, so that
 * repeated failovers test different masters. It is never the first master, because that one sends the test writes.
 */
export function chooseForFailover({ isKubeadm, apis }: Cluster): Choice | Refusal {
  if (isKubeadm) {
    const reason = 'This cluster was set up with kubeadm, and KeyBuzz can only fail over K3s.';
    return { reason, fix: 'Take the master out by hand.' };
  }
  const others = apis.slice(1).map(({ host }) => host.name);
  const nodes = apis.find(({ known }) => known.nodes !== undefined)?.known.nodes ?? [];
  const [oldest] = nodes.filter(({ name }) => others.includes(name)).sort((a, b) => a.since.localeCompare(b.since));
  if (oldest !== undefined) return { hosts: [oldest.name] };
  return {
    reason: 'The K3s API lists no master that could be taken out.',
    fix: 'Type `status k3s` to see all checks.',
  };
}
