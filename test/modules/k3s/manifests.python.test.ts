import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';

const needs = ['lib.sh', 'kubectl.sh', 'k3s/k3s.sh', 'k3s/manifests.sh'];

const buildObject = (metadata: object, spec: object = {}, kind = 'DaemonSet') => ({
  kind,
  metadata: { name: 'ingress', ...metadata },
  spec,
});

/** The plan for an object that the API has as `live`, and would store as `merged`. */
function planObject(live: object, merged: object = live) {
  const [before, after] = [live, merged].map((object) => JSON.stringify({ items: [object] }, undefined, 4));
  const body = `api_get() { :; }
    kube() { cat >/dev/null; if [[ $1 == get ]]; then printf %s '${before}'; else printf %s '${after}'; fi; }
    ensure_manifest ingress ingress-nginx '${after}'`;
  return runShell(body, { needs, mode: 'check', inputs: { ADDRESS: '' } });
}

describeWithPython()('the plan of a manifest', () => {
  const helm = { annotations: { 'meta.helm.sh/release-name': 'shop' } };

  it.each([
    ['Helm (release shop)', helm],
    ['Argo CD (application shop)', { annotations: { 'argocd.argoproj.io/tracking-id': 'shop:apps/DaemonSet:a/b' } }],
    ['Argo CD', { managedFields: [{ manager: 'argocd-controller' }] }],
    ['Flux (edge)', { ...helm, labels: { 'helm.toolkit.fluxcd.io/name': 'edge' } }],
    ['Gateway public', { ownerReferences: [{ kind: 'Gateway', name: 'public' }] }],
  ])('refuses an object that belongs to %s', async (owner, metadata) => {
    const { exitCode, facts, changes } = await planObject(buildObject(metadata), buildObject({}));
    expect([exitCode, facts.reason, changes]).toEqual([69, `daemonset/ingress is managed by ${owner}.`, []]);
  });

  it('refuses a Deployment whose pods our Service would not find', async () => {
    const withPort = (port: object) =>
      buildObject({}, { template: { spec: { containers: [{ name: 'api', ports: [port] }] } } }, 'Deployment');
    const { facts } = await planObject(
      withPort({ containerPort: 8080 }),
      withPort({ name: 'http', containerPort: 8080 }),
    );
    expect(facts.reason).toBe('deployment/ingress has no port named http, so its pods would stop getting requests.');
  });

  it.each([
    [
      'kubectl-edit',
      'ingress/ingress would lose host names or certificates that KeyBuzz did not set: old.example, own.',
    ],
    ['keybuzz', undefined],
  ])('drops a host name or certificate of an Ingress only if we set it: %s', async (manager, reason) => {
    const managedFields = [{ manager, fieldsV1: { 'f:spec': { 'f:rules': {}, 'f:tls': {} } } }];
    const live = { rules: [{ host: 'api.example' }, { host: 'old.example' }], tls: [{ secretName: 'own' }] };
    const wanted = { rules: [{ host: 'api.example' }], tls: [{ secretName: 'shared' }] };
    const { facts } = await planObject(
      buildObject({ managedFields }, live, 'Ingress'),
      buildObject({}, wanted, 'Ingress'),
    );
    expect(facts.reason).toBe(reason);
  });

  it('accepts a namespace that another tool created', async () => {
    expect(await planObject(buildObject(helm, {}, 'Namespace'))).toMatchObject({ exitCode: 0, changes: [] });
  });

  it('shows no variable, argument or annotation of others', async () => {
    const version = (value: string) =>
      buildObject(
        { annotations: { note: value, 'keybuzz.io/hash': value.slice(0, 3) } },
        { env: [{ name: 'URL', value }], args: [value], paused: value === 'old-secret' },
      );
    const { diff, output } = await planObject(version('old-secret'), version('new-secret'));
    expect(output).not.toContain('-secret');
    expect(diff).toEqual(
      expect.arrayContaining([
        '+metadata.annotations.keybuzz.io/hash: new',
        '+spec.env[URL].value: <hidden>',
        '+spec.paused: false',
      ]),
    );
  });

  it('says how much of a long diff is cut', async () => {
    const fields = Object.fromEntries(Array.from({ length: 190 }, (_, at) => [`field${at}`, at]));
    const { diff } = await planObject(buildObject({}), buildObject({}, fields));
    expect([diff.length, diff[0], diff.at(-1)]).toEqual([61, ' daemonset/ingress', '[131 more lines]']);
  });
});
