import type { Pin } from '../shared/inputs.ts';

/**
 * The release's SHA-256 is in sha256sum-amd64.txt at github.com/k3s-io/k3s. We have not verified it against the file, so
 * downloads.pins in platform.yaml must set it.
 */
export const PROGRAM: Pin = { name: 'k3s', version: 'v1.33.5+k3s1', sha256: '', path: 'k3s/v1.33.5+k3s1/k3s' };

/** The last release of Ingress NGINX. */
export const INGRESS_IMAGE =
  'registry.k8s.io/ingress-nginx/controller:v1.15.1@sha256:594ceea76b01c592858f803f9ff4d2cb40542cae2060410b2c95f75907d659e1';

/** K3s uses this image for its own helpers, so most nodes already have it. */
export const PROBE_IMAGE = 'rancher/mirrored-library-busybox:1.36.1';

export const API_PORT = 6443;

/** Label of the nodes that run the ingress. */
export const INGRESS_LABEL = 'keybuzz.io/ingress';

export const INGRESS_NAMESPACE = 'ingress-nginx';
export const PROBE_NAMESPACE = 'keybuzz-probe';
export const SYSTEM_NAMESPACE = 'kube-system';
