import type { CheckSpec } from '../contract/checks.ts';

/** With more restarts than this, something is wrong with a pod, even if it is ready. */
export const RESTARTS_MAX = 5;

/** A pod that is not ready for this long is not just starting. */
export const UNREADY_MINUTES_MAX = 5;

const WORKLOADS = 'kubernetes.io/docs/concepts/workloads';

/** The module's checks; `assessApps` returns their results in this order. */
export const CHECKS: readonly CheckSpec[] = [
  {
    id: 'rollouts',
    title: 'All rollouts are complete',
    failure: 'The rollout of an app is not complete',
    criterion: 'every app has a Deployment with all of its pods ready, and all of them run its newest revision',
    source: `${WORKLOADS}/controllers/deployment: Complete Deployment`,
  },
  {
    id: 'pods',
    title: 'Pods start and stay up',
    failure: 'An app pod does not start or stay up',
    criterion: `every pod of an app finds a node, starts without errors and is ready within ${UNREADY_MINUTES_MAX} min; more than ${RESTARTS_MAX} restarts are a warning`,
    source: `${WORKLOADS}/pods/pod-lifecycle: Container states; the limits are our own choice`,
  },
  {
    id: 'endpoints',
    title: 'Every app has a ready endpoint',
    failure: 'An app has no ready endpoint',
    criterion: 'the Service of each app has at least one ready endpoint',
    source: 'kubernetes.io/docs/concepts/services-networking/endpoint-slices: Conditions',
  },
  {
    id: 'images',
    title: 'All apps run their pinned image',
    failure: 'An app does not run its pinned image',
    criterion: 'each app runs the image that platform.yaml pins by its digest; otherwise a warning',
    source: 'kubernetes.io/docs/concepts/containers/images: Image names',
  },
  {
    id: 'spread',
    title: 'Pods are spread over several nodes',
    failure: 'The pods of an app are not spread over several nodes',
    criterion: 'the pods of each app run on at least two nodes; otherwise a warning',
    source: `${WORKLOADS.replace('workloads', 'scheduling-eviction')}/topology-spread-constraints`,
  },
  {
    id: 'configuration',
    title: 'The configuration is complete',
    failure: 'The configuration of the apps is incomplete',
    criterion: 'the ConfigMap back-ends and the Secret credentials have every key that apps get',
    source: 'README.md of this module: what all applications get',
  },
  {
    id: 'ingress',
    title: 'Apps respond through every worker',
    failure: 'An app does not respond through a worker',
    criterion: 'every app returns 200 for its host name over HTTPS, through the ingress of each worker',
    source: 'kubernetes.io/docs/concepts/services-networking/ingress: Name based virtual hosting',
    isVital: true,
  },
  {
    id: 'entry',
    title: 'Apps respond through every load balancer',
    failure: 'An app does not respond through a load balancer',
    criterion:
      'every app returns 200 through each public load balancer; if port 443 is closed there, it is a warning, and lb fails',
    source: "the platform's document: ports 80 and 443 of the public load balancers route to the workers",
  },
];
