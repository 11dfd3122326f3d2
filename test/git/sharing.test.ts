import { describe, expect, it } from '@jest/globals';
import { stringify } from 'yaml';
import { findImageLine } from '../../src/git/manifests.ts';
import { manifest, toContents, URL, type Files } from './contents.ts';

const RELEASE = { app: 'dev/api', container: 'web', to: 'registry.test/api:1.9', namesakes: [], applier: 'Argo CD' };

const PLAIN = { 'base/api.yaml': manifest({ metadata: 'name: api' }) };
const BASE = { ...PLAIN, 'base/kustomization.yaml': 'resources: [api.yaml]' };
const DEV = { ...BASE, 'dev/kustomization.yaml': 'resources: [../base]' };

const define = (kind: string, name: string, spec: object) => `---\n${stringify({ kind, metadata: { name }, spec })}`;

const argoSpec = (path: string, source: object = {}, namespace = 'dev') => ({
  source: { repoURL: 'https://git.example.org/ops/manifests', targetRevision: 'HEAD', path, ...source },
  destination: { namespace },
});

const argo = (name: string, ...spec: Parameters<typeof argoSpec>) => define('Application', name, argoSpec(...spec));

const flux = (name: string, path: string, spec: object = {}) =>
  define('Kustomization', name, { path, interval: '1m', sourceRef: { kind: 'GitRepository', name: 'git' }, ...spec });

const template = (definition: string) => `{{- range .Values.environments }}${definition.slice(3)}{{- end }}`;

const APPLIED = { ...BASE, 'argo/app.yaml': argo('api', 'base'), 'argo/kustomization.yaml': 'resources: [app.yaml]' };

/** A manifest that names its namespace, and an overlay with these settings. */
const overlay = (settings: object) => ({
  ...BASE,
  'base/api.yaml': manifest({ metadata: 'name: api, namespace: dev' }),
  'overlay/kustomization.yaml': stringify({ resources: ['../base'], ...settings }),
});

const replace = (path: string) => ({
  target: { kind: 'Deployment' },
  patch: stringify([{ op: 'replace', path, value: 'shop' }]),
});

const find = (files: Files, release = {}) => findImageLine(toContents(files), { ...RELEASE, ...release });

describe('a release through Git', () => {
  it.each(['', 'Argo CD', 'Flux'])('refuses a base that two overlays use, with the applier "%s"', (applier) => {
    const files = { ...DEV, 'prod/kustomization.yaml': '{ resources: [../base], namePrefix: prod- }' };
    expect(() => find(files, { applier })).toThrow(
      expect.objectContaining({
        message:
          'A commit to base/api.yaml may change more than dev/api: it is used by dev/kustomization.yaml and prod/kustomization.yaml.',
        fix: expect.stringContaining('Give dev/api a manifest that names its namespace and that nothing else uses'),
      }),
    );
  });

  it.each([
    ['bases', 'bases: [../base]'],
    ['components', 'components: [../base]'],
    ['a key in capitals', 'Resources: [../base]'],
    ['a path that is not normalised', 'resources: [./..//dev/../base/./]'],
    ['the file itself', 'resources: [../base/api.yaml]'],
    ['the other overlay, which it renames', '{ resources: [../dev], nameSuffix: -prod }'],
    ['a URL of the same repository', 'resources: ["https://git.example.org/ops/manifests//base?ref=main"]'],
    ['a URL for SSH', `resources: ["${URL}/base"]`],
    ['the URL of the raw file', 'resources: [https://raw.example.org/ops/manifests/main/base/api.yaml]'],
    ['a patch', 'patches: [{ path: ../base/api.yaml }]'],
    ['a generator', 'configMapGenerator: [{ name: copy, files: [key=../base/api.yaml] }]'],
    ['an alias', '{ metadata: { name: &base ../base }, resources: [*base] }'],
    ['invalid YAML', 'resources: [../base'],
    ['a duplicate key', 'resources: [../base]\nresources: []'],
    ['a second document', 'resources: []\n---\nresources: [../base]'],
    ['UTF-16', Buffer.from('\uFEFFresources:\r\n- ../base\r\n', 'utf16le').toString()],
  ])('is refused when another overlay reaches the file through %s', (_, text) => {
    expect(() => find({ ...DEV, 'prod/kustomization.yaml': text })).toThrow(/may change more.*prod\/kustomization/);
  });

  it.each<[string, Files, string]>([
    ['an overlay named Kustomization', { ...DEV, 'prod/Kustomization': 'resources: [../base]' }, 'prod/Kustomization'],
    ['an overlay that ends in .yml', { ...DEV, 'prod/kustomization.yml': 'resources: [../base]' }, 'kustomization.yml'],
    [
      'two overlays of an overlay',
      { ...DEV, 'eu/kustomization.yaml': 'resources: [../dev]', 'us/kustomization.yaml': 'resources: [../dev]' },
      'eu/kustomization.yaml and us/kustomization.yaml',
    ],
    [
      'an overlay for another namespace',
      { ...BASE, 'prod/kustomization.yaml': '{ resources: [../base], namespace: shop }' },
      'prod/kustomization.yaml, for the namespace shop',
    ],
    [
      'an overlay that may copy the image to another app',
      { ...BASE, 'dev/kustomization.yaml': '{ resources: [../base], replacements: [{ path: copy.yaml }] }' },
      'it has replacements',
    ],
    [
      'a component that renames the app',
      {
        ...BASE,
        'prod/kustomization.yaml': '{ resources: [../base], components: [../prefix] }',
        'prefix/kustomization.yaml': '{ kind: Component, namePrefix: prod- }',
      },
      'prefix/kustomization.yaml, and it has namePrefix',
    ],
    [
      'a patch for all Deployments',
      { ...PLAIN, 'base/kustomization.yaml': 'patches: [{ path: api.yaml, target: { kind: Deployment } }]' },
      'it uses base/api.yaml as a patch',
    ],
    ['a link to the file', { ...PLAIN, 'prod/api.yaml': { link: '../base/api.yaml' } }, 'it is a symbolic link'],
    ['a link to its folder', { ...DEV, 'prod/base': { link: '../base/' } }, 'prod/base'],
    ['a link to its overlay', { ...DEV, prod: { link: 'dev' } }, 'used by prod, and it is a symbolic link'],
    [
      'an overlay that is a link',
      { ...DEV, 'overlay.yaml': 'resources: [../base]', 'prod/kustomization.yaml': { link: '../overlay.yaml' } },
      'prod/kustomization.yaml',
    ],
    ['a Helm chart', { 'Chart.yaml': '', 'templates/api.yaml': PLAIN['base/api.yaml'] }, 'installed several times'],
    [
      'two Applications on one path',
      { ...PLAIN, 'apps.yaml': argo('dev', 'base') + argo('prod', './base/') },
      'the Application dev in apps.yaml and the Application prod in apps.yaml',
    ],
    ['an Application beside an overlay', { ...DEV, 'apps.yaml': argo('prod', 'base') }, 'the Application prod'],
    [
      'an Application with several sources',
      { ...DEV, 'apps.yaml': define('Application', 'prod', { sources: [argoSpec('base').source] }) },
      'the Application prod',
    ],
    [
      'an Application that reads subfolders',
      { ...PLAIN, 'apps.yaml': argo('dev', 'base'), 'all.yaml': argo('all', '.', { directory: { recurse: true } }) },
      'the Application all',
    ],
    [
      'an Application that renames the app',
      { ...BASE, 'apps.yaml': argo('prod', 'base', { kustomize: { namePrefix: 'prod-' } }) },
      'it has namePrefix',
    ],
    ['an Application for another namespace', { ...BASE, 'a.yaml': argo('prod', 'base', {}, 'shop') }, 'namespace shop'],
    [
      'an ApplicationSet',
      { ...BASE, 'apps.yaml': define('ApplicationSet', 'all', { template: { spec: argoSpec('base') } }) },
      'several Applications',
    ],
    [
      'an Application in a Helm template',
      { ...DEV, 'apps.yaml': '{{- if .Values.on }}\nkind: Application\nspec:\n  source:\n    path: base\n{{- end }}' },
      'dev/kustomization.yaml and apps.yaml',
    ],
    [
      'two Flux Kustomizations on one path',
      { ...DEV, 'flux/apps.yaml': flux('dev', './dev') + flux('prod', './dev') },
      'the Kustomization dev in flux/apps.yaml and the Kustomization prod',
    ],
    [
      'a Flux Kustomization for another namespace',
      { ...BASE, 'flux/apps.yaml': flux('prod', './base', { targetNamespace: 'shop' }) },
      'for the namespace shop',
    ],
    [
      'a template that repeats an Application',
      { ...BASE, 'apps.yaml': template(argo('api', 'base', { kustomize: { namePrefix: '{{ .prefix }}' } })) },
      'apps.yaml, and it may be a template',
    ],
    [
      'a template of a Flux Kustomization for a folder above the file',
      { ...BASE, 'flux/apps.yaml': template(flux('prod', './', { targetNamespace: 'shop' })) },
      'flux/apps.yaml, and it may be a template',
    ],
    [
      'Applications in the values of a Helm chart',
      { ...BASE, 'values.yaml': stringify({ applications: { dev: argoSpec('base'), prod: argoSpec('base') } }) },
      'values.yaml, and it may be a template',
    ],
    [
      'an Application that is valid YAML in a Helm chart',
      { ...BASE, 'argo/Chart.yaml': '', 'argo/templates/app.yaml': argo('{{ .Release.Name }}', 'base') },
      'installed several times',
    ],
    [
      'an overlay that patches the Application',
      { ...APPLIED, 'prod/kustomization.yaml': '{ resources: [../argo], patches: [{ path: prod.yaml }] }' },
      'prod/kustomization.yaml, and it may change what Argo CD or Flux deploys',
    ],
    [
      'an overlay that renames the Application',
      { ...APPLIED, 'prod/kustomization.yaml': '{ resources: [../argo], namePrefix: prod- }' },
      'prod/kustomization.yaml, and it has namePrefix',
    ],
    [
      'a Flux source whose ref.name overrides another branch with ours',
      {
        ...DEV,
        'flux.yaml':
          flux('prod', './base') +
          define('GitRepository', 'git', { url: URL, ref: { branch: 'other', name: 'refs/heads/main' } }),
      },
      'the Kustomization prod',
    ],
    [
      'a Flux Kustomization that two clusters include',
      {
        ...DEV,
        'flux/apps.yaml': flux('apps', './dev'),
        'clusters.yaml': flux('staging', './flux') + flux('production', './flux'),
      },
      'the Kustomization production',
    ],
  ])('is refused for %s', (_, files, reason) => {
    expect(() => find(files)).toThrow('may change more than dev/api');
    expect(() => find(files)).toThrow(reason);
  });

  it('is refused when a controller applies the file, but not to this app', () => {
    expect(() => find({ ...PLAIN, 'apps.yaml': argo('other-cluster', 'base') }, { applier: '' })).toThrow(
      'which does not manage dev/api',
    );
  });

  it('is refused when the cluster has an app of the same name that may come from the file', () => {
    expect(() => find(DEV, { namesakes: ['shop'] })).toThrow('shop/api has no manifest of its own');
  });

  it('is refused when an overlay patches the file, and the cluster has an app of the same name', () => {
    const files = overlay({ patches: [{ path: 'patch.yaml' }] });
    expect(find(files).file).toBe('base/api.yaml');
    expect(() => find(files, { namesakes: ['shop'] })).toThrow('shop/api has no manifest of its own');
  });

  it.each([
    ['the name', { patches: [replace('/metadata/name')] }],
    ['the namespace', { patchesJson6902: [replace('/metadata/namespace')] }],
    ['all metadata', { patches: [replace('/metadata')] }],
    ['whatever its file says', { patches: [{ target: {}, path: 'patch.json' }] }],
    ['the name by an option', { patches: [{ target: {}, patch: 'kind: A', options: { allowNameChange: true } }] }],
  ])('is refused when a patch changes %s', (_, settings) => {
    expect(() => find(overlay(settings))).toThrow('it has a patch that may change a name or namespace');
  });

  it("does not take another namespace's file for the app's, because of a kustomization that doesn't list it", () => {
    expect(() => find({ 'a/api.yaml': manifest(), 'a/kustomization.yaml': 'namespace: dev' })).toThrow('No manifest');
  });

  it.each<[string, Files]>([
    ['a plain manifest', PLAIN],
    ['a chain of kustomizations', { ...DEV, 'kustomization.yaml': '{ resources: [dev], namespace: dev }' }],
    [
      'an overlay with patches, labels and a component',
      {
        ...BASE,
        'dev/kustomization.yaml':
          '{ resources: [../base], components: [../tls], patches: [{ path: size.yaml }], commonLabels: { a: ../base } }',
        'tls/kustomization.yaml': '{ kind: Component, commonAnnotations: { tls: "yes" } }',
        'prod/kustomization.yaml': 'components: [../tls]',
      },
    ],
    [
      'a copy of the manifest for each namespace',
      {
        ...DEV,
        'prod/api.yaml': manifest(),
        'prod/kustomization.yaml':
          '{ resources: [api.yaml], namePrefix: prod-, images: [{ name: registry.test/api }] }',
      },
    ],
    ['a broken kustomization of another app', { ...DEV, 'other/kustomization.yaml': 'resources: [api.yaml' }],
    ['a base of another repository', { ...DEV, 'o/kustomization.yaml': 'resources: [https://example.org/a/b//base]' }],
    ['an app of apps', { ...DEV, 'apps.yaml': argo('root', '.', {}, 'argocd') + argo('dev', 'dev') }],
    [
      'Applications for the same path of another repository or branch',
      {
        ...DEV,
        'apps.yaml':
          argo('other', 'base', { repoURL: 'https://git.example.org/ops/other.git' }) +
          argo('prod', 'base', { targetRevision: 'production' }),
      },
    ],
    [
      'an ApplicationSet with one folder and namespace for each app',
      {
        ...DEV,
        'apps.yaml': define('ApplicationSet', 'all', {
          template: { spec: argoSpec('{{path}}', { kustomize: { namespace: '{{path.basename}}' } }) },
        }),
      },
    ],
    ['JSON patches of other fields', overlay({ patches: [replace('/spec/replicas'), replace('/metadata/labels/a')] })],
    ...['OCIRepository', 'Bucket'].map((kind): [string, Files] => [
      `a Flux Kustomization for the root of its ${kind}`,
      { ...DEV, 'flux.yaml': flux('other', './', { sourceRef: { kind, name: 'other' } }) },
    ]),
    ...['tag', 'semver', 'commit'].map((key): [string, Files] => [
      `a Flux source that follows a ${key}`,
      {
        ...DEV,
        'flux.yaml': flux('prod', './base') + define('GitRepository', 'git', { url: URL, ref: { [key]: '1' } }),
      },
    ]),
    [
      'a Flux that applies its own definition, a patch for that, and another repository',
      {
        ...DEV,
        'cluster/apps.yaml': flux('apps', './dev', { targetNamespace: 'dev' }),
        'cluster/flux-system/kustomization.yaml': '{ resources: [sync.yaml], namespace: flux-system }',
        'cluster/flux-system/sync.yaml':
          flux('flux-system', './cluster') + define('GitRepository', 'git', { url: URL }),
        'cluster/flux-system/patch.yaml': define('Kustomization', 'flux-system', { interval: '5m' }),
        'cluster/tenant.yaml':
          flux('tenant', './', { sourceRef: { name: 'tenant' } }) +
          define('GitRepository', 'tenant', { url: 'https://example.org/tenant' }),
      },
    ],
  ])('works with %s', (_, files) => {
    expect(find(files).file).toBe('base/api.yaml');
  });
});
