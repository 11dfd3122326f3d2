import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import { defaultUsers } from '../../../sandbox/slack/defaults.ts';
import { startSlackSandbox } from '../../../sandbox/slack/index.ts';
import { HOME_ACTION_IDS } from '../../../src/bot/views/home.ts';
import { SILENCE_MODAL } from '../../../src/bot/views/modals.ts';
import { startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { readable } from '../../helpers/slack/messages.ts';
import { openAlertBench } from '../alert-bench.ts';
import { openBot } from '../bench.ts';
import * as runs from '../runs.ts';

/** A workspace of the organization E0ORG, whose people all come from this team. */
const gridWith = (team_id: string) => ({
  enterprise: 'E0ORG',
  users: defaultUsers().map((user) => ({ ...user, team_id })),
});

describe('on Enterprise Grid', () => {
  it('a click on Approve comes from the same person as the typed command', async () => {
    const { slack, engine, executed, messageWith } = await openBot({
      slack: await startSlackSandbox(gridWith('E0ORG')),
    });
    engine.append(runs.RUN, ...runs.WAITING);
    await slack.person('approver').click(await messageWith('keybuzz_approve'), 'keybuzz_approve');
    await slack.person('approver').command('#ops', '/keybuzz', `approve ${runs.RUN} ${runs.RUN}-2`);
    await engine.idle();
    const same = { text: `approve ${runs.RUN} ${runs.RUN}-2`, userId: 'U0APPROVER', teamId: 'T0KEYBUZZ' };
    expect(executed).toMatchObject([same, same]);
  });
});

describe('the policy, on Enterprise Grid,', () => {
  let redis: PrivateRedis;
  let bench: Awaited<ReturnType<typeof openAlertBench>>;
  beforeAll(async () => {
    redis = await startRedis();
  });
  afterAll(() => redis.stop());
  afterEach(() => bench.close());

  async function alertFor(team: string) {
    bench = await openAlertBench(redis, { workspace: gridWith(team) });
    await bench.repeatedly(3, 'redis', { 'one-primary': 'fail' });
    return { alert: await bench.message('redis-1'), slack: bench.slack, operator: bench.slack.person('operator') };
  }

  it('knows people of our organization in the home tab, in mentions and in forms', async () => {
    const { alert, slack, operator } = await alertFor('E0ORG');
    await operator.openHome();
    await operator.clickInView(await slack.waitFor(() => slack.home('operator')), HOME_ACTION_IDS.refresh);
    const refreshed = await slack.waitFor(() => slack.calls('views.publish')[1]);
    expect(JSON.stringify(refreshed.params)).toContain(HOME_ACTION_IDS.deploy);

    const { view } = await operator.openModal(alert, 'keybuzz_more', { choice: 'silence_until redis-1' });
    await operator.mention('#ops', 'ack redis-1', undefined, { change: { user_team: 'E0ORG' } });
    await bench.message('redis-1', (text) => text.includes('is on it'));
    await operator.submitView(view, { [SILENCE_MODAL.until]: Math.floor(Date.now() / 1000) + 3600 });
    await bench.message('redis-1', (text) => text.includes('Silenced until'));
  });

  it.each(['E0OTHER', 'T0OTHER'])('keeps out people of %s who click in a shared channel', async (team) => {
    const { alert, slack, operator } = await alertFor(team);
    await operator.click(alert, 'keybuzz_alert_ack');
    const answer = await slack.waitFor(() => slack.ephemerals('operator')[0]);
    expect(readable(answer)).toContain(`\`${team}\` has no access`);
  });
});
