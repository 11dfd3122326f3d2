import { describe, expect, it } from '@jest/globals';
import { viewRun } from '../../../src/commands/index.ts';
import { listEarlyCleanUps, groupChecks, measured, newestChecks } from '../../../src/jobs/run/results.ts';
import { checksStep } from '../../../src/modules/shared/steps.ts';
import { worstOfRun } from '../../../src/presenters/run/results.ts';
import type { StepState } from '../../../src/jobs/run/state.ts';
import type { CheckResult } from '../../../src/modules/contract/checks.ts';
import { isAlways } from '../../../src/modules/contract/plan.ts';
import { changeStep, buildPlan, requested } from '../../helpers/runs.ts';
import { stateAfter } from '../../presenters/deploy-redis.ts';
import { hostState, stepState } from '../../terminal/fixtures.ts';

const check = (id: string, answer: CheckResult['answer'], text = ''): CheckResult => ({
  check: id,
  answer,
  value: '',
  text,
});
const begun = { startedAt: '2026-03-01T13:00:00.000Z', status: 'ok' as const };
const asked = (...checks: CheckResult[]) => stepState('after', { ...begun, risk: 'none', checks });

describe('the results of a run', () => {
  it('name the host only where several report the same check', () => {
    const hosts = ['haproxy-01', 'haproxy-02'].map((name, at) =>
      hostState(name, {
        checks: [check('writes', 'pass', 'OK'), ...(at === 0 ? [check('outage', 'pass', '2 s')] : [])],
      }),
    );
    const found = measured([stepState('probe', { hosts, checks: hosts.flatMap((host) => host.checks) })]);
    expect(found.map(({ text }) => text)).toEqual(['haproxy-01: OK', '2 s', 'haproxy-02: OK']);
  });

  it('come from the last step that ran the checks', () => {
    const end = stepState('probe-stop', { ...begun, risk: 'safe' });
    const passed = check('one-primary', 'pass');
    expect(newestChecks([asked(check('one-primary', 'fail')), asked(passed), end])).toEqual([passed]);
    expect(newestChecks([end])).toEqual([]);
  });

  const worstAnswer = (steps: StepState[], step: { asBefore?: string } = {}) => {
    const state = stateAfter([requested(buildPlan([]))]);
    const planned = steps.map(({ id }) => ({ ...checksStep(id, id, [], 0), ...step }));
    return worstOfRun(viewRun({ ...state, plan: { ...state.plan, steps: planned }, steps }));
  };

  it.each([
    ['adopted', 'fail'],
    ['unmanaged', 'pass'],
  ] as const)("after a reboot, if the first of a host's modules fails and is %s: %s", (management, answer) => {
    const first = { ...asked(check('synced', 'fail')), id: 'after-mariadb', management };
    expect(worstAnswer([first, asked(check('writer', 'pass'))], { asBefore: 'before' })).toBe(answer);
  });

  it('are as good as the worst answer among measurements and newest checks', () => {
    const reported = stepState('stop', { hosts: [hostState('a', { checks: [check('lost-writes', 'fail')] })] });
    const before = asked(check('one-primary', 'unknown'));
    expect(worstAnswer([before, asked(check('one-primary', 'pass'))])).toBe('pass');
    expect(worstAnswer([before, reported, asked(check('one-primary', 'warn'))])).toBe('fail');
    expect(worstAnswer([])).toBe('pass');
  });
});

describe('answers with the same reason', () => {
  it('are grouped where the first one was; different answers and those without a reason are not', () => {
    const results = [
      check('one-primary', 'unknown', 'redis-01 is silent'),
      check('memory', 'warn', 'redis-01 is silent'),
      check('tilt', 'unknown', 'redis-01 is silent'),
      check('lag', 'pass'),
      check('links', 'pass'),
    ];
    const groups = groupChecks(results).map(({ answer, checks }) => [answer, ...checks.map((one) => one.check)]);
    expect(groups).toEqual([
      ['unknown', 'one-primary', 'tilt'],
      ['warn', 'memory'],
      ['pass', 'lag'],
      ['pass', 'links'],
    ]);
  });
});

describe('a plan with clean-up steps', () => {
  it('may have them at Hetzner as well as in scripts', () => {
    const target = { id: 'return', title: 'Return to the load balancer', risk: 'safe' as const };
    const step = {
      ...target,
      kind: 'hetzner' as const,
      work: [],
      places: [],
      targets: [],
      onlyChanged: false,
      timeoutSeconds: 60,
      always: true,
    };
    expect(isAlways(step)).toBe(true);
  });
});

describe('clean-up', () => {
  const plan = buildPlan([changeStep('stop', ['redis-01']), changeStep('start', ['redis-01'], { always: true })]);
  const cleanUpAfter = (stop: 'ok' | 'failed') => {
    const steps = [stepState('stop', { ...begun, status: stop }), stepState('start', begun), stepState('checks')];
    return listEarlyCleanUps({ plan, steps }).map(({ id }) => id);
  };

  it('is what ran because an earlier step had failed, not what ran in its turn', () => {
    expect(cleanUpAfter('failed')).toEqual(['start']);
    expect(cleanUpAfter('ok')).toEqual([]);
  });
});
