import { describe, expect, it } from '@jest/globals';
import { hashPlan } from '../../../src/commands/planning/plan.ts';
import { withScopes } from '../../../src/commands/planning/scopes.ts';
import {
  approversOfPlan,
  listApprovalSubjects,
  gateFor,
  mayApproveAll,
  personOfSlack,
} from '../../../src/commands/policy/rules.ts';
import { listRequests } from '../../../src/commands/policy/run-rights.ts';
import { createBase } from '../../../src/modules/base/index.ts';
import type { Module } from '../../../src/modules/contract/module.ts';
import { isChange, Plan, moduleOfStep, listStages } from '../../../src/modules/contract/plan.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { planRequest } from '../plans.ts';
import { inventory, policy, postgresql, redis } from '../fakes.ts';

const checkOnly: Module = {
  ...redis,
  name: 'inventory',
  number: 1,
  operations: {},
  locks: [],
  requires: [],
};
const base: Module = {
  ...redis,
  name: 'base',
  number: 2,
  requires: ['inventory'],
  isPerHost: true,
  locks: ['base', 'redis'],
  hosts: ({ hosts }) => hosts,
};
const modules = [
  { ...redis, requires: ['base', 'postgresql'] },
  { ...postgresql, requires: ['base'] },
  base,
  checkOnly,
];
const sources = { inventory, modules };
const all = planRequest({ verb: 'deploy', module: 'all' }, sources);

const findRequests = (plan: Plan) => listRequests({ plan: withScopes(plan, sources) });

describe('the plan of every module', () => {
  it('has a stage for each module after those it requires, with prefixed steps and its own locks', () => {
    expect(all.plan).toMatchObject({ title: 'deploy all', verb: 'deploy', module: '' });
    expect(all.plan.locks).toEqual(['base', 'haproxy', 'postgresql', 'redis']);
    expect(listStages(all.plan).map(({ module, steps, locks }) => ({ module, steps, locks }))).toEqual([
      { module: 'inventory', steps: ['inventory-checks'], locks: [] },
      { module: 'base', steps: ['base-install'], locks: ['base', 'redis'] },
      {
        module: 'postgresql',
        steps: ['postgresql-requires-base', 'postgresql-install'],
        locks: ['haproxy', 'postgresql'],
      },
      {
        module: 'redis',
        steps: ['redis-requires-postgresql', 'redis-requires-base', 'redis-install'],
        locks: ['haproxy', 'redis'],
      },
    ]);
    for (const { id } of all.plan.steps) expect(id.startsWith(`${moduleOfStep(all.plan, id)}-`)).toBe(true);
    expect(all.plan.steps.every(({ id, title }) => title.startsWith(`${moduleOfStep(all.plan, id)}: `))).toBe(true);
  });

  it('checks base only on the hosts that the module changes, and only what base requires for others', () => {
    const step = all.plan.steps.find(({ id }) => id === 'redis-requires-base');
    expect(step).toMatchObject({ of: 'base', must: ['alive'], isRequirement: true });
    expect(step).toMatchObject({ hosts: ['redis-01', 'redis-02', 'redis-03'] });
    const other = all.plan.steps.find(({ id }) => id === 'redis-requires-postgresql');
    expect(other).toMatchObject({ of: 'postgresql' });
    expect(other).not.toHaveProperty('hosts');
  });

  it('needs permission for each module, and only `status` for those that are just checked', () => {
    expect(findRequests(all.plan).map(({ verb, module }) => `${verb} ${module}`)).toEqual([
      'status inventory',
      'deploy base',
      'deploy postgresql',
      'deploy redis',
    ]);
    expect(findRequests(all.plan)[3]?.targets).toEqual(['redis-01', 'redis-02', 'redis-03']);
  });

  it('needs the approvals of the strictest of its modules, by somebody who may approve each of them', () => {
    expect(gateFor(policy, all.plan)).toEqual({ approvals: 2, risk: 'disruptive', expiresAfterSeconds: 1800 });
    const subjects = listApprovalSubjects(all.plan);
    expect(subjects.map(({ module }) => module)).toEqual(['base', 'postgresql', 'redis']);
    expect(mayApproveAll(policy, personOfSlack(policy, 'U0ADA'), subjects).isAllowed).toBe(true);
    // Olga may approve what is disruptive, but not for postgresql.
    expect(mayApproveAll(policy, personOfSlack(policy, 'U0OLGA'), subjects)).toEqual({
      isAllowed: false,
      insteadOf: ['admin'],
    });
  });

  it('can be approved although one of its modules needs no approval and names no approvers', () => {
    const exempt = { modules: ['redis'], verbs: ['deploy'], approvals: 0, by: [], expiresAfter: 3600 };
    const overrides = [{ ...exempt, risk: 'disruptive' as const }, ...policy.approvals.overrides];
    const relaxed = { ...policy, approvals: { ...policy.approvals, overrides } };
    expect(approversOfPlan(relaxed, all.plan)).toEqual(approversOfPlan(policy, all.plan));
    const mayApprove = (user: string) =>
      mayApproveAll(relaxed, personOfSlack(relaxed, user), listApprovalSubjects(all.plan)).isAllowed;
    expect([mayApprove('U0ADA'), mayApprove('U0OLGA')]).toEqual([true, false]);
  });

  it('is previewed as exactly the plan that is deployed', () => {
    const planned = planRequest({ verb: 'plan', module: 'all' }, sources);
    expect([planned.previewOnly, hashPlan(planned.plan)]).toEqual([true, hashPlan(all.plan)]);
  });

  it('fits into the run log with the real modules', () => {
    const real = { inventory, modules: MODULES };
    const commands = [
      { verb: 'deploy', module: 'all' },
      { verb: 'validate', module: '' },
    ] as const;
    for (const command of commands) {
      const { plan } = planRequest(command, real);
      expect(Plan.parse(plan)).toEqual(plan);
      expect(new Set(plan.steps.map(({ id }) => id)).size).toBe(plan.steps.length);
      expect(listStages(plan).flatMap(({ steps }) => steps)).toEqual(plan.steps.map(({ id }) => id));
    }
  });
});

describe('what a deploy requires', () => {
  const deploy = (override?: string) =>
    planRequest({ verb: 'deploy', module: 'redis', ...(override === undefined ? {} : { override }) }, sources).plan;

  it('is checked first, and only by deploy', () => {
    expect(deploy().steps.map(({ id }) => id)).toEqual(['requires-postgresql', 'requires-base', 'install']);
    expect(planRequest({ verb: 'failover', module: 'redis' }, sources).plan.steps.map(({ id }) => id)).toEqual([
      'install',
    ]);
  });

  it('is checked but need not pass with an override, whose reason is in the plan', () => {
    const plan = deploy('the clock is being moved');
    expect(plan.override).toEqual({ reason: 'the clock is being moved' });
    expect(plan.steps.filter((step) => step.kind === 'checks').map(({ must }) => must)).toEqual([[], []]);
    expect(hashPlan(plan)).not.toBe(hashPlan(deploy()));
  });

  it("can't be overridden without an approval, whatever the policy says of the risk", () => {
    const free = { ...policy, approvals: { ...policy.approvals, overrides: [] } };
    free.approvals.disruptive = { approvals: 0, by: ['admin'], expiresAfter: 60 };
    expect(gateFor(free, deploy()).approvals).toBe(0);
    expect(gateFor(free, deploy('now')).approvals).toBe(1);
  });

  it('names the real hosts that redis is deployed on', () => {
    const real = planRequest(
      { verb: 'deploy', module: 'redis' },
      { inventory, modules: [...MODULES.filter(({ name }) => name === 'redis'), createBase([])] },
    );
    expect(real.plan.steps[0]).toMatchObject({
      hosts: ['haproxy-01', 'haproxy-02', 'redis-01', 'redis-02', 'redis-03'],
      title: 'Check base on 5 hosts',
    });
  });
});

describe('the plan of validate', () => {
  const { plan } = planRequest({ verb: 'validate', module: '' }, sources);

  it('checks every module and then what only the worker knows; it changes and locks nothing', () => {
    expect(plan.steps.map(({ id }) => id)).toEqual([
      'inventory-checks',
      'base-checks',
      'postgresql-checks',
      'redis-checks',
      'failover-history',
    ]);
    expect([plan.steps.some(isChange), plan.locks]).toEqual([false, []]);
  });

  it('is granted by a rule for all modules and hosts', () => {
    expect(findRequests(plan)).toContainEqual({ verb: 'status', module: '', targets: [] });
  });
});
