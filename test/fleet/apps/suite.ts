import { beforeAll, describe, expect, it } from '@jest/globals';
import { createApps } from '../../../src/modules/apps/index.ts';
import { APPS } from '../../../src/modules/apps/settings.ts';
import { k3s } from '../../../src/modules/k3s/index.ts';
import { hasStopped, outcomeOf } from '../../helpers/slack/runs.ts';
import { filesWithCanary, watchedWhile } from '../canary.ts';
import { describeFaults } from '../injected.ts';
import { kubectl, NODES, on } from '../k3s/cluster.ts';
import { itLong } from '../long.ts';
import { answersOf as askChecks, command, moveModule, resume } from '../operator.ts';
import { answersOf, CANARIES, namesWhile, WAYS, type AppsDeployment } from './cluster.ts';
import { faultsOf, FIXTURES, IMAGES_AGAIN, NO_IMAGES } from './faults.ts';

const HEALTHY = 'ok: 8 pass';

const apps = createApps([]);

interface Pods {
  items: { metadata: { name: string; uid: string }; spec: { nodeName: string; containers: { image: string }[] } }[];
}

/** On a cluster of K3s that is deployed and healthy, while it is not said yet which images the applications are. */
export function describeApps(open: () => AppsDeployment): void {
  describe('apps', () => {
    let real: AppsDeployment;

    beforeAll(() => {
      real = open();
    });

    const onNodes = (shell: string) => Promise.all(NODES.map((host) => on(real, host, shell)));

    const pods = async () =>
      (JSON.parse(await kubectl(real, 'get --raw /api/v1/namespaces/keybuzz/pods')) as Pods).items;

    it('is refused before it is said which images they are, with the words to say it', async () => {
      const refused = outcomeOf(await real.when(await real.run('operator', 'deploy apps'), hasStopped));
      expect(refused).toContain('The image of platform-api is not pinned.');
      expect(refused).toContain('under pins in artifacts.yaml');
    });

    it('is deployed, and shows no credential meanwhile', async () => {
      await real.pin('1.0.0');
      const seen = await watchedWhile(real.fleet, NODES, async () => {
        expect(outcomeOf(await command(real, 'deploy apps'))).toBe(HEALTHY);
      });
      expect(seen).toEqual([]);
    });

    it('serves every name through each worker and both load balancers, and no other name', async () => {
      const all = (code: string) => Object.fromEntries(Object.keys(WAYS).map((way) => [way, code]));
      for (const { host, path } of APPS) expect(await answersOf(real, host, path)).toEqual(all('200'));
      expect(await answersOf(real, 'stranger.keybuzz.io', '/')).toEqual(all('404'));
    });

    it('gave the applications their credentials, which no file of a host and no log holds in clear', async () => {
      const { data } = JSON.parse(await kubectl(real, 'get --raw /api/v1/namespaces/keybuzz/secrets/credentials')) as {
        data: Record<string, string>;
      };
      const given = Object.entries(data).map(([name, value]) => [name, Buffer.from(value, 'base64').toString()]);
      expect(Object.fromEntries(given)).toEqual(CANARIES);
      const listed = k3s.credentials.flatMap(({ files }) => files);
      for (const host of NODES) {
        const found = (await filesWithCanary(real.fleet, host)).map((line) => line.split(' ')[1] ?? '');
        expect(found.filter((path) => !listed.includes(path))).toEqual([]);
      }
      for (const value of Object.values(CANARIES)) expect(real.logs()).not.toContain(value);
    });

    it('changes nothing and makes no pod anew when it is deployed again, and asks nobody', async () => {
      const before = (await pods()).map(({ metadata }) => metadata.uid);
      const again = await command(real, 'deploy apps');
      expect(outcomeOf(again)).toBe('ok: Nothing to change.');
      expect((await real.events(again)).filter(({ type }) => type === 'host.started')).toEqual([]);
      expect((await pods()).map(({ metadata }) => metadata.uid)).toEqual(before);
    });

    itLong(
      'undoes the rollout of a version that can’t be pulled, says so and fails; resumed, it rolls it out; names answer all the while',
      async () => {
        await real.pin('1.1.0');
        await onNodes(NO_IMAGES);
        const odd = await namesWhile(real, async () => {
          const run = await command(real, 'deploy apps');
          expect(outcomeOf(run)).toMatch(
            /The rollout of platform-api failed: [^]*ErrImagePull[^]*The previous revision is running/,
          );
          for (const { spec } of await pods()) expect(spec.containers[0]?.image).toContain(':1.0.0@');
          await onNodes(IMAGES_AGAIN);
          expect(outcomeOf(await resume(real, run))).toBe(HEALTHY);
        });
        expect(odd).toEqual([]);
        for (const { spec } of await pods()) expect(spec.containers[0]?.image).toContain(':1.1.0@');
      },
    );

    it('answers test', async () => {
      expect(outcomeOf(await command(real, 'validate apps'))).toBe(HEALTHY);
    });

    itLong('goes on without a pod of each, and without a worker, which takes pods again afterwards', async () => {
      const before = (await pods()).map(({ metadata }) => metadata.uid);
      const moved = await moveModule(real, 'drill', 'apps');
      expect(moved.outcome).toMatch(/^ok/);
      expect(moved.told).toMatchObject({ replaced: 'pass', drained: 'pass', outage: 'pass' });
      const after = (await pods()).filter(({ metadata }) => before.includes(metadata.uid));
      expect(after.length).toBeLessThanOrEqual(before.length - APPS.length);
      const node = JSON.parse(await kubectl(real, 'get --raw /api/v1/nodes/k8s-worker-02')) as { spec?: object };
      expect(node.spec).not.toHaveProperty('unschedulable');
      process.stdout.write(`drill: ${moved.facts['outage-seconds']} s without an answer 200\n`);
    });

    describeFaults({
      module: apps,
      faults: faultsOf(() => real.balancers['lb-keybuzz-1']),
      inCi: ['a key of the ConfigMap lost', 'a public load balancer with closed ports'],
      fixtures: FIXTURES,
      note: 'Tested with fake-k3s in place of K3s, and with simulated pods (docs/testing.md).',
      open: () => ({ fleet: real.fleet, ask: () => askChecks(real, 'apps') }),
    });

    itLong('removes the applications after two approvals, and the cluster stays', async () => {
      expect(outcomeOf(await command(real, 'remove apps'))).toMatch(/^ok/);
      expect(await pods()).toEqual([]);
      expect(await kubectl(real, 'get --raw /api/v1/namespaces/keybuzz 2>&1 || true')).toContain('Error from server');
      expect(outcomeOf(await command(real, 'remove apps'))).toBe('ok: Nothing to change.');
      expect(outcomeOf(await command(real, 'status k3s'))).toBe('ok: 10 pass');
    });

    itLong('fails at a first rollout whose images nobody can pull, and says which pods and why', async () => {
      await onNodes(NO_IMAGES);
      expect(outcomeOf(await command(real, 'deploy apps'))).toMatch(
        /The rollout of platform-api failed: platform-api-\S+: ErrImagePull \(failed to pull image \S+platform-api:\S+@sha256:\S+\)[^]*There is no previous revision to roll back to/,
      );
      await onNodes(IMAGES_AGAIN);
    });
  });
}
