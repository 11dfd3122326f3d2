/** `apiVersion`, `kind`, `metadata` and the kind's own fields. */
export type KubernetesObject = Readonly<Record<string, unknown>>;

/** Objects that are applied together, their namespace first. */
export interface Manifest {
  name: string;
  namespace: string;
  objects: readonly KubernetesObject[];
}

export const buildNamespace = (name: string): KubernetesObject => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name },
});

/** The objects as one List in JSON, which `ensure_manifest` of k3s/manifests.sh takes. */
export function formatManifest({ objects }: Manifest): string {
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects });
}
