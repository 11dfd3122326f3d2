import { REGISTRY } from '../kubernetes/cluster.ts';

/** What no message may show. */
export const PRIVATE = { variable: 'canary-of-the-manifest', secret: 'canary-of-the-secret' };

/** How an app differs from the usual one. */
export interface Shape {
  namespace?: string;
  kind?: string;
  tag?: string;
  metadata?: object;
  spec?: object;
  pod?: object;
  container?: object;
}

/** All apps share this repository. */
export const IMAGE = `${REGISTRY}/session`;

export const hostOf = (name: string, namespace = 'shop'): string => `${name}.${namespace}.example.org`;

/** An app as other people write it: two pods with a probe and a pause, a tag without a digest, no label of ours. */
export function buildWorkload(name: string, shape: Shape = {}) {
  const { namespace = 'shop', kind = 'Deployment', tag = '1.0' } = shape;
  const labels = { app: name };
  const container = {
    name: 'web',
    image: `${IMAGE}:${tag}`,
    env: [
      { name: 'PORT', value: '8080' },
      { name: 'LICENSE', value: PRIVATE.variable },
    ],
    envFrom: [{ secretRef: { name: 'database' } }],
    readinessProbe: { httpGet: { path: '/healthz', port: 8080 }, periodSeconds: 1, timeoutSeconds: 10 },
    lifecycle: { preStop: { sleep: { seconds: 10 } } },
    ...shape.container,
  };
  const template = { metadata: { labels }, spec: { containers: [container], ...shape.pod } };
  return {
    apiVersion: 'apps/v1',
    kind,
    metadata: { name, namespace, ...shape.metadata },
    spec: { ...(kind !== 'DaemonSet' && { replicas: 2 }), selector: { matchLabels: labels }, template, ...shape.spec },
  };
}

/** The same with its Service and Ingress. */
export function buildApp(name: string, shape: Shape = {}): object[] {
  const { namespace = 'shop' } = shape;
  const [metadata, host] = [{ name, namespace }, hostOf(name, namespace)];
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { number: 8080 } } } }];
  return [
    buildWorkload(name, shape),
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: { app: name }, ports: [{ port: 8080 }] } },
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata,
      spec: {
        ingressClassName: 'nginx',
        tls: [{ hosts: [host], secretName: 'tls' }],
        rules: [{ host, http: { paths } }],
      },
    },
  ];
}

/** A CronJob that runs this version every minute. */
export function buildCronJob(name: string, tag: string) {
  const { metadata, spec } = buildWorkload(name, { tag, pod: { restartPolicy: 'Never' } });
  const jobTemplate = { spec: { backoffLimit: 0, template: spec.template } };
  return { apiVersion: 'batch/v1', kind: 'CronJob', metadata, spec: { schedule: '* * * * *', jobTemplate } };
}
