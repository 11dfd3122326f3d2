import type { Pin } from '../../inventory/artifacts.ts';

/** One of the platform's own applications. */
export interface AppSettings {
  /** Name of its Deployment, Service and Ingress. */
  name: string;
  port: number;
  replicas: number;
  /** Path that returns 200 when the application is ready. */
  path: string;
  /** Public host name. */
  host: string;
  /** Its image: `<path>:<version>@sha256:<sha256>`. Only artifacts.yaml says which. */
  image: Pin;
}

const unpinned = (name: string): Pin => ({ name, version: '', sha256: '', path: '' });

export const APPS: readonly AppSettings[] = [
  {
    name: 'platform-api',
    port: 8080,
    replicas: 2,
    path: '/healthz',
    host: 'platform-api.keybuzz.io',
    image: unpinned('platform-api'),
  },
  {
    name: 'platform',
    port: 3000,
    replicas: 2,
    path: '/',
    host: 'platform.keybuzz.io',
    image: unpinned('platform'),
  },
];

export const NAMESPACE = 'keybuzz';

/** Names of the ConfigMap and the Secret that every application gets, and of the Secret with their TLS certificate. */
export const CONFIGURATION = 'back-ends';
export const SECRET = 'credentials';
export const CERTIFICATE = 'keybuzz-tls';

/** Where applications find the other modules' services: at the load balancers, and MinIO by its name. */
export const BACK_ENDS: Readonly<Record<string, string>> = {
  POSTGRES_HOST: '10.0.0.10',
  POSTGRES_PORT: '5432',
  POSTGRES_READ_PORT: '5433',
  PGBOUNCER_PORT: '6432',
  REDIS_HOST: '10.0.0.10',
  REDIS_PORT: '6379',
  RABBITMQ_HOST: '10.0.0.10',
  RABBITMQ_PORT: '5672',
  MARIADB_HOST: '10.0.0.20',
  MARIADB_PORT: '3306',
  S3_ENDPOINT: 'http://s3.keybuzz.io:9000',
};

/** The keys of the Secret, each named after its credential. */
export const SECRET_KEYS = ['SESSION_KEY', 'APP_PASSWORD', 'REDIS_PASSWORD'] as const;

/** Timeout for one application's rollout, including the pull of its image. */
export const ROLLOUT_SECONDS = 300;

/** How long a new pod must stay ready before an old one stops: an application may crash soon after its start. */
export const MIN_READY_SECONDS = 30;

/** How long a pod keeps serving before it gets SIGTERM: the ingress needs a moment to stop routing to it. */
export const PRE_STOP_SECONDS = 10;
