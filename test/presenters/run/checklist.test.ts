import { describe, expect, it } from '@jest/globals';
import { viewRun } from '../../../src/commands/index.ts';
import type { RunState } from '../../../src/jobs/index.ts';
import type { CheckResult } from '../../../src/modules/contract/checks.ts';
import type { Module } from '../../../src/modules/contract/module.ts';
import { MODULES as ALL_MODULES } from '../../../src/modules/index.ts';
import { blockedSentence, buildChecklist } from '../../../src/presenters/run/checklist.ts';
import { worstOfRun } from '../../../src/presenters/run/results.ts';
import { inventory, redis as fake } from '../../commands/fakes.ts';
import { planRequest } from '../../commands/plans.ts';
import { RunSimulator } from '../../helpers/run-simulator.ts';
import { requested } from '../../helpers/runs.ts';

const spec = (id: string) => ({ id, title: id, failure: `${id} failed`, criterion: 'it is so' });
const moduleNamed = (name: string, number: number, checks: string[], requires: string[]): Module => {
  return { ...fake, name, number, requires, checks: checks.map(spec) };
};

const MODULES = [
  {
    ...moduleNamed('inventory', 1, [], []),
    checks: [...['reachable', 'private-route', 'peers'].map(spec), { ...spec('roles'), isAdvisory: true as const }],
  },
  moduleNamed('base', 2, ['services', 'resolver', 'clock'], ['inventory']),
  moduleNamed('redis', 4, ['one-primary', 'update-primary'], ['base']),
  moduleNamed('rabbitmq', 5, ['members'], ['base']),
];

type CheckReport = Record<string, Partial<CheckResult>>;

/** A run of validate in which every check passes but those of `answers`, by `module/check`. */
function validated(answers: CheckReport = {}, evidence: CheckResult[] = []): RunState {
  const { plan } = planRequest({ verb: 'validate', module: '' }, { inventory, modules: MODULES });
  const run = new RunSimulator({
    ...requested(plan),
    gate: { approvals: 0, risk: 'none', expiresAfterSeconds: 60 },
  } as never);
  for (;;) {
    const next = run.settle();
    if (next.do !== 'run-checks') break;
    const { step } = next;
    const module = MODULES.find(({ name }) => step === `${name}-checks`);
    const results = module?.checks.map(({ id }): CheckResult => {
      const given = answers[`${module.name}/${id}`];
      return { check: id, answer: 'pass', value: '', text: `${id} is well`, ...given };
    });
    run.append({ type: 'checks.answered', step, results: results ?? evidence, hosts: [] });
    run.append({ type: 'step.finished', step, outcome: 'ok', reason: '', fix: '' });
  }
  return run.state;
}

const findLine = (state: RunState, section: string, title: string) =>
  buildChecklist(state).lines.find((line) => line.section === section && line.title === title);

const moved = (module: string, answer: CheckResult['answer']): CheckResult => {
  return {
    check: `failover-${module}`,
    answer,
    value: '2026-11-02',
    text: `drill, run lusab-babad, outage 2.31s, 12 days ago`,
  };
};

describe('the checklist', () => {
  it('has the lines of every module, section by section', () => {
    const lines = buildChecklist(validated()).lines;
    expect([...new Set(lines.map(({ section }) => section))]).toEqual([
      'Base',
      'Stateful',
      'Stateless',
      'Load balancers',
      'Failovers tested',
    ]);
    const titles = ALL_MODULES.flatMap(({ checklist = [] }) => checklist.map(({ title }) => title));
    expect(lines.map(({ title }) => title)).toEqual(expect.arrayContaining(titles));
  });

  it("says what the bot doesn't have yet, and counts it as not passed", () => {
    const state = validated();
    expect(findLine(state, 'Stateful', 'MinIO')).toEqual({
      section: 'Stateful',
      title: 'MinIO',
      answer: 'unknown',
      evidence: 'not in the inventory',
    });
    expect(findLine(state, 'Failovers tested', 'K3s master')?.evidence).toBe('not in the inventory');
    expect([buildChecklist(state).isComplete, worstOfRun(viewRun(state))]).toEqual([false, 'unknown']);
  });

  it('shows for each line what was found and when', () => {
    const state = validated({ 'base/clock': { answer: 'warn', text: '40 ms off' } });
    expect(findLine(state, 'Base', 'Base system on all hosts')).toMatchObject({
      answer: 'warn',
      evidence: '3 of 3 checks passed; 40 ms off',
      at: expect.stringMatching(/^2026-01-01T/) as unknown,
    });
    expect(findLine(state, 'Base', 'Internal DNS')?.evidence).toBe('resolver is well');
  });

  it('takes the worst answer of all that a line depends on', () => {
    const state = validated({ 'inventory/peers': { answer: 'fail', text: 'redis-01 does not reach redis-02' } });
    const line = findLine(state, 'Base', 'Private network');
    expect(line).toMatchObject({ answer: 'fail' });
    expect(line?.evidence).toContain('redis-01 does not reach redis-02');
    expect(findLine(state, 'Stateful', 'MariaDB and ProxySQL')?.answer).toBe('unknown');
  });

  it('shows age, run and outage of each failover; a line without one does not pass', () => {
    const state = validated({}, [moved('redis', 'warn'), moved('rabbitmq', 'fail')]);
    expect(findLine(state, 'Failovers tested', 'Redis')).toMatchObject({
      answer: 'warn',
      evidence: 'drill, run lusab-babad, outage 2.31s, 12 days ago',
    });
    const rest = buildChecklist(validated({}, [])).lines.filter(({ section }) => section === 'Failovers tested');
    expect(rest.map(({ answer }) => answer)).toEqual(['unknown', 'unknown', 'unknown', 'unknown']);
  });

  it('names all modules that an unhealthy one blocks, directly or indirectly', () => {
    const state = validated({
      'inventory/reachable': { answer: 'unknown' },
      'inventory/roles': { answer: 'fail' },
      'redis/one-primary': { answer: 'fail' },
    });
    const blocking = buildChecklist(state).blocking;
    expect(blocking).toEqual([
      { module: 'inventory', checks: ['reachable'], blocks: ['base', 'redis', 'rabbitmq'] },
      { module: 'redis', checks: ['one-primary'], blocks: [] },
    ]);
    expect(blockedSentence({ blocking })).toBe("Can't deploy base, redis and rabbitmq yet: inventory is unhealthy.");
  });

  it('exists from the start of the run, and only for `validate` without a module', () => {
    const { plan } = planRequest({ verb: 'validate', module: '' }, { inventory, modules: MODULES });
    const begun = new RunSimulator(requested(plan)).state;
    expect(findLine(begun, 'Stateful', 'Redis')).toMatchObject({ answer: 'unknown', evidence: 'not checked yet' });
    expect(viewRun({ ...begun, plan: { ...plan, verb: 'status' } }).presenter.checklist).toBeUndefined();
    expect(viewRun({ ...begun, plan: { ...plan, module: 'redis' } }).presenter.checklist).toBeUndefined();
  });
});
