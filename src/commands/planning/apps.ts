import { readStep, releaseSteps, type AppTarget, type ReleaseRequest } from '../../modules/apps/app-steps.ts';
import { APPS_MODULE, splitName } from '../../modules/contract/apps.ts';
import { isChange, type Plan, type Step } from '../../modules/contract/plan.ts';
import type { PlannedRun, PlanSources } from './plan.ts';

/**
 * Finds the namespace of an app among those that were last seen; the cluster has the last word. For a name that they don't
 * settle, any namespace will do, or none if the policy tells namespaces apart.
 */
export function locateApp(typed: string, known: readonly string[], isNamespaceNeeded: boolean): AppTarget {
  const [only = '', ...others] = typed.includes('/') ? [typed] : known.filter((app) => splitName(app).name === typed);
  const namespace = others.length === 0 ? splitName(only).namespace : undefined;
  return { typed, namespace: namespace ?? (isNamespaceNeeded ? '' : '*') };
}

function planOnApp(verb: string, target: AppTarget, steps: Step[], tag = ''): PlannedRun {
  const { name } = splitName(target.typed);
  const namespace = ['', '*'].includes(target.namespace) ? undefined : target.namespace;
  const app = namespace === undefined ? name : `${namespace}/${name}`;
  const subject = `${app} ${tag.replace(/@.*/, '')}`.trim();
  const isRead = !steps.some(isChange);
  const plan: Plan = {
    title: `${verb} ${subject}`,
    verb,
    subject,
    module: APPS_MODULE,
    app: { name, ...(namespace !== undefined && { namespace }) },
    steps,
    locks: isRead ? [] : [APPS_MODULE],
    isRefusable: true,
  };
  return { plan };
}

/** `status <app>` or `logs <app>`. */
export function planAppRead(verb: 'status' | 'logs', target: AppTarget, { inventory }: PlanSources): PlannedRun {
  return planOnApp(verb, target, [readStep(inventory, target, verb)]);
}

/** A release, rollback or restart. It checks no module first: it may be the fix. */
export function planRelease(request: ReleaseRequest, target: AppTarget, { inventory }: PlanSources): PlannedRun {
  return planOnApp(request.verb, target, releaseSteps(inventory, target, request), request.tag);
}
