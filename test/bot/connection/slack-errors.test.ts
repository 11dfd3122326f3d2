import { describe, expect, it } from '@jest/globals';
import { checkBotToken } from '../../../src/bot/connection/self-check.ts';
import { Secret } from '../../../src/core/secret.ts';
import { findRootMessages } from '../../helpers/slack/messages.ts';
import { openBot } from '../bench.ts';
import * as runs from '../runs.ts';

const { RUN } = runs;

/**
 * What the bot does about the failures that the sandbox can simulate. Elsewhere: a lost answer to a post in
 * posted-once.test.ts, envelopes that come twice in deliveries.test.ts, refreshes and too many connections in
 * socket-mode.test.ts.
 */
describe('when Slack fails', () => {
  it("and can't be reached, the error says why", async () => {
    const access = { botToken: new Secret('SLACK_BOT_TOKEN', 'xoxb-any'), apiUrl: 'http://127.0.0.1:2/api/' };
    await expect(checkBotToken(access, undefined)).rejects.toThrow('ECONNREFUSED 127.0.0.1:2');
  });

  async function waiting() {
    const bench = await openBot();
    bench.engine.append(RUN, ...runs.WAITING);
    return { ...bench, root: await bench.messageWith('keybuzz_reject'), approver: bench.slack.person('approver') };
  }

  it.each([
    ['429', { kind: '429' }],
    ['500, again and again', { kind: '500', times: Infinity }],
    ['that the trigger has expired', { kind: 'error', error: 'expired_trigger_id' }],
  ] as const)('and answers a form with %s, the person is told what to type instead', async (_what, fault) => {
    const { slack, root, approver, waitForReply, engine } = await waiting();
    slack.fault({ method: 'views.open', ...fault });
    await approver.click(root, 'keybuzz_reject');
    await waitForReply('approver', `/keybuzz reject ${RUN}`);
    expect(engine.recorded).toEqual([]);
  });

  it('and a click is too old when it arrives, the person is told what to type instead', async () => {
    const { root, approver, waitForReply } = await waiting();
    await approver.click(root, 'keybuzz_reject', { triggerAgeMs: 4000 });
    await waitForReply('approver', `/keybuzz reject ${RUN}`);
  });

  it('and answers a form with 500 once, the form still opens', async () => {
    const { slack, root, approver } = await waiting();
    slack.fault({ method: 'views.open', kind: '500' });
    const { view } = await approver.openModal(root, 'keybuzz_reject');
    expect(view.private_metadata).toBe(RUN);
  });

  it('and loses the answer to a form, the person sees one form and no error', async () => {
    const { slack, root, approver, engine } = await waiting();
    slack.fault({ method: 'views.open', kind: 'reset-after-store' });
    await approver.click(root, 'keybuzz_reject');
    await slack.waitFor(() => slack.calls('views.open').length === 2);
    expect(slack.modals('approver')).toHaveLength(1);
    const [form] = slack.modals('approver');
    if (form === undefined) throw new Error('no form');
    await approver.submitView(form, { reason: 'not now' });
    await engine.idle();
    expect(engine.recorded.map(({ text }) => text)).toEqual([`reject ${RUN} not now`]);
    expect(JSON.stringify(slack.ephemerals('approver'))).not.toContain("didn't open");
  });

  it('and answers edits with 500, the newest state is shown when it recovers', async () => {
    const { slack, engine, messageWith } = await waiting();
    const heal = slack.fault({ method: 'chat.update', kind: '500', times: Infinity });
    engine.append(RUN, ...runs.SUCCEEDED.slice(3));
    await slack.waitFor(() => slack.calls('chat.update').some(({ status }) => status === 500));
    heal();
    await messageWith('Deployed redis');
    expect(findRootMessages(slack, RUN)).toHaveLength(1);
  });

  it('and answers a post with 500, there is one message in the end', async () => {
    const { slack, engine, messageWith } = await openBot();
    slack.fault({ method: 'chat.postMessage', kind: '500' });
    engine.append(RUN, ...runs.WAITING);
    await messageWith('keybuzz_approve');
    expect(findRootMessages(slack, RUN)).toHaveLength(1);
  });
});
