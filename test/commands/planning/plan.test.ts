import { describe, expect, it } from '@jest/globals';
import { hashPlan, planEnroll, planForceUnlock } from '../../../src/commands/planning/plan.ts';
import { planReboot } from '../../../src/commands/planning/reboot.ts';
import { withScopes } from '../../../src/commands/planning/scopes.ts';
import { withScriptHashes } from '../../../src/commands/planning/script-hashes.ts';
import { listRequests } from '../../../src/commands/policy/run-rights.ts';
import { CommandError } from '../../../src/core/errors.ts';
import type { Module } from '../../../src/modules/contract/module.ts';
import { isChange, Plan, type ScriptStep } from '../../../src/modules/contract/plan.ts';
import { postgresql as realPostgresql } from '../../../src/modules/postgresql/index.ts';
import { planRequest } from '../plans.ts';
import { hashScript, inventory, modules, redis } from '../fakes.ts';

/** Deployed on every host, and locks all clusters, though each host belongs to few of them. */
const base: Module = {
  ...redis,
  name: 'base',
  number: 2,
  isPerHost: true,
  locks: ['base', 'haproxy', 'postgresql', 'redis'],
  hosts: (of) => of.hosts,
};

const sources = { inventory, modules };
const deploy = planRequest({ verb: 'deploy', module: 'redis' }, sources);

const findRequests = (plan: Plan) => listRequests({ plan: withScopes(plan, sources) });

describe('planRequest', () => {
  it("has the module's steps, its locks sorted and without duplicates, and every host it changes", () => {
    expect(deploy.plan).toMatchObject({
      title: 'deploy redis',
      verb: 'deploy',
      module: 'redis',
      locks: ['haproxy', 'redis'],
    });
    expect(findRequests(deploy.plan)).toEqual([
      { verb: 'deploy', module: 'redis', targets: ['redis-01', 'redis-02', 'redis-03'] },
    ]);
    expect(deploy.previewOnly).toBeUndefined();
  });

  it('gives plans that the run log can store', () => {
    const verbs = ['status', 'deploy', 'failover', 'drill', 'validate', 'remove'] as const;
    const plans = verbs.map((verb) => planRequest({ verb, module: 'redis' }, sources).plan);
    plans.push(planForceUnlock('unlock --force', 'redis', sources).plan, planEnroll('redis-01', sources).plan);
    for (const plan of plans) expect(Plan.parse(plan)).toEqual(plan);
  });

  it('previews exactly the plan that deploy would execute', () => {
    const planned = planRequest({ verb: 'plan', module: 'redis' }, sources);
    expect(planned.previewOnly).toBe(true);
    expect(hashPlan(planned.plan)).toBe(hashPlan(deploy.plan));
  });

  it('refuses `--prune` for a module without it', () => {
    const pruned = () => planRequest({ verb: 'deploy', module: 'redis', prune: true }, sources);
    expect(pruned).toThrow("`deploy redis` doesn't support `--prune`.");
  });

  it('plans status as checks that change and lock nothing', () => {
    const { plan, previewOnly } = planRequest({ verb: 'status', module: 'redis' }, sources);
    expect(plan.steps.some(isChange)).toBe(false);
    expect(plan.steps).toEqual([
      {
        kind: 'checks',
        id: 'checks',
        title: expect.any(String),
        risk: 'none',
        must: [],
        deadlineSeconds: 0,
      },
    ]);
    expect([plan.locks, previewOnly]).toEqual([[], undefined]);
  });

  it('plans enroll as one disruptive step that belongs to no module', () => {
    const { plan } = planEnroll('redis-01', sources);
    expect(plan.steps).toEqual([expect.objectContaining({ kind: 'enroll', places: ['redis-01'], risk: 'disruptive' })]);
    expect([plan.module, plan.locks]).toEqual(['', ['known-hosts']]);
    expect(findRequests(plan)).toEqual([{ verb: 'enroll', module: '', targets: ['redis-01'] }]);
  });

  it('plans reboot between two rounds of checks, the second until all is as before', () => {
    const { plan } = planReboot({ host: 'redis-01', isHard: false }, { ...sources, modules: [base, ...modules] });
    expect(plan.steps.map(({ id, risk }) => `${id} ${risk}`)).toEqual([
      'before-base none',
      'before-redis none',
      'reboot disruptive',
      'boot none',
      'after-base none',
      'after-redis none',
    ]);
    expect(plan.steps[0]).toMatchObject({ of: 'base', hosts: ['redis-01'], must: [] });
    expect(plan.steps[5]).toMatchObject({ of: 'redis', asBefore: 'before-redis', deadlineSeconds: 300 });
    expect(plan.steps[5]).not.toHaveProperty('hosts');
    expect(plan.steps[2]).toMatchObject({ script: 'base/reboot-host.sh', work: [{ host: 'redis-01' }] });
    expect([plan.module, plan.locks]).toEqual(['', ['base', 'haproxy', 'redis']]);
    expect(findRequests(plan)).toEqual(
      ['redis', ''].map((module) => ({ verb: 'reboot', module, targets: ['redis-01'] })),
    );
    expect(Plan.parse(plan)).toEqual(plan);
  });

  it('plans a hard reboot as destructive, with its own name in the policy', () => {
    const { plan } = planReboot({ host: 'redis-01', isHard: true }, sources);
    const work = [expect.objectContaining({ do: 'power', address: '10.0.0.123' })];
    expect(plan.steps.find(({ id }) => id === 'power')).toMatchObject({ risk: 'destructive', work });
    expect(plan).toMatchObject({ title: 'reboot redis-01 --hard', verb: 'reboot --hard' });
    expect(findRequests(plan)).toEqual(
      ['redis', ''].map((module) => ({ verb: 'reboot --hard', module, targets: ['redis-01'] })),
    );
  });

  it('refuses to reboot the host that the bot runs on', () => {
    const own = () => planReboot({ host: 'install-01', isHard: false }, sources);
    expect(own).toThrow("Can't reboot install-01: KeyBuzz runs on it.");
  });

  describe('of failover --emergency', () => {
    const real = { ...sources, modules: [base, realPostgresql, redis] };
    const emergency = (module: string, host: string) =>
      planRequest({ verb: 'failover', module, emergency: host }, module === 'redis' ? sources : real);

    it('turns the lost host off before anything is promoted, and checks the proxies afterwards', () => {
      const { plan, previewOnly } = emergency('postgresql', 'db-slave-01');
      expect(plan.steps.map(({ id, risk }) => `${id} ${risk}`)).toEqual([
        'fence destructive',
        'promote destructive',
        'proxies safe',
      ]);
      expect(plan.steps[0]).toMatchObject({
        work: [{ do: 'fence', host: 'db-slave-01', address: '10.0.0.121', ports: [5432, 8008] }],
      });
      const [, promote] = plan.steps as [unknown, ScriptStep];
      expect(promote.work.map(({ host, inputs }) => [host, inputs.HOST, inputs.LOST])).toEqual([
        ['db-master-01', 'db-master-01', 'db-slave-01'],
        ['db-slave-02', 'db-slave-02', 'db-slave-01'],
      ]);
      expect(plan).toMatchObject({ title: 'failover postgresql --emergency db-slave-01', module: 'postgresql' });
      expect([plan.locks, previewOnly]).toEqual([['base', 'haproxy', 'postgresql'], undefined]);
      expect(findRequests(plan)).toMatchObject([{ verb: 'failover', module: 'postgresql' }]);
      expect(findRequests(plan)[0]?.targets).toEqual(expect.arrayContaining(['db-slave-01', 'haproxy-01']));
      expect(Plan.parse(plan)).toEqual(plan);
    });

    it('works only for modules that offer it, and only for their hosts', () => {
      expect(() => emergency('redis', 'redis-01')).toThrow("doesn't support `--emergency`");
      for (const host of ['haproxy-01', 'redis-01', 'no-such-host']) {
        expect(() => emergency('postgresql', host)).toThrow(CommandError);
      }
    });
  });

  it('plans a forced unlock as one disruptive step that takes no lock itself', () => {
    const { plan } = planForceUnlock('unlock --force', 'redis', sources);
    expect(plan).toMatchObject({ title: 'unlock redis --force', verb: 'unlock --force', module: 'redis', locks: [] });
    expect(plan.steps).toEqual([expect.objectContaining({ kind: 'force-unlock', lock: 'redis', risk: 'disruptive' })]);
    expect(findRequests(plan)).toEqual([
      { verb: 'unlock --force', module: 'redis', targets: ['redis-01', 'redis-02', 'redis-03'] },
    ]);
  });

  it('assigns a lock of several modules, or of none, to no module', () => {
    const take = (lock: string) => planForceUnlock('unlock --force', lock, sources);
    expect(take('haproxy')).toMatchObject({ plan: { module: '' } });
    expect(findRequests(take('known-hosts').plan)).toMatchObject([{ module: '', targets: [] }]);
  });

  it('refuses a verb that the module does not offer, and lists those it does', () => {
    expect(() => planRequest({ verb: 'failover', module: 'postgresql' }, sources)).toThrow(
      expect.objectContaining({ constructor: CommandError, fix: 'Choose from status, plan, deploy.' }),
    );
  });
});

describe('hashPlan', () => {
  it('changes with a script, but not with the order of keys', () => {
    const other = withScriptHashes(deploy.plan, (script) => `new ${script}`);
    expect(hashPlan(other)).not.toBe(hashPlan(withScriptHashes(deploy.plan, hashScript)));
    const { title, verb, subject, module, steps, locks, isInstallation } = deploy.plan;
    expect(hashPlan({ isInstallation, locks, steps, module, subject, verb, title })).toBe(hashPlan(deploy.plan));
  });
});
