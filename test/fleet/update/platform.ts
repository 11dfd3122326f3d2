import { describeOutcome, isOver } from '../../helpers/slack/runs.ts';
import { serving } from '../apps/cluster.ts';
import { clusterOn, REGISTRY, startCluster } from '../kubernetes/cluster.ts';
import { deployModule } from '../operator.ts';
import type { WholePlatform } from '../whole-platform.ts';

const APP = 'shop';
const PORT = 8080;

/** A pod of the app. */
export interface Pod {
  name: string;
  node: string;
  restarts: number;
}

/** The hosts that are nodes of Kubernetes. */
export const listNodes = ({ hosts }: WholePlatform): string[] => hosts.filter((host) => host.startsWith('k8s-'));

/** An app with one pod on each node, masters included. It also answers the health checks of the public load balancers. */
function describeApp(replicas: number): object[] {
  const metadata = { name: APP };
  const labels = { app: APP };
  const selector = { matchLabels: labels };
  const apart = { labelSelector: selector, topologyKey: 'kubernetes.io/hostname' };
  const spec = {
    containers: [{ name: APP, image: `${REGISTRY}/${APP}:1`, env: [{ name: 'PORT', value: `${PORT}` }] }],
    tolerations: [{ key: 'node-role.kubernetes.io/control-plane', operator: 'Exists' }],
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] } },
  };
  const template = { metadata: { labels }, spec };
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: APP, port: { number: PORT } } } }];
  const rules = [{ http: { paths } }];
  return [
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { replicas, selector, template } },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: PORT }] } },
    { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata, spec: { ingressClassName: 'nginx', rules } },
  ];
}

/** Waits until all of the app's pods run, and lists them by node. */
export async function listPods({ fleet }: WholePlatform): Promise<Pod[]> {
  const cluster = clusterOn(fleet);
  await cluster.kubectl(`rollout status deployment/${APP} --timeout=120s`);
  const columns = 'custom-columns=:metadata.name,:spec.nodeName,:status.containerStatuses[0].restartCount';
  const table = await cluster.kubectl(`get pods --sort-by .spec.nodeName -o '${columns}'`);
  return table.split('\n').map((row) => {
    const [name = '', node = '', restarts] = row.split(/ +/);
    return { name, node, restarts: Number(restarts) };
  });
}

async function deploy(real: WholePlatform, module: string): Promise<void> {
  const run = await deployModule(real, module);
  if (run.ending?.ending !== 'ok') throw new Error(`deploy ${module}: ${describeOutcome(run)}`);
}

/** Deploys the services and their load balancers on empty hosts, and sets up Kubernetes with kubeadm and an app. */
export async function setUpPlatform(real: WholePlatform): Promise<void> {
  for (const module of ['postgresql', 'redis']) await deploy(real, module);
  const cluster = await startCluster(real.fleet);
  await cluster.push(APP, '1', serving('1'));
  await cluster.apply(...describeApp(listNodes(real).length));
  await listPods(real);
  // Its checks of RabbitMQ and ProxySQL fail, because this platform lacks them. An update must cope with such ports.
  const paused = await deployModule(real, 'lb');
  if (paused.status !== 'paused') throw new Error(`deploy lb: ${describeOutcome(paused)}`);
  await real.when(await real.decide('operator', paused, 'abandon'), isOver);
}
