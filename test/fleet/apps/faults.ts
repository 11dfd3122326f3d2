import { issueCertificate } from '../kubernetes/certificate.ts';
import type { Balancer } from '../platform/balancers.ts';
import type { InjectedFault, FaultTable } from '../injected.ts';
import { KUBECTL, REGISTRY } from '../kubernetes/cluster.ts';
import { MASTER } from './cluster.ts';

const OURS = `${KUBECTL} -n keybuzz`;

const PODS = 'pods -l app.kubernetes.io/name=platform';

const DELETE_ONE_POD = `${OURS} delete $(${OURS} get ${PODS} -o name | head -n 1)`;
const DELETE_LAST_WORKERS_POD = `${OURS} delete ${PODS} --field-selector spec.nodeName=k8s-worker-02`;

const UNTIL_UNTAINTED = `while ${KUBECTL} get node/k8s-worker-02 -o jsonpath={.spec.taints} | grep -q .; do sleep 0.2; done`;

const patchBackEnds = (value: string | null): string =>
  `${OURS} patch configmap/back-ends --type=merge -p '${JSON.stringify({ data: { REDIS_HOST: value } })}'`;

const UNPIN = `${OURS} get deployment/platform -o jsonpath={..image} >/root/image &&
  ${OURS} set image deployment/platform platform=$(sed 's/@.*//' /root/image)`;

/** Gives the apps a certificate for so many days. */
export const issueOurs = (days: number): string => issueCertificate('keybuzz/keybuzz-tls', '*.keybuzz.io', days);

const FAILING_JOB = `${OURS} create cronjob mail --image=${REGISTRY}/pause:3.10.1 --schedule='* * * * *' --restart=Never \\
  --dry-run=client -o yaml -- busybox false | sed 's/^      template:/      backoffLimit: 0\\n&/' | ${OURS} apply -f -`;

/** Faults of the apps: how to inject and undo each, and the checks that must notice it. */
const listFaults = (balancer: () => Balancer): InjectedFault[] => [
  {
    title: 'a pod deleted, and no node that takes a new one',
    on: MASTER,
    make: `${KUBECTL} cordon k8s-worker-01 k8s-worker-02 && ${DELETE_LAST_WORKERS_POD}`,
    // The pod goes to whichever node is uncordoned first.
    undo: `${KUBECTL} uncordon k8s-worker-02 && ${OURS} wait ${PODS} --for=condition=PodScheduled --timeout=120s && ${KUBECTL} uncordon k8s-worker-01`,
    turns: { rollouts: 'fail', pods: 'fail', spread: 'warn' },
  },
  {
    title: 'an image without its digest',
    on: MASTER,
    make: UNPIN,
    undo: `${OURS} set image deployment/platform platform=$(cat /root/image)`,
    turns: { images: 'warn' },
  },
  {
    title: 'a certificate that expires in 5 days',
    on: MASTER,
    make: issueOurs(6),
    undo: issueOurs(90),
    turns: { tls: 'fail' },
  },
  {
    title: 'a CronJob that fails',
    on: MASTER,
    make: FAILING_JOB,
    undo: `${OURS} delete cronjob/mail`,
    turns: { jobs: 'fail' },
  },
  {
    title: 'a key of the ConfigMap lost',
    on: MASTER,
    make: patchBackEnds(null),
    undo: patchBackEnds('10.0.0.10'),
    turns: { configuration: 'fail' },
  },
  {
    title: 'all pods of an application on one node',
    on: MASTER,
    make: `${KUBECTL} cordon k8s-worker-02 && ${DELETE_LAST_WORKERS_POD}`,
    undo: `${KUBECTL} uncordon k8s-worker-02 && ${UNTIL_UNTAINTED} && ${DELETE_ONE_POD}`,
    turns: { spread: 'warn' },
  },
  {
    title: 'an application scaled to nothing by hand',
    on: MASTER,
    make: `${OURS} scale deployment/platform --replicas=0`,
    undo: `${OURS} scale deployment/platform --replicas=2`,
    turns: { endpoints: 'fail', spread: 'warn', ingress: 'fail', entry: 'fail' },
  },
  {
    title: 'the ingress of a worker blocked',
    on: 'k8s-worker-02',
    make: 'iptables -I INPUT -p tcp --dport 443 -j REJECT --reject-with tcp-reset',
    undo: 'iptables -D INPUT -p tcp --dport 443 -j REJECT --reject-with tcp-reset',
    turns: { ingress: 'fail' },
  },
  {
    title: 'a public load balancer with closed ports',
    on: 'lb-keybuzz-1',
    make: () => balancer().shut(),
    undo: () => balancer().open(),
    turns: { entry: 'warn' },
  },
];

export const buildAppsTable = (balancer: () => Balancer): FaultTable => ({
  module: 'apps',
  note: 'Tested on a kubeadm cluster, with Traefik in place of Ingress NGINX (docs/testing.md).',
  unusual: {},
  faults: listFaults(balancer),
  fixtures: [{ check: 'drift', test: 'test/fleet/releases/git.ts', because: 'it needs a Git repository' }],
});
