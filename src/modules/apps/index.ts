import { listGating } from '../contract/checks.ts';
import type { Module } from '../contract/module.ts';
import { defineModule } from '../shared/define-module.ts';
import { withAddresses } from '../shared/inputs.ts';
import { formatManifest } from '../shared/kubernetes.ts';
import type { Site } from '../shared/roles.ts';
import { checksStep, TEST, type Task } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { CONFIGURATION, NAMESPACE, ROLES, ROLLOUT_SECONDS } from './constants.ts';
import { buildManifests, sharedManifest } from './manifests.ts';
import { OWN_CHECKS } from './own-checks.ts';
import { isPinned, readState } from './state.ts';

type Cluster = Site<'masters' | 'workers'>;

const ALL_CHECKS = [...OWN_CHECKS, ...CHECKS];

const listIds = (checks: typeof CHECKS) => checks.map(({ id }) => id);

/** The checks that must pass before a drill, and again after it; it doesn't concern the load balancers. */
const DRILL_CHECKS = listGating(OWN_CHECKS, 'failover');

/** Longest acceptable time without a response through a worker that isn't drained. */
const OUTAGE_SECONDS = 5;

/** A credential for the applications, by default their own. It is only in Kubernetes' encrypted store, in no file. */
const credential = (name: string, of?: string) => ({ name, bytes: 32, files: [], ...(of === undefined ? {} : { of }) });

function deploy({ masters: [master], platform }: Cluster): Task[] {
  return [
    {
      id: 'apply',
      title: 'Roll out the apps',
      effect: 'Pods are replaced one at a time',
      script: 'deploy-apps.sh',
      on: [master],
      inputs: {
        IMAGES: platform.apps.map(({ image }) => image),
        MANIFESTS: buildManifests(platform).map(formatManifest),
        SHARED_MANIFEST: formatManifest(sharedManifest(platform)),
        ROLLOUT_SECONDS: String(ROLLOUT_SECONDS),
      },
      // A failed rollout shows the application's log.
      redactsAll: true,
      timeoutSeconds: 60 + platform.apps.length * 2 * ROLLOUT_SECONDS,
    },
    // The apps of others must not pause it.
    checksStep('checks', 'Verify', listIds(OWN_CHECKS), 120),
  ];
}

function drill({ masters: [master], workers, platform }: Cluster): Task[] {
  return [
    checksStep('before', 'Preflight checks', DRILL_CHECKS, 0),
    {
      id: 'kill',
      title: 'Delete pods and drain a worker',
      effect: 'Some requests may fail for a few seconds',
      script: 'drill-apps.sh',
      on: [master],
      inputs: { DRAINED_WORKER: workers.at(-1)?.name ?? '', OUTAGE_SECONDS: String(OUTAGE_SECONDS) },
      timeoutSeconds: 600,
    },
    {
      id: 'uncordon',
      title: 'Uncordon the worker and spread the pods',
      script: 'uncordon-worker.sh',
      on: [master],
      timeoutSeconds: 180 + platform.apps.length * 60,
      always: true,
    },
    checksStep('after', 'Wait until the apps are healthy', DRILL_CHECKS, 120),
  ];
}

function validate({ masters: [master], platform }: Cluster): Task[] {
  return [
    {
      id: 'names',
      title: 'Test each app through each worker',
      script: 'test-apps.sh',
      on: [master],
      ...TEST,
      timeoutSeconds: platform.apps.length * 60,
    },
    checksStep('checks', 'Verify', listIds(ALL_CHECKS), 0),
  ];
}

function remove({ masters: [master] }: Cluster): Task[] {
  return [
    {
      id: 'remove',
      title: 'Delete all apps',
      risk: 'destructive',
      effect: 'All apps stop',
      script: 'remove-apps.sh',
      on: [master],
      timeoutSeconds: 180,
    },
  ];
}

/** Module 11: every app in the cluster. It deploys those of platform.yaml, which require all other modules. */
export function createApps(requires: readonly string[]): Module {
  return defineModule({
    name: 'apps',
    number: 11,
    title: 'Apps',
    isPlural: true,
    requires,
    roles: ROLES,
    credentials: [
      credential('SESSION_KEY'),
      credential('APP_PASSWORD', 'postgresql'),
      credential('REDIS_PASSWORD', 'redis'),
    ],
    inputs: ({ workers, platform }) => ({
      // These three lists have the same order.
      APPS: platform.apps.map(({ name }) => name),
      APP_HOSTS: platform.apps.map(({ host }) => host),
      HEALTH_PATHS: platform.apps.map(({ health }) => health),
      WORKERS: withAddresses(workers),
      BALANCERS: platform.loadBalancers.public.map(({ name, address }) => `${name}=${address}`),
    }),

    // Each master reports the state in its own API.
    status: ({ masters, platform }) => [
      {
        script: 'status-apps.sh',
        on: masters,
        inputs: { IS_PINNED: isPinned(platform) ? 'yes' : 'no' },
        redactsAll: true,
        timeoutSeconds: 45,
      },
    ],
    checks: ALL_CHECKS,
    monitoring: { listsApps: true },
    read: readState,
    readsGit: true,
    listNames: (results) => results.flatMap(({ apps = [] }) => apps.map(({ name }) => name)),
    service: {
      facts: [
        { label: 'Rollouts', check: 'rollouts', counts: 'complete' },
        { label: 'Pods', check: 'pods', counts: 'running' },
        { label: 'Workers', check: 'ingress', counts: 'requests successful' },
        { label: 'Load balancers', check: 'entry', counts: 'requests successful' },
      ],
      works: 'All apps still have a running pod',
      atRisk: 'If one more node fails, apps may stop',
      outage: 'At least one app is unreachable',
    },
    // Any Deployment counts: apps that someone else installed have neither our ConfigMap nor our labels.
    traces: [`${NAMESPACE}/configmap/${CONFIGURATION}`, `${NAMESPACE}/deployment/*`],
    adoption: { ports: {}, canFailOver: false },

    operations: { deploy, drill, validate, remove },
  });
}
