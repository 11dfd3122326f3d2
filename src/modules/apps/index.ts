import type { Module, ServiceSummary } from '../contract/module.ts';
import { assessApps } from './assess.ts';
import { CHECKS } from './checks.ts';
import { CONFIGURATION, NAMESPACE } from './constants.ts';
import { findMembers, ROLES } from './members.ts';
import { planApps, probesOf } from './plan.ts';

/** A credential for the applications, by default their own. It is only in Kubernetes' encrypted store, in no file. */
const credential = (name: string, of?: string) => ({ name, bytes: 32, files: [], ...(of === undefined ? {} : { of }) });

const SERVICE: ServiceSummary = {
  facts: [
    { label: 'Rollouts', check: 'rollouts', counts: 'complete' },
    { label: 'Pods', check: 'pods', counts: 'running' },
    { label: 'Workers', check: 'ingress', counts: 'requests successful' },
    { label: 'Load balancers', check: 'entry', counts: 'requests successful' },
  ],
  works: 'All apps still have a running pod',
  atRisk: 'If one more node fails, apps may stop',
  outage: 'No app is reachable',
};

/** Module 11: KeyBuzz' own applications on K3s. It requires all other modules. */
export function createApps(requires: readonly string[]): Module {
  return {
    name: 'apps',
    number: 11,
    title: 'Apps',
    isPlural: true,
    requires,
    verbs: ['status', 'plan', 'deploy', 'drill', 'validate', 'remove'],
    locks: ['apps'],
    credentials: [
      credential('SESSION_KEY'),
      credential('APP_PASSWORD', 'postgresql'),
      credential('REDIS_PASSWORD', 'redis'),
    ],
    checks: CHECKS,
    service: SERVICE,
    roles: ROLES,
    // Any Deployment counts: apps that someone else installed have neither our ConfigMap nor our labels.
    traces: [`${NAMESPACE}/configmap/${CONFIGURATION}`, `${NAMESPACE}/deployment/*`],
    hosts: (inventory) => {
      const { masters, workers } = findMembers(inventory);
      return [...masters, ...workers];
    },
    plan: planApps,
    probes: probesOf,
    assess: assessApps,
  };
}
