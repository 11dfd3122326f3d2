import { hashOf } from '../../core/hash.ts';
import type { Artifacts } from '../../inventory/artifacts.ts';
import { namespaceOf, type KubernetesObject, type Manifest } from '../shared/kubernetes.ts';
import {
  APPS,
  BACK_ENDS,
  CERTIFICATE,
  CONFIGURATION,
  MIN_READY_SECONDS,
  NAMESPACE,
  PRE_STOP_SECONDS,
  ROLLOUT_SECONDS,
  SECRET,
  type AppSettings,
} from './settings.ts';

/** The image with its digest; empty when artifacts.yaml doesn't pin it. */
export function imageOf({ image }: AppSettings, artifacts: Artifacts | undefined): string {
  const { version, sha256, path } = artifacts?.pins.find(({ name }) => name === image.name) ?? image;
  return sha256 === '' ? '' : `${path}:${version}@sha256:${sha256}`;
}

const labelsOf = ({ name }: AppSettings): Record<string, string> => ({
  'app.kubernetes.io/name': name,
  'app.kubernetes.io/part-of': 'keybuzz',
});

function deploymentOf(app: AppSettings, image: string): KubernetesObject {
  const labels = labelsOf(app);
  const { name, port, replicas, path } = app;
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name, namespace: NAMESPACE, labels },
    spec: {
      replicas,
      progressDeadlineSeconds: ROLLOUT_SECONDS,
      revisionHistoryLimit: 5,
      minReadySeconds: MIN_READY_SECONDS,
      selector: { matchLabels: { 'app.kubernetes.io/name': name } },
      // An old pod stops only once its replacement has stayed ready. However many there are, it takes four rounds at most.
      strategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 0, maxSurge: '25%' } },
      template: {
        // A new configuration changes the template, so that the pods are replaced.
        metadata: { labels, annotations: { 'keybuzz.io/back-ends': hashOf(BACK_ENDS) } },
        spec: {
          automountServiceAccountToken: false,
          topologySpreadConstraints: [
            {
              maxSkew: 1,
              topologyKey: 'kubernetes.io/hostname',
              whenUnsatisfiable: 'ScheduleAnyway',
              labelSelector: { matchLabels: { 'app.kubernetes.io/name': name } },
              // Otherwise the old pods count too, and a rollout can end with all new ones on one node.
              matchLabelKeys: ['pod-template-hash'],
            },
          ],
          containers: [
            {
              name,
              image,
              imagePullPolicy: 'IfNotPresent',
              ports: [{ name: 'http', containerPort: port, protocol: 'TCP' }],
              env: [{ name: 'PORT', value: String(port) }],
              envFrom: [{ configMapRef: { name: CONFIGURATION } }, { secretRef: { name: SECRET } }],
              readinessProbe: {
                httpGet: { path, port, scheme: 'HTTP' },
                periodSeconds: 5,
                timeoutSeconds: 3,
                failureThreshold: 3,
              },
              lifecycle: { preStop: { sleep: { seconds: PRE_STOP_SECONDS } } },
              resources: { requests: { cpu: '100m', memory: '128Mi' } },
              securityContext: {
                allowPrivilegeEscalation: false,
                capabilities: { drop: ['ALL'] },
                seccompProfile: { type: 'RuntimeDefault' },
              },
            },
          ],
        },
      },
    },
  };
}

function serviceOf(app: AppSettings): KubernetesObject {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: app.name, namespace: NAMESPACE, labels: labelsOf(app) },
    spec: {
      selector: { 'app.kubernetes.io/name': app.name },
      ports: [{ name: 'http', port: 80, targetPort: 'http', protocol: 'TCP' }],
    },
  };
}

/** At least one pod keeps running while a node is drained. */
function budgetOf(app: AppSettings): KubernetesObject {
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: app.name, namespace: NAMESPACE, labels: labelsOf(app) },
    spec: { minAvailable: 1, selector: { matchLabels: { 'app.kubernetes.io/name': app.name } } },
  };
}

function ingressOf(app: AppSettings): KubernetesObject {
  const backend = { service: { name: app.name, port: { number: 80 } } };
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name: app.name, namespace: NAMESPACE, labels: labelsOf(app) },
    spec: {
      ingressClassName: 'nginx',
      tls: [{ hosts: [app.host], secretName: CERTIFICATE }],
      rules: [{ host: app.host, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }],
    },
  };
}

/** The namespace and the ConfigMap, which must exist before any pod starts. */
export const FOUNDATION: Manifest = {
  name: CONFIGURATION,
  namespace: NAMESPACE,
  objects: [
    namespaceOf(NAMESPACE),
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: CONFIGURATION, namespace: NAMESPACE },
      data: BACK_ENDS,
    },
  ],
};

/** The manifest of each application, in the order in which they are rolled out. */
export function manifestsOf(artifacts: Artifacts | undefined): Manifest[] {
  return APPS.map((app) => ({
    name: app.name,
    namespace: NAMESPACE,
    objects: [deploymentOf(app, imageOf(app, artifacts)), serviceOf(app), budgetOf(app), ingressOf(app)],
  }));
}
