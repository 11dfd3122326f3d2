import { hashJson } from '../../core/hash.ts';
import type { Platform } from '../../inventory/index.ts';
import { s3Host } from '../shared/dns-records.ts';
import { buildNamespace, type KubernetesObject, type Manifest } from '../shared/kubernetes.ts';
import {
  CERTIFICATE,
  CONFIGURATION,
  MIN_READY_SECONDS,
  NAMESPACE,
  PRE_STOP_SECONDS,
  ROLLOUT_SECONDS,
  SECRET,
} from './constants.ts';

/** One of the platform's own applications. */
export type App = Platform['apps'][number];

/** Where applications find the other modules' services: at the load balancers, and MinIO by its name. */
export function backEnds(platform: Platform): Record<string, string> {
  const { internal, mariadb } = platform.loadBalancers;
  return {
    POSTGRES_HOST: internal.address,
    POSTGRES_PORT: '5432',
    POSTGRES_READ_PORT: '5433',
    PGBOUNCER_PORT: '6432',
    REDIS_HOST: internal.address,
    REDIS_PORT: '6379',
    RABBITMQ_HOST: internal.address,
    RABBITMQ_PORT: '5672',
    MARIADB_HOST: mariadb.address,
    MARIADB_PORT: '3306',
    S3_ENDPOINT: `http://${s3Host(platform)}:9000`,
  };
}

const buildLabels = ({ name }: App): Record<string, string> => ({
  'app.kubernetes.io/name': name,
  'app.kubernetes.io/part-of': 'keybuzz',
});

const buildMetadata = (app: App) => ({ name: app.name, namespace: NAMESPACE, labels: buildLabels(app) });

function buildDeployment(app: App, platform: Platform): KubernetesObject {
  const labels = buildLabels(app);
  const { name, image, port, replicas, health } = app;
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: buildMetadata(app),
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
        metadata: { labels, annotations: { 'keybuzz.io/back-ends': hashJson(backEnds(platform)) } },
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
                httpGet: { path: health, port, scheme: 'HTTP' },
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

function buildService(app: App): KubernetesObject {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: buildMetadata(app),
    spec: {
      selector: { 'app.kubernetes.io/name': app.name },
      ports: [{ name: 'http', port: 80, targetPort: 'http', protocol: 'TCP' }],
    },
  };
}

/** At least one pod keeps running while a node is drained, unless it is the only one: that would block every drain. */
function buildBudget(app: App): KubernetesObject {
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: buildMetadata(app),
    spec: { minAvailable: app.replicas > 1 ? 1 : 0, selector: { matchLabels: { 'app.kubernetes.io/name': app.name } } },
  };
}

function buildIngress(app: App): KubernetesObject {
  const backend = { service: { name: app.name, port: { number: 80 } } };
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: buildMetadata(app),
    spec: {
      ingressClassName: 'nginx',
      tls: [{ hosts: [app.host], secretName: CERTIFICATE }],
      rules: [{ host: app.host, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }],
    },
  };
}

/** The namespace and the ConfigMap, which must exist before any pod starts. */
export function sharedManifest(platform: Platform): Manifest {
  return {
    name: CONFIGURATION,
    namespace: NAMESPACE,
    objects: [
      buildNamespace(NAMESPACE),
      {
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: CONFIGURATION, namespace: NAMESPACE },
        data: backEnds(platform),
      },
    ],
  };
}

/** The manifest of each application, in the order in which they are rolled out. */
export function buildManifests(platform: Platform): Manifest[] {
  return platform.apps.map((app) => ({
    name: app.name,
    namespace: NAMESPACE,
    objects: [buildDeployment(app, platform), buildService(app), buildBudget(app), buildIngress(app)],
  }));
}
