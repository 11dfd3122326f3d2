import { describe, expect, it } from '@jest/globals';
import { changeVerb, readVerb } from '../../../src/commands/define/run-verbs.ts';
import { viewRun } from '../../../src/commands/index.ts';
import { planDisk } from '../../../src/commands/planning/host-status.ts';
import { Plan } from '../../../src/modules/contract/plan.ts';
import { plainText } from '../../../src/presenters/message/rich-text.ts';
import { kernel } from '../../flow/commands/examples/kernel.ts';
import { RunSimulator } from '../../helpers/run-simulator.ts';
import { changeStep, requested } from '../../helpers/runs.ts';

const UNDO = { kind: 'adopt', id: 'adopt', title: 'Forget', risk: 'safe', module: 'redis', isUndo: true };

/** The run of a plan as version 1.0.0 has stored it. */
function viewStored(fields: object) {
  const plan = Plan.parse({ title: '', subject: 'redis', module: 'redis', steps: [], locks: [], ...fields });
  return viewRun(new RunSimulator(requested(plan)).state);
}

describe('a stored run', () => {
  it.each([
    [{ verb: 'deploy' }, 'Deployed redis'],
    [{ verb: 'drill' }, 'Tested failover of redis'],
    [{ verb: 'validate' }, 'Validated redis'],
    [{ verb: 'validate', module: 'backup' }, 'Restore test of redis passed'],
    [{ verb: 'adopt' }, 'Adopted redis'],
    [{ verb: 'adopt', steps: [UNDO] }, 'Forgot the adoption of redis'],
    [{ verb: 'reboot', subject: 'redis-01' }, 'Rebooted redis-01'],
    [{ verb: 'reboot --hard', subject: 'redis-01' }, 'Hard-reset redis-01'],
    [{ verb: 'unlock --force' }, 'Unlocked redis'],
    [{ verb: 'restart', subject: 'shop/api', app: { name: 'api' }, isJudgedByScripts: true }, 'Restarted shop/api'],
    [{ verb: 'apps', subject: 'apps' }, 'Listed the apps'],
    [{ verb: 'disk', subject: 'all hosts' }, 'Checked the disks'],
  ])('gets the words of its command: %j', (fields, done) => {
    expect(viewStored(fields).words.done).toBe(done);
  });

  it('gets neutral words if this version lacks its command', () => {
    expect(viewStored({ verb: 'defragment' }).words.done).toBe('Ran defragment on redis');
  });
});

describe('a read on several hosts', () => {
  function answerTo(versions: Record<string, string>) {
    const { plan } = planDisk('');
    const { state } = new RunSimulator(requested({ ...plan, steps: [changeStep('kernel', Object.keys(versions))] }));
    const steps = state.steps.map((step) => ({
      ...step,
      hosts: step.hosts.map((one) => ({ ...one, status: 'ok' as const, facts: { version: versions[one.host] ?? '' } })),
    }));
    return kernel.presenterOf?.(plan).answer?.(viewRun({ ...state, steps }));
  }

  it('answers with the facts of every host', () => {
    const { title = [] } = answerTo({ 'redis-01': '6.1', 'redis-02': '6.8' }) ?? {};
    expect(plainText(title)).toBe('redis-01 runs Linux 6.1, redis-02 runs Linux 6.8');
  });

  it('has no answer if the facts of a later host are invalid', () => {
    expect(answerTo({ 'redis-01': '6.1', 'redis-02': '' })).toBeUndefined();
  });
});

describe('the compiler', () => {
  const common = { name: 'x', section: 'other', summary: '', examples: [], plan: () => planDisk('') } as const;

  it('refuses a read without an answer, and a change without words', () => {
    // @ts-expect-error `answer` is missing.
    expect(readVerb(common).risk).toBe('none');
    // @ts-expect-error `words` is missing.
    expect(changeVerb({ ...common, risk: 'safe' }).risk).toBe('safe');
  });
});
