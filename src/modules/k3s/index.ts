import { nthAddress } from '../../core/networks.ts';
import { defineCluster } from '../shared/define-cluster.ts';
import { downloadInputs, withAddresses } from '../shared/inputs.ts';
import { formatManifest } from '../shared/kubernetes.ts';
import { SERVER_COUNT } from '../shared/roles.ts';
import { ROLLING, TEST } from '../shared/steps.ts';
import { BACKUP } from './backups.ts';
import { CHECKS } from './checks.ts';
import { chooseForDeploy, chooseForFailover, readCluster } from './cluster.ts';
import { API_PORT, INGRESS_NAMESPACE, PROBE_NAMESPACE, PROGRAM, SYSTEM_NAMESPACE } from './constants.ts';
import { MANIFESTS } from './manifests.ts';
import { assertRoomForNodes } from './networks.ts';

/** Flannel's VXLAN, which has no login, and the kubelet. */
const NODE_PORTS = ['8472/udp from cluster', '10250 from cluster'] as const;

/** Pods and services must reach the nodes as well (docs.k3s.io, "Requirements"). */
const POD_NETWORKS = { pods: ['any from pods', 'any from services'] } as const;

/** A deploy starts K3s where it is stopped, and never restarts it. */
const START = { effect: 'Nothing restarts', timeoutSeconds: 900 };
const START_MASTER = { script: 'deploy-server.sh', choice: 'deploy', ...START, ...ROLLING };

/** Not the shared script: containers outlive K3s, and have to be killed. */
const UNINSTALL = { script: 'remove-node.sh', risk: 'destructive', timeoutSeconds: 300 } as const;

/** Module 9: K3s with three masters, embedded etcd, and an ingress on every worker. */
export const k3s = defineCluster({
  name: 'k3s',
  aliases: ['kubernetes', 'k8s', 'kube'],
  number: 9,
  title: 'K3s',
  roles: {
    // The masters.
    servers: {
      hosts: { role: 'k3s', subrole: 'master' },
      count: SERVER_COUNT,
      ports: { k3s: [...NODE_PORTS, '6443 from network', '2379:2380 from peers'], ...POD_NETWORKS },
    },
    // With two, one can be drained.
    workers: {
      hosts: { role: 'k3s', subrole: 'worker' },
      count: 2,
      isMinimum: true,
      ports: {
        k3s: NODE_PORTS,
        ingress: ['80 from network', '443 from network', '10254 from network'],
        ...POD_NETWORKS,
      },
    },
  },
  credentials: [
    {
      name: 'SERVER_TOKEN',
      bytes: 32,
      files: ['/etc/rancher/k3s/keybuzz-server-token', '/opt/keybuzz/k3s/data/server/token'],
    },
    {
      name: 'AGENT_TOKEN',
      bytes: 32,
      files: ['/etc/rancher/k3s/keybuzz-agent-token', '/opt/keybuzz/k3s/data/server/agent-token'],
    },
  ],
  inputs: ({ platform }) => ({
    ...downloadInputs(PROGRAM, platform),
    POD_NETWORK: platform.k3s.pods,
    SERVICE_NETWORK: platform.k3s.services,
    CLUSTER_DNS: nthAddress(platform.k3s.services, 10),
  }),

  status: ({ servers, workers }) => [
    {
      script: 'status-server.sh',
      on: servers,
      inputs: { NAMESPACES: [SYSTEM_NAMESPACE, INGRESS_NAMESPACE, PROBE_NAMESPACE] },
      timeoutSeconds: 30,
    },
    { script: 'status-worker.sh', on: workers, timeoutSeconds: 20 },
  ],
  checks: CHECKS,
  read: readCluster,
  choices: { deploy: chooseForDeploy },
  service: {
    facts: [
      { label: 'Masters', check: 'api', counts: 'ready' },
      { label: 'Nodes', check: 'nodes', counts: 'ready' },
      { label: 'System pods', check: 'workloads', counts: 'ready' },
      { label: 'Ingress', check: 'ingress', counts: 'workers healthy' },
    ],
    works: 'Apps and deploys work',
    atRisk: 'With two masters down, deploys would stop',
    outage: "Apps are unreachable, or can't be deployed",
  },
  checklist: [
    { section: 'stateless', title: 'K3s' },
    { section: 'stateless', title: 'Ingress', checks: ['ingress'] },
    { section: 'failovers', title: 'K3s master' },
  ],
  traces: ['6443', 'k3s.service', 'k3s-agent.service', '/opt/keybuzz/k3s/data'],
  backup: BACKUP,
  // The cluster is found each time, so there is no service to record. A master of kubeadm refuses a failover itself.
  adoption: { ports: {}, canFailOver: true, isAnySize: true },

  deploy(site) {
    assertRoomForNodes(site);
    const [seed, ...others] = site.servers;
    return [
      { id: 'seed', title: 'Start the first master', on: [seed], ...START_MASTER },
      // One by one, so that etcd never has more learners than voters.
      { id: 'masters', title: 'Join the other masters', on: others, ...START_MASTER },
      {
        id: 'workers',
        title: 'Join the workers',
        script: 'deploy-worker.sh',
        on: site.workers,
        ...START,
        order: 'first-then-rest',
      },
      {
        id: 'cluster',
        title: 'Deploy the ingress and the network probe',
        risk: 'safe',
        script: 'deploy-cluster.sh',
        on: [seed],
        inputs: {
          MANIFESTS: MANIFESTS.map(formatManifest),
          MANIFEST_NAMES: MANIFESTS.map(({ name }) => name),
          NAMESPACES: MANIFESTS.map(({ namespace }) => namespace),
        },
        timeoutSeconds: 300,
      },
    ];
  },
  verifySeconds: 300,

  validate: ({ servers }) => [
    {
      id: 'masters',
      title: 'Test a write through each master',
      script: 'test-server.sh',
      on: servers,
      ...TEST,
      timeoutSeconds: 60,
    },
  ],

  node: {
    choose: chooseForFailover,
    endpoints: ({ servers }) => withAddresses(servers, API_PORT),
    // The first master, which is never taken out.
    probeHost: ({ servers }) => servers[0],
    // etcd elects a leader within a few seconds.
    outageSeconds: { failover: 10, drill: 10 },
    titles: {
      failover: 'Drain and stop a master',
      drill: 'Kill a master and wait for failover',
      rejoin: 'Bring the master back',
    },
    timeoutSeconds: { leave: 420, rejoin: 300 },
    workers: ({ workers }) => workers,
  },

  // Workers first, so that the masters know of every pod as long as it runs.
  remove: ({ servers, workers }) => [
    {
      id: 'workers',
      title: 'Uninstall K3s on the workers, keep the data',
      effect: 'All applications on K3s stop',
      ...UNINSTALL,
      on: workers,
    },
    {
      id: 'masters',
      title: 'Uninstall K3s on the masters, keep the data',
      effect: "Applications can't be deployed any more",
      ...UNINSTALL,
      on: servers,
    },
  ],
});
