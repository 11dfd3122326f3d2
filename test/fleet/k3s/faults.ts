import type { InjectedFault, Fixture, FaultTable } from '../injected.ts';

const API = 'k3s kubectl';
const NODES = '/api/v1/nodes/k8s-worker-02';

/** Faults of K3s: how to inject and undo each, and the checks that must notice it. */
const FAULTS: readonly InjectedFault[] = [
  {
    title: 'a master stopped',
    on: 'k8s-master-03',
    make: 'systemctl stop k3s',
    undo: 'systemctl start k3s',
    turns: {
      api: 'fail',
      nodes: 'fail',
      etcd: 'fail',
      workloads: 'fail',
      'pod-network': 'fail',
      versions: 'fail',
      room: 'fail',
    },
  },
  {
    title: 'a worker cordoned',
    on: 'k8s-master-01',
    turns: { nodes: 'warn' },
    make: `${API} cordon k8s-worker-02`,
    undo: `${API} uncordon k8s-worker-02 && ${API} get --raw ${NODES} >/dev/null`,
  },
  {
    title: "the pods' network broken on a worker",
    on: 'k8s-worker-02',
    turns: { 'pod-network': 'fail' },
    make: 'mkdir -p /etc/fake-k3s && touch /etc/fake-k3s/no-pod-network',
    undo: 'rm /etc/fake-k3s/no-pod-network',
  },
  {
    title: 'the first snapshot of etcd lost',
    on: 'k8s-master-01',
    turns: { snapshots: 'warn' },
    make: 'mv /opt/keybuzz/k3s/data/server/db/snapshots /opt/keybuzz/k3s/data/server/db/snapshots.aside',
    undo: 'mv /opt/keybuzz/k3s/data/server/db/snapshots.aside /opt/keybuzz/k3s/data/server/db/snapshots',
  },
  {
    title: 'a certificate that expires soon',
    on: 'k8s-master-02',
    turns: { certificates: 'fail' },
    make: [
      'cd /opt/keybuzz/k3s/data/server/tls',
      'openssl req -x509 -newkey rsa:2048 -nodes -days 5 -subj /CN=ends-soon -keyout /dev/null -out ends-soon.crt 2>/dev/null',
    ].join(' && '),
    undo: 'rm /opt/keybuzz/k3s/data/server/tls/ends-soon.crt',
  },
];

const test = 'test/modules/k3s/assess.test.ts';

/** Checks that no fault on test hosts can change. */
const FIXTURES: readonly Fixture[] = [
  { check: 'current-settings', test, because: 'only a deploy makes it warn' },
  { check: 'ingress', test, because: 'an outage of the ingress alone can only be simulated' },
];

export const K3S_TABLE: FaultTable = {
  module: 'k3s',
  note: 'Tested with fake-k3s in place of K3s (docs/testing.md).',
  unusual: { 'cluster-ports': 'warn' },
  faults: FAULTS,
  fixtures: FIXTURES,
};
