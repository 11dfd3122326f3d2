import { quote } from '../../../src/core/quote.ts';
import { runShell, type Ran } from '../shell.ts';

/** Objects by resource, such as `pods`. `log` is the text of every pod's log, unless there is a `kubeletError`. */
export type Objects = Record<string, object[] | string>;

const FAKE_API = `import json, sys, api
OBJECTS = json.load(sys.stdin)
api.list_objects = lambda resource, *_, **query: OBJECTS.get(resource, [])
api.read = lambda resource, _, name: next((one for one in api.list_objects(resource) if one["metadata"]["name"] == name), {})
LOG = "".join(f"2027-01-10T05:07:08.076636000Z {line}" for line in OBJECTS.get("log", "").splitlines(keepends=True))
api.send = lambda *_: OBJECTS.get("kubeletError", LOG)
from script import fact
import app_status, ingress, logs, registry, rollout, traffic, workloads
app = workloads.read_app("shop/api")`;

/** Runs Python with the module's libraries, against an API that has these objects. `app` is the Deployment shop/api. */
export function runPython(code: string, objects: Objects = {}): Promise<Ran> {
  const program = `${FAKE_API}\n${code}\nmain = lambda: None`;
  return runShell(`PYTHON_FILES[case.py]=${quote(program)}; run_python case.main <<<"$OBJECTS"`, {
    needs: ['lib.sh', 'kubectl.sh', 'k3s/k3s.sh', 'workloads.sh', 'app_status.py', 'release.py'],
    module: 'apps',
    inputs: { ADDRESS: '', OBJECTS: JSON.stringify(objects) },
  });
}

export const ago = (seconds: number): string =>
  new Date(Date.now() - seconds * 1000).toISOString().replace(/\.\d+/, '');

export const buildMetadata = (name: string, more: object = {}) => ({ name, uid: name, namespace: 'shop', ...more });

export const POD_SPEC = { containers: [{ name: 'web', image: 'registry.test/api:1.8' }] };

const revision = (number: string) => ({ annotations: { 'deployment.kubernetes.io/revision': number } });

/** The Deployment shop/api with this status, and its ReplicaSets `old` and `new`. */
export function buildDeployment(status: object = {}, spec: object = POD_SPEC): Objects {
  const metadata = buildMetadata('api', { generation: 3, ...revision('2') });
  const ownerReferences = [{ kind: 'Deployment', name: 'api' }];
  return {
    deployments: [{ metadata, spec: { replicas: 2, template: { spec } }, status }],
    replicasets: ['old', 'new'].map((hash, at) => ({
      metadata: buildMetadata(`api-${hash}`, { ownerReferences, ...revision(String(at + 1)) }),
    })),
  };
}

export function buildPod(name: string, status: object, hash = 'new', metadata: object = {}) {
  const owned = {
    labels: { 'pod-template-hash': hash },
    ownerReferences: [{ kind: 'ReplicaSet', name: `api-${hash}` }],
  };
  return { metadata: buildMetadata(name, { ...owned, ...metadata }), spec: { nodeName: 'one', ...POD_SPEC }, status };
}

export function buildSecret(name: string, values: Record<string, string>) {
  const data = Object.fromEntries(Object.entries(values).map(([key, value]) => [key, btoa(value)]));
  return { metadata: buildMetadata(name), data };
}
