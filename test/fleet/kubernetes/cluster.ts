import { join } from 'node:path';
import { KUBERNETES } from '../../helpers/conda.ts';
import type { Fleet } from '../host/fleet.ts';
import { sharePrograms } from '../host/shared-programs.ts';
import { quoted, shell, shellFile } from '../shell.ts';

const FIRST = 'k8s-master-01';

/** The registry runs on the first master. */
export const REGISTRY = '10.0.0.100:5000';

const ADMIN_CONFIG = '/etc/kubernetes/admin.conf';

/** kubectl as a shell command on a master. */
export const KUBECTL = `kubectl --kubeconfig ${ADMIN_CONFIG}`;

/** A cluster made by kubeadm, with containerd, real pods, and Traefik on each worker. */
export interface Cluster {
  /** Runs kubectl with these shell words, and resolves to its output. */
  kubectl(words: string): Promise<string>;
  /** Creates or changes objects as people do, with `kubectl apply`. */
  apply(...objects: object[]): Promise<void>;
  /** Pushes an image of BusyBox that runs this shell script, and resolves to the digits of its digest. */
  push(name: string, tag: string, script: string): Promise<string>;
}

/** Runs a script of this folder on a host. */
function script(fleet: Fleet, host: string, file: string, ...args: string[]): Promise<string> {
  return shellFile(fleet, host, join(import.meta.dirname, file), args);
}

/** The cluster that runs on the fleet's hosts. */
export function clusterOn(fleet: Fleet): Cluster {
  const kubectl = (words: string) => shell(fleet, FIRST, `${KUBECTL} ${words}`);
  return {
    kubectl,
    async apply(...items) {
      await kubectl(`apply -f - <<<${quoted(JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))}`);
    },
    async push(name, tag, text) {
      const digest = await script(fleet, FIRST, 'registry.sh', 'app', name, tag, text);
      return digest.replace('sha256:', '');
    },
  };
}

/** Makes a cluster of the fleet's empty masters and workers, and waits until its system pods are ready. */
export async function startCluster(fleet: Fleet): Promise<Cluster> {
  await sharePrograms(KUBERNETES);
  const masters = fleet.hosts.filter(({ name }) => name.startsWith('k8s-master-'));
  const workers = fleet.hosts.filter(({ name }) => name.startsWith('k8s-worker-'));
  const nodes = [...masters, ...workers];
  const addresses = nodes.map(({ address }) => address);
  const [first = ''] = addresses;
  const onNode = (host: string, ...args: string[]) => script(fleet, host, 'node.sh', ...args);
  await Promise.all(nodes.map(({ name, address }) => onNode(name, 'prepare', address, REGISTRY, ...addresses)));
  await script(fleet, FIRST, 'registry.sh', 'start');
  await onNode(FIRST, 'init', first, REGISTRY);
  for (const { name, address } of masters.slice(1)) await onNode(name, 'join', address, first, 'master');
  const kubeconfig = await shell(fleet, FIRST, `cat ${ADMIN_CONFIG}`);
  await Promise.all(
    workers.map(async ({ name, address }) => {
      await onNode(name, 'join', address, first);
      await onNode(name, 'ingress', kubeconfig);
    }),
  );
  const cluster = clusterOn(fleet);
  await cluster.kubectl('wait nodes --all --for=condition=Ready --timeout=300s');
  await cluster.kubectl('-n kube-system rollout status daemonset/kube-proxy deployment/coredns --timeout=300s');
  return cluster;
}
