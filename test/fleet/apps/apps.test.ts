import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { KUBERNETES } from '../../helpers/conda.ts';
import { describeWithConda } from '../../helpers/tools.ts';
import { filesWithCanary, hasCanary, watchedWhile } from '../canary.ts';
import { describeFaults } from '../injected.ts';
import { itLong } from '../../long/options.ts';
import { runStatus, runFailover } from '../operator.ts';
import { runScript } from '../run-script.ts';
import { shell } from '../shell.ts';
import {
  APP_NAMES,
  APPS,
  CANARIES,
  MASTER,
  onEachWorker,
  openApps,
  serving,
  ENTRY_POINTS,
  type AppsDeployment,
} from './cluster.ts';
import { issueOurs, buildAppsTable } from './faults.ts';
import { request, requestsWhile } from './requests.ts';
import { describeRollouts } from './rollouts.ts';
import { describeSharedCluster, describeTakeovers } from './shared-cluster.ts';

const HEALTHY = 'ok: 11 pass';

describeWithConda(KUBERNETES)('apps on a real Kubernetes cluster, driven by Slack messages alone', () => {
  let real: AppsDeployment;

  beforeAll(async () => {
    real = await openApps();
  });

  afterAll(async () => {
    await real.close();
  });

  it('finds the cluster that kubeadm set up healthy, and refuses to kill one of its masters', async () => {
    expect((await real.attempt('validate k3s')).outcome).toBe('ok: 11 pass, 1 warn');
    expect((await real.attempt('drill k3s')).outcome).toContain('KeyBuzz can only fail over K3s');
  });

  it('refuses to deploy images that are not pinned, and says how to pin them', async () => {
    const { outcome } = await real.attempt('deploy apps');
    expect(outcome).toContain('The image of platform-api is not pinned.');
    expect(outcome).toContain('apps.platform-api.image in platform.yaml');
  });

  describeTakeovers(() => real);

  it('deploys the apps with their credentials, and shows none', async () => {
    await real.pin(APP_NAMES, '1.0.0', serving('1.0.0'));
    await shell(real.fleet, MASTER, issueOurs(90));
    const seen = await watchedWhile(real.fleet, [MASTER], async () => {
      const run = await real.attempt('deploy apps');
      expect(run.outcome).toBe(HEALTHY);
      expect(hasCanary(JSON.stringify(await real.events(run)) + real.logs(), Object.values(CANARIES))).toBe(false);
    });
    expect(seen).toEqual([]);
    const environment = await real.kubectl('-n keybuzz exec deployment/platform -- busybox env');
    for (const [name, value] of Object.entries(CANARIES)) expect(environment).toContain(`${name}=${value}`);
  });

  itLong('leaves no credential in a file of the master, except in etcd', async () => {
    const found = await filesWithCanary(real.fleet, MASTER);
    expect(found.filter((line) => !line.includes(' /var/lib/etcd/'))).toEqual([]);
  });

  it('serves every app through each worker and both load balancers, and no other name', async () => {
    for (const address of Object.values(ENTRY_POINTS)) {
      for (const app of APPS) expect(await request(address, app)).toBe('1.0.0');
      expect(await request(address, { host: 'stranger.keybuzz.io', health: '/' })).toBe('failed: 404');
    }
    expect((await real.attempt('validate apps')).outcome).toBe(HEALTHY);
  });

  it('changes nothing when it is deployed again', async () => {
    expect((await real.attempt('deploy apps')).outcome).toBe('ok: Nothing to change.');
  });

  it('counts any Deployment in its namespace as a trace of the apps', async () => {
    const isInstalled = async (trace: string) => {
      const probe = {
        address: '10.0.0.100',
        script: 'base/status-service.sh',
        inputs: { TRACES: [trace] },
        secrets: {},
      };
      return (await runScript(real.fleet, probe, 'read')).facts.installed;
    };
    expect(await isInstalled('keybuzz/deployment/*')).toBe('yes');
    expect(await isInstalled('default/deployment/*')).toBe('no');
  });

  describeRollouts(() => real);

  it('drops no request in a drill, and ends with the pods spread over both workers', async () => {
    const requests = await requestsWhile(async () => {
      const { outcome, checks } = await runFailover(real, 'drill', 'apps');
      expect(outcome).toMatch(/^ok/);
      expect(checks).toMatchObject({ replaced: 'pass', drained: 'pass', outage: 'pass' });
    });
    expect(requests.failed).toEqual([]);
    expect(requests.count).toBeGreaterThan(50);
    expect(await real.listPods('platform')).toEqual(onEachWorker('1.0.0'));
    expect(await real.listPods('platform-api')).toEqual(onEachWorker('1.1.0'));
  });

  describeFaults(
    buildAppsTable(() => real.balancers['lb-keybuzz-1']),
    {
      open: () => ({ fleet: real.fleet, ask: () => runStatus(real, 'apps') }),
    },
  );

  describeSharedCluster(() => real);
});
