import { memberFinder } from '../shared/members.ts';

/** With three masters, etcd survives the loss of one. */
export const MASTER_COUNT = 3;

const NODE_PORTS = ['8472/udp', '10250'];

/** Pods and services must reach the nodes as well (docs.k3s.io, "Requirements"). */
const POD_NETWORKS = { pods: ['any from pods', 'any from services'] };

export const ROLES = {
  /** In the order in which they are deployed: a new cluster is bootstrapped on the first. */
  masters: {
    hosts: { role: 'k3s', subrole: 'master' },
    count: MASTER_COUNT,
    ports: { k3s: [...NODE_PORTS, '6443', '2379:2380'], ...POD_NETWORKS },
  },
  /** With two, one can be drained. */
  workers: {
    hosts: { role: 'k3s', subrole: 'worker' },
    count: 2,
    isMinimum: true,
    ports: { k3s: NODE_PORTS, ingress: ['80', '443', '10254'], ...POD_NETWORKS },
  },
};

/** Throws ConfigError when the inventory lacks some of the hosts. */
export const findMembers = memberFinder('k3s', ROLES);

export type Members = ReturnType<typeof findMembers>;
