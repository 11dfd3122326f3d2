import { describe, expect, it } from '@jest/globals';
import { parsePlatform } from '../../../src/inventory/index.ts';
import { NAMESPACE } from '../../../src/modules/apps/constants.ts';
import { createApps } from '../../../src/modules/apps/index.ts';
import { buildManifests } from '../../../src/modules/apps/manifests.ts';
import type { ScriptStep } from '../../../src/modules/contract/plan.ts';
import { listSecrets } from '../../../src/modules/contract/secrets.ts';
import { assembleScript, findModule, MODULES } from '../../../src/modules/index.ts';
import { planSteps } from '../operations.ts';
import { healthy, imageText, buildInventory, notPassing, assessAnswers } from './cluster.ts';

const apps = createApps([]);
const plan = (verb: string, inventory = buildInventory()): ScriptStep[] =>
  planSteps(apps, verb, inventory).flatMap((step) => (step.kind === 'script' ? [step] : []));

interface ManifestObject {
  kind: string;
  metadata: { namespace?: string; name: string };
  spec?: Record<string, unknown>;
}

const objects = buildManifests(buildInventory().platform).flatMap(
  ({ objects: own }) => own as unknown as ManifestObject[],
);

describe('the plan of apps', () => {
  it('is refused until every module below it is valid', () => {
    const others = MODULES.map(({ name }) => name).filter((name) => !['apps', 'backup', 'services'].includes(name));
    expect([...(findModule('apps')?.requires ?? [])].sort()).toEqual(others.sort());
  });

  it('passes secrets only to the deploy', () => {
    const verbs = ['drill', 'validate', 'remove'] as const;
    expect(
      verbs.flatMap((verb) => plan(verb).flatMap(({ script }) => listSecrets(assembleScript(script).text))),
    ).toEqual([]);
    expect(JSON.stringify(buildManifests(buildInventory().platform))).not.toContain('"Secret"');
  });

  it('uncordons the worker even if the drill fails', () => {
    expect(plan('drill').map(({ id, always = false }) => [id, always])).toEqual([
      ['kill', false],
      ['uncordon', true],
    ]);
  });
});

describe('the manifests of the applications', () => {
  it('connect host name, Service and pods by matching names and labels', () => {
    for (const { name, host, port } of buildInventory().platform.apps) {
      const find = (kind: string): ManifestObject | undefined =>
        objects.find((one) => one.kind === kind && one.metadata.name === name);
      const labels = { 'app.kubernetes.io/name': name };
      expect(find('Deployment')?.spec).toMatchObject({
        selector: { matchLabels: labels },
        template: {
          metadata: { labels },
          spec: { containers: [{ image: imageText(name), ports: [{ containerPort: port }] }] },
        },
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

describe('apps on another platform', () => {
  const yaml = `
domain: example.org
network: 10.9.0.0/16
loadBalancers: { public: [{ name: edge, address: 10.9.0.7 }] }
apps:
  shop: { image: '${imageText('shop')}', port: 9000, replicas: 3, health: /up }
  blog: { image: '${imageText('blog')}', port: 2368, replicas: 1, host: www.example.com }
  wiki: { image: 'registry.test/wiki:latest', port: 8000 }`;
  const platform = parsePlatform(yaml, 'platform.yaml');
  const inventory = { ...buildInventory(), platform };

  it('are deployed with its addresses and names', () => {
    const inputs = plan('deploy', inventory)[0]?.work[0]?.inputs;
    expect(inputs).toMatchObject({
      APPS: ['shop', 'blog', 'wiki'],
      APP_HOSTS: ['shop.example.org', 'www.example.com', 'wiki.example.org'],
      HEALTH_PATHS: ['/up', '/', '/'],
      IMAGES: [imageText('shop'), imageText('blog'), 'registry.test/wiki:latest'],
      BALANCERS: ['edge=10.9.0.7'],
      SHARED_MANIFEST: expect.stringMatching(/"10\.9\.0\.10".*"10\.9\.0\.20".*s3\.example\.org:9000/),
    });
    expect(inputs?.SHARED_MANIFEST).not.toContain('10.0.');
    expect(buildManifests(platform)[0]?.objects[0]?.spec).toMatchObject({
      replicas: 3,
      template: { spec: { containers: [{ readinessProbe: { httpGet: { path: '/up', port: 9000 } } }] } },
    });
  });

  it("don't block a drain with a single pod", () => {
    const budgets = buildManifests(platform)
      .flatMap(({ objects: own }) => own)
      .filter(({ kind }) => kind === 'PodDisruptionBudget');
    expect(budgets.map(({ spec }) => spec)).toMatchObject([
      { minAvailable: 1 },
      { minAvailable: 0 },
      { minAvailable: 1 },
    ]);
  });

  it('are checked through its load balancers', () => {
    expect(notPassing(healthy(platform), inventory)).toEqual([]);
    expect(assessAnswers(healthy(platform), inventory).map(({ text }) => text)).toContain(
      'All apps respond through edge',
    );
  });
});
