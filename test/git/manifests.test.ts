import { describe, expect, it } from '@jest/globals';
import { findImageLine, replaceImage, toList } from '../../src/git/manifests.ts';

const RELEASE = { app: 'shop/api', container: 'web', to: 'registry.test/api:1.9', namesakes: ['dev'] };

const manifest = ({
  metadata = 'name: api, namespace: shop',
  image = 'registry.test/api:1.8',
} = {}) => `kind: Deployment
metadata: { ${metadata} }
spec:
  template:
    spec:
      containers:
        - name: web
          image: ${image}
`;

const toFiles = (files: Record<string, string>) => new Map(Object.entries(files));

describe('the line of an image', () => {
  it('is the only thing that changes, among other apps and namespaces with the same image', () => {
    const others = ['name: mailer, namespace: shop', 'name: api, namespace: dev'].map((metadata) =>
      manifest({ metadata }),
    );
    const write = (tag: string) =>
      ['# Café: registry.test/api:1.8\n', ...others, manifest({ image: `"registry.test/api:${tag}" # by hand` })]
        .join('---\n')
        .replaceAll('\n', '\r\n');
    const files = toFiles({ 'all.yaml': write('1.8'), 'broken.yaml': 'containers: [' });
    expect(replaceImage(files, findImageLine(files, RELEASE), RELEASE.to)).toBe(write('1.9'));
  });

  it('takes its namespace from the kustomization beside it', () => {
    const folders = ['dev', 'shop'].flatMap((name): [string, string][] => [
      [`${name}/api.yaml`, manifest({ metadata: 'name: api' })],
      [`${name}/kustomization.yaml`, `namespace: ${name}`],
    ]);
    expect(findImageLine(new Map(folders), RELEASE).file).toBe('shop/api.yaml');
  });

  it.each<[string, Record<string, string>]>([
    ['No manifest in Git names the image of shop/api.', {}],
    [
      'Several lines in Git name the image of shop/api: a.yaml:8 and b.yaml:8.',
      { 'a.yaml': manifest(), 'b.yaml': manifest() },
    ],
    [
      'It is only in values.yaml:1',
      { 'a.yaml': manifest({ image: '"{{ .Values.image }}"' }), 'values.yaml': 'image: registry.test/api' },
    ],
    [
      'a Kustomize value',
      { 'a.yaml': manifest(), 'kustomization.yaml': 'images: [{ name: registry.test/api, newTag: v1 }]' },
    ],
    ['uses a YAML anchor', { 'a.yaml': manifest({ image: '&image registry.test/api:1.8' }) }],
    ['names another repository', { 'a.yaml': manifest({ image: 'registry.test/other:1.8' }) }],
    ['may also be the image of dev/api', { 'a.yaml': manifest({ metadata: 'name: api' }) }],
    [
      'may also be the image of prod/api',
      { 'a.yaml': manifest(), 'prod/kustomization.yaml': '{ namespace: prod, resources: [../a.yaml] }' },
    ],
    ['a.yaml:8 may also be the image of dev', { 'a.yaml': manifest(), 'flux.yaml': 'spec: { targetNamespace: dev }' }],
    ['base/a.yaml:8 may also be', { 'base/a.yaml': manifest(), 'dev/kustomization.yaml': 'namespace: dev' }],
  ])('is refused with "%s"', (reason, files) => {
    expect(() => findImageLine(toFiles(files), RELEASE)).toThrow(reason);
  });
});

describe('a file to apply', () => {
  function list(text: string, others: Record<string, string> = {}): object {
    const files = toFiles({ 'base/a.yaml': `${manifest()}---\n${text}`, ...others });
    return toList(files, findImageLine(files, RELEASE), RELEASE.to);
  }

  it('is refused when an overlay patches it', () => {
    const base = { 'base/kustomization.yaml': 'resources: [a.yaml]' };
    expect(() => list('', base)).not.toThrow();
    expect(() => list('', { ...base, 'shop/kustomization.yaml': '{ resources: [../base/], patches: [] }' })).toThrow(
      'without the changes of shop/kustomization.yaml',
    );
  });

  it('is read as kubectl reads it', () => {
    const text =
      '---\n---\nkind: Pod\nmetadata: { name: a }\nspec: { mode: 0440, tty: yes, day: 2026-01-02, at: 12:30, dir: ., v: 1.2.3, e: e1 }';
    expect(list(text)).toMatchObject({
      items: [{}, { spec: { mode: 0o440, tty: true, day: '2026-01-02', at: '12:30', dir: '.', v: '1.2.3', e: 'e1' } }],
    });
  });

  it('is refused as a whole when a part is invalid', () => {
    expect(() => list('password: [')).toThrow('a.yaml is not a valid manifest.');
  });
});
