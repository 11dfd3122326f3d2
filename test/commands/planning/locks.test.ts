import { describe, expect, it } from '@jest/globals';
import { changeVerb, wordsFor } from '../../../src/commands/define/run-verbs.ts';
import type { PlannedRun } from '../../../src/commands/planning/plan.ts';
import { buildStage, planOfStages } from '../../../src/commands/planning/stages.ts';
import { personOfSlack } from '../../../src/commands/policy/rules.ts';
import { parsePolicy } from '../../../src/commands/policy/schema.ts';
import { buildGrammar } from '../../../src/commands/verbs/index.ts';
import { listStages, type Step } from '../../../src/modules/contract/plan.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { hostServices } from '../../../src/modules/services/index.ts';
import { checksStep } from '../../../src/modules/shared/steps.ts';
import { changeStep } from '../../helpers/runs.ts';
import { fakeEngine, hashScript, inventory, known } from '../fakes.ts';

const policy = parsePolicy(
  `people: { olga: { name: Olga, slack: [U0OLGA] }, rob: { name: Rob } }
rules: [{ who: [olga], verbs: ['*'] }]
approvals: { disruptive: { approvals: 1, by: [everyone] }, destructive: { approvals: 1, by: [everyone] } }`,
  'policy.yaml',
  known,
);

const COMMAND = { title: 'tidy', verb: 'tidy', subject: 'the hosts' };

const forgetful = (...steps: Step[]): PlannedRun => ({ plan: { ...COMMAND, module: '', steps, locks: [] } });

/** Starts a command with this plan. Resolves to the locks of each stage of its run. */
async function start(planned: PlannedRun): Promise<string[][]> {
  const tidy = changeVerb({
    name: 'tidy',
    section: 'fix',
    summary: 'Tidy up',
    risk: 'disruptive',
    examples: [],
    plan: () => planned,
    words: wordsFor('tidying of', 'Tidying', 'Tidied', 'Tidy'),
  });
  const permitted = await tidy.prepare(
    {
      engine: fakeEngine(),
      inventory,
      modules: MODULES,
      hashScript,
      policy,
      grammar: buildGrammar(inventory.hosts, MODULES),
      actor: personOfSlack(policy, 'U0OLGA'),
      caller: { identity: { via: 'slack', userId: 'U0OLGA', teamId: 'T0' }, channel: 'C0OPS', interaction: 'i' },
    },
    {},
    'tidy',
  );
  const reply = await permitted.run();
  return reply.kind === 'started' ? listStages(reply.state.plan).map(({ locks }) => locks) : [];
}

describe('a plan whose author has named no locks', () => {
  it('gets the locks of the modules on the hosts that it changes', async () => {
    expect(await start(forgetful(changeStep('tidy', ['redis-01', 'minio-01'])))).toEqual([
      ['base', 'haproxy', 'minio', 'redis'],
    ]);
  });

  it('gets a lock even if it changes no host', async () => {
    expect(await start(forgetful(changeStep('tidy', [])))).toEqual([['base']]);
  });

  it('gets locks for each stage with a change, and none for a stage that only reads', async () => {
    const stages = [
      buildStage({ ...hostServices, name: 'first' }, [checksStep('checks', 'Check', [], 0)]),
      buildStage({ ...hostServices, name: 'second' }, [changeStep('tidy', ['minio-01'])]),
    ];
    expect(await start({ plan: planOfStages(COMMAND, stages) })).toEqual([[], ['base', 'minio']]);
  });

  it('runs without locks only if it gives a reason', async () => {
    const planned = forgetful(changeStep('tidy', ['redis-01']));
    expect(await start({ ...planned, unlockedBecause: 'It frees a lock.' })).toEqual([[]]);
  });
});
