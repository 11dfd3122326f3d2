import { afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import { REGISTRY } from '../kubernetes/cluster.ts';
import { itLong } from '../../long/options.ts';
import { APP_NAMES, serving, type AppsDeployment } from './cluster.ts';

// What KeyBuzz does to the objects that other people and tools have in the cluster.

const IMAGE = `${REGISTRY}/pause:3.10.1`;
const CONTAINER = { name: 'main', image: IMAGE };

const buildMetadata = (name: string) => ({ name, namespace: 'keybuzz' });

function buildDeployment(name: string, replicas: number, pod: object) {
  const labels = { 'app.kubernetes.io/name': name };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: buildMetadata(name),
    spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
  };
}

/** Before the first deploy. Afterwards, platform-api and the Secret exist with values of somebody else. */
export function describeTakeovers(open: () => AppsDeployment): void {
  describe('a plan for objects that exist already', () => {
    const env = [
      { name: 'DB_PASSWORD', value: 'their-first-value' },
      { name: 'PORT', value: 'their-second-value' },
    ];
    const ports = [{ name: 'http', containerPort: 8080 }];
    let image: string;
    const theirs = (container: string) =>
      buildDeployment('platform-api', 0, { containers: [{ name: container, image, env, ports }] });

    beforeAll(async () => {
      await open().pin(APP_NAMES, '1.0.0', serving('1.0.0'));
      image = `${REGISTRY}/platform-api:theirs@sha256:${await open().push('platform-api', 'theirs', serving('1.0.0'))}`;
      await open().kubectl('create namespace keybuzz');
    });

    it('refuses a Deployment whose container has another name', async () => {
      await open().apply(theirs('api'));
      expect((await open().attempt('deploy apps')).outcome).toContain(
        'deployment/platform-api has no container named platform-api, so ours would run beside api.',
      );
    });

    it('refuses a Deployment that belongs to Helm, and names the release', async () => {
      const real = open();
      await real.apply(theirs('platform-api'));
      await real.kubectl('-n keybuzz annotate deployment/platform-api meta.helm.sh/release-name=shop');
      const { outcome } = await real.attempt('deploy apps');
      await real.kubectl('-n keybuzz annotate deployment/platform-api meta.helm.sh/release-name-');
      expect(outcome).toContain('deployment/platform-api is managed by Helm (release shop).');
      expect(await real.kubectl('-n keybuzz get secrets,services -o name')).toBe('');
    });

    it('shows what changes in a Deployment made by kubectl apply, but no value of its env', async () => {
      const real = open();
      await real.apply({
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: buildMetadata('credentials'),
        stringData: { THEIR_KEY: 'their-third-value' },
      });
      const events = JSON.stringify(await real.events(await real.attempt('plan apps')));
      expect(events).not.toMatch(/their-\w+-value/);
      expect(events).toContain('-spec.replicas: 0');
      expect(events).not.toContain('[platform-api].image: ');
      expect(events).toMatch(/\[\d+ more lines\]/);
    });
  });
}

/** For apps that are deployed and healthy. Afterwards, they are removed. */
export function describeSharedCluster(open: () => AppsDeployment): void {
  describe('beside the objects of others', () => {
    const onLastWorker = { nodeName: 'k8s-worker-02', terminationGracePeriodSeconds: 0, containers: [CONTAINER] };

    afterEach(async () => {
      await open().kubectl(
        '-n keybuzz delete pdb/shop deployment/shop pod/debug --ignore-not-found --cascade=foreground',
      );
    });

    async function startShop(pod: object): Promise<void> {
      await open().apply(buildDeployment('shop', 1, pod));
      await open().kubectl('-n keybuzz rollout status deployment/shop --timeout=120s');
    }

    it('kept the variable and the key that somebody had added before the first deploy', async () => {
      const environment = await open().kubectl('-n keybuzz exec deployment/platform-api -- busybox env');
      expect(environment).toContain('DB_PASSWORD=their-first-value');
      expect(environment).toContain('THEIR_KEY=their-third-value');
    });

    it('names the pods of others that a drill would evict, and the files that they would lose', async () => {
      const real = open();
      await startShop({ ...onLastWorker, volumes: [{ name: 'cache', emptyDir: {} }] });
      const run = await real.run('operator', 'drill apps');
      const { preview } = await real.when(run, ({ status }) => status === 'waiting-approval');
      await real.slack.person('operator').command('#ops', '/keybuzz', `cancel ${run.runId}`);
      await real.when(run, ({ status }) => status === 'ended');
      expect(preview?.changes.filter(({ kind }) => kind === 'pod')).toMatchObject([
        { target: expect.stringMatching(/^keybuzz\/shop-/), detail: 'evicted; the files in its emptyDir are lost' },
      ]);
    });

    itLong('refuses a drill that a disruption budget would block', async () => {
      const real = open();
      await startShop(onLastWorker);
      await real.kubectl('-n keybuzz create pdb shop --selector=app.kubernetes.io/name=shop --min-available=1');
      await real.kubectl('-n keybuzz wait pdb/shop --for=jsonpath={.status.currentHealthy}=1');
      expect((await real.attempt('drill apps')).outcome).toMatch(
        /keybuzz\/shop-\S+ can't be evicted \(.*disruption budget/,
      );
    });

    itLong('refuses a drill that would delete a pod without a controller', async () => {
      const real = open();
      const before = await real.kubectl('-n keybuzz get pods -l app.kubernetes.io/part-of=keybuzz -o name');
      await real.apply({ apiVersion: 'v1', kind: 'Pod', metadata: buildMetadata('debug'), spec: onLastWorker });
      expect((await real.attempt('drill apps')).outcome).toContain('nothing would replace the pod keybuzz/debug');
      expect(await real.kubectl('-n keybuzz get pods -l app.kubernetes.io/part-of=keybuzz -o name')).toBe(before);
    });

    it('removes only its own objects and keys, and names each', async () => {
      const real = open();
      const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
      const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: buildMetadata('uploads'), spec };
      await real.apply(claim, buildDeployment('shop', 0, { containers: [CONTAINER] }));
      const { outcome, preview } = await real.attempt('remove apps');
      expect(outcome).toMatch(/^ok/);
      const left = await real.kubectl('-n keybuzz get deployments,services,ingresses,pdb,pvc,secrets -o name');
      expect(left.split('\n')).toEqual([
        'deployment.apps/shop',
        'persistentvolumeclaim/uploads',
        'secret/credentials',
        'secret/keybuzz-tls',
      ]);
      const keys = await real.kubectl('-n keybuzz get secret/credentials -o jsonpath={.data}');
      expect(Object.keys(JSON.parse(keys) as object)).toEqual(['THEIR_KEY']);
      expect(preview?.changes.map(({ target }) => target)).toEqual(
        expect.arrayContaining(['deployment/platform', 'service/platform-api', 'configmap/back-ends']),
      );
      expect((await real.attempt('remove apps')).outcome).toBe('ok: Nothing to change.');
    });

    itLong('says that a first rollout has no version to go back to, and takes the corrected pin', async () => {
      await open().pin(['platform-api'], '2.0.0');
      expect((await open().attempt('deploy apps')).outcome).toMatch(
        /failed, and there is no previous version to go back to\. Cause: \S+ could not pull/,
      );
      await open().pin(['platform-api'], '2.0.1', serving('2.0.1'));
      expect((await open().attempt('deploy apps')).outcome).toMatch(/^ok/);
    });
  });
}
