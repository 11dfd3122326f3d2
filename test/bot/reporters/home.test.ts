import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { HOME_ACTION_IDS } from '../../../src/bot/views/home.ts';
import { RUN_MODAL } from '../../../src/bot/views/modals.ts';
import { saveLatestResults, writeMonitored } from '../../../src/monitoring/alerts/latest-results.ts';
import { startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { openAlertBench, until } from '../alert-bench.ts';

let redis: PrivateRedis;
let bench: Awaited<ReturnType<typeof openAlertBench>>;
beforeAll(async () => {
  redis = await startRedis();
});
afterAll(() => redis.stop());
beforeEach(async () => {
  bench = await openAlertBench(redis);
});
afterEach(() => bench.close());

/** A person's home tab as text, once it shows this. */
const waitForHome = (person: string, holds: (text: string) => boolean) =>
  bench.slack.waitFor(() => {
    const view = bench.slack.home(person);
    return view !== undefined && holds(JSON.stringify(view)) ? view : undefined;
  });

async function openForm(action: keyof typeof HOME_ACTION_IDS, callback: string) {
  const operator = bench.slack.person('operator');
  await operator.openHome();
  const home = await waitForHome('operator', () => true);
  await operator.clickInView(home, HOME_ACTION_IDS[action]);
  const form = await bench.slack.waitFor(() =>
    bench.slack.modals('operator').find(({ callback_id }) => callback_id === callback),
  );
  return { operator, form };
}

describe('The home tab', () => {
  it('shows open alerts, and why the state of a service is unknown', async () => {
    const checks = [
      { check: 'one-primary', answer: 'fail' as const, value: '0', text: 'nobody' },
      { check: 'lag', answer: 'pass' as const, value: '0', text: '' },
    ];
    await writeMonitored(bench.logs, [
      { module: 'redis', everyMs: 1000 },
      { module: 'base', everyMs: 4000 },
    ]);
    const at = new Date(Date.now() - 600_000).toISOString();
    await saveLatestResults(bench.logs, { module: 'redis', at, results: checks, unreachable: [], problem: '' });
    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail' });

    await bench.slack.person('viewer').openHome();
    const home = JSON.stringify(await waitForHome('viewer', (text) => text.includes('Needs you')));
    for (const shown of [
      'Redis: degraded when last checked 10 min ago',
      'Hosts: not checked yet',
      'PostgreSQL: monitoring is off',
    ]) {
      expect(home).toContain(shown);
    }
    expect(home).not.toContain('Acknowledge');
  });

  it('shows only what the policy allows, and tells strangers how to be added to it', async () => {
    await writeMonitored(bench.logs, [{ module: 'redis', everyMs: 1000 }]);
    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail' });
    await bench.slack.person('operator').command('#ops', '/keybuzz', 'deploy redis');
    await until(async () => (await bench.engine.runs({ limit: 5, openOnly: true })).length > 0, 'a run');

    await bench.slack.person('stranger').openHome();
    const nothing = JSON.stringify(await waitForHome('stranger', (text) => text.includes('not in policy.yaml')));
    expect(nothing).toContain('`slack: [U0STRANGER]`');
    for (const text of ['redis', 'Redis', 'Needs you']) expect(nothing).not.toContain(text);

    await bench.slack.person('approver2').openHome();
    const some = JSON.stringify(await waitForHome('approver2', (text) => text.includes('Redis')));
    for (const text of ['PostgreSQL', 'Needs you', 'deploy redis']) expect(some).not.toContain(text);
  });

  it('starts the run that a form describes, as the person who submitted it', async () => {
    const { operator, form } = await openForm('deploy', RUN_MODAL.callback);
    await operator.submitView(form, { [RUN_MODAL.module]: 'redis', [RUN_MODAL.how]: 'run' });
    const [run] = await until(async () => {
      const runs = await bench.engine.runs({ limit: 5, openOnly: true });
      return runs.length > 0 ? runs : undefined;
    }, 'a run');
    expect(run).toMatchObject({ command: 'deploy redis', person: { id: 'olga' }, previewOnly: false });
  });

  it('fails over the chosen module, and offers only those that can', async () => {
    const { operator, form } = await openForm('failover', RUN_MODAL.callback);
    expect(JSON.stringify(form)).not.toContain('"base"');
    await operator.submitView(form, { [RUN_MODAL.module]: 'redis' });
    const [run] = await until(async () => {
      const runs = await bench.engine.runs({ limit: 5, openOnly: false });
      return runs.length > 0 ? runs : undefined;
    }, 'a run');
    expect(run).toMatchObject({ command: 'failover redis', previewOnly: false });
  });
});

describe('A private reply', () => {
  it('has only buttons that the person may use', async () => {
    const answerTo = async (person: string) => {
      await bench.slack.person(person).command('#ops', '/keybuzz', 'deploy rediss');
      const answer = await bench.slack.waitFor(() => bench.slack.ephemerals(person)[0]);
      return JSON.stringify(answer);
    };
    expect(await answerTo('operator')).toContain('Run it');
    expect(await answerTo('viewer')).not.toContain('Run it');
  });
});
