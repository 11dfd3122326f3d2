import type { Inventory } from '../../inventory/index.ts';
import type { PlanRequest, Probe, ScriptHash } from '../contract/module.ts';
import type { Step } from '../contract/plan.ts';
import { manifestArgs } from '../shared/kubernetes.ts';
import { checksStep, scriptStep } from '../shared/steps.ts';
import { CHECKS } from './checks.ts';
import { FOUNDATION, imageOf, manifestsOf } from './manifests.ts';
import { balancerWays, findMembers, waysOf, type Members } from './members.ts';
import { APPS, ROLLOUT_SECONDS } from './settings.ts';

const CHECK_IDS = CHECKS.map((check) => check.id);

/** The checks that must pass before a drill, and again after it; it doesn't concern the load balancers. */
const DRILL_CHECKS = ['rollouts', 'pods', 'endpoints', 'ingress'];

/** Longest acceptable time without a response through a worker that isn't drained. */
const OUTAGE_SECONDS = 5;

const APP_ARGS = APPS.map(({ name, host, path }) => `app=${name},${host},${path}`);

/** The steps of a verb. Throws ConfigError for the inventory. */
export function planApps({ verb, inventory }: PlanRequest, hashOf: ScriptHash): Step[] {
  const members = findMembers(inventory);
  const [master] = members.masters;
  switch (verb) {
    case 'status':
      return [checksStep('checks', 'Verify', [], 0)];
    case 'plan':
    case 'deploy':
      return deploySteps(inventory, members, hashOf);
    case 'validate':
      return [
        scriptStep(hashOf, {
          id: 'names',
          title: 'Test each app through each worker',
          risk: 'safe',
          mode: 'read',
          script: 'apps/test-apps.sh',
          work: [{ host: master.name, args: [...APP_ARGS, ...waysOf(members)] }],
          secrets: [],
          timeoutSeconds: 120,
        }),
        checksStep('checks', 'Verify', CHECK_IDS, 0),
      ];
    case 'drill':
      return drillSteps(members, hashOf);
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
          work: [{ host: master.name, args: [master.privateIp] }],
          secrets: [],
          timeoutSeconds: 180,
        }),
      ];
  }
}

/** Everything is applied from one master, as all of them have the same API. */
function deploySteps({ artifacts }: Inventory, { masters: [master] }: Members, hashOf: ScriptHash): Step[] {
  const images = APPS.map((app) => `${app.name}=${imageOf(app, artifacts)}`);
  const manifests = [FOUNDATION, ...manifestsOf(artifacts)].flatMap(manifestArgs);
  return [
    scriptStep(hashOf, {
      id: 'apply',
      title: 'Roll out the apps',
      effect: 'Pods are replaced one at a time',
      script: 'apps/deploy-apps.sh',
      work: [
        {
          host: master.name,
          args: [master.privateIp, String(ROLLOUT_SECONDS), String(APPS.length), ...images, ...manifests],
        },
      ],
      secrets: ['SESSION_KEY', 'APP_PASSWORD', 'REDIS_PASSWORD'],
      // A failed rollout shows the application's log.
      redactsAll: true,
      timeoutSeconds: 60 + APPS.length * 2 * ROLLOUT_SECONDS,
    }),
    checksStep('checks', 'Verify', CHECK_IDS, 120),
  ];
}

function drillSteps(members: Members, hashOf: ScriptHash): Step[] {
  const [master] = members.masters;
  const drained = members.workers.at(-1)?.name ?? '';
  return [
    checksStep('before', 'Preflight checks', DRILL_CHECKS, 0),
    scriptStep(hashOf, {
      id: 'kill',
      title: 'Delete pods and drain a worker',
      effect: 'Some requests may fail for a few seconds',
      script: 'apps/drill-apps.sh',
      work: [
        {
          host: master.name,
          args: [master.privateIp, drained, String(OUTAGE_SECONDS), ...APP_ARGS, ...waysOf(members)],
        },
      ],
      secrets: [],
      timeoutSeconds: 600,
    }),
    scriptStep(hashOf, {
      id: 'uncordon',
      title: 'Uncordon the worker and spread the pods',
      script: 'apps/uncordon-worker.sh',
      always: true,
      work: [{ host: master.name, args: [master.privateIp, ...APPS.map(({ name }) => name)] }],
      secrets: [],
      timeoutSeconds: 300,
    }),
    checksStep('after', 'Wait until the apps are healthy', DRILL_CHECKS, 120),
  ];
}

/** Each master reports the state in its own API. */
export function probesOf(inventory: Inventory): Probe[] {
  const members = findMembers(inventory);
  return members.masters.map(({ name, privateIp }) => ({
    host: name,
    script: 'apps/status-apps.sh',
    args: [privateIp, ...APP_ARGS, ...waysOf(members), ...balancerWays()],
    secrets: [],
    timeoutSeconds: 40,
  }));
}
