import { describe, expect, it } from '@jest/globals';
import { ConfigError } from '../../../src/core/errors.ts';
import { parsePlatform } from '../../../src/inventory/index.ts';
import type { ScriptStep } from '../../../src/modules/contract/plan.ts';
import { listSecrets } from '../../../src/modules/contract/secrets.ts';
import { assembleScript } from '../../../src/modules/index.ts';
import { k3s } from '../../../src/modules/k3s/index.ts';
import { MANIFESTS } from '../../../src/modules/k3s/manifests.ts';
import { planSteps } from '../operations.ts';
import { healthy, buildInventory, WORKERS } from './cluster.ts';

const plan = (verb: string, inventory = buildInventory()) => planSteps(k3s, verb, inventory);
const listScripts = (verb: string): ScriptStep[] =>
  plan(verb).flatMap((step) => (step.kind === 'script' ? [step] : []));

const withPlatform = (yaml: string) => ({ ...buildInventory(), platform: parsePlatform(yaml, 'platform.yaml') });
const seedInputs = (yaml: string) => (plan('deploy', withPlatform(yaml))[0] as ScriptStep).work[0]?.inputs;

describe('the plan of k3s', () => {
  it('bootstraps one master, then joins the other masters one by one and the workers', () => {
    expect(plan('deploy').map(({ id }) => id)).toEqual(['seed', 'masters', 'workers', 'cluster', 'checks']);
    const [seed, masters, workers, cluster] = listScripts('deploy');
    expect(seed?.work.map(({ host }) => host)).toEqual(['k8s-master-01']);
    expect(masters).toMatchObject({ order: 'one-by-one', gateSeconds: 60 });
    expect(masters?.work.map(({ host }) => host)).toEqual(['k8s-master-02', 'k8s-master-03']);
    expect(workers).toMatchObject({ order: 'first-then-rest' });
    expect(workers?.work.map(({ host }) => host)).toEqual(Object.keys(WORKERS));
    expect(cluster?.work).toHaveLength(1);
  });

  it('installs and expects the program pinned in platform.yaml, or else the default', () => {
    const sha256 = 'a'.repeat(64);
    const yaml = `downloads: { base: http://mirror.test, pins: { k3s: { version: v1.34.1+k3s1, sha256: ${sha256}, path: k3s/k3s } } }`;
    expect(seedInputs('')).toMatchObject({ DOWNLOAD_URL: '-', DOWNLOAD_VERSION: 'v1.33.5+k3s1', DOWNLOAD_SHA256: '' });
    expect(seedInputs(yaml)).toMatchObject({
      DOWNLOAD_URL: 'http://mirror.test/k3s/k3s',
      DOWNLOAD_VERSION: 'v1.34.1+k3s1',
      DOWNLOAD_SHA256: sha256,
    });
    const versions = k3s.assess(withPlatform(yaml), healthy()).find(({ check }) => check === 'versions');
    expect(versions?.text).toBe('All nodes run v1.33.5+k3s1, but v1.34.1+k3s1 is pinned');
  });

  it('gives the server token to masters only, and tokens to deploy scripts only', () => {
    const secretsIn = ({ script }: { script: string }) =>
      listSecrets(assembleScript(script).text).map(({ name }) => `${script} ${name}`);
    const verbs = ['deploy', 'failover', 'drill', 'validate', 'remove'] as const;
    const given = verbs.flatMap((verb) => listScripts(verb).flatMap(secretsIn));
    expect([...new Set(given)].sort()).toEqual([
      'k3s/deploy-server.sh AGENT_TOKEN',
      'k3s/deploy-server.sh SERVER_TOKEN',
      'k3s/deploy-worker.sh AGENT_TOKEN',
    ]);
    expect(k3s.probes(buildInventory()).flatMap(secretsIn)).toEqual([]);
  });

  it.each(['failover', 'drill'] as const)('checks the cluster before and after a %s, and always recovers', (verb) => {
    const steps = plan(verb);
    const failover = verb === 'drill' ? 'kill' : 'switch';
    expect(steps.map(({ id }) => id)).toEqual([
      'before',
      'probe-start',
      failover,
      'recover',
      'after',
      'probe-stop',
      'verdict',
    ]);
    const must = ['api', 'nodes', 'etcd', 'workloads', 'pod-network', 'ingress'];
    expect(steps[0]).toMatchObject({ must, deadlineSeconds: 0 });
    const always = listScripts(verb).flatMap(({ id, always: is }) => (is === true ? [id] : []));
    expect(always).toEqual(['recover', 'probe-stop']);
    expect(listScripts(verb)[0]?.work).toEqual([expect.objectContaining({ host: 'k8s-master-01' })]);
  });

  it('removes workers before masters, as a destructive change', () => {
    expect(listScripts('remove').map(({ id, risk }) => [id, risk])).toEqual([
      ['workers', 'destructive'],
      ['masters', 'destructive'],
    ]);
  });

  it.each([
    ['a master is missing', 'k8s-master-02', undefined, /3 hosts with role k3s, subrole master \(it has 2\)/],
    ['a worker is missing', 'k8s-worker-01', undefined, /at least 2 hosts with role k3s, subrole worker \(it has 1\)/],
    ['an extra host has the role', 'builder-01', { role: 'k3s', subrole: 'master' }, /\(it has 4\)/],
  ])('only adopts a cluster in which %s', (_, name, roles, message) => {
    const inventory = buildInventory((host) => {
      if (host.name !== name) return host;
      return roles === undefined ? undefined : { ...host, ...roles };
    });
    expect(() => plan('deploy', inventory)).toThrow(ConfigError);
    expect(() => plan('drill', inventory)).toThrow(message);
    expect(() => plan('adopt', inventory)).not.toThrow();
  });
});

describe('the networks of k3s', () => {
  it('come from platform.yaml, with the DNS at the tenth address of the services', () => {
    expect(seedInputs('k3s: { pods: 172.20.0.0/21, services: 172.21.4.0/22 }')).toMatchObject({
      POD_NETWORK: '172.20.0.0/21',
      SERVICE_NETWORK: '172.21.4.0/22',
      CLUSTER_DNS: '172.21.4.10',
    });
  });

  it('are refused without a /24 for each node', () => {
    expect(() => seedInputs('k3s: { pods: 10.42.0.0/22 }')).toThrow('each of the 5 K3s nodes needs a /24');
  });
});

describe('the manifests of k3s', () => {
  interface Workload {
    kind: string;
    metadata: { namespace?: string; name: string };
    spec?: {
      selector?: { matchLabels?: Record<string, string> };
      template?: { metadata: { labels: Record<string, string> }; spec: { containers: { image: string }[] } };
    };
  }
  const objects = MANIFESTS.flatMap(({ namespace, objects: own }) =>
    own.map((one) => ({ namespace, one: one as unknown as Workload })),
  );

  it('create their namespace first, and select their own pods', () => {
    for (const { namespace, objects: own } of MANIFESTS) {
      expect(own[0]).toMatchObject({ kind: 'Namespace', metadata: { name: namespace } });
    }
    for (const { namespace, one } of objects) {
      if (one.metadata.namespace !== undefined) expect(one.metadata.namespace).toBe(namespace);
      if (one.spec?.template === undefined) continue;
      expect(one.spec.template.metadata.labels).toEqual(one.spec.selector?.matchLabels);
    }
  });

  it('pin every image', () => {
    const images = objects.flatMap(({ one }) => one.spec?.template?.spec.containers.map(({ image }) => image) ?? []);
    expect(images).toHaveLength(2);
    for (const image of images) expect(image).toMatch(/:v?\d+\.\d+\.\d+(?:@sha256:[0-9a-f]{64})?$/);
  });
});
