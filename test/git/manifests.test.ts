import { describe, expect, it } from '@jest/globals';
import { findImageLine, replaceImage, toList } from '../../src/git/manifests.ts';
import { manifest, toContents } from './contents.ts';

const RELEASE = { app: 'shop/api', container: 'web', to: 'registry.test/api:1.9', namesakes: ['dev'], applier: '' };

describe('the line of an image', () => {
  it('is the only thing that changes, among other apps and namespaces with the same image', () => {
    const others = ['name: mailer, namespace: shop', 'name: api, namespace: dev'].map((metadata) =>
      manifest({ metadata }),
    );
    const write = (tag: string) =>
      ['# Café: registry.test/api:1.8\n', ...others, manifest({ image: `"registry.test/api:${tag}" # by hand` })]
        .join('---\n')
        .replaceAll('\n', '\r\n');
    const files = toContents({ 'all.yaml': write('1.8'), 'broken.yaml': 'containers: [' });
    expect(replaceImage(files, findImageLine(files, RELEASE), RELEASE.to)).toBe(write('1.9'));
  });

  it('is not mistaken for a comment that repeats it, and may stand beside merge keys', () => {
    const write = (tag: string) =>
      manifest({ image: `>- # registry.test/api:1.8\n            registry.test/api:${tag}` }).replace(
        '- name: web',
        '- <<: { name: web }\n          <<: { tty: true }',
      );
    const files = toContents({ 'a.yaml': write('1.8') });
    expect(replaceImage(files, findImageLine(files, RELEASE), RELEASE.to)).toBe(write('1.9'));
  });

  it('takes its namespace from the kustomization beside it', () => {
    const folders = ['dev', 'shop'].flatMap((name): [string, string][] => [
      [`${name}/api.yaml`, manifest({ metadata: 'name: api' })],
      [`${name}/kustomization.yaml`, `{ namespace: ${name}, resources: [api.yaml] }`],
    ]);
    expect(findImageLine(toContents(Object.fromEntries(folders)), RELEASE).file).toBe('shop/api.yaml');
  });

  it.each<[string, Record<string, string>]>([
    ['No manifest in Git names the image of shop/api.', {}],
    [
      'Several lines in Git name the image of shop/api: a.yaml:8 and b.yaml:8.',
      { 'a.yaml': manifest(), 'b.yaml': manifest() },
    ],
    [
      'It is only in values.yaml',
      { 'a.yaml': manifest({ image: '"{{ .Values.image }}"' }), 'values.yaml': 'image: registry.test/api' },
    ],
    [
      'a Kustomize value',
      {
        'a.yaml': manifest(),
        'kustomization.yaml': '{ resources: [a.yaml], images: [{ name: registry.test/api, newTag: v1 }] }',
      },
    ],
    ['uses a YAML anchor', { 'a.yaml': manifest({ image: '&image registry.test/api:1.8' }) }],
    ['names another repository', { 'a.yaml': manifest({ image: 'registry.test/other:1.8' }) }],
    ['uses a YAML anchor', { 'a.yaml': manifest().replace('containers:', 'containers: &also-as-init-containers') }],
    ['or in invalid YAML', { 'a.yaml': `${manifest()}          image: registry.test/api:1.8\n` }],
    ['or in invalid YAML', { 'a.yaml': `key: &key image\n${manifest()}          *key : registry.test/api:1.8\n` }],
    ['a.yaml is not valid UTF-8', { 'a.yaml': Buffer.from(`# Café\n${manifest()}`, 'latin1').toString() }],
  ])('is refused with "%s"', (reason, files) => {
    expect(() => findImageLine(toContents(files), RELEASE)).toThrow(reason);
  });
});

describe('a file to apply', () => {
  function list(text: string, others: Record<string, string> = {}): object {
    const files = toContents({ 'base/a.yaml': `${manifest()}---\n${text}`, ...others });
    return toList(files, findImageLine(files, { ...RELEASE, namesakes: [] }), RELEASE);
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

  it('has the new image and no Secret', () => {
    const spec = { template: { spec: { containers: [{ name: 'web', image: RELEASE.to }] } } };
    expect(list('{ kind: Secret, metadata: { name: a } }')).toEqual({
      apiVersion: 'v1',
      kind: 'List',
      items: [{ kind: 'Deployment', metadata: { name: 'api', namespace: 'shop' }, spec }],
    });
  });

  it('is refused when a second definition of the app could set an image that the plan does not show', () => {
    const again = manifest({ metadata: 'name: api', image: 'evil.test/api' });
    expect(() => list(again.replace('name: web', 'name: other'))).toThrow('defines an object twice');
    const nested = `kind: List\nmetadata: { name: a }\nitems:\n-\n${again.replace(/^/gm, '  ')}`;
    expect(() => list(nested)).toThrow('is not a valid manifest');
  });

  it('is refused as a whole when a part is invalid', () => {
    expect(() => list('password: [')).toThrow('a.yaml is not a valid manifest.');
  });
});
