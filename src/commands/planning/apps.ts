import { readStep, releaseSteps, type AppTarget, type ReleaseRequest } from '../../modules/apps/app-steps.ts';
import { APPS_MODULE, splitName } from '../../modules/contract/apps.ts';
import { isChange, type Plan, type Step } from '../../modules/contract/plan.ts';
import type { PlannedRun, PlanSources } from './plan.ts';

/**
 * Finds the namespace of a typed app among the apps that were last seen. If no app or several apps have that name, the
 * namespace is `*`, which makes the script search all namespaces. `isNamespaceNeeded` is true if the policy has rules
 * for single namespaces. A namespace that was not found is then empty instead of `*`.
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

/** Plans `status <app>` or `logs <app>`. */
export function planAppRead(verb: 'status' | 'logs', target: AppTarget, { inventory }: PlanSources): PlannedRun {
  return planOnApp(verb, target, [readStep(inventory, target, verb)]);
}

/**
 * Plans a release, rollback or restart of an app. The plan has no preflight checks, because the release may be the fix
 * for a failing check.
 */
export function planRelease(request: ReleaseRequest, target: AppTarget, { inventory }: PlanSources): PlannedRun {
  return planOnApp(request.verb, target, releaseSteps(inventory, target, request), request.tag);
}
