import type { Inventory, Platform } from '../../inventory/index.ts';
import type { PlanRequest, Probe, ScriptHash } from '../contract/module.ts';
import type { Inputs, Step } from '../contract/plan.ts';
import { probesOn, withAddresses, workOn } from '../shared/inputs.ts';
import { formatManifest } from '../shared/kubernetes.ts';
import { checksStep, scriptStep } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { ROLLOUT_SECONDS } from './constants.ts';
import { manifestsOf, sharedManifest } from './manifests.ts';
import { findMembers, type Members } from './members.ts';

const CHECK_IDS = CHECKS.map((check) => check.id);

/** The checks that must pass before a drill, and again after it; it doesn't concern the load balancers. */
const DRILL_CHECKS = ['rollouts', 'pods', 'endpoints', 'ingress'];

/** Longest acceptable time without a response through a worker that isn't drained. */
const OUTAGE_SECONDS = 5;

/** The module's hosts, and the inputs of all its scripts. */
interface Site extends Members {
  platform: Platform;
  inputs: Inputs;
}

function findSite(inventory: Inventory): Site {
  const members = findMembers(inventory);
  const { platform } = inventory;
  const inputs = {
    // These three lists have the same order.
    APPS: platform.apps.map(({ name }) => name),
    APP_HOSTS: platform.apps.map(({ host }) => host),
    HEALTH_PATHS: platform.apps.map(({ health }) => health),
    WORKERS: withAddresses(members.workers),
    BALANCERS: platform.loadBalancers.public.map(({ name, address }) => `${name}=${address}`),
  };
  return { ...members, platform, inputs };
}

/** The steps of a verb. Throws ConfigError for the inventory. */
export function planApps({ verb, inventory }: PlanRequest, hashOf: ScriptHash): Step[] {
  const site = findSite(inventory);
  const [master] = site.masters;
  switch (verb) {
    case 'status':
      return [checksStep('checks', 'Verify', [], 0)];
    case 'plan':
    case 'deploy':
      return deploySteps(site, hashOf);
    case 'validate':
      return [
        scriptStep(hashOf, {
          id: 'names',
          title: 'Test each app through each worker',
          risk: 'safe',
          mode: 'read',
          script: 'apps/test-apps.sh',
          work: workOn([master], site.inputs),
          timeoutSeconds: site.platform.apps.length * 60,
        }),
        checksStep('checks', 'Verify', CHECK_IDS, 0),
      ];
    case 'drill':
      return drillSteps(site, hashOf);
    case 'failover':
      return [];
    case 'remove':
      return [
        scriptStep(hashOf, {
          id: 'remove',
          title: 'Delete all apps',
          risk: 'destructive',
          effect: 'All apps stop',
          script: 'apps/remove-apps.sh',
          work: workOn([master], site.inputs),
          timeoutSeconds: 180,
        }),
      ];
  }
}

/** Everything is applied from one master, as all of them have the same API. */
function deploySteps({ masters: [master], platform, inputs }: Site, hashOf: ScriptHash): Step[] {
  return [
    scriptStep(hashOf, {
      id: 'apply',
      title: 'Roll out the apps',
      effect: 'Pods are replaced one at a time',
      script: 'apps/deploy-apps.sh',
      work: workOn([master], {
        ...inputs,
        IMAGES: platform.apps.map(({ image }) => image),
        MANIFESTS: manifestsOf(platform).map(formatManifest),
        SHARED_MANIFEST: formatManifest(sharedManifest(platform)),
        ROLLOUT_SECONDS: String(ROLLOUT_SECONDS),
      }),
      // A failed rollout shows the application's log.
      redactsAll: true,
      timeoutSeconds: 60 + platform.apps.length * 2 * ROLLOUT_SECONDS,
    }),
    checksStep('checks', 'Verify', CHECK_IDS, 120),
  ];
}

function drillSteps({ masters: [master], workers, platform, inputs }: Site, hashOf: ScriptHash): Step[] {
  const drained = workers.at(-1)?.name ?? '';
  return [
    checksStep('before', 'Preflight checks', DRILL_CHECKS, 0),
    scriptStep(hashOf, {
      id: 'kill',
      title: 'Delete pods and drain a worker',
      effect: 'Some requests may fail for a few seconds',
      script: 'apps/drill-apps.sh',
      work: workOn([master], { ...inputs, DRAINED_WORKER: drained, OUTAGE_SECONDS: String(OUTAGE_SECONDS) }),
      timeoutSeconds: 600,
    }),
    scriptStep(hashOf, {
      id: 'uncordon',
      title: 'Uncordon the worker and spread the pods',
      script: 'apps/uncordon-worker.sh',
      always: true,
      work: workOn([master], inputs),
      timeoutSeconds: 180 + platform.apps.length * 60,
    }),
    checksStep('after', 'Wait until the apps are healthy', DRILL_CHECKS, 120),
  ];
}

/** Each master reports the state in its own API. */
export function probesOf(inventory: Inventory): Probe[] {
  const { masters, platform, inputs } = findSite(inventory);
  return probesOn(masters, inputs, 'apps/status-apps.sh', 30 + platform.apps.length * 5);
}
