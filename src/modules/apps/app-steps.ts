import type { Inventory } from '../../inventory/index.ts';
import { APPS_MODULE } from '../contract/apps.ts';
import { type Step, GIT, type ScriptStep } from '../contract/plan.ts';
import { findSite } from '../shared/roles.ts';
import { expandTask, type ScriptTask } from '../shared/steps.ts';
import { ROLES } from './constants.ts';

/** An app as it was typed. Only the cluster can tell which it is, and refuses one that is not in `namespace`; `*`: any. */
export interface AppTarget {
  typed: string;
  namespace: string;
}

export interface ReleaseRequest {
  verb: 'release' | 'rollback' | 'restart';
  tag?: string;
  container?: string | undefined;
  /** The tag, or the start of the digest, that a rollback is meant to end. */
  from?: string | undefined;
}

/** More than release.py allows for Argo CD or Flux and for the rollout together. */
const ROLLOUT_SECONDS = 3600;

function onAnyMaster(inventory: Inventory, { typed, namespace }: AppTarget, task: Omit<ScriptTask, 'on'>): ScriptStep {
  const { masters, workers, platform } = findSite(APPS_MODULE, ROLES, inventory);
  const ENTRY_POINTS = [
    ...workers.map(({ privateIp }) => privateIp),
    ...platform.loadBalancers.public.map(({ address }) => address),
  ];
  return expandTask(
    { ...task, on: masters, order: 'any', redactsAll: true },
    { name: APPS_MODULE, inputs: { APP: typed, APP_NAMESPACE: namespace, ENTRY_POINTS } },
  );
}

const READS = {
  status: { id: 'status', title: 'Check the app', script: 'status-app.sh' },
  logs: { id: 'log', title: 'Read the logs', script: 'status-logs.sh' },
};

/** The step of `status <app>` or `logs <app>`. Throws ConfigError when the inventory has no cluster. */
export function readStep(inventory: Inventory, app: AppTarget, verb: keyof typeof READS): Step {
  return onAnyMaster(inventory, app, { ...READS[verb], mode: 'read', risk: 'none', timeoutSeconds: 60 });
}

/** Returns the steps of a release, rollback or restart. Throws ConfigError when the inventory has no cluster. */
export function releaseSteps(inventory: Inventory, app: AppTarget, request: ReleaseRequest): Step[] {
  const rollout = onAnyMaster(inventory, app, {
    id: 'rollout',
    title: 'Roll out and watch the new pods',
    effect: 'Its pods are replaced',
    script: 'release-app.sh',
    inputs: { REQUEST: JSON.stringify(request), GIT: 'null', RELEASE: 'null' },
    onlyChanged: true,
    timeoutSeconds: ROLLOUT_SECONDS,
  });
  const recover = onAnyMaster(inventory, app, {
    id: 'recover',
    title: 'Roll back after a failure',
    script: 'recover-app.sh',
    inputs: { RELEASE: 'null', IS_REVERTED: 'no' },
    undoes: rollout.id,
    timeoutSeconds: ROLLOUT_SECONDS,
  });
  const kind = 'rollout';
  if (request.verb === 'restart' || inventory.platform.git === undefined) {
    return [
      { ...rollout, kind },
      { ...recover, kind },
    ];
  }
  const inGit = { kind: 'git' as const, risk: 'disruptive' as const, places: [GIT], targets: [], onlyChanged: false };
  return [
    { ...inGit, id: 'commit', title: 'Commit the new image' },
    { ...rollout, kind },
    // The app is rolled back even if Git can't be.
    {
      ...inGit,
      id: 'revert',
      title: 'Revert the commit after a failure',
      undoes: 'commit',
      mayFail: true,
    },
    { ...recover, kind },
  ];
}
