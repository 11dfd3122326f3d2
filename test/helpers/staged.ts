import { Plan, type ChecksStep, type Stage } from '../../src/modules/contract/plan.ts';
import { changeStep } from './runs.ts';

function checks(id: string, extra: Partial<ChecksStep> = {}): ChecksStep {
  return { kind: 'checks', id, title: `Ask ${id}`, risk: 'none', must: ['one-primary'], deadlineSeconds: 0, ...extra };
}

const stage = (module: string, steps: string[], locks: string[]): Stage => {
  return { id: module, module, title: module, requires: [], requiredChecks: [], steps, locks };
};

/** `deploy all` with four modules: one that is only checked, and three that are then deployed. */
export const PLAN: Plan = Plan.parse({
  title: 'deploy all',
  verb: 'deploy',
  subject: 'all modules',
  isInstallation: true,
  module: '',
  locks: ['base', 'haproxy', 'pg', 'redis'],
  steps: [
    checks('inventory-checks', { isRequirement: true }),
    changeStep('base-hosts', ['redis-01', 'db-01']),
    checks('base-checks'),
    checks('pg-requires-base', { isRequirement: true, of: 'base', hosts: ['db-01'] }),
    changeStep('pg-servers', ['db-01']),
    checks('redis-requires-base', { isRequirement: true, of: 'base', hosts: ['redis-01'] }),
    changeStep('redis-servers', ['redis-01']),
    checks('redis-checks'),
  ],
  stages: [
    stage('inventory', ['inventory-checks'], []),
    stage('base', ['base-hosts', 'base-checks'], ['base', 'pg', 'redis']),
    stage('pg', ['pg-requires-base', 'pg-servers'], ['haproxy', 'pg']),
    stage('redis', ['redis-requires-base', 'redis-servers', 'redis-checks'], ['haproxy', 'redis']),
  ],
});
