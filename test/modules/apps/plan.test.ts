import { describe, expect, it } from '@jest/globals';
import { createApps } from '../../../src/modules/apps/index.ts';
import { FOUNDATION, imageOf, manifestsOf } from '../../../src/modules/apps/manifests.ts';
import { APPS, NAMESPACE } from '../../../src/modules/apps/settings.ts';
import type { ScriptStep, Verb } from '../../../src/modules/contract/plan.ts';
import { findModule, MODULES } from '../../../src/modules/index.ts';
import { inventoryOf as bareInventory } from '../k3s/cluster.ts';
import { imageText, inventoryOf } from './cluster.ts';

const apps = createApps([]);
const hashOf = (script: string): string => `hash of ${script}`;
const plan = (verb: Verb, inventory = inventoryOf()): ScriptStep[] =>
  apps.plan({ verb, inventory }, hashOf).flatMap((step) => (step.kind === 'script' ? [step] : []));

interface ManifestObject {
  kind: string;
  metadata: { namespace?: string; name: string };
  spec?: Record<string, unknown>;
}

const objects = manifestsOf(inventoryOf().artifacts).flatMap(({ objects: own }) => own as unknown as ManifestObject[]);

describe('the plan of apps', () => {
  it('is refused until every other module is valid', () => {
    const others = MODULES.map(({ name }) => name).filter((name) => name !== 'apps' && name !== 'services');
    expect([...(findModule('apps')?.requires ?? [])].sort()).toEqual(others.sort());
  });

  it('applies the shared objects first, then each application, from one master', () => {
    const [apply] = plan('deploy');
    expect(apply?.work.map(({ host }) => host)).toEqual(['k8s-master-01']);
    const args = apply?.work[0]?.args ?? [];
    expect(args.slice(2, 5)).toEqual(['2', ...APPS.map(({ name }) => `${name}=${imageText(name)}`)]);
    expect(args.slice(5).filter((_, index) => index % 3 === 0)).toEqual([
      FOUNDATION.name,
      ...APPS.map(({ name }) => name),
    ]);
    expect(apply?.secrets).toEqual(['SESSION_KEY', 'APP_PASSWORD', 'REDIS_PASSWORD']);
  });

  it('passes secrets only to the deploy', () => {
    const verbs = ['drill', 'validate', 'remove'] as const;
    expect(verbs.flatMap((verb) => plan(verb).flatMap(({ secrets }) => secrets))).toEqual([]);
    expect(JSON.stringify(manifestsOf(inventoryOf().artifacts))).not.toContain('"Secret"');
  });

  it('uncordons the worker even if the drill fails', () => {
    expect(plan('drill').map(({ id, always = false }) => [id, always])).toEqual([
      ['kill', false],
      ['uncordon', true],
    ]);
  });
});

describe('the manifests of the applications', () => {
  it('name each image with its digest, and none that artifacts.yaml does not pin', () => {
    for (const app of APPS) {
      expect(imageOf(app, inventoryOf().artifacts)).toBe(imageText(app.name));
      expect(imageOf(app, bareInventory().artifacts)).toBe('');
    }
  });

  it('connect host name, Service and pods by matching names and labels', () => {
    for (const { name, host, port } of APPS) {
      const find = (kind: string): ManifestObject | undefined =>
        objects.find((one) => one.kind === kind && one.metadata.name === name);
      const labels = { 'app.kubernetes.io/name': name };
      expect(find('Deployment')?.spec).toMatchObject({
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers: [{ ports: [{ containerPort: port }] }] } },
        strategy: { rollingUpdate: { maxUnavailable: 0 } },
      });
      expect(find('Service')?.spec).toMatchObject({ selector: labels, ports: [{ targetPort: 'http' }] });
      expect(find('PodDisruptionBudget')?.spec).toMatchObject({ selector: { matchLabels: labels } });
      expect(find('Ingress')?.spec).toMatchObject({
        ingressClassName: 'nginx',
        rules: [{ host, http: { paths: [{ backend: { service: { name } } }] } }],
      });
    }
    for (const one of objects) expect(one.metadata.namespace).toBe(NAMESPACE);
  });
});
