import { afterEach, describe, expect, it } from '@jest/globals';
import { loadInventory } from '../../../src/inventory/index.ts';
import { createApps } from '../../../src/modules/apps/index.ts';
import { until } from '../host/process.ts';
import { REGISTRY } from '../kubernetes/cluster.ts';
import { itLong } from '../../long/options.ts';
import { runScript } from '../run-script.ts';
import { planSteps } from '../../modules/operations.ts';
import { CANARIES, onEachWorker, serving, type AppsDeployment } from './cluster.ts';
import { requestsWhile } from './requests.ts';

const API = 'platform-api';
const ROLLED_BACK = `The rollout of ${API} failed and was rolled back: the previous version is running. Cause:`;

const crashing = (manifest: string): string =>
  manifest.replace('"imagePullPolicy"', '"command":["busybox","sh","-c","echo $SESSION_KEY; exit 3"],$&');

/** Runs the deploy's script with a shorter limit for each rollout than the five minutes of a real run; `edit` changes its manifests. */
function deployWithin(
  real: AppsDeployment,
  seconds: number,
  edit = (manifest: string) => manifest,
  mode: 'apply' | 'check' = 'apply',
) {
  const inventory = loadInventory(real.buildEnvironment('worker').KEYBUZZ_INVENTORY ?? '');
  const [step] = planSteps(createApps([]), 'deploy', inventory);
  if (step?.kind !== 'script') throw new Error('A deploy of the apps no longer starts with a script.');
  const planned = step.work[0]?.inputs ?? {};
  const manifests = [planned.MANIFESTS ?? []].flat().map(edit);
  const inputs = { ...planned, ROLLOUT_SECONDS: String(seconds), MANIFESTS: manifests };
  return runScript(
    real.fleet,
    { address: String(planned.ADDRESS), script: step.script, inputs, secrets: CANARIES },
    mode,
  );
}

/** For apps that run version 1.0.0. Afterwards, platform-api runs 1.1.0. */
export function describeRollouts(open: () => AppsDeployment): void {
  describe('a rollout', () => {
    const scale = (replicas: number) => open().kubectl(`-n keybuzz scale deployment/${API} --replicas=${replicas}`);

    /** Waits until the pods that were stopping are gone. */
    const untilPods = (count: number) => {
      const isSo = async () => (await open().kubectl('-n keybuzz get pods -o name')).split('\n').length === count;
      return until(`${count} pods`, 120_000, async () => (await isSo()) || undefined, 1_000);
    };

    afterEach(async () => {
      await open().kubectl('-n keybuzz delete resourcequota,hpa --all');
    });

    it('keeps the image of a release, which drops no request', async () => {
      const real = open();
      await real.push(API, '1.1.0', serving('1.1.0'));
      const requests = await requestsWhile(async () => {
        expect((await real.attempt(`release ${API} 1.1.0`)).outcome).toBe('ok: 1 pass');
        await untilPods(4);
      });
      expect(requests).toMatchObject({ failed: [], versions: ['platform 1.0.0', `${API} 1.0.0`, `${API} 1.1.0`] });
      expect((await real.attempt('deploy apps')).outcome).toBe('ok: Nothing to change.');
      expect(await real.listPods(API)).toEqual(onEachWorker('1.1.0'));
    });

    itLong(
      'goes back to what ran before when the new pods exit at once, and shows their log without secrets',
      async () => {
        const real = open();
        const requests = await requestsWhile(async () => {
          const { facts } = await deployWithin(real, 300, crashing);
          expect(facts.reason).toContain(ROLLED_BACK);
          expect(facts.reason).toContain('keeps crashing (exit code 3). Its log ends with: [REDACTED:SESSION_KEY]');
        });
        expect(requests).toMatchObject({ failed: [], versions: ['platform 1.0.0', `${API} 1.1.0`] });
        expect(await real.listPods(API)).toEqual(onEachWorker('1.1.0'));
      },
    );

    itLong(
      'names the quota that blocks a pod, and does not "roll back" to the version that failed earlier',
      async () => {
        const real = open();
        await scale(1);
        await real.kubectl('-n keybuzz create quota few --hard=pods=3');
        await untilPods(3);
        const { outcome } = await real.attempt('deploy apps');
        expect(outcome).toMatch(
          /its version did not change, so nothing was rolled back\. Cause: .*exceeded quota: few/,
        );
        expect(await real.kubectl(`-n keybuzz get deployment/${API} -o jsonpath={..image}`)).toContain(':1.1.0@');
        await real.kubectl('-n keybuzz delete quota few');
        // A ReplicaSet retries ever more slowly, unless it is changed.
        await scale(1);
        await scale(2);
        await real.kubectl(`-n keybuzz wait deployment/${API} --for=jsonpath={.status.readyReplicas}=2 --timeout=120s`);
      },
    );

    itLong('quotes the readiness probe of pods that never get ready', async () => {
      const { facts } = await deployWithin(open(), 30, (manifest) => manifest.replace('/healthz', '/missing'));
      expect(facts.reason).toContain(ROLLED_BACK);
      expect(facts.reason).toMatch(/was not ready within 30 s \(Readiness probe failed: .*404\)/);
    });

    itLong('goes back to the pods that serve, not to a rollout that was left unfinished', async () => {
      const real = open();
      await real.kubectl(`-n keybuzz set image deployment/${API} ${API}=${REGISTRY}/${API}:broken`);
      expect((await real.attempt('deploy apps')).outcome).toContain(ROLLED_BACK);
      expect(await real.kubectl(`-n keybuzz get deployment/${API} -o jsonpath={..image}`)).toContain(':1.1.0@');
    });

    itLong('can change a port that a rollback has restored', async () => {
      const real = open();
      const port = '"containerPort":3000';
      const onOtherPort = (manifest: string) =>
        manifest.includes(port) ? crashing(manifest).replace(port, '"containerPort":9090') : manifest;
      const failed = await deployWithin(real, 300, onOtherPort);
      const planned = await deployWithin(real, 300, onOtherPort, 'check');
      expect(failed.facts.reason).toContain('The rollout of platform failed and was rolled back');
      expect([planned.exitCode, planned.facts.reason]).toEqual([0, undefined]);
    });

    itLong('leaves the number of pods to an autoscaler', async () => {
      const real = open();
      await real.kubectl(`-n keybuzz autoscale deployment/${API} --min=3 --max=5`);
      await real.kubectl(`-n keybuzz wait deployment/${API} --for=jsonpath={.status.readyReplicas}=3 --timeout=120s`);
      expect((await real.attempt('deploy apps')).outcome).toBe('ok: Nothing to change.');
      await real.kubectl('-n keybuzz delete hpa --all');
      expect((await real.attempt('deploy apps')).outcome).toBe('ok: 11 pass');
      expect(await real.listPods(API)).toEqual(onEachWorker('1.1.0'));
    });
  });
}
