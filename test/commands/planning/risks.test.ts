import { describe, expect, it } from '@jest/globals';
import { changeVerb, CHECK_WORDS, readVerb } from '../../../src/commands/define/run-verbs.ts';
import type { Verb } from '../../../src/commands/define/verb.ts';
import { assertRisks } from '../../../src/commands/planning/risks.ts';
import { personOfSlack } from '../../../src/commands/policy/rules.ts';
import { parsePolicy } from '../../../src/commands/policy/schema.ts';
import { buildGrammar, VERBS } from '../../../src/commands/verbs/index.ts';
import type { Risk, ScriptStep } from '../../../src/modules/contract/plan.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { changeStep } from '../../helpers/runs.ts';
import { ALL_PLANS } from '../../modules/all-plans.ts';
import { fakeEngine, hashScript, inventory, known } from '../fakes.ts';

const policy = parsePolicy(
  `people: { olga: { name: Olga, slack: [U0OLGA] }, rob: { name: Rob } }
rules: [{ who: [olga], verbs: ['*'] }]
approvals: { disruptive: { approvals: 1, by: [everyone] }, destructive: { approvals: 1, by: [everyone] } }`,
  'policy.yaml',
  known,
);

function define(mode: ScriptStep['mode'], risk: Risk) {
  const steps = [{ ...changeStep('tidy', ['redis-01']), mode, risk }];
  const plan = { title: 'tidy', verb: 'tidy', subject: 'redis-01', module: '', steps, locks: [] };
  return {
    name: 'tidy',
    section: 'fix',
    summary: '',
    examples: [],
    words: CHECK_WORDS,
    plan: () => ({ plan }),
  } as const;
}

const read = (mode: ScriptStep['mode'], risk: Risk) => readVerb({ ...define(mode, risk), answer: () => undefined });
const change = (own: Risk, mode: ScriptStep['mode'], risk: Risk) => changeVerb({ ...define(mode, risk), risk: own });

async function prepare(command: Verb) {
  const context = {
    engine: fakeEngine(),
    inventory,
    modules: MODULES,
    hashScript,
    policy,
    grammar: buildGrammar(inventory.hosts, MODULES),
    actor: personOfSlack(policy, 'U0OLGA'),
    caller: { identity: { via: 'slack', userId: 'U0OLGA', teamId: 'T0' }, channel: 'C0OPS', interaction: 'i' },
  } as const;
  return command.prepare(context, {}, 'tidy');
}

describe('a command with a wrong risk', () => {
  it.each([
    ['a read with a change', read('change', 'safe'), 'does more than read'],
    ['a read with a test write', read('read', 'safe'), 'does more than read'],
    ['a change in a command without risk', change('none', 'change', 'disruptive'), 'does more than read'],
    ['a destructive step in a safe command', change('safe', 'change', 'destructive'), 'is not safe'],
    ['a change without risk', change('disruptive', 'change', 'none'), 'is a change without a risk'],
    ['a disruptive step without a change', change('disruptive', 'read', 'disruptive'), 'is a disruptive read'],
  ])('starts no run: %s', async (_, command, fault) => {
    await expect(prepare(command)).rejects.toThrow(fault);
  });

  it('needs the approvals of its step if the step is riskier than the command', async () => {
    expect((await prepare(change('disruptive', 'change', 'destructive'))).needs?.approvals).toBe(1);
  });
});

it('accepts the risks of all our plans', () => {
  for (const plan of [...ALL_PLANS.deployed, ...ALL_PLANS.adopted]) {
    const { risk = 'none' } = VERBS.find(({ name }) => plan.verb.split(' ')[0] === name) ?? {};
    expect(() => assertRisks({ plan }, risk)).not.toThrow();
  }
});
