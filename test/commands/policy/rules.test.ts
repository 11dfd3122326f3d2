import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { planForceUnlock } from '../../../src/commands/planning/plan.ts';
import {
  gateFor,
  listApprovers,
  mayApprove,
  mayEverApprove,
  mayRun,
  personOfLogin,
  personOfSlack,
  refusal,
  type Actor,
} from '../../../src/commands/policy/rules.ts';
import { parsePolicy } from '../../../src/commands/policy/schema.ts';
import { RefusedError } from '../../../src/core/errors.ts';
import { RISKS, type Risk, type Step } from '../../../src/modules/contract/plan.ts';
import { inventory, known, modules, policy, POLICY } from '../fakes.ts';

const olga = personOfSlack(policy, 'U0OLGA');
const ada = personOfSlack(policy, 'U0ADA');
const rita = personOfSlack(policy, 'U0RITA');
const rob = personOfSlack(policy, 'U0ROB');
const stranger = personOfSlack(policy, 'U0NOBODY');
const root = personOfLogin(policy, 'root');

const may = (actor: Actor, verb: string, module: string | undefined, ...targets: string[]) =>
  mayRun(policy, actor, { verb, module, targets }).isAllowed;

describe('people', () => {
  it('are known by Slack user id and by login', () => {
    expect(olga).toMatchObject({ person: { id: 'olga', name: 'Olga Petit', slack: 'U0OLGA' }, isMapped: true });
    expect(personOfLogin(policy, 'olga').person).toEqual(olga.person);
  });

  it('who are not in the policy are named after their Slack id or login', () => {
    expect(stranger).toMatchObject({ person: { id: 'slack:U0NOBODY' }, isMapped: false, roles: [] });
    expect(root).toMatchObject({ person: { id: 'login:root', name: 'root' }, isMapped: false });
  });

  it('have separate identities in Slack and at the terminal', () => {
    expect(personOfSlack(policy, 'olga').isMapped).toBe(false);
    expect(personOfLogin(policy, 'U0OLGA').isMapped).toBe(false);
  });

  it('of a workspace the policy does not list are strangers', () => {
    const strict = { ...policy, slackTeams: ['T0HOME'] };
    expect(personOfSlack(strict, 'U0OLGA', 'T0HOME').isMapped).toBe(true);
    expect(personOfSlack(strict, 'U0OLGA', 'T0AWAY').isMapped).toBe(false);
    expect(personOfSlack(strict, 'U0OLGA').isMapped).toBe(false);
  });
});

describe('mayRun', () => {
  it('denies what no rule grants', () => {
    expect(may(rita, 'deploy', 'redis', 'redis-01')).toBe(false);
    expect(may(olga, 'remove', 'redis', 'redis-01')).toBe(false);
  });

  it('grants by role, verb and module', () => {
    expect(may(olga, 'deploy', 'redis', 'redis-01')).toBe(true);
    expect(may(olga, 'deploy', 'postgresql', 'db-master-01')).toBe(false);
    expect(may(ada, 'deploy', 'postgresql', 'db-master-01')).toBe(true);
  });

  it('needs one rule that covers every host', () => {
    expect(may(rob, 'deploy', 'redis', 'redis-01', 'redis-02')).toBe(true);
    expect(may(rob, 'deploy', 'redis', 'redis-01', 'haproxy-01')).toBe(false);
  });

  it('grants requests without a module only by a rule for all modules', () => {
    expect(may(ada, 'enroll', '', 'redis-01')).toBe(true);
    expect(may(rob, 'enroll', '', 'redis-01')).toBe(false);
  });

  it('grants requests about the whole platform only by a rule for all hosts', () => {
    const limited = parsePolicy(
      POLICY.replace('rules:', "rules:\n  - { who: [rob], verbs: ['*'], hosts: ['redis-*'] }"),
      'policy.yaml',
      known,
    );
    const rob = personOfSlack(limited, 'U0ROB');
    const mayRob = (verb: string, ...targets: string[]) =>
      mayRun(limited, rob, { verb, module: '', targets }).isAllowed;
    expect(mayRob('enroll', 'redis-01')).toBe(true);
    for (const verb of ['freeze', 'unfreeze', 'silence', 'lock', 'unlock --force']) expect(mayRob(verb)).toBe(false);
  });

  it('lets strangers see the status at the terminal, but not in Slack', () => {
    const request = { verb: 'status', module: 'redis', targets: ['redis-01'] };
    const allowed = (actor: Actor, read: object) => mayRun(policy, actor, { ...request, ...read }).isAllowed;
    expect(['status', 'logs', 'audit', 'cancel'].filter((verb) => allowed(root, { verb }))).toEqual(['status']);
    expect(allowed(stranger, {})).toBe(false);
  });

  it('includes all people of the policy in `everyone`, but no stranger', () => {
    const rule = { who: ['everyone'], verbs: ['deploy'], modules: ['*'], hosts: ['*'] };
    const by = { approvals: 1, by: ['everyone'], expiresAfter: 3600 };
    const open = { ...policy, rules: [rule], approvals: { ...policy.approvals, destructive: by } };
    const request = { verb: 'deploy', module: 'redis', targets: ['redis-01'] };
    const approval = { risk: 'destructive' as const, module: 'redis', verb: 'remove' };
    const verdicts = [rob, stranger, root].map((actor) => [
      mayRun(open, actor, request).isAllowed,
      mayApprove(open, actor, approval).isAllowed,
    ]);
    expect(verdicts).toEqual([
      [true, true],
      [false, false],
      [false, false],
    ]);
  });

  it('says who may do it instead', () => {
    const verdict = mayRun(policy, rita, { verb: 'deploy', module: 'redis', targets: ['redis-01'] });
    expect(verdict).toEqual({ isAllowed: false, insteadOf: ['operator', 'admin', 'Rob Noir'] });
  });

  it('never lets a stranger change anything, whatever their name', () => {
    const id = fc.oneof(fc.string(), fc.constantFrom('everyone', 'admin', 'olga', '__proto__', 'constructor'));
    fc.assert(
      fc.property(
        id,
        fc.constantFrom('deploy', 'enroll', 'validate', 'remove', 'drill', 'lock', 'unlock --force'),
        (name, verb) => {
          for (const actor of [personOfSlack(policy, name), personOfLogin(policy, name)]) {
            if (!actor.isMapped) expect(may(actor, verb, 'redis')).toBe(false);
          }
        },
      ),
    );
  });
});

describe('mayApprove', () => {
  const request = (risk: Risk, module = 'redis') => ({ risk, module, verb: 'deploy' });

  it('depends on the risk', () => {
    expect(mayApprove(policy, olga, request('disruptive')).isAllowed).toBe(true);
    expect(mayApprove(policy, olga, request('destructive')).isAllowed).toBe(false);
    expect(mayApprove(policy, ada, request('destructive')).isAllowed).toBe(true);
  });

  it('applies the first matching override', () => {
    expect(mayApprove(policy, olga, request('disruptive', 'postgresql'))).toEqual({
      isAllowed: false,
      insteadOf: ['admin'],
    });
  });

  it.each([
    ['fewer people', { approvals: 1, by: ['olga'] }, ['olga']],
    ['other people', { approvals: 2, by: ['rita', 'olga'] }, ['olga', 'ada']],
    ['no approval', { approvals: 0, by: ['olga'] }, ['olga', 'ada']],
  ])('applies an override to higher risks only if it is stricter: %s', (_, requirement, approvers) => {
    const destructive = { approvals: 1, by: ['olga', 'ada'], expiresAfter: 60 };
    const override = { ...destructive, ...requirement, risk: 'disruptive' as const, modules: ['redis'], verbs: ['*'] };
    const approvals = { ...policy.approvals, destructive, overrides: [override] };
    expect(listApprovers({ ...policy, approvals }, request('destructive', 'redis'))).toEqual(approvers);
  });

  it('never counts a stranger', () => {
    for (const risk of RISKS) {
      expect(mayApprove(policy, root, request(risk)).isAllowed).toBe(false);
      expect(mayApprove(policy, stranger, request(risk)).isAllowed).toBe(false);
    }
  });
});

describe('gateFor', () => {
  const step = (id: string, risk: Risk): Step => ({
    kind: 'checks',
    id,
    title: id,
    risk,
    must: [],
    deadlineSeconds: 0,
  });
  const buildPlan = (module: string, ...risks: Risk[]) => ({
    subject: module,
    title: '',
    verb: 'deploy',
    module,
    locks: [],
    steps: risks.map((risk, index) => step(`s${index}`, risk)),
  });

  it('follows from the step with the highest risk, wherever it is', () => {
    expect(gateFor(policy, buildPlan('redis', 'none', 'destructive', 'safe'))).toEqual({
      approvals: 2,
      risk: 'destructive',
      expiresAfterSeconds: 3600,
    });
    expect(gateFor(policy, buildPlan('redis', 'safe', 'disruptive'))).toEqual({
      approvals: 1,
      risk: 'disruptive',
      expiresAfterSeconds: 1800,
    });
  });

  it('needs no approval when nothing can break', () => {
    expect(gateFor(policy, buildPlan('redis', 'none', 'safe')).approvals).toBe(0);
    expect(gateFor(policy, buildPlan('redis')).approvals).toBe(0);
  });

  it('always needs an approval to take a lock by force', () => {
    const approvals = { ...policy.approvals, disruptive: { ...policy.approvals.disruptive, approvals: 0 } };
    const lax = { ...policy, approvals };
    expect(gateFor(lax, buildPlan('redis', 'disruptive')).approvals).toBe(0);
    expect(gateFor(lax, planForceUnlock('unlock --force', 'redis', { inventory, modules }).plan).approvals).toBe(1);
  });

  it('applies overrides for a module', () => {
    expect(gateFor(policy, buildPlan('postgresql', 'disruptive')).approvals).toBe(2);
  });
});

describe('mayEverApprove', () => {
  it('is true for everybody whom some requirement names', () => {
    expect([olga, ada, rita].map((actor) => mayEverApprove(policy, actor))).toEqual([true, true, false]);
  });
});

describe('refusal', () => {
  it('names the request and whom to ask', () => {
    const permission = { isAllowed: false as const, insteadOf: ['Olga Petit', 'admin'] };
    const error = refusal(rita, 'deploy redis', permission, 'S0614TZR7');
    expect(error.group).toBe('S0614TZR7');
    expect(error).toBeInstanceOf(RefusedError);
    expect(`${error.message} ${error.fix}`).toBe("You can't deploy redis. Ask Olga Petit or admin.");
  });

  it('tells a stranger how to get in', () => {
    expect(refusal(stranger, 'x', { isAllowed: false, insteadOf: [] }).fix).toContain('`slack: [U0NOBODY]`');
    expect(refusal(root, 'x', { isAllowed: false, insteadOf: [] }).fix).toContain('`logins: [root]`');
  });
});
