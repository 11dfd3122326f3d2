import type { Roles } from '../contract/module.ts';

/** The cluster's masters, for their API, and its workers, for their ingress. */
export const ROLES = {
  masters: { hosts: { role: 'k3s', subrole: 'master' }, count: 1, isMinimum: true },
  workers: { hosts: { role: 'k3s', subrole: 'worker' }, count: 1, isMinimum: true },
} satisfies Roles;

export { OWN_NAMESPACE as NAMESPACE } from '../contract/apps.ts';

/** Names of the ConfigMap and the Secret that every application gets, and of the Secret with their TLS certificate. */
export const CONFIGURATION = 'back-ends';
export const SECRET = 'credentials';
export const CERTIFICATE = 'keybuzz-tls';

/** The keys of the Secret, each named after its credential. */
export const SECRET_KEYS = ['SESSION_KEY', 'APP_PASSWORD', 'REDIS_PASSWORD'] as const;

/** Timeout for one application's rollout, including the pull of its image. */
export const ROLLOUT_SECONDS = 300;

/** How long a new pod must stay ready before an old one stops: an application may crash soon after its start. */
export const MIN_READY_SECONDS = 30;

/** How long a pod keeps serving before it gets SIGTERM: the ingress needs a moment to stop routing to it. */
export const PRE_STOP_SECONDS = 10;
