import type { CheckSpec } from '../contract/checks.ts';

/** Disk usage at which the check warns and fails, percent. */
export const DISK_PERCENT_WARN = 85;
export const DISK_PERCENT_MAX = 95;

/** Database size at which the check warns and fails, percent of etcd's quota: at 100% etcd accepts no writes. */
export const ETCD_PERCENT_WARN = 80;
export const ETCD_PERCENT_MAX = 95;

/** Days for which every certificate must still be valid. */
export const CERTIFICATE_DAYS_LEAST = 30;

/** Age at which the newest snapshot is too old: two scheduled ones (every 6 h) are missing. */
export const SNAPSHOT_HOURS_MAX = 13;

const OWN_LIMIT = 'our own choice, see README.md of this module';

/** In the order in which `assessK3s` returns the results. */
export const CHECKS: readonly CheckSpec[] = [
  {
    id: 'api',
    title: 'The API is ready on all masters',
    failure: 'The API of a K3s master is not ready',
    criterion: '/readyz returns 200 on each of the three masters',
    source: 'kubernetes.io/docs/reference/using-api/health-checks: /readyz, which includes etcd',
    isVital: true,
  },
  {
    id: 'nodes',
    title: 'All nodes are ready',
    failure: 'Not all K3s nodes are ready',
    criterion: 'every K3s host is a node with Ready=True and no pressure; a cordoned one is a warning',
    source: 'kubernetes.io/docs/reference/node/node-status: Conditions',
  },
  {
    id: 'etcd',
    title: 'etcd is healthy',
    failure: 'etcd is unhealthy on the K3s masters',
    criterion: 'etcd has one leader, and all three masters vote (EtcdIsVoter=True, none is a learner)',
    source: 'etcd.io/docs: metrics has_leader, is_leader, is_learner; K3s sets the condition EtcdIsVoter',
  },
  {
    id: 'workloads',
    title: 'All system pods are ready',
    failure: 'Some K3s system pods are not ready',
    criterion: 'every Deployment and DaemonSet of kube-system and the ingress has all of its pods, and they are ready',
    source: 'kubernetes.io/docs/reference/kubernetes-api/workload-resources: status of Deployment and DaemonSet',
  },
  {
    id: 'pod-network',
    title: 'Pod network and DNS work',
    failure: 'The pod network or DNS of K3s is failing',
    criterion: 'a probe pod on each node finds all others by DNS and reaches each of them',
    source: 'the DaemonSet keybuzz-probe, README.md of this module',
  },
  {
    id: 'ingress',
    title: 'The ingress is healthy on all workers',
    failure: 'The ingress is unhealthy on a K3s worker',
    criterion:
      'on every worker /healthz returns 200 on ports 80 and 10254, port 443 accepts TLS, and the kubelet is healthy',
    source: 'kubernetes.github.io/ingress-nginx: default server, health check port; the load balancers check the same',
    isVital: true,
  },
  {
    id: 'certificates',
    title: 'No certificate expires soon',
    failure: 'A K3s certificate expires soon',
    criterion: `the certificates of each master are valid for at least ${CERTIFICATE_DAYS_LEAST} more days`,
    source: 'docs.k3s.io/cli/certificate: renewed when K3s starts within 120 days of their end',
    upkeep: 'certificates',
  },
  {
    id: 'snapshots',
    title: 'There is a recent etcd snapshot',
    failure: 'K3s has no recent etcd snapshot',
    criterion: `the newest snapshot on any master is at most ${SNAPSHOT_HOURS_MAX} h old; otherwise a warning`,
    source: `docs.k3s.io/cli/etcd-snapshot, scheduled every 6 h; the limit is ${OWN_LIMIT}`,
    upkeep: 'backups',
  },
  {
    id: 'versions',
    title: 'All nodes run the pinned version',
    failure: 'Not all K3s nodes run the pinned version',
    criterion: 'all nodes run the same version; if it is not the pinned one, a warning',
    source: 'kubernetes.io/releases/version-skew-policy',
  },
  {
    id: 'room',
    title: 'Enough disk and etcd space',
    failure: 'K3s is low on space, or a disk is read-only',
    criterion: `data disks are mounted, writable and less than ${DISK_PERCENT_WARN}% full (fails from ${DISK_PERCENT_MAX}%), and etcd uses less than ${ETCD_PERCENT_WARN}% of its quota (fails from ${ETCD_PERCENT_MAX}%)`,
    source: `etcd.io/docs: Space quota; the limits are ${OWN_LIMIT}`,
    isCause: true,
  },
];
